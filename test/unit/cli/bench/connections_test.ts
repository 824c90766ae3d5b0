import { expect, test } from "bun:test";
import type { BenchConnection } from "../../../../cli/bench/load/bench_connection.ts";
import { Connections, findOpenFilesProblem } from "../../../../cli/bench/load/connections.ts";
import { expectFailure } from "../../../kit/failure.ts";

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

test("if connections get no session, each limit that a server can meet is named", async () => {
  const connections = new Connections();
  const refused = { open: () => new Promise(() => {}), onInterval() {}, close() {}, abandon() {} };
  connections.all.push(refused as unknown as BenchConnection);
  // A negative wait for the disk uses up the time limit.
  await expectFailure(
    connections.connect(-15_000),
    /1 of 1 connections have no session.*ulimit -n.*memory.*maxCnxns.*maxClientCnxns/,
  );
  await connections.close();
});
