import { expect, test } from "bun:test";
import { findOpenFilesProblem } from "../../../../cli/bench/load/connections.ts";

test("more connections than open files are refused with the remedy", () => {
  expect(findOpenFilesProblem(10_000, 1024)).toBe(
    "10000 connections in one process exceed the 1024 open files allowed (ulimit -n)",
  );
  expect(findOpenFilesProblem(10_000, 10_000)).not.toBeNull();
  expect(findOpenFilesProblem(10_000, 20_000)).toBeNull();
});

test("a process that may open any number of files may have any number of connections", () => {
  expect(findOpenFilesProblem(1_000_000, -1)).toBeNull();
});
