import { expect, test } from "bun:test";
import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { writeAtomically } from "../../../../../cli/lib/kit/files/replace_file.ts";
import { makeTempDir } from "../../../../kit/temporary.ts";

test("a file with a name of 255 characters is written and replaced", () => {
  const [directory, name] = [makeTempDir(), "a".repeat(255)];
  for (const text of ["first", "second"]) {
    writeAtomically(join(directory, name), text);
    expect(readFileSync(join(directory, name), "utf8")).toBe(text);
  }
  expect(readdirSync(directory)).toEqual([name]);
});

test("a write that fails leaves no temporary file", () => {
  const directory = makeTempDir();
  mkdirSync(join(directory, "taken"));
  expect(() => writeAtomically(join(directory, "taken"), "text")).toThrow();
  expect(readdirSync(directory)).toEqual(["taken"]);
});
