import { describe, expect, test } from "bun:test";
import { seededRandom } from "../../../src/base/random.ts";
import { codeOf, testDisk } from "../../kit/storage/disk_suite.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";

const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
const bytes = (value: string) => new TextEncoder().encode(value);

function deferringDisk(seed?: number): MemoryDisk {
  const disk = new MemoryDisk(seed);
  disk.defers = "all";
  return disk;
}

testDisk("the disk in memory", () => {
  const disk = deferringDisk();
  disk.makeDirectory("/d");
  return {
    disk,
    directory: "/d",
    settle: (done) => {
      while (!done()) disk.runLater();
      return Promise.resolve();
    },
  };
});

/** What may be left after a crash, over many seeds. */
function leftovers(
  prepare: (seed: number) => MemoryDisk,
  look: (disk: MemoryDisk) => string,
  loss?: "sectors",
): string[] {
  const seen = new Set<string>();
  for (let seed = 0; seed < 200; seed++) {
    const disk = prepare(seed);
    disk.crash(seededRandom(seed), loss);
    seen.add(look(disk));
  }
  return [...seen].sort();
}

const contentOfA = (disk: MemoryDisk) => disk.exists("/a") ? text(disk.bytesOf("/a")) : "(gone)";

describe("a crash", () => {
  test("keeps what was synced, and any beginning of what was written behind it", () => {
    const left = leftovers(() => {
      const disk = deferringDisk();
      disk.put("/a", bytes("12"));
      const file = disk.open("/a", "write");
      file.writeAt(bytes("34"), 2);
      file.fsync();
      file.writeAt(bytes("56"), 4);
      file.writeAt(bytes("7"), 6);
      return disk;
    }, contentOfA);
    expect(left).toEqual(["1234", "12345", "123456", "1234567"]);
  });

  test("may keep later sectors and lose earlier ones", () => {
    const left = leftovers(
      () => {
        const disk = deferringDisk();
        disk.put("/a", new Uint8Array(1024));
        disk.open("/a", "write").writeAt(new Uint8Array(1024).fill(0x31), 0);
        return disk;
      },
      (disk) => `${disk.bytesOf("/a")[0]} ${disk.bytesOf("/a")[512]}`,
      "sectors",
    );
    expect(left).toEqual(["0 0", "0 49", "49 0", "49 49"]);
  });

  test("may lose a file, a new name or a removal that no directory sync covers, though the file is synced", () => {
    const made = () => {
      const disk = deferringDisk();
      const file = disk.open("/a", "create");
      file.writeAt(bytes("x"), 0);
      file.fsync();
      return disk;
    };
    expect(leftovers(made, contentOfA)).toEqual(["(gone)", "x"]);
    const renamed = () => {
      const disk = made();
      disk.fsyncDirectory("/");
      disk.rename("/a", "/b");
      return disk;
    };
    expect(leftovers(renamed, (disk) => disk.list("/").join())).toEqual(["a", "b"]);
    const removed = () => {
      const disk = made();
      disk.fsyncDirectory("/");
      disk.remove("/a");
      return disk;
    };
    expect(leftovers(removed, contentOfA)).toEqual(["(gone)", "x"]);
    const madeDirectory = () => {
      const disk = deferringDisk();
      disk.makeDirectory("/d");
      return disk;
    };
    expect(leftovers(madeDirectory, (disk) => String(disk.exists("/d")))).toEqual(["false", "true"]);
  });

  test("loses nothing that was synced with its directory", () => {
    const left = leftovers(() => {
      const disk = deferringDisk();
      const file = disk.open("/a", "create");
      file.writeAt(bytes("x"), 0);
      file.fsync();
      disk.fsyncDirectory("/");
      return disk;
    }, contentOfA);
    expect(left).toEqual(["x"]);
  });

  test("interrupts pending calls: a write may have happened, a sync covers nothing", () => {
    const left = leftovers((seed) => {
      const disk = deferringDisk(seed + 1000);
      disk.put("/a", bytes(""));
      const file = disk.open("/a", "write");
      disk.start({ op: "write", file, chunks: [bytes("x")], position: 0 }, () => {});
      disk.runLater();
      disk.start({ op: "write", file, chunks: [bytes("y")], position: 1 }, () => {});
      disk.start({ op: "fsync", file }, () => {});
      return disk;
    }, contentOfA);
    expect(left).toEqual(["", "x", "xy"]);
  });

  test("makes files that were open useless", () => {
    const disk = deferringDisk();
    const file = disk.open("/a", "create");
    disk.crash(seededRandom(1));
    expect(() => file.size()).toThrow("after a crash");
    expect(disk.openFiles).toBe(0);
  });
});

