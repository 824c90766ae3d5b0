/**
 * Backups. The snapshots of a server are fuzzy: writes go on while they are written, so they need the txn log
 * next to them. A backup is a snapshot file without that need. It is exact: it has all txns up to its zxid,
 * and nothing of later ones.
 */
import type { DiskReader } from "../../base/disk.ts";
import { JuteWriter } from "../../jute/writer.ts";
import { OpCode } from "../../protocol/op_code.ts";
import { encodeTxnBody, encodeTxnHeader, type TxnBody } from "../../protocol/txn.ts";
import { makeZxid, type Zxid } from "../../protocol/zxid.ts";
import type { DataTree } from "../../tree/data_tree.ts";
import { snapshotName } from "../file_names.ts";
import { SnapshotCheck, type SnapshotSummary } from "./snapshot_check.ts";
import { readCompression, SnapshotInput } from "./snapshot_input.ts";
import { loadSnapshot } from "./snapshot_reader.ts";
import { FileSource } from "../byte_source.ts";
import { readNow } from "../disk_work.ts";

/**
 * Checks a backup, or any other snapshot file, without making a tree of it.
 *
 * @param path May have any name: the compression is recognised by the first bytes.
 * @throws {BadSnapshotError} If it is not a complete snapshot. @throws {DiskError}
 */
export function checkBackup(disk: DiskReader, path: string): SnapshotSummary {
  using file = disk.open(path, "read");
  const compression = readNow(disk, readCompression(path));
  return new SnapshotCheck(new SnapshotInput(new FileSource(file), compression)).finish();
}

/**
 * Checks a backup, or any other snapshot file, and loads it into a tree.
 * @throws {BadSnapshotError | DiskError}
 */
export function loadBackup(disk: DiskReader, path: string, tree: DataTree): SnapshotSummary {
  const summary = checkBackup(disk, path);
  const name = snapshotName(summary.zxid, readNow(disk, readCompression(path)));
  loadSnapshot(disk, { name, path, zxid: summary.zxid }, tree);
  return summary;
}

/**
 * Prepares a tree for a backup, after all txns were replayed. A snapshot has a digest only if there was a txn
 * since the tree was loaded, so this applies one that changes nothing.
 *
 * @returns False if the tree is not exact: the loaded snapshot has parts of txns that were not replayed.
 */
export function recordTreeDigest(tree: DataTree): boolean {
  // A txn that records a failed request does not change the tree.
  applyTxn(tree, { type: OpCode.error, code: 0 }, 0n, tree.lastProcessedZxid, 0);
  return tree.lastProcessedZxid === 0 || tree.digestAudit.recorded !== null;
}

/**
 * Turns the state of a backup into the first state of a new ensemble.
 *
 * - It begins in a new epoch. Clients remember the newest zxid that they saw, and connect to no server that
 *   is behind it.
 * - All sessions are closed and their ephemerals deleted. So clients that were connected to the old ensemble
 *   learn that their session has expired, and read again what they had cached. With `keepsSessions` they go
 *   on instead, or time out: right if the tree lacks nothing that the clients have seen.
 * - It forgets the members of the old ensemble. With `reconfigEnabled`, a server would prefer them to those
 *   in its zoo.cfg.
 */
export function bootstrapFrom(tree: DataTree, epoch: number, nowMs: number, keepsSessions = false): void {
  let counter = 0;
  const ended = keepsSessions ? [] : new Set([...tree.sessions.keys(), ...tree.ephemerals.sessions()]);
  for (const session of ended) {
    const paths = [...tree.ephemerals.of(session)];
    applyTxn(tree, { type: OpCode.closeSession, paths }, session, makeZxid(epoch, ++counter), nowMs);
  }
  tree.setConfigData("", 0, 0);
  tree.lastProcessedZxid = makeZxid(epoch, counter);
  recordTreeDigest(tree);
}

function applyTxn(tree: DataTree, body: TxnBody, clientId: bigint, zxid: Zxid, timeMs: number): void {
  const writer = new JuteWriter();
  encodeTxnHeader(writer, { clientId, cxid: 0, zxid, timeMs, type: body.type });
  encodeTxnBody(writer, body);
  tree.apply(writer.bytes, 0, writer.length, null, null);
}
