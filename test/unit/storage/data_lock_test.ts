/** One server per data directory: which one holds the lock, and when a lock no longer counts. */
import { describe, expect, test } from "bun:test";
import { isDiskFull } from "../../../src/base/disk.ts";
import {
  lockDataDir,
  lockDataDirs,
  type LockHolder,
  type SystemLock,
} from "../../../src/storage/data_lock.ts";
import { DataDirectoryError } from "../../../src/storage/errors.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";

const lockPath = "/data/.zoon.lock";

/** Processes of a machine: some run, some did. */
function machine(...running: string[]) {
  const processes = new Set(running);
  return {
    processes,
    as: (identity: string, place = "1:2 host boot"): LockHolder => ({
      identity,
      isRunning: (other) => processes.has(other),
      identifyDirectory: () => place,
    }),
  };
}

function dataDisk(): MemoryDisk {
  const disk = new MemoryDisk();
  disk.makeDirectory("/data");
  return disk;
}

const heldBy = (disk: MemoryDisk) => new TextDecoder().decode(disk.bytesOf(lockPath)).split("\n")[0];

describe("a data directory", () => {
  test("belongs to the process that locks it first, until that releases it", () => {
    const disk = dataDisk();
    const { as } = machine("10 a", "20 b");
    const lock = lockDataDir(disk, "/data", as("10 a"));
    expect(() => lockDataDir(disk, "/data", as("20 b"))).toThrow(DataDirectoryError);
    expect(() => lockDataDir(disk, "/data", as("20 b"))).toThrow("process 10");
    expect(heldBy(disk)).toBe("10 a");
    lock.release();
    expect(disk.list("/data")).toEqual([]);
    lockDataDir(disk, "/data", as("20 b"));
    expect(heldBy(disk)).toBe("20 b");
    expect(disk.openFiles).toBe(0);
  });

  test("is released without an error though the disk fails, and is free once its holder has ended", () => {
    const disk = dataDisk();
    const { as, processes } = machine("10 a");
    const lock = lockDataDir(disk, "/data", as("10 a"));
    disk.fault = () => "EIO";
    lock.release();
    disk.fault = null;
    processes.delete("10 a");
    lockDataDir(disk, "/data", as("20 b"));
    expect(heldBy(disk)).toBe("20 b");
  });

  test("is free when its holder was killed", () => {
    const disk = dataDisk();
    const { as, processes } = machine("10 a", "20 b");
    lockDataDir(disk, "/data", as("10 a"));
    processes.delete("10 a");
    lockDataDir(disk, "/data", as("20 b"));
    expect(disk.list("/data")).toEqual([".zoon.lock"]);
    expect(heldBy(disk)).toBe("20 b");
  });

  test("is free when its lock came with a copy of another directory, or from another host or boot", () => {
    for (const place of ["1:3 host boot", "1:2 other boot", "1:2 host reboot"]) {
      const disk = dataDisk();
      const { as } = machine("10 a", "20 b");
      lockDataDir(disk, "/data", as("10 a"));
      lockDataDir(disk, "/data", as("20 b", place));
      expect(heldBy(disk)).toBe("20 b");
    }
  });

  test("is free for the process that holds it already, as when a server is started again within it", () => {
    const disk = dataDisk();
    const { as } = machine("10 a");
    lockDataDir(disk, "/data", as("10 a"));
    lockDataDir(disk, "/data", as("10 a")).release();
    expect(disk.list("/data")).toEqual([]);
  });

  test("is free when the lock file is empty: its holder died while it created the file", () => {
    const disk = dataDisk();
    disk.put(lockPath, new Uint8Array(0));
    lockDataDir(disk, "/data", machine("10 a").as("10 a"));
    expect(heldBy(disk)).toBe("10 a");
  });

  test("keeps the lock of the next holder when an earlier one releases late", () => {
    const disk = dataDisk();
    const { as, processes } = machine("10 a", "20 b");
    const first = lockDataDir(disk, "/data", as("10 a"));
    processes.delete("10 a");
    lockDataDir(disk, "/data", as("20 b"));
    first.release();
    expect(heldBy(disk)).toBe("20 b");
  });

  test("is free once the system says so, though another process has the id of the last holder", () => {
    const disk = dataDisk();
    const { as } = machine("10", "20");
    const system = (lock: SystemLock) => ({ takeSystemLock: () => lock });
    lockDataDir(disk, "/data", { ...as("10"), ...system({ release() {} }) });
    expect(() => lockDataDir(disk, "/data", { ...as("20"), ...system("taken") })).toThrow("process 10");
    expect(() => lockDataDir(disk, "/data", { ...as("20", "1:2 other"), ...system("taken") })).toThrow(
      "container",
    );
    lockDataDir(disk, "/data", { ...as("20"), ...system({ release() {} }) });
    expect(heldBy(disk)).toBe("20");
  });

  test("is held by a server that could not take the system's lock", () => {
    const disk = dataDisk();
    disk.put(lockPath, new TextEncoder().encode("10\n1:2 host"));
    let isReleased = false;
    const holder = {
      ...machine("10").as("20", "1:2 host"),
      takeSystemLock: () => ({ release: () => isReleased = true }),
    };
    expect(() => lockDataDir(disk, "/data", holder)).toThrow("process 10");
    expect(isReleased).toBe(true);
  });

  test("is served without a lock when the disk has no room for one", () => {
    const disk = dataDisk();
    disk.capacityBytes = 0;
    lockDataDir(disk, "/data", machine("10 a").as("10 a")).release();
    expect(disk.list("/data")).toEqual([]);
    disk.capacityBytes = 4096;
    lockDataDir(disk, "/data", machine("10 a").as("10 a"));
    expect(disk.openFiles).toBe(0);
  });

  test("that cannot be written to is reported as such", () => {
    const disk = dataDisk();
    disk.readOnly.add("/data");
    try {
      lockDataDir(disk, "/data", machine("10 a").as("10 a"));
      expect.unreachable();
    } catch (error) {
      expect(error).toMatchObject({ name: "DiskError", code: "EROFS" });
      expect(isDiskFull(error as never)).toBe(false);
    }
  });
});

describe("a directory for data and another for logs", () => {
  test("are both locked, or neither", () => {
    const disk = dataDisk();
    disk.makeDirectory("/log");
    disk.makeDirectory("/other");
    const { as } = machine("10 a", "20 b");
    const lock = lockDataDirs(disk, ["/data", "/log"], as("10 a"));
    expect(() => lockDataDirs(disk, ["/other", "/log"], as("20 b"))).toThrow(
      "/log belongs to a running server",
    );
    expect(disk.list("/other")).toEqual([]);
    lock.release();
    lockDataDirs(disk, ["/other", "/log"], as("20 b"));
  });

  test("that are one are locked once", () => {
    const disk = dataDisk();
    lockDataDirs(disk, ["/data", "/data"], machine("10 a").as("10 a")).release();
    expect(disk.list("/data")).toEqual([]);
  });
});
