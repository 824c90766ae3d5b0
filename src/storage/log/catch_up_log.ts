import { DiskError } from "../../base/disk.ts";
import type { Logger } from "../../base/log.ts";
import type { LoggedEntry } from "../../consensus/committed_log.ts";
import type { CatchUpLog } from "../../consensus/sync_plan.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { DataFiles } from "../data_dirs.ts";
import { CorruptLogError } from "../errors.ts";
import { listByZxid } from "../file_names.ts";
import { lacksTxns, LogReader, sumLogBytesFrom } from "./log_reader.ts";

/** What {@link openCatchUpLog} needs. */
export interface CatchUpLogOptions extends DataFiles {
  /**
   * Use the log only if `size of the log <= snapshotSizeFactor * size of the newest snapshot`. Less than 0:
   * never.
   */
  readonly snapshotSizeFactor: number;
  /** Bytes of padding after a log file's txns (`preAllocSize`). They do not count towards the log's size. */
  readonly preallocBytes: number;
}

/**
 * Opens the txn log for a learner that has all txns up to `zxid`, to send it the later ones.
 *
 * The log may have gaps: where this server got a snapshot from a leader, the txns before that snapshot are
 * missing. Such a snapshot is recognised by its zxid, which the log does not have. A learner from before a
 * gap needs a snapshot.
 *
 * @returns Null if the learner should get a snapshot: it is smaller, the log cannot be read, or gaps cannot
 *   be recognised as older snapshots were purged.
 */
export function openCatchUpLog(options: CatchUpLogOptions, zxid: Zxid): CatchUpLog | null {
  const { disk, dirs, logger, snapshotSizeFactor, preallocBytes } = options;
  if (snapshotSizeFactor < 0 || zxid < 0) return null;
  try {
    const snapshots = listByZxid(disk, dirs.snapshots, "snapshot");
    if (snapshots.length === 0 || snapshots[0].zxid > zxid) return null;
    const bytesMax = disk.sizeOf(snapshots.at(-1)!.path) * snapshotSizeFactor;
    if (bytesMax > 0 && sumLogBytesFrom(disk, dirs.logs, zxid) > bytesMax + preallocBytes) return null;
    const reader = new LogReader({ disk, directory: dirs.logs, fromZxid: zxid, logger });
    return new DiskCatchUpLog(reader, zxid, snapshots.map((snapshot) => snapshot.zxid), logger);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    logger.warn("The txn log cannot be read, so the learner gets a snapshot instead", {
      error: error.message,
    });
    return null;
  }
}

class DiskCatchUpLog implements CatchUpLog {
  isBroken = false;
  before: Zxid = -1;
  readonly #reader: LogReader;
  readonly #learnerZxid: Zxid;
  /** Zxids of the snapshots, in order. */
  readonly #snapshots: readonly Zxid[];
  #nextSnapshot = 0;
  readonly #logger: Logger;

  constructor(reader: LogReader, learnerZxid: Zxid, snapshots: readonly Zxid[], logger: Logger) {
    this.#reader = reader;
    this.#learnerZxid = learnerZxid;
    this.#snapshots = snapshots;
    this.#logger = logger;
  }

  next(): LoggedEntry | null {
    const reader = this.#reader;
    try {
      if (!reader.next()) return null;
    } catch (error) {
      if (!(error instanceof DiskError) && !(error instanceof CorruptLogError)) throw error;
      this.#logger.error("The txn log cannot be read, so the learner gets a snapshot instead", {
        error: error.message,
      });
      this.isBroken = true;
      return null;
    }
    const { zxid, previousZxid } = reader;
    const gapEnd = this.#findGapBefore(zxid);
    const before = previousZxid < 0 ? -1 : Math.max(previousZxid, gapEnd);
    // The reader notices no gap before its first txn, and the learner's zxid may lie in a deleted log.
    if (gapEnd > this.#learnerZxid || (zxid > this.#learnerZxid && lacksTxns(before, reader))) {
      this.isBroken = true;
      return null;
    }
    this.before = before;
    return { zxid, bytes: reader.bytes, start: reader.start, end: reader.end };
  }

  close(): void {
    this.#reader.close();
  }

  /**
   * @returns Zxid of the newest snapshot between the last txn and this one: a gap ends there. -1 for none.
   */
  #findGapBefore(zxid: Zxid): Zxid {
    let newest: Zxid = -1;
    while (this.#snapshots[this.#nextSnapshot] < zxid) newest = this.#snapshots[this.#nextSnapshot++];
    if (this.#snapshots[this.#nextSnapshot] === zxid) this.#nextSnapshot++;
    return newest;
  }
}
