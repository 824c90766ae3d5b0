import { counterOf, type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import { RecoveryError } from "../errors.ts";
import type { DatedFile } from "../file_names.ts";

interface UnusableSnapshot {
  readonly file: DatedFile;
  readonly reason: string;
  /** True if the snapshot lacks its end, like a file that was still being written. */
  readonly isCut: boolean;
  /** The newest replayed txn that is older than the snapshot; -1 for none. */
  before: Zxid;
  /** True once the txn with the snapshot's zxid has been replayed. */
  isReached: boolean;
  /** True once a txn newer than the snapshot has been replayed. */
  isPassed: boolean;
}

/**
 * Protects recovery from missing txns.
 *
 * If the newest snapshot cannot be loaded, recovery begins with an older one. The log must then have all txns
 * from that one up to the unusable one. It may not: if a leader sent the snapshot, this server never logged
 * the txns before it. The zxids do not always show such a gap, for example if it ends with an epoch. So this
 * class checks that replay reached each unusable snapshot.
 */
export class UnusableSnapshots {
  /** The unusable snapshots, newest first. */
  readonly #snapshots: UnusableSnapshot[] = [];

  /** Records an unusable snapshot. Snapshots must be added from newest to oldest. */
  add(file: DatedFile, reason: string, isCut: boolean): void {
    this.#snapshots.push({ file, reason, isCut, before: -1, isReached: false, isPassed: false });
  }

  onReplayed(zxid: Zxid): void {
    for (const snapshot of this.#snapshots) {
      if (zxid < snapshot.file.zxid) snapshot.before = Math.max(snapshot.before, zxid);
      else if (zxid > snapshot.file.zxid) snapshot.isPassed = true;
      else snapshot.isReached = true;
    }
  }

  /**
   * The log lacks txns after `before`.
   * @throws {RecoveryError} If one of these snapshots would have had them.
   */
  onGap(before: Zxid): void {
    for (const snapshot of this.#snapshots) {
      if (snapshot.file.zxid > before) throw makeMissingTxnsError(snapshot, before);
    }
  }

  /**
   * Call it after replay. Nothing is missing before a snapshot in one of these cases:
   *
   * - The txn with its zxid was replayed.
   * - It is cut short, and no newer txn exists: the server was killed while it wrote the file, and had
   *   acknowledged nothing since.
   * - There may be no txn with its zxid, but the digest of a newer txn matches. That happens to a snapshot
   *   from before the first txn of an epoch, and to one that is cut short and came from a leader that never
   *   got its quorum.
   *
   * @param loadedZxid Zxid of the loaded snapshot.
   * @param agreedZxid The newest txn after which the tree had the right digest.
   * @returns An error if the log may lack txns that led to one of these snapshots.
   */
  findProblemAfterReplay(loadedZxid: Zxid, agreedZxid: Zxid): RecoveryError | null {
    for (const snapshot of this.#snapshots) {
      const { file: { zxid }, isCut, isReached, isPassed } = snapshot;
      if (zxid === loadedZxid || isReached || (isCut && !isPassed)) continue;
      if ((isCut || counterOf(zxid) === 0) && agreedZxid > zxid) continue;
      return makeMissingTxnsError(snapshot, Math.max(loadedZxid, snapshot.before));
    }
    return null;
  }
}

function makeMissingTxnsError({ file, reason, isCut }: UnusableSnapshot, before: Zxid): RecoveryError {
  return new RecoveryError(
    `The snapshot ${file.path} is ${isCut ? "cut short" : "damaged"} (${reason}), ` +
      "and the txn log does not lead up to it from an older one: " +
      `txns after 0x${zxidToHex(before)} and up to 0x${zxidToHex(file.zxid)} are missing`,
  );
}
