/** Which txns deleted a subtree: clients delete children first, often in txns of their own. */
import { expect, test } from "bun:test";
import { OpCode } from "../../../src/protocol/op_code.ts";
import type { TxnBody } from "../../../src/protocol/txn.ts";
import { findLastDeletion } from "../../../cli/lib/server_data/look_back/deletion.ts";
import { logHeader } from "../../../src/storage/log/txn_log_format.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { create, entryOf, remove, setData } from "../../kit/storage/txns.ts";
import { dirs, join, record } from "../../kit/storage/log_files.ts";

const set = (path: string) => setData(path, null, 1);
const check: TxnBody = { type: OpCode.check, path: "/a", version: 1 };
const multi = (...txns: TxnBody[]): TxnBody => ({ type: OpCode.multi, txns });

/** Txns by session 1 unless said otherwise, a second apart unless said otherwise, from zxid 1 on. */
function deletionOf(
  path: string,
  txns: readonly (TxnBody | readonly [TxnBody, { session?: bigint; waitMs?: number }])[],
) {
  let timeMs = 0;
  const entries = txns.map((txn, at) => {
    const [body, { session = 1n, waitMs = 1000 }] = "type" in txn ? [txn, {}] : txn;
    timeMs += waitMs;
    return record(entryOf(body, { zxid: at + 1, clientId: session, timeMs }));
  });
  const disk = new MemoryDisk();
  disk.put(`${dirs.logs}/log.1`, join(logHeader, ...entries));
  const found = findLastDeletion({ disk, directory: dirs.logs, path });
  return found && [found.firstZxid, found.zxid];
}

test("children that were deleted just before belong to the deletion, even with txns of other sessions in between", () => {
  const txns = [
    create("/a"),
    create("/a/b"),
    remove("/a/b"),
    [set("/a"), { session: 2n }],
    remove("/a"),
  ] as const;
  expect(deletionOf("/a", txns)).toEqual([3, 5]);
  expect(deletionOf("/a/b", txns)).toEqual([3, 3]);
  expect(deletionOf("/a/c", txns)).toBeNull();
  expect(deletionOf("/a", [create("/a"), multi(remove("/a/b"), remove("/a"))])).toEqual([2, 2]);
});

test("earlier deletions by the same session do not belong to it", () => {
  const first = [create("/a"), remove("/a/x")] as const;
  expect(deletionOf("/a", [...first, set("/a"), remove("/a/y"), remove("/a")])).toEqual([4, 5]);
  expect(deletionOf("/a", [...first, [remove("/a/y"), { waitMs: 20_000 }], remove("/a")])).toEqual([3, 4]);
  const writing = multi(create("/a/y"), remove("/a/y"));
  expect(deletionOf("/a", [create("/a"), writing, remove("/a")])).toEqual([3, 3]);
});

test("an ephemeral that ended with its session is recognized as such", () => {
  const disk = new MemoryDisk();
  const end: TxnBody = { type: OpCode.closeSession, paths: ["/a/e"] };
  disk.put(`${dirs.logs}/log.1`, join(logHeader, record(entryOf(end, { zxid: 1 }))));
  expect(findLastDeletion({ disk, directory: dirs.logs, path: "/a/e" })?.isEnd).toBe(true);
});

test("a later delete is noted if a client deleted a persistent znode that is still missing", () => {
  const ephemeral = { ...create("/a/lock"), ephemeral: true } as TxnBody;
  const txns = [
    ...[remove("/a/x"), remove("/a"), create("/a"), ephemeral, create("/a/back"), create("/a/reaped")],
    ...[remove("/a/back"), create("/a/back"), create("/a/x"), remove("/a/lock"), remove("/a/x")],
  ].map((body, at) => entryOf(body, { zxid: at + 1, clientId: 1n }));
  const reaped = entryOf(remove("/a/reaped"), { zxid: txns.length + 1, clientId: 0n });
  const disk = new MemoryDisk();
  disk.put(`${dirs.logs}/log.1`, join(logHeader, ...[...txns, reaped].map((entry) => record(entry))));
  expect(findLastDeletion({ disk, directory: dirs.logs, path: "/a" })?.deletedLater)
    .toEqual(new Map([["/a/x", 10]]));
});

test("a deletion ends with its root, also if another session creates the subtree again at once", () => {
  const other = { session: 2n };
  const twice = [
    remove("/a/x"),
    remove("/a"),
    [create("/a"), other],
    [create("/a/x"), other],
    remove("/a/x"),
    remove("/a"),
  ] as const;
  expect(deletionOf("/a", twice)).toEqual([5, 6]);
});

test("a later deletion of blank znodes counts only if a client removed one with a new path", () => {
  const first = [remove("/a/x"), remove("/a"), create("/a", { data: null })] as const;
  const deleteAgain = (path: string, session: bigint) =>
    deletionOf("/a", [
      ...first,
      create(path, { data: null }),
      [remove(path), { session }],
      [remove("/a"), { session }],
    ]);
  expect([deleteAgain("/a/x", 2n), deleteAgain("/a/y", 0n), deleteAgain("/a/y", 2n)])
    .toEqual([[1, 2], [1, 2], [5, 6]]);
});

test("a deletion that stopped halfway is found only if it was marked, and then lasts through a pause", () => {
  const later = [[remove("/a/y"), { waitMs: 20_000 }], [remove("/a/z"), { session: 2n }]] as const;
  expect(deletionOf("/a", [create("/a"), multi(check, check, remove("/a/x")), ...later])).toEqual([2, 3]);
  expect(deletionOf("/a", [create("/a"), multi(check, remove("/a/x")), ...later])).toBeNull();
  expect(deletionOf("/a", [create("/a"), multi(check, check, set("/b")), ...later])).toBeNull();
});

test.each([1n, 2n])("session %d continues a deletion that stopped halfway only within an hour", (session) => {
  const deleteAfter = (minutes: number) =>
    deletionOf("/a", [
      multi(check, check, remove("/a/x")),
      [multi(check, check, remove("/a/y")), { session, waitMs: minutes * 60_000 }],
      [remove("/a"), { session }],
    ]);
  expect([deleteAfter(59), deleteAfter(61)]).toEqual([[1, 3], [2, 3]]);
});
