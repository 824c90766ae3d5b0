/** The tree as it was: from the right snapshot, and no txn too many. */
import { expect, test } from "bun:test";
import {
  findRecoverableRange,
  findZxidAtTime,
  loadPast,
} from "../../../cli/lib/server_files/look_back/past.ts";
import { noZnode } from "../../../src/tree/znode_store.ts";
import { MemoryDisk } from "../../kit/memory_disk.ts";
import { makeTree } from "../../kit/txns.ts";
import { dirs, entryFor, logFile, pathFor, writeSnapshotNow } from "../../kit/log_files.ts";

const range = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, at) => from + at);

/** Puts a snapshot that was begun at one zxid and complete at another. */
function putSnapshot(disk: MemoryDisk, begun: number, complete = begun): void {
  const tree = makeTree();
  for (const zxid of range(1, complete)) {
    const entry = entryFor(zxid);
    tree.apply(entry, 0, entry.length, null, null);
  }
  const options = {
    disk,
    directory: dirs.snapshots,
    tree,
    compression: "none",
    packer: null,
    withLastZxid: true,
  } as const;
  writeSnapshotNow(options);
  if (begun === complete) return;
  disk.rename(
    `${dirs.snapshots}/snapshot.${complete.toString(16)}`,
    `${dirs.snapshots}/snapshot.${begun.toString(16)}`,
  );
}

function diskWith(logs: Readonly<Record<string, readonly number[]>>): MemoryDisk {
  const disk = new MemoryDisk();
  disk.put(`${dirs.logs}/acceptedEpoch`, new Uint8Array([0x30]));
  for (const [name, zxids] of Object.entries(logs)) disk.put(`${dirs.logs}/${name}`, logFile(zxids, 99));
  return disk;
}

/** @returns The newest of the znodes that were created one after the other; null if the files do not tell. */
function newestAt(disk: MemoryDisk, zxid: number): number | null {
  const tree = makeTree();
  if (!loadPast({ disk, dirs }, tree, zxid)) return null;
  const newest = range(1, 20).findLast((at) => tree.store.findPath(pathFor(at)) !== noZnode) ?? 0;
  expect(range(1, newest).every((at) => tree.store.findPath(pathFor(at)) !== noZnode)).toBe(true);
  expect(disk.openFiles).toBe(0);
  return newest;
}

test("a snapshot with parts of later txns is not taken for a moment before them", () => {
  const disk = diskWith({ "log.3": range(3, 8), "log.9": range(9, 12) });
  putSnapshot(disk, 2);
  putSnapshot(disk, 5, 7);
  expect([2, 3, 5, 6, 7, 8, 12].map((zxid) => newestAt(disk, zxid))).toEqual([2, 3, 5, 6, 7, 8, 12]);
  expect(newestAt(disk, Infinity)).toBe(12);
  expect([newestAt(disk, 1), newestAt(disk, 13)]).toEqual([null, null]);
  expect(findRecoverableRange({ disk, dirs }, makeTree())).toEqual({
    oldest: { zxid: 2, timeMs: 3000 },
    newest: { zxid: 12, timeMs: 12_000 },
  });
});

test("a snapshot that the disk cannot read is left out", () => {
  const disk = diskWith({ "log.3": range(3, 12) });
  putSnapshot(disk, 2);
  putSnapshot(disk, 5);
  disk.fault = ({ operation, path }) => operation === "read" && path.endsWith("snapshot.5") ? "EIO" : null;
  expect([5, 12].map((zxid) => newestAt(disk, zxid))).toEqual([5, 12]);
});

test("txns that the log lacks matter only for later moments", () => {
  const disk = diskWith({ "log.3": range(3, 5), "log.9": range(9, 10) });
  putSnapshot(disk, 2);
  putSnapshot(disk, 8);
  expect([4, 5, 8, 9].map((zxid) => newestAt(disk, zxid))).toEqual([4, 5, 8, 9]);
  expect(() => newestAt(disk, 6)).toThrow("missing");
});

test("a time stands for the newest txn up to then", () => {
  const disk = diskWith({ "log.3": range(3, 8), "log.9": range(9, 12), "log.d": [] });
  expect([2999, 3000, 8999, 9000, 99_000].map((timeMs) => findZxidAtTime({ disk, dirs }, timeMs))).toEqual([
    ...[null, 3, 8, 9, 12],
  ]);
});
