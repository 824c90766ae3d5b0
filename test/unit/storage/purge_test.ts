/**
 * What purging removes, and what it never does.
 *
 * @see apache/zookeeper PurgeTxnLog.java, FileTxnLog.getLogFiles
 */
import { describe, expect, test } from "bun:test";
import { silentLogger } from "../../../src/base/log.ts";
import { computeFirstPurgeDelay } from "../../../src/storage/snapshots/first_purge.ts";
import type { DataDirs } from "../../../src/storage/data_dirs.ts";
import { findPurgeableFiles, purgeFiles } from "../../../src/storage/snapshots/purge.ts";
import { makeOldFilesDirName, redundantEnding } from "../../../src/storage/recovery/moved_files.ts";
import { prepareDataDirectory } from "../../../src/storage/recovery/prepare.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { dirs, logFile, namesIn } from "../../kit/storage/log_files.ts";
import { runNow } from "../../../src/storage/disk_work.ts";

const whole = Uint8Array.of(...new Uint8Array(20), 0, 0, 0, 1, 0x2f);
const cut = new Uint8Array(20);
const gz = Uint8Array.of(0x1f, 0x8b, 8);

/** A disk with files of these names; `?` behind a snapshot's says that it is cut short. */
function diskWith(...names: string[]): MemoryDisk {
  const disk = new MemoryDisk();
  disk.put(`${dirs.logs}/currentEpoch`, new Uint8Array(1));
  for (const name of names) {
    const bytes = name.endsWith("?") ? cut : name.endsWith(".gz") ? gz : whole;
    disk.put(`${dirs.logs}/${name.replace("?", "")}`, bytes);
  }
  return disk;
}

function removedFrom(disk: MemoryDisk, keep = 3): string[] {
  const before = namesIn(disk);
  const removed = runNow(disk, purgeFiles(dirs, { keep, nowMs: 0 })).map((path) =>
    path.slice(dirs.logs.length + 1)
  )
    .sort();
  expect(before.filter((name) => !namesIn(disk).includes(name))).toEqual(removed);
  return removed;
}

