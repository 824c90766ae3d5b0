/** When appended txns are written and fsynced. */
import { expect, test } from "bun:test";
import { ServerMetrics } from "../../../src/metrics/server_metrics.ts";
import { FsyncPacer } from "../../../src/storage/log/fsync_pacer.ts";
import { dirs, entryFor, openLog, readZxids, RecordedEffects } from "../../kit/storage/log_files.ts";
import { ManualClock } from "../../kit/memory/manual_clock.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";

/** A pacer and its log. Fsyncs and event-loop turns end when the test says so. */
function bench(config = { flushDelayMs: 0, batchTxnsMax: 1000 }) {
  const disk = new MemoryDisk();
  disk.makeDirectory(dirs.logs);
  const effects = new RecordedEffects();
  effects.onDurable = () => pacer.onDurable();
  // Only the fsyncs of txns take time here, not those of a new file and its name.
  const start = disk.start.bind(disk);
  disk.start = (call, done) => call.op === "fsyncDirectory" ? done(null) : start(call, done);
  const endFileFsync = () => !disk.exists(`${dirs.logs}/log.1`) && disk.laterCount > 0 && disk.runLater();
  const log = openLog(disk, effects, { fsyncEnd: "later" });
  const clock = new ManualClock();
  const metrics = new ServerMetrics();
  const pacer = new FsyncPacer(log, metrics, clock, config);
  let zxid = 0;
  /** An event-loop turn in which this many writes arrive. @returns Number of txns written so far. */
  const turn = (writes: number) => {
    for (let count = 0; count < writes; count++) {
      const entry = entryFor(++zxid);
      pacer.append(entry, 0, entry.length, zxid);
    }
    clock.endTurn();
    pacer.onTurnEnd();
    endFileFsync();
    return readZxids(disk).length;
  };
  /** @returns Number of txns written so far. */
  const endFsync = () => {
    disk.runLater();
    return readZxids(disk).length;
  };
  return { log, clock, metrics, turn, endFsync };
}

test("each fsync is counted once, with its txns", () => {
  const { metrics, turn, endFsync } = bench();
  turn(3);
  endFsync();
  turn(0);
  expect(metrics.fsyncTime.count).toBe(1);
  expect(metrics.syncBatchSize.sum).toBe(3);
});

test("with flushDelay txns wait for the timer or for a full batch", () => {
  const { clock, turn, endFsync } = bench({ flushDelayMs: 10, batchTxnsMax: 2 });
  expect([turn(0), clock.timers.size]).toEqual([0, 0]);
  expect([turn(1), clock.timers.size]).toEqual([0, 1]);
  clock.fireNext(clock.nowMs + 10);
  expect(turn(0)).toBe(1);
  endFsync();
  expect(turn(2)).toBe(3);
});

test("the next fsync starts when the one in flight ends", () => {
  const { metrics, turn, endFsync } = bench();
  turn(8);
  turn(2);
  endFsync();
  endFsync();
  expect([metrics.fsyncTime.count, metrics.syncBatchSize.sum]).toEqual([2, 10]);
});
