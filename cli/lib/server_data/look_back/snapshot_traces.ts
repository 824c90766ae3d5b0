/**
 * Finds the newest txn that has left a trace in a snapshot. Apache's snapshots before 3.6 do not name it, and
 * a copy of a file has another time.
 *
 * The Stats name most txns. They do not name a new ACL, nor a delete that came after the parent was written.
 * The log shows those two: the snapshot has the ACL's version already, or lacks the znode.
 */
import { silentLogger } from "../../../../src/base/log.ts";
import { JuteReader } from "../../../../src/jute/reader.ts";
import { OpCode } from "../../../../src/protocol/op_code.ts";
import { decodeTxnBody, decodeTxnHeader } from "../../../../src/protocol/txn.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { CorruptLogError } from "../../../../src/storage/errors.ts";
import { listByZxid } from "../../../../src/storage/file_names.ts";
import { LogReader } from "../../../../src/storage/log/log_reader.ts";
import type { DataTree } from "../../../../src/tree/data_tree.ts";
import { noZnode } from "../../../../src/tree/znode_store.ts";
import { listTxnChanges } from "./history.ts";
import type { PastFiles } from "./past.ts";

/** @param tree The snapshot, without any replayed txn. @throws {DiskError} */
export function findNewestTrace(files: PastFiles, { store, lastProcessedZxid: begun }: DataTree): Zxid {
  // A server writes its first snapshot before it serves.
  if (begun === 0) return 0;
  let newest = begun;
  for (let ref = 1; ref < store.refsEnd; ref++) {
    if (store.has(ref)) newest = Math.max(newest, store.mzxidOf(ref), store.pzxidOf(ref));
  }
  // Replay brings back what was created after the snapshot began, so its absence does no harm.
  const created = new Map<string, Zxid>();
  for (const { zxid, kind, path, txn } of readChangesUntilNextSnapshot(files, begun)) {
    if (kind === "create") created.set(path, zxid);
    const ref = store.findPath(path);
    const isMissing = ref === noZnode && kind === "delete" && !created.has(path);
    const hasAcl = ref !== noZnode && txn.type === OpCode.setACL && txn.aversion <= store.aversionOf(ref) &&
      (created.get(path) ?? 0) <= store.czxidOf(ref);
    if (isMissing || hasAcl) newest = Math.max(newest, zxid);
  }
  return newest;
}

/** A snapshot is complete when the next one begins. */
function* readChangesUntilNextSnapshot({ disk, dirs }: PastFiles, begun: Zxid) {
  const next = listByZxid(disk, dirs.snapshots, "snapshot").find(({ zxid }) => zxid > begun);
  using reader = new LogReader({ disk, directory: dirs.logs, fromZxid: begun + 1, logger: silentLogger });
  try {
    while (reader.next() && reader.zxid <= (next?.zxid ?? Infinity)) {
      const fields = new JuteReader(reader.bytes, reader.start, reader.end);
      const txn = decodeTxnBody(decodeTxnHeader(fields).type, fields);
      for (const change of listTxnChanges(txn)) yield { zxid: reader.zxid, ...change };
    }
  } catch (error) {
    // The replay reports the damage if the moment lies behind it.
    if (!(error instanceof CorruptLogError)) throw error;
  }
}