describe("purging", () => {
  test("keeps the newest three, and every log from the one that spans the oldest of them on", () => {
    const disk = diskWith(
      ...["snapshot.0", "snapshot.10", "snapshot.20", "snapshot.30", "snapshot.40"],
      ...["log.1", "log.11", "log.1a", "log.21", "log.31", "log.41"],
    );
    expect(removedFrom(disk)).toEqual(["log.1", "log.11", "snapshot.0", "snapshot.10"]);
    expect(removedFrom(disk)).toEqual([]);
  });

  test("keeps a log that is named for the oldest kept snapshot, and removes all before it", () => {
    const disk = diskWith("snapshot.5", "snapshot.6", "snapshot.7", "log.1", "log.4", "log.5", "log.6");
    expect(removedFrom(disk)).toEqual(["log.1", "log.4"]);
  });

  test("compares zxids and not names", () => {
    const disk = diskWith("snapshot.9", "snapshot.a", "snapshot.F", "snapshot.10", "log.2", "log.B");
    expect(removedFrom(disk)).toEqual(["snapshot.9"]);
  });

  test("does not count snapshots that are cut short, and removes them with their age", () => {
    const disk = diskWith(
      ...["snapshot.1?", "snapshot.2", "snapshot.3?", "snapshot.4", "snapshot.5", "snapshot.6?"],
      ...["log.1", "log.2", "log.5"],
    );
    expect(removedFrom(disk)).toEqual(["log.1", "snapshot.1"]);
  });

  test("does not count a snapshot that the disk cannot read, and goes on", () => {
    const disk = diskWith("snapshot.1", "snapshot.2", "snapshot.3", "snapshot.4", "snapshot.5", "log.1");
    disk.fault = ({ operation, path }) => operation === "read" && path.endsWith(".5") ? "EIO" : null;
    expect(removedFrom(disk)).toEqual(["snapshot.1"]);
  });

  test("removes nothing while no snapshot is whole", () => {
    expect(removedFrom(diskWith("snapshot.1?", "snapshot.2?", "log.1", "log.2"))).toEqual([]);
    expect(removedFrom(diskWith("log.1", "log.2"))).toEqual([]);
  });

  test("with fewer snapshots than are to be kept removes only logs that none of them needs", () => {
    expect(removedFrom(diskWith("snapshot.8", "log.1", "log.5", "log.9"), 5)).toEqual(["log.1"]);
  });

  test("never keeps fewer than three", () => {
    const names = ["snapshot.1", "snapshot.2", "snapshot.3", "snapshot.4"];
    for (const keep of [-1, 0, 1, 3]) expect(removedFrom(diskWith(...names), keep)).toEqual(["snapshot.1"]);
    expect(removedFrom(diskWith(...names), 4)).toEqual([]);
  });

  test("keeps what the states since a time need, too", () => {
    // Txn n is of second n.
    const disk = diskWith(...[1, 2, 3, 4, 5, 6].map((at) => `snapshot.${at}0`), "log.71");
    for (const zxid of [0x1, 0x11, 0x21, 0x31, 0x41, 0x51, 0x61]) {
      disk.put(`${dirs.logs}/log.${zxid.toString(16)}`, logFile([zxid, zxid + 1]));
    }
    const oldestSince = (seconds: number) =>
      runNow(disk, findPurgeableFiles(dirs, { keep: 3, sinceMs: seconds * 1000, nowMs: 0 })).length / 2;
    // Snapshots 40, 50 and 60 stay anyway.
    expect([0x10, 0x11, 0x20, 0x21, 0x25, 0x31, 0x61, 0x99].map(oldestSince)).toEqual([
      0,
      0,
      0,
      1,
      1,
      2,
      3,
      3,
    ]);
  });

  test("leaves copies and all other names alone", () => {
    const disk = diskWith(
      ...["snapshot.1.gz", "snapshot.2.tmp", "snapshot.2.gz.old", "snapshot.4", "snapshot.5", "snapshot.x"],
      ...["log.1.bak", "log.3.bak", "log.9", "log.x", "logs.1", "snapshots.1", "log", "myid"],
    );
    expect(removedFrom(disk)).toEqual([]);
    disk.put(`${dirs.snapshots}/snapshot.6`, whole);
    expect(removedFrom(disk)).toEqual(["snapshot.1.gz"]);
  });

  test("leaves unfinished files, which a start removes", () => {
    const disk = diskWith(".snapshot.5.partial", ".log.7.partial", ".probe.partial", ".log.next", ".other");
    expect(removedFrom(disk)).toEqual([]);
    prepareDataDirectory({ disk, dirs, logger: silentLogger, isMember: false });
    expect(disk.list(dirs.logs).sort()).toEqual([".other", "currentEpoch"]);
  });

  test("looks for each kind in its own directory", () => {
    const split: DataDirs = { snapshots: "/data/version-2", logs: "/logs/version-2" };
    const disk = new MemoryDisk();
    for (const zxid of [1, 2, 3, 4]) disk.put(`/data/version-2/snapshot.${zxid}`, whole);
    for (const zxid of [1, 2, 3]) disk.put(`/logs/version-2/log.${zxid}`, whole);
    disk.put("/data/version-2/log.1", cut);
    expect(runNow(disk, purgeFiles(split, { keep: 3, nowMs: 0 })).sort()).toEqual([
      "/data/version-2/snapshot.1",
      "/logs/version-2/log.1",
    ]);
  });

  test("that is interrupted leaves the logs of every kept snapshot", () => {
    for (let failing = 0;; failing++) {
      const disk = diskWith(
        ...["snapshot.0", "snapshot.4", "snapshot.8", "snapshot.c", "snapshot.f"],
        ...["log.1", "log.5", "log.9", "log.d"],
      );
      disk.fault = ({ index }) => index >= failing ? "EIO" : null;
      let failed = false;
      try {
        runNow(disk, purgeFiles(dirs, { keep: 3, nowMs: 0 }));
      } catch {
        failed = true;
      }
      disk.fault = null;
      disk.crash({ uint32: () => failing * 0x10000000 });
      expect(namesIn(disk)).toEqual(
        expect.arrayContaining(["snapshot.8", "snapshot.c", "snapshot.f", "log.5", "log.9", "log.d"]),
      );
      if (!failed) return;
    }
  });
});

