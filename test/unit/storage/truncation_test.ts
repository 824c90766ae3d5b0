/** Removing txns that the leader does not have (TRUNC). */
import { describe, expect, test } from "bun:test";
import { silentLogger } from "../../../src/base/log.ts";
import { truncateData } from "../../../src/storage/log/truncation.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { dirs, logFile, namesIn, readZxids } from "../../kit/storage/log_files.ts";
import { runNow } from "../../../src/storage/disk_work.ts";

function diskWith(files: Readonly<Record<string, Uint8Array>>): MemoryDisk {
  const disk = new MemoryDisk();
  disk.put(`${dirs.logs}/myid`, new Uint8Array(1));
  for (const [name, bytes] of Object.entries(files)) disk.put(`${dirs.logs}/${name}`, bytes);
  return disk;
}

describe("truncating the log after a zxid", () => {
  const files = {
    "snapshot.2": new Uint8Array(20),
    "snapshot.5": new Uint8Array(20),
    "log.1": logFile([1, 2, 3], 500),
    "log.4": logFile([4, 5, 6], 500),
    "log.7": logFile([7, 8], 500),
  };
  const cut = (disk: MemoryDisk, afterZxid: number) =>
    runNow(disk, truncateData({ disk, dirs, logger: silentLogger }, afterZxid));

  for (let zxid = 2; zxid <= 8; zxid++) {
    test(`leaves every txn up to ${zxid} and nothing newer, in logs and snapshots`, () => {
      const disk = diskWith(files);
      expect(cut(disk, zxid)).toBe(true);
      disk.crash({ uint32: () => 0 });
      expect(readZxids(disk)).toEqual(Array.from({ length: zxid }, (_, at) => at + 1));
      const snapshots = namesIn(disk).filter((name) => name.startsWith("snapshot"));
      expect(snapshots).toEqual(zxid < 5 ? ["snapshot.2"] : ["snapshot.2", "snapshot.5"]);
      expect(disk.openFiles).toBe(0);
    });
  }

  test("removes newer snapshots for good, also if the logs have a directory of their own", () => {
    const disk = diskWith({ "log.1": logFile([1, 2, 3]) });
    const snapshots = "/snapshots/version-2";
    for (const zxid of [1, 3]) disk.put(`${snapshots}/snapshot.${zxid}`, new Uint8Array(20));
    runNow(disk, truncateData({ disk, dirs: { ...dirs, snapshots }, logger: silentLogger }, 2));
    disk.loseUnsynced();
    expect(disk.list(snapshots)).toEqual(["snapshot.1"]);
  });

  test("is refused, with nothing changed, if the disk does not have that state", () => {
    for (const zxid of [1, 9, 100]) {
      const disk = diskWith(files);
      const before = disk.files();
      expect(cut(disk, zxid)).toBe(false);
      expect(disk.files()).toEqual(before);
    }
  });

  test.each(["log.1", "log.4"])("is refused if only a newer snapshot covers the deleted %s", (deleted) => {
    const { "snapshot.5": snapshot, ...others } = files;
    const left = Object.entries({ ...others, "snapshot.100000000": snapshot }).filter(([name]) =>
      name !== deleted
    );
    const disk = diskWith(Object.fromEntries(left));
    const before = disk.files();
    expect(cut(disk, 7)).toBe(false);
    expect([disk.files(), disk.openFiles]).toEqual([before, 0]);
  });

  test("removes the snapshot of a later epoch if the logs are whole up to their last txn", () => {
    const disk = diskWith({ ...files, "snapshot.100000000": new Uint8Array(20) });
    expect(cut(disk, 8)).toBe(true);
    expect(namesIn(disk)).not.toContain("snapshot.100000000");
  });

  test("does not take an error that may pass for damage", () => {
    const disk = diskWith(files);
    disk.fault = ({ operation }) => operation === "read" ? "ESTALE" : null;
    expect(() => cut(disk, 4)).toThrow("ESTALE");
  });

  test("removes all logs if only a snapshot has that state", () => {
    const disk = diskWith({ "snapshot.9": new Uint8Array(20), "log.a": logFile([10, 11]) });
    expect(cut(disk, 9)).toBe(true);
    expect(namesIn(disk)).toEqual(["myid", "snapshot.9"]);
  });

  test("leaves a log without a gap, whichever disk call is the last before a crash", () => {
    for (let failing = 0;; failing++) {
      const disk = diskWith(files);
      let reached = false;
      disk.fault = ({ index }) => {
        reached ||= index >= failing;
        return index >= failing ? "EIO" : null;
      };
      try {
        cut(disk, 4);
      } catch {
        // The disk failed; what matters is what it left.
      }
      disk.fault = null;
      disk.crash({ uint32: () => 0 });
      const zxids = readZxids(disk);
      expect(zxids).toEqual(Array.from({ length: zxids.length }, (_, at) => at + 1));
      expect(zxids.length).toBeGreaterThanOrEqual(4);
      if (!reached) return;
    }
  });
});
