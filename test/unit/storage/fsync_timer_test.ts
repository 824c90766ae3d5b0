import { expect, test } from "bun:test";
import { FsyncTimer } from "../../../src/storage/fsync_timer.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";

/** An fsync in /data is in flight. */
function fsyncing() {
  const disk = new MemoryDisk();
  disk.makeDirectory("/data");
  const timer = new FsyncTimer(disk);
  timer.disk.start({ op: "fsync", file: disk.open("/data/log", "create") }, () => {});
  return { disk, timer };
}

test("an fsync is slow from 1 s on, while it lasts and after it", () => {
  const { disk, timer } = fsyncing();
  timer.addElapsedTime(900);
  expect(timer.slow).toBeUndefined();
  timer.addElapsedTime(100);
  expect(timer.slow).toEqual({ directory: "/data", ms: 1000, hasEnded: false });
  disk.settle();
  timer.addElapsedTime(5000);
  expect(timer.slow).toEqual({ directory: "/data", ms: 1000, hasEnded: true });
});

test("only a quick fsync of a file in the same directory ends that", () => {
  const { disk, timer } = fsyncing();
  timer.addElapsedTime(2000);
  disk.settle();
  disk.makeDirectory("/other");
  timer.disk.start({ op: "fsync", file: disk.open("/other/snapshot", "create") }, () => {});
  timer.disk.start({ op: "fsyncDirectory", path: "/data" }, () => {});
  disk.settle();
  expect(timer.slow?.directory).toBe("/data");
});

test("a probe finds out whether an idle disk has recovered, and leaves no file", () => {
  const { disk, timer } = fsyncing();
  for (const [ms, isSlow] of [[2000, true], [1500, true], [100, false]] as const) {
    timer.probe();
    timer.addElapsedTime(ms);
    disk.settle();
    expect([timer.slow !== undefined, disk.list("/data")]).toEqual([isSlow, ["log"]]);
  }
});

test("any call can be slow, and only those of the txn log make the log slow", () => {
  for (
    const [name, isLog] of [["log.1", true], [".log.next", true], [".snapshot.1.partial", false]] as const
  ) {
    const disk = new MemoryDisk();
    disk.defers = "all";
    const timer = new FsyncTimer(disk);
    timer.disk.start({ op: "open", path: `/${name}`, mode: "create" }, () => {});
    timer.addElapsedTime(1000);
    expect([timer.isStalled, timer.slow?.ms, timer.slowLog !== undefined]).toEqual([true, 1000, isLog]);
    disk.settle();
    expect([timer.isStalled, timer.slow?.ms, timer.slowLog !== undefined]).toEqual([false, 1000, isLog]);
  }
});
