import { JuteReader } from "../../jute/reader.ts";
import { decodeTxnBody, decodeTxnHeader, txnDigestBytes } from "../../protocol/txn.ts";
import { findTxnProblem } from "../../protocol/txn_check.ts";
import type { DataTree } from "../../tree/data_tree.ts";
import type { LogFileReader } from "../log/log_file_reader.ts";

/**
 * Compares a loaded snapshot with the digest of its last txn. The digest in the snapshot is the server's own,
 * so only the txn shows that the snapshot already differed from the leader's data.
 */
export function compareWithLastTxn(
  { digestEnabled, digestAudit }: DataTree,
  { zxid, bytes, start, end }: LogFileReader,
): void {
  if (!digestEnabled || digestAudit.contradiction !== null || findTxnProblem(bytes, start, end) !== null) {
    return;
  }
  const txn = new JuteReader(bytes, start, end);
  decodeTxnBody(decodeTxnHeader(txn).type, txn);
  if (txn.remaining < txnDigestBytes) return;
  digestAudit.onApplied(zxid, txn.int(), txn.int(), txn.int());
  digestAudit.compareNewest();
}