describe("files that a leader's data replaced", () => {
  const day = 24 * 3600 * 1000;
  const nowMs = Date.UTC(2026, 11, 21);

  /** @param ages In days, of directories with one snapshot and one log each. */
  function left(ages: readonly number[], rules: { sinceMs?: number } = {}, ending = ""): number[] {
    const disk = diskWith("snapshot.1");
    const names = new Map(
      ages.map((age) => [makeOldFilesDirName("replaced", nowMs - age * day) + ending, age]),
    );
    for (const name of names.keys()) {
      disk.put(`/data/${name}/snapshot.5`, whole);
      disk.put(`/data/${name}/log.6`, logFile([6]));
    }
    disk.put(`/data/${makeOldFilesDirName("before", 0)}/snapshot.5`, whole);
    runNow(disk, purgeFiles(dirs, { keep: 3, nowMs, ...rules }));
    expect(disk.exists(`/data/${makeOldFilesDirName("before", 0)}/snapshot.5`)).toBe(true);
    return disk.list("/data").flatMap((name) => names.get(name) ?? []);
  }

  test("are skipped if their directory may not be read", () => {
    const disk = diskWith("snapshot.1");
    const [closed, open] = [8, 9].map((age) => `/data/${makeOldFilesDirName("replaced", nowMs - age * day)}`);
    for (const directory of [closed, open]) disk.put(`${directory}/snapshot.5`, whole);
    disk.fault = ({ path }) => path.startsWith(closed) ? "EACCES" : null;
    expect(runNow(disk, purgeFiles(dirs, { keep: 3, nowMs }))).toEqual([`${open}/snapshot.5`]);
  });

  test("stay for a week, or as long as every state does", () => {
    expect(left([1, 6, 8])).toEqual([1, 6]);
    expect(left([1, 8, 20], { sinceMs: nowMs - 14 * day })).toEqual([1, 8]);
    expect(left([6, 8], { sinceMs: nowMs - day })).toEqual([6]);
  });

  test("are removed sooner if newer ones have three snapshots, unless they may be the last copy", () => {
    expect(left([1, 2, 3, 4, 5], {}, redundantEnding)).toEqual([1, 2, 3]);
    expect(left([1, 2, 3, 4, 5])).toEqual([1, 2, 3, 4, 5]);
  });
});

describe("the first purge after a start", () => {
  const config = { keepSnapshots: 3, everyMs: 3_600_000 };
  const old = () => diskWith("snapshot.1", "snapshot.2", "snapshot.3", "snapshot.4");
  const minutesAt = (disk: MemoryDisk, minute: number, isConfigured?: true) =>
    Math.floor(
      runNow(
        disk,
        computeFirstPurgeDelay(
          { disk, dirs, logger: silentLogger },
          { ...config, isConfigured },
          { keep: 3, nowMs: minute * 60_000 },
        ),
      ) /
        60_000,
    );

  test("comes at once if zoo.cfg asks for purges", () => {
    expect(minutesAt(old(), 0, true)).toBe(0);
  });

  test("else leaves old files one hour, however often the server starts", () => {
    const disk = old();
    expect([0, 20, 59, 61, 500].map((minute) => minutesAt(disk, minute))).toEqual([60, 40, 1, 0, 0]);
  });
});
