import { describe, expect, test } from "bun:test";
import { closeSync, openSync, readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { runProcessSync } from "../../../../kit/processes/process.ts";
import { Output } from "../../../../../cli/shell/output/output.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";

describe("Output", () => {
  test("keeps the order of results and warnings in one file", async () => {
    const directory = makeTempDir();
    const path = join(directory, "out");
    const [out, err] = [openSync(path, "a"), openSync(path, "a")];
    try {
      const output = new Output(out, err);
      output.print("one\n");
      output.warn("two\n");
      output.print(Buffer.from("x".repeat(100_000)));
      output.print("\nthree\n");
      await output.flush();
      expect(readFileSync(path, "utf8")).toBe(`one\ntwo\n${"x".repeat(100_000)}\nthree\n`);
    } finally {
      for (const descriptor of [out, err]) closeSync(descriptor);
    }
  });

  test("has one promise for all who wait for a full pipe, and keeps the order", async () => {
    const fifo = join(makeTempDir(), "fifo");
    runProcessSync(["mkfifo", fifo]);
    const pipe = openSync(fifo, "r+");
    const output = new Output(pipe, pipe);
    const lines = Array.from({ length: 1_000 }, (_, at) => `${at}\n`.padStart(200));
    const flushes = lines.map((line, at) => {
      output.print(at % 2 === 0 ? line : Buffer.from(line));
      return output.flush();
    });
    const read = readFile(fifo, "utf8");
    await flushes.at(-1);
    closeSync(pipe);
    expect([await read, new Set(flushes.slice(500)).size]).toEqual([lines.join(""), 1]);
  });

  test("tells why results could not be written", async () => {
    const readOnly = openSync(import.meta.path, "r");
    const output = new Output(readOnly, readOnly);
    output.print("x");
    await output.keepUp();
    closeSync(readOnly);
    expect([output.isLost, output.problem]).toEqual([
      true,
      expect.stringContaining("cannot write to standard"),
    ]);
  });
});
