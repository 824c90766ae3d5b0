/** The tree as it was: from the right snapshot, and no txn too many. */
import { expect, test } from "bun:test";
import {
  findRecoverableRange,
  findZxidAtTime,
  loadPast,
} from "../../../cli/lib/server_data/look_back/past.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import type { TxnBody } from "../../../src/protocol/txn_types.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";
import { MissingTxnsError } from "../../../src/storage/errors.ts";
import { logName } from "../../../src/storage/file_names.ts";
import { logHeader, zxidBeforeOffset } from "../../../src/storage/log/txn_log_format.ts";
import { noZnode } from "../../../src/tree/znode_store.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { create, entryOf, makeTree, remove, setData } from "../../kit/storage/txns.ts";
import {
  dirs,
  entryFor,
  join,
  logFile,
  pathFor,
  record,
  writeSnapshotNow,
} from "../../kit/storage/log_files.ts";

const range = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, at) => from + at);

/** Puts a snapshot that was begun at one zxid and complete at another. */
function putSnapshot(disk: MemoryDisk, begun: number, complete = begun, tellsEnd = true): void {
  const tree = makeTree({ digestEnabled: tellsEnd });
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
    withLastZxid: tellsEnd,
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

test("a snapshot that does not tell its end is exact from its newest znode on", () => {
  const disk = diskWith({ "log.3": range(3, 8), "log.9": range(9, 12) });
  putSnapshot(disk, 2, 4, false);
  putSnapshot(disk, 9, 11, false);
  expect([3, 4, 6, 9, 10, 12].map((zxid) => newestAt(disk, zxid))).toEqual([null, 4, 6, 9, 10, 12]);
  expect(findRecoverableRange({ disk, dirs }, makeTree())?.oldest.zxid).toBe(4);
  disk.remove(`${dirs.snapshots}/snapshot.2`);
  expect([10, 11, 12, Infinity].map((zxid) => newestAt(disk, zxid))).toEqual([null, 11, 12, 12]);
});

const readOnly = [{ scheme: "world", id: "anyone", perms: 1 }];
const setAcl: TxnBody = { type: OpCode.setACL, path: "/a/b", acl: readOnly, aversion: 1 };

/**
 * @param later The txns from zxid 3 on. The snapshot began before them.
 * @param seen How many of them it has seen after it wrote `/a`.
 * @returns The oldest zxid that the files can show.
 */
function findOldestBeside(later: readonly TxnBody[], seen: number, tail: Uint8Array = new Uint8Array(99)) {
  const entries = [create("/a"), create("/a/b"), ...later].map((txn, at) => entryOf(txn, { zxid: at + 1 }));
  const [disk, tree] = [diskWith({}), makeTree({ digestEnabled: false })];
  for (const entry of entries.slice(0, 2 + seen)) tree.apply(entry, 0, entry.length, null, null);
  tree.store.setPzxid(tree.store.findPath("/a"), 2);
  tree.lastProcessedZxid = 2;
  const options = { disk, directory: dirs.snapshots, tree, compression: "none", packer: null } as const;
  writeSnapshotNow({ ...options, withLastZxid: false });
  disk.put(`${dirs.logs}/log.3`, join(logHeader, ...entries.slice(2).map((entry) => record(entry)), tail));
  return range(2, entries.length).find((zxid) => loadPast({ disk, dirs }, makeTree(), zxid));
}

test.each<[string, TxnBody]>([
  ["a delete", remove("/a/b")],
  ["a delete in a multi", { type: OpCode.multi, txns: [remove("/a/b")] } as TxnBody],
  ["a set", setData("/a/b", "new", 1)],
  ["a new ACL", setAcl],
])("such a snapshot is not exact before %s that it has seen", (_, txn) => {
  const later = [create("/c"), txn, create("/d")];
  expect([0, 1, 2].map((seen) => findOldestBeside(later, seen))).toEqual([2, 3, 4]);
});

test("such a snapshot has not seen the delete of a znode that was created after it", () => {
  expect(findOldestBeside([create("/c"), remove("/c"), remove("/a/b"), create("/a/b"), remove("/a/b")], 0))
    .toBe(2);
  expect(findOldestBeside([setAcl, remove("/a/b"), create("/a/b"), setAcl], 1)).toBe(3);
});

test("such a snapshot shows a moment before the damage in a log", () => {
  const damaged = Buffer.from(record(entryFor(5)));
  damaged[20] ^= 1;
  expect(findOldestBeside([create("/c"), create("/d")], 0, join(damaged, record(entryFor(6))))).toBe(2);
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

test("a time is refused if the txns after it are missing, since some of them may be earlier", () => {
  const disk = diskWith({ "log.3": range(3, 5), "log.9": range(9, 10) });
  const zxidAt = (timeMs: number) => findZxidAtTime({ disk, dirs }, timeMs);
  expect([4999, 9000, 99_000].map(zxidAt)).toEqual([4, 9, 10]);
  for (const timeMs of [5000, 7000, 8999]) expect(() => zxidAt(timeMs)).toThrow(MissingTxnsError);
  expect(disk.openFiles).toBe(0);
});

test("a time is refused in the deleted last log of an epoch, if the next log names that log's last txn", () => {
  const disk = diskWith({ "log.3": range(3, 5) });
  const first = makeZxid(1, 1);
  const log = Buffer.from(join(logHeader, record(entryOf(create("/a"), { zxid: first, timeMs: 9000 }))));
  const zxidAt = (zxidBefore: bigint) => {
    log.writeBigInt64BE(zxidBefore, zxidBeforeOffset);
    disk.put(`${dirs.logs}/${logName(first)}`, log);
    return findZxidAtTime({ disk, dirs }, 7000);
  };
  expect([zxidAt(0n), zxidAt(5n)]).toEqual([5, 5]);
  expect(() => zxidAt(8n)).toThrow(MissingTxnsError);
});

test("a time after the last txn is accepted beside the snapshot that Apache writes after an election", () => {
  const disk = diskWith({ "log.3": range(3, 5) });
  putSnapshot(disk, 2);
  putSnapshot(disk, makeZxid(2, 0), 5);
  expect(newestAt(disk, findZxidAtTime({ disk, dirs }, 99_000)!)).toBe(5);
});
