import { expect, test } from "bun:test";
import { makeZxid } from "../../../src/protocol/zxid.ts";
import { EpochMarks } from "../../../src/replication/epoch_marks.ts";
import { findOldData } from "../../../src/storage/restore.ts";
import { MemoryDisk } from "../../kit/memory_disk.ts";
import { create, entryOf } from "../../kit/txns.ts";

const directory = "/data/version-2";

/** A disk with the marks of data whose epochs began at this time. */
function diskWithMarks(timeMs: number): MemoryDisk {
  const disk = new MemoryDisk();
  disk.makeDirectory(directory);
  const marks = new EpochMarks(disk, directory);
  for (const epoch of [0, 1, 2]) {
    for (const counter of [1, 2]) {
      const zxid = makeZxid(epoch, counter);
      marks.onTxn(zxid, entryOf(create("/a"), { zxid, timeMs }), 0);
    }
  }
  return disk;
}

test("the first txns of epochs tell the data of two ensembles apart, but not those from before an ensemble", () => {
  const [one, same, other] = [1, 1, 2].map((timeMs) => new EpochMarks(diskWithMarks(timeMs), directory));
  expect(one.all.map(({ epoch }) => epoch)).toEqual([1, 2]);
  expect([one.contradiction(same.all), one.contradiction(other.all)]).toEqual([null, 1]);
});

test("marks are forgotten with their data, also after a restart", () => {
  const disk = diskWithMarks(1);
  new EpochMarks(disk, directory).clear();
  expect(new EpochMarks(disk, directory).all).toEqual([]);
});

test("a shorter list of marks replaces a longer one", () => {
  const disk = diskWithMarks(1);
  const marks = new EpochMarks(disk, directory);
  marks.clear();
  marks.add([{ epoch: 7, mark: 1 }]);
  expect(new EpochMarks(disk, directory).all).toEqual([{ epoch: 7, mark: 1 }]);
});

test("marks move with the data that a restore replaces, and are no data by themselves", () => {
  const disk = diskWithMarks(1);
  const dirs = { snapshots: directory, logs: directory };
  expect(findOldData(disk, dirs).files).toEqual([]);
  disk.put(`${directory}/snapshot.0`, new Uint8Array(1));
  expect(findOldData(disk, dirs).files).toEqual([`${directory}/.zoon.epochs`, `${directory}/snapshot.0`]);
});
