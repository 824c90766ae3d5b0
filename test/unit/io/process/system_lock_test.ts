import { expect, spyOn, test } from "bun:test";
import { slowTest } from "../../../kit/runner/quick_run.ts";
import * as fs from "node:fs";
import { loadLibcFunction } from "../../../../src/io/process/libc.ts";
import { takeSystemLock } from "../../../../src/io/process/system_lock.ts";
import type { DataLock } from "../../../../src/storage/data_lock.ts";
import { startProcess } from "../../../kit/processes/process.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";

const directory = makeTempDir();

/** Starts a process that tries the lock and stays. */
async function contender() {
  const module = JSON.stringify(import.meta.resolve("../../../../src/io/process/system_lock.ts"));
  const child = startProcess([
    process.execPath,
    "-e",
    `console.log((await import(${module})).takeSystemLock(${
      JSON.stringify(directory)
    }) !== "taken"); process.stdin.resume();`,
  ], { keepsInputOpen: true });
  const [said] = await child.line(/.+/);
  return { child, holds: said.includes("true") };
}

slowTest("one of several processes gets the lock, and it ends with kill -9", async () => {
  const all = await Promise.all([contender(), contender(), contender()]);
  expect(all.filter(({ holds }) => holds)).toHaveLength(1);
  expect(takeSystemLock(directory)).toBe("taken");
  await Promise.all(all.map(({ child }) => child.kill()));

  const lock = takeSystemLock(directory) as DataLock;
  // A child does not inherit it.
  const { child, holds } = await contender();
  expect(holds).toBe(false);
  lock.release();
  const again = takeSystemLock(directory);
  child.signal("SIGKILL");
  expect(again).toHaveProperty("release");
  (again as DataLock).release();
});

/** Takes the lock as another process would. @returns Its descriptor; null if the directory is locked. */
function lockAsAnother(directory: string): number | null {
  const descriptor = fs.openSync(directory, "r");
  const exclusiveAtOnce = 2 | 4;
  if (loadLibcFunction("flock")!(descriptor, exclusiveAtOnce) === 0) return descriptor;
  fs.closeSync(descriptor);
  return null;
}

test.skipIf(process.platform === "win32")(
  "a second lock of one process does nothing, and a later one holds again",
  () => {
    const directory = makeTempDir();
    for (let round = 0; round < 2; round++) {
      const [first, second] = [takeSystemLock(directory), takeSystemLock(directory)] as DataLock[];
      second.release();
      expect(lockAsAnother(directory)).toBeNull();
      first.release();
    }
  },
);

test.skipIf(process.platform === "win32")(
  "a lock waits 200 ms for its holder, and leaks no descriptor meanwhile",
  () => {
    const directory = makeTempDir();
    const holder = lockAsAnother(directory)!;
    let sleptMs = 0;
    using close = spyOn(fs, "closeSync");
    using _sleep = spyOn(Bun, "sleepSync").mockImplementation((ms) => {
      if ((sleptMs += ms) === 300) fs.closeSync(holder);
    });
    expect([takeSystemLock(directory), sleptMs, close.mock.calls.length]).toEqual(["taken", 200, 11]);
    (takeSystemLock(directory) as DataLock).release();
    expect(sleptMs).toBe(300);
  },
);
