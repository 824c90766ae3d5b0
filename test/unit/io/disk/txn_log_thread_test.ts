/** The life of the log's thread. `node_disk_test.ts` has its short and failed writes. */
import { describe, expect, spyOn, test } from "bun:test";
import { closeSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { LogThread, type WriteFailure } from "../../../../src/io/disk/txn_log_thread.ts";
import { makeTempPath } from "../../../kit/processes/temporary.ts";
import { until } from "../../../kit/wait.ts";
import { WatchedWorkers } from "../workers/_watched_workers.ts";
import { patterned } from "../network/network_suite.ts";

const oneByte: Uint8Array[] = [Uint8Array.of(1)];

/** Makes a write as soon as the thread has started. */
async function write(thread: LogThread, descriptor: number, chunks = oneByte): Promise<WriteFailure> {
  const { promise, resolve } = Promise.withResolvers<WriteFailure>();
  const offer = () => thread.writeAndFsync(descriptor, chunks, 0, resolve);
  await until("the thread to take a write", () => Array.from({ length: 100 }).some(offer));
  return await promise;
}

describe.skipIf(process.platform !== "linux")("the log's thread", () => {
  test("starts at the 100th write, once; if it cannot start, it takes no write", () => {
    const refuse = () => {
      throw new Error("EAGAIN");
    };
    using start = spyOn(globalThis, "Worker").mockImplementation(refuse as never);
    const thread = new LogThread();
    for (let count = 1; count <= 200; count++) {
      const isTaken = thread.writeAndFsync(-1, oneByte, 0, () => {});
      expect([isTaken, start.mock.calls.length]).toEqual([false, count < 100 ? 0 : 1]);
    }
  });

  test("takes one write at a time, of up to 256 KiB, and keeps the process alive while its file is open", async () => {
    using workers = new WatchedWorkers();
    const thread = new LogThread();
    const path = makeTempPath();
    const descriptor = openSync(path, "w");
    const offer = (chunks: Uint8Array[]) => thread.writeAndFsync(descriptor, chunks, 0, () => {});
    const bytes = patterned(256 * 1024);
    while (workers.started.length === 0) offer(oneByte);
    await until("the thread to be ready", () => !workers.keepProcessAlive);
    expect(offer([bytes, ...oneByte])).toBe(false);
    // The next log often gets the descriptor of the last one.
    for (const split of [1000, 0]) {
      const written = write(thread, descriptor, [bytes.subarray(0, split), bytes.subarray(split)]);
      expect(offer(oneByte)).toBe(false);
      expect([await written, readFileSync(path).equals(bytes)]).toEqual([null, true]);
      thread.onClose(descriptor + 1);
      expect(workers.keepProcessAlive).toBe(true);
      thread.onClose(descriptor);
      expect(workers.keepProcessAlive).toBe(false);
      bytes.reverse();
    }
    closeSync(descriptor);
  });

  test("fails its write as a failed fsync if it dies, and takes no further one", async () => {
    const preload = makeTempPath("dies_at_a_failure.js");
    writeFileSync(preload, `globalThis.postMessage = () => { throw new Error("the thread dies"); };`);
    using _workers = new WatchedWorkers({ preload });
    const thread = new LogThread();
    expect(await write(thread, 1_000_000)).toEqual({ isWritten: true });
    expect(thread.writeAndFsync(1_000_000, oneByte, 0, () => {})).toBe(false);
  });
});
