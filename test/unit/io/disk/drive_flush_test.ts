/**
 * Only macOS has F_FULLFSYNC. Elsewhere another command of fcntl shows that calls, answers and errors find
 * their way.
 */
import { expect, test } from "bun:test";
import { closeSync, openSync, writeFileSync } from "node:fs";
import { DriveFlush, fullFsync } from "../../../../src/io/disk/drive_flush.ts";
import { makeTempPath } from "../../../kit/processes/temporary.ts";
import { WatchedWorkers } from "../workers/_watched_workers.ts";

const getFlags = 1;
const notOpen = 1_000_000;

test.skipIf(process.platform === "win32")("each flush gets its own answer", async () => {
  const flush = new DriveFlush(process.platform === "darwin" ? fullFsync : getFlags);
  const file = openSync(import.meta.path, "r");
  const later = (descriptor: number, by = flush) => new Promise((done) => by.flushAsync(descriptor, done));
  expect(await Promise.all([file, notOpen, file].map((each) => later(each))))
    .toEqual([null, expect.objectContaining({ code: "EBADF" }), null]);
  flush.flushSync(file);
  expect(() => flush.flushSync(notOpen)).toThrow("EBADF");
  // A command that the system does not know is no failure.
  expect(await later(file, new DriveFlush(12_345))).toBeNull();
  closeSync(file);
});

test.skipIf(process.platform !== "linux")(
  "the thread keeps the process alive only while flushes wait",
  async () => {
    using workers = new WatchedWorkers();
    const flush = new DriveFlush(getFlags);
    const later = () =>
      new Promise((done) => flush.flushAsync(notOpen, () => done(workers.keepProcessAlive)));
    expect(await Promise.all([later(), later()])).toEqual([true, false]);
    const last = later();
    expect([workers.keepProcessAlive, await last]).toEqual([true, false]);
  },
);

test.skipIf(process.platform !== "linux")(
  "a thread that dies fails its flushes, and is replaced",
  async () => {
    const preload = makeTempPath("dies_at_its_answer.js");
    writeFileSync(preload, `globalThis.postMessage = () => { throw new Error("the thread dies"); };`);
    using workers = new WatchedWorkers({ preload });
    const flush = new DriveFlush(getFlags);
    for (const threads of [1, 2]) {
      const failed = new Promise((done) => flush.flushAsync(0, done));
      expect(workers.started.length).toBe(threads);
      expect(await failed).toMatchObject({ code: "UNKNOWN" });
    }
  },
);

test.skipIf(process.platform !== "linux")(
  "both kinds of flush make the call with their command",
  async () => {
    // Unlike other commands, F_GETPIPE_SZ fails for a file.
    const getPipeSize = 1032;
    const flush = new DriveFlush(getPipeSize);
    const file = openSync(import.meta.path, "r");
    expect(() => flush.flushSync(file)).toThrow("EBADF");
    expect(await new Promise((done) => flush.flushAsync(file, done))).toMatchObject({ code: "EBADF" });
    closeSync(file);
  },
);
