import { expect, test } from "bun:test";
import { takeSystemLock } from "../../../src/io/system_lock.ts";
import type { DataLock } from "../../../src/storage/data_lock.ts";
import { startProcess } from "../../kit/process.ts";
import { makeTempDir } from "../../kit/temporary.ts";

const directory = makeTempDir();

/** Starts a process that tries the lock and stays. */
async function contender() {
  const module = JSON.stringify(import.meta.resolve("../../../src/io/system_lock.ts"));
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

test("one of several processes gets the lock, and it ends with kill -9", async () => {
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
