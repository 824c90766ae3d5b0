import { expect, test } from "bun:test";
import { FsyncTimer } from "../../../src/storage/fsync_timer.ts";
import { MemoryDisk } from "../../kit/memory_disk.ts";

/** An fsync in /data is in flight. */
function fsyncing() {
  const disk = new MemoryDisk();
  disk.makeDirectory("/data");
  const timer = new FsyncTimer(disk);
  timer.disk.open("/data/log", "create").fsyncLater(() => {});
  return { disk, timer };
}

test("an fsync is slow from 1 s on, while it lasts and after it", () => {
  const { disk, timer } = fsyncing();
  timer.onTime(900);
  expect(timer.slow).toBeUndefined();
  timer.onTime(100);
  expect(timer.slow).toEqual({ directory: "/data", ms: 1000, hasEnded: false });
  disk.settle();
  timer.onTime(5000);
  expect(timer.slow).toEqual({ directory: "/data", ms: 1000, hasEnded: true });
});

test("only a quick fsync of a file in the same directory ends that", () => {
  const { disk, timer } = fsyncing();
  timer.onTime(2000);
  disk.settle();
  disk.makeDirectory("/other");
  timer.disk.open("/other/snapshot", "create").fsyncLater(() => {});
  timer.disk.fsyncDirectoryLater("/data", () => {});
  disk.settle();
  expect(timer.slow?.directory).toBe("/data");
});

test("a probe finds out whether an idle disk has recovered, and leaves no file", () => {
  const { disk, timer } = fsyncing();
  for (const [ms, isSlow] of [[2000, true], [1500, true], [100, false]] as const) {
    timer.probe();
    timer.onTime(ms);
    disk.settle();
    expect([timer.slow !== undefined, disk.list("/data")]).toEqual([isSlow, ["log"]]);
  }
});
