/**
 * Applies logged txns to a tree, and decides whether a digest mismatch shows damage.
 *
 * Usually it does not. The digest in a txn is the leader's, and the leader may have been wrong. Checksums and
 * zxids show that the txns themselves are intact and complete.
 *
 * There is one exception. Any txn may be the last of its epoch, so a log can be lost without a gap in the
 * zxids. Zoon records which txn came before an epoch, and Apache does not. A mismatch that begins at such a
 * place, and lasts to the end of the log, is the only sign of that loss.
 */
import type { DiskReader } from "../../base/disk.ts";
import { JuteReader } from "../../jute/reader.ts";
import { JuteWriter } from "../../jute/writer.ts";
import { decodeTxnBody, decodeTxnHeader, txnDigestBytes } from "../../protocol/txn.ts";
import { findTxnProblem } from "../../protocol/txn_check.ts";
import { epochOf, zxidToHex } from "../../protocol/zxid.ts";
import type { DataTree } from "../../tree/data_tree.ts";
import { isDigested } from "../../tree/digest.ts";
import { LocaleDigests } from "../../tree/locale_digests.ts";
import { forEachDescendant } from "../../tree/subtree.ts";
import type { DataDirs } from "../data_dirs.ts";
import { RecoveryError } from "../errors.ts";
import type { LogFileReader } from "../log/log_file_reader.ts";
import { logHeaderBytes } from "../log/txn_log_format.ts";
import { readHistoryFiles } from "./history_file.ts";

export class TxnReplay {
  readonly #disk: DiskReader;
  readonly #dirs: DataDirs;
  readonly #tree: DataTree;
  /** True from a place where txns can be missing unseen until a digest matches. */
  #mayLackTxns = false;

  constructor({ disk, dirs }: { readonly disk: DiskReader; readonly dirs: DataDirs }, tree: DataTree) {
    this.#disk = disk;
    this.#dirs = dirs;
    this.#tree = tree;
  }

  /**
   * Compares the loaded snapshot with the digest of its last txn. The digest in the snapshot is the server's
   * own, so only the txn shows that the snapshot already differed from the leader's data.
   */
  readonly onTxnBefore = ({ zxid, bytes, start, end }: LogFileReader): void => {
    const { digestEnabled, digestAudit } = this.#tree;
    if (!digestEnabled || digestAudit.contradiction !== null || findTxnProblem(bytes, start, end) !== null) {
      return;
    }
    const txn = new JuteReader(bytes, start, end);
    decodeTxnBody(decodeTxnHeader(txn).type, txn);
    if (txn.remaining < txnDigestBytes) return;
    digestAudit.onApplied(zxid, txn.int(), txn.int(), txn.int());
    digestAudit.compareNewest();
  };

  /** Applies the reader's current txn. @throws See `DataTree.apply`. */
  apply(reader: LogFileReader): void {
    const { digestAudit } = this.#tree;
    if (this.#mayFollowLostTxns(reader) && digestAudit.contradiction === null) this.#mayLackTxns = true;
    this.#tree.apply(reader.bytes, reader.start, reader.end, null, null);
    if (digestAudit.agreedZxid === reader.zxid) this.#mayLackTxns = false;
  }

  /** Call it after the last txn. @returns An error if the digests show that txns are missing. */
  findDamage(): RecoveryError | null {
    const { contradiction, agreedZxid } = this.#tree.digestAudit;
    if (contradiction === null || !this.#mayLackTxns) return null;
    if (isExplainedByCharset(this.#tree)) return null;
    const zxid = zxidToHex(contradiction.zxid);
    const agreed = agreedZxid < 0 ? "" : `, but matched up to txn 0x${zxidToHex(agreedZxid)}`;
    return new RecoveryError(
      `The data in ${this.#dirs.logs} differs from the digest that txn 0x${zxid} has in the log${agreed}. ` +
        "So a txn log is missing or damaged",
    );
  }

  #mayFollowLostTxns({ offset, zxid, zxidBefore }: LogFileReader): boolean {
    const { lastProcessedZxid } = this.#tree;
    if (offset !== logHeaderBytes || zxid === lastProcessedZxid + 1) return false;
    if (zxidBefore > 0) return zxidBefore > lastProcessedZxid;
    // Zoon's log has no `zxidBefore` either if it follows no txn: in a new ensemble, or after a restore.
    return !readHistoryFiles(this.#disk, this.#dirs.snapshots)
      .flatMap(({ content }) => typeof content === "string" ? [] : content.history)
      .some(({ epoch, follows, isGap }) => epoch === epochOf(zxid) && !isGap && follows <= lastProcessedZxid);
  }
}

/** True if the tree differs from its newest digest only because Apache hashed paths in another charset. */
export function isExplainedByCharset({ store, digest, digestAudit: { contradiction } }: DataTree): boolean {
  if (contradiction === null) return false;
  const digests = new LocaleDigests();
  const znode = new JuteWriter();
  forEachDescendant(store, store.root, (ref) => {
    znode.reset();
    store.writeStatPersisted(ref, znode);
    const path = znode.length + 4;
    store.writePath(ref, znode);
    const data = znode.length + 4;
    store.writeData(ref, znode);
    const pathLength = store.pathLengthOf(ref);
    if (!isDigested(znode.bytes, path, pathLength)) return;
    digests.add(znode.dataView, path, pathLength, data, store.dataLengthOf(ref), 0);
  });
  return digests.matches(digest, contradiction.expected);
}