describe("trouble", () => {
  test("a sync covers only what was written when it was asked for", () => {
    const left = leftovers(() => {
      const disk = deferringDisk();
      disk.put("/a", bytes(""));
      const file = disk.open("/a", "write");
      file.writeAt(bytes("x"), 0);
      disk.start({ op: "fsync", file }, () => {});
      file.writeAt(bytes("y"), 1);
      disk.runLater();
      return disk;
    }, contentOfA);
    expect(left).toEqual(["x", "xy"]);
  });

  test("after a failed sync even the next one does not bring everything back", () => {
    const left = new Set<string>();
    for (let seed = 0; seed < 40; seed++) {
      const disk = new MemoryDisk(seed);
      disk.put("/a", bytes(""));
      const file = disk.open("/a", "write");
      file.writeAt(bytes("x"), 0);
      disk.fault = () => "EIO";
      expect(codeOf(() => file.fsync())).toBe("EIO");
      disk.fault = null;
      file.fsync();
      disk.crash(seededRandom(seed));
      left.add(contentOfA(disk));
    }
    expect([...left].sort()).toEqual(["", "x"]);
  });

  test("the call that is told to fail does, and only that one", () => {
    const disk = deferringDisk();
    disk.fault = ({ index }) => index === 1 ? "EIO" : null;
    const file = disk.open("/a", "create");
    expect(codeOf(() => file.writeAt(bytes("abc"), 0))).toBe("EIO");
    expect(file.size()).toBeLessThanOrEqual(3);
    file.writeAt(bytes("abc"), 0);
    expect(disk.calls).toBe(4);
    disk.fault = ({ operation }) => operation === "fsync" ? "EIO" : null;
    let told: string | undefined;
    disk.start({ op: "fsync", file }, (error) => told = error?.code);
    disk.settle();
    expect(told).toBe("EIO");
  });

  test("room runs out by the block, holes take none, and cutting or removing gives it back", () => {
    const disk = deferringDisk();
    disk.capacityBytes = 3 * 4096;
    const file = disk.open("/a", "create");
    file.writeAt(bytes("x"), 1_000_000);
    expect(codeOf(() => file.writeAt(new Uint8Array(5000).fill(1), 0))).toBe("ENOSPC");
    expect([...disk.bytesOf("/a").subarray(4095, 4097)]).toEqual([1, 0]);
    expect(codeOf(() => disk.open("/b", "create"))).toBe("ENOSPC");
    file.truncate(4096);
    disk.open("/b", "create");
    disk.remove("/a");
    disk.open("/b", "write").writeAt(new Uint8Array(4096), 0);
    expect(disk.usedBytes).toBe(2 * 4096);
  });

  test("nothing below a read-only directory can be changed", () => {
    const disk = deferringDisk();
    disk.put("/d/a", bytes("x"));
    disk.readOnly.add("/d");
    expect(codeOf(() => disk.open("/d/b", "create"))).toBe("EROFS");
    expect(codeOf(() => disk.remove("/d/a"))).toBe("EROFS");
    expect(codeOf(() => disk.rename("/d/a", "/d/b"))).toBe("EROFS");
    expect(codeOf(() => disk.makeDirectory("/d/c"))).toBe("EROFS");
    disk.open("/d/a", "read").close();
  });

  test("bytes that change while they are being written are noticed", () => {
    const disk = deferringDisk();
    const source = bytes("abc");
    const file = disk.open("/a", "create");
    disk.start({ op: "write", file, chunks: [source], position: 0 }, () => {});
    source[1] = 0;
    expect(() => disk.settle()).toThrow("changed while");
  });
});
