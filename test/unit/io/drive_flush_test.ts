/**
 * Only macOS has F_FULLFSYNC. Elsewhere another command of fcntl shows that calls, answers and errors find
 * their way.
 */
import { expect, test } from "bun:test";
import { closeSync, openSync } from "node:fs";
import { DriveFlush, fullFsync } from "../../../src/io/drive_flush.ts";

const getFlags = 1;
const notOpen = 1_000_000;

test.skipIf(process.platform === "win32")("each flush gets its own answer", async () => {
  const flush = new DriveFlush(process.platform === "darwin" ? fullFsync : getFlags);
  const file = openSync(import.meta.path, "r");
  const later = (descriptor: number, by = flush) => new Promise((done) => by.later(descriptor, done));
  expect(await Promise.all([file, notOpen, file].map((each) => later(each))))
    .toEqual([null, expect.objectContaining({ code: "EBADF" }), null]);
  flush.now(file);
  expect(() => flush.now(notOpen)).toThrow("EBADF");
  // A command that the system does not know is no failure.
  expect(await later(file, new DriveFlush(12_345))).toBeNull();
  closeSync(file);
});
