/**
 * The two epochs on disk.
 *
 * @see apache/zookeeper QuorumPeer.java (loadDataBase, readLongFromFile, writeLongToFile)
 */
import { describe, expect, test } from "bun:test";
import { seededRandom } from "../../../src/base/random.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";
import { raiseEpochs, readEpoch, writeEpoch } from "../../../src/storage/recovery/epoch_files.ts";
import { removeIfExists } from "../../../src/storage/small_files.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { runNow } from "../../../src/storage/disk_work.ts";

const directory = "/v2";

function diskWith(files: Readonly<Record<string, string>> = {}): MemoryDisk {
  const disk = new MemoryDisk();
  disk.put(`${directory}/other`, new Uint8Array(1));
  for (const [name, text] of Object.entries(files)) {
    disk.put(`${directory}/${name}`, new TextEncoder().encode(text));
  }
  return disk;
}

const epochsOn = (disk: MemoryDisk) =>
  (["currentEpoch", "acceptedEpoch"] as const).map((name) => readEpoch(disk, directory, name).epoch);

describe("an epoch file", () => {
  test("begins with a line of decimal text, which Apache reads", () => {
    const disk = diskWith();
    runNow(disk, writeEpoch(directory, "currentEpoch", 12));
    expect(new TextDecoder().decode(disk.bytesOf(`${directory}/currentEpoch`))).toStartWith("12\n");
    expect(readEpoch(disk, directory, "currentEpoch").epoch).toBe(12);
    expect(readEpoch(disk, directory, "acceptedEpoch").epoch).toBeNull();
    expect(disk.list(directory).sort()).toEqual(["currentEpoch", "other"]);
    expect(disk.openFiles).toBe(0);
  });

  test("is read up to the end of its first line", () => {
    for (const text of ["7\n", "7\r\n", "7\n8", " 7 "]) {
      expect(readEpoch(diskWith({ currentEpoch: text }), directory, "currentEpoch").epoch).toBe(7);
    }
  });

  test("never gives another epoch or zxid after one bit has changed", () => {
    const disk = diskWith();
    runNow(disk, writeEpoch(directory, "currentEpoch", 12, makeZxid(11, 0x50c0)));
    const bytes = disk.bytesOf(`${directory}/currentEpoch`);
    for (let bit = 0; bit < 8 * bytes.length; bit++) {
      const changed = bytes.slice();
      changed[bit >> 3] ^= 1 << (bit & 7);
      disk.put(`${directory}/currentEpoch`, changed);
      const { epoch, isDamaged, loggedZxid } = readEpoch(disk, directory, "currentEpoch");
      expect([bit, epoch]).toEqual([bit, isDamaged ? null : 12]);
      expect([0, makeZxid(11, 0x50c0)]).toContain(loggedZxid);
    }
  });

  test("never gives another epoch or zxid after its start was written over a later part", () => {
    const disk = diskWith();
    runNow(disk, writeEpoch(directory, "currentEpoch", 15, makeZxid(15, 6)));
    const bytes = disk.bytesOf(`${directory}/currentEpoch`);
    for (let at = 1; at < bytes.length; at++) {
      for (let length = 1; at + length <= bytes.length; length++) {
        disk.put(`${directory}/currentEpoch`, bytes.slice().copyWithin(at, 0, length));
        const { epoch, isDamaged, loggedZxid } = readEpoch(disk, directory, "currentEpoch");
        expect([at, length, epoch]).toEqual([at, length, isDamaged ? null : 15]);
        expect([0, makeZxid(15, 6)]).toContain(loggedZxid);
      }
    }
  });

  test("is whole after an editor has changed the ends of its lines", () => {
    const disk = diskWith();
    runNow(disk, writeEpoch(directory, "currentEpoch", 15, 6));
    const text = new TextDecoder().decode(disk.bytesOf(`${directory}/currentEpoch`));
    expect(
      readEpoch(diskWith({ currentEpoch: `${text}\n`.replaceAll("\n", "\r\n") }), directory, "currentEpoch"),
    )
      .toEqual({ epoch: 15, loggedZxid: 6, isDamaged: false });
  });

  test("is damaged if it holds no whole number", () => {
    for (const text of ["", "x", "-1", "1.5", "0x1", "99999999999999"]) {
      const disk = diskWith({ currentEpoch: text });
      expect([readEpoch(disk, directory, "currentEpoch").isDamaged, disk.openFiles]).toEqual([true, 0]);
    }
  });

  test("is the old or the new one if a write is interrupted, and the new one once the write has succeeded", () => {
    for (let seed = 0; seed < 20; seed++) {
      for (let failing = 0;; failing++) {
        const disk = diskWith({ currentEpoch: "12345" });
        disk.fault = ({ index }) => index >= failing ? "EIO" : null;
        let told = true;
        try {
          runNow(disk, writeEpoch(directory, "currentEpoch", 67890));
        } catch {
          told = false;
        }
        disk.fault = null;
        expect(disk.openFiles).toBe(0);
        disk.crash(seededRandom(seed), "sectors");
        const epoch = readEpoch(disk, directory, "currentEpoch").epoch;
        if (told) {
          expect(epoch).toBe(67890);
          break;
        }
        expect([12345, 67890]).toContain(epoch!);
      }
    }
  });
});

describe("the epochs at a start", () => {
  test("are written where the files differ, the accepted one first", () => {
    const disk = diskWith({ currentEpoch: "?" });
    runNow(disk, raiseEpochs(directory, { currentEpoch: 3, acceptedEpoch: 5 }));
    expect(epochsOn(disk)).toEqual([3, 5]);
    const { calls } = disk;
    disk.fault = ({ operation }) => operation === "write" ? "EIO" : null;
    runNow(disk, raiseEpochs(directory, { currentEpoch: 3, acceptedEpoch: 5 }));
    expect(disk.calls).toBeGreaterThan(calls);
    expect(() => runNow(disk, raiseEpochs(directory, { currentEpoch: 6, acceptedEpoch: 6 }))).toThrow(
      "acceptedEpoch",
    );
  });
});

test("a file that need not be there is removed, or not missed; other trouble is told", () => {
  const disk = diskWith();
  expect(runNow(disk, removeIfExists("/v2/other"))).toBe(true);
  expect(runNow(disk, removeIfExists("/v2/other"))).toBe(false);
  disk.fault = () => "EACCES";
  expect(() => runNow(disk, removeIfExists("/v2/other"))).toThrow("EACCES");
});
