/**
 * The two orders with which a leader changes the files of a learner. Each takes many file calls, and a crash
 * between two of them must leave data that a start can judge. Removed files are moved, not deleted: if the
 * ensemble has lost data, they may be the last copy.
 *
 * | step                                                  | after a crash here, a start finds              |
 * | ----------------------------------------------------- | ---------------------------------------------- |
 * | TRUNC                                                 |                                                |
 * | 1. the history and `currentEpoch` forget later txns   | the old data                                   |
 * | 2. later snapshots are moved                          | the old data, from an older snapshot           |
 * | 3. later txns leave the log, the newest first         | the old data, without some of those txns       |
 * | 4. the tree is loaded again                           | the new data                                   |
 * | ----------------------------------------------------- | ---------------------------------------------- |
 * | SNAP, if the old data is valid                        |                                                |
 * | 1. the snapshot is completed under a temporary name   | the old data                                   |
 * | 2. the history and `currentEpoch` forget later txns   | the old data                                   |
 * | 3. txns after the snapshot's zxid leave the log       | the old data, without some of those txns       |
 * | 4. the leader's next txns go to a pending log         | the same                                       |
 * | 5. the snapshot gets its name, and then that log      | the new data; the old if its snapshot is newer |
 * | 6. old files are moved, newer snapshots first         | the new data, once those snapshots are moved   |
 * | ----------------------------------------------------- | ---------------------------------------------- |
 * | SNAP, if the old data is damaged or given up          |                                                |
 * | 1. the snapshot is completed under a temporary name   | the old data                                   |
 * | 2. the marker `.zoon.doubt` is written                | damaged data                                   |
 * | 3. the history and `currentEpoch` forget later txns   | damaged data                                   |
 * | 4. all old files are moved                            | damaged data                                   |
 * | 5. the snapshot and its log get their names           | damaged data                                   |
 * | 6. the marker is removed                              | the new data                                   |
 *
 * If step 3 for valid data finds damage, the marker is written then, and step 4 for damaged data follows. If
 * the snapshot could not be written while it arrived, step 5 writes it from the tree.
 */
import { assert } from "../base/assert.ts";
import type { CommittedLog, LoggedEntry } from "../consensus/committed_log.ts";
import { asFullyCommitted, compareHistories, findLostTxns, type HistoryUpTo } from "../consensus/history.ts";
import type { DataSummary, History } from "../protocol/data_summary.ts";
import { epochOf, type Zxid, zxidToHex } from "../protocol/zxid.ts";
import type { DataTree } from "../tree/data_tree.ts";
import type { DiskWork } from "./disk_work.ts";
import { CorruptLogError, isDamage } from "./errors.ts";
import { listByZxidInSteps } from "./file_names.ts";
import type { ServerLog, ServerLogOptions } from "./log/server_log.ts";
import { damagedLogMessage, truncateData } from "./log/truncation.ts";
import { makeOldFilesDirName, moveAllExcept, MovedFiles, redundantEnding } from "./recovery/moved_files.ts";
import { promoteOrRemovePendingLogs, writePendingLog } from "./recovery/pending_log.ts";
import type { LoadedSnapshot } from "./recovery/recovery.ts";
import { removeSyncMarker, writeSyncMarker } from "./recovery/sync_marker.ts";
import type { DataVerdict } from "./recovery/verdict.ts";
import type { ReceivedSnapshot } from "./snapshots/received_snapshot.ts";
import type { Snapshotter } from "./snapshots/snapshotter.ts";

/** What a leader has reported about its data. */
export interface LeaderData {
  /** The leader's history. Apache's servers send none. */
  readonly data: HistoryUpTo | undefined;
  /**
   * True if an operator's decision lets the leader's data replace all local data: a restore, a repair,
   * `recover-quorum`, or the promotion of a mirror.
   */
  readonly replaces: boolean;
}

/** The parts of a database that a TRUNC or SNAP changes. */
export interface TruncAndSnapOptions extends ServerLogOptions {
  readonly tree: DataTree;
  readonly log: ServerLog;
  readonly snapshots: Snapshotter;
  readonly committedLog: CommittedLog;
  /**
   * Makes the history and `currentEpoch` name no txn after `zxid`.
   * @param history That of the new data, if the old history does not lead to it.
   */
  forgetTxnsAfter(zxid: Zxid, history?: History): DiskWork;
  /** Loads the tree from the disk, and fsyncs the files that it read. */
  load(): DiskWork<{ readonly lastZxid: Zxid; readonly snapshot: LoadedSnapshot | null }>;
  /**
   * The leader's data has replaced the files, so they are no longer damaged.
   * @param txns Those in the log after the leader's snapshot.
   */
  onReplaced(txns: readonly LoggedEntry[]): void;
}

/** The data of this server before a TRUNC or SNAP. */
export interface DataBeforeSync {
  readonly summary: DataSummary;
  readonly damage: DataVerdict | null;
}

export class TruncAndSnap {
  readonly #options: TruncAndSnapOptions;
  /** The file that receives a leader's tree, until it gets its final name. */
  #received: ReceivedSnapshot | null = null;

  constructor(options: TruncAndSnapOptions) {
    this.#options = options;
  }

  /** Stops writing this server's own snapshot, and removes an unfinished snapshot from a leader. */
  stopSnapshots(): void {
    this.#options.snapshots.stop();
    this.#received?.discard();
    this.#received = null;
  }

  // Handling of a TRUNC.

  /** @returns False if the data on disk is damaged, or does not contain the state at `zxid`. */
  *truncate(zxid: Zxid, old: DataBeforeSync, leader: HistoryUpTo | undefined): DiskWork<boolean> {
    const { config, log, snapshots, logger, trace } = this.#options;
    const entryBytesMax = config.limits.fieldBytesMax;
    this.stopSnapshots();
    log.releaseFiles();
    yield* snapshots.drainInSteps();
    yield* this.#options.forgetTxnsAfter(zxid);
    // The removed txns need not be kept if the leader has them: it will send them again.
    const moved = isContainedInLeaderHistory(old, leader) ? undefined : this.#makeMovedFiles(false);
    try {
      if (!(yield* truncateData(this.#options, zxid, { entryBytesMax, moved }))) return false;
      trace?.({ kind: "truncate", zxid });
      for (;;) {
        const loaded = yield* this.#options.load();
        if (loaded.lastZxid <= zxid) return true;
        // Where logs overlap, as after a restored backup, other logs may have the same txns.
        yield* log.truncate(zxid, { searchFrom: loaded.snapshot?.zxid ?? 0, moved });
      }
    } catch (error) {
      if (!(error instanceof CorruptLogError)) throw error;
      logger.error(damagedLogMessage, { error: error.message });
      return false;
    } finally {
      if (moved !== undefined) this.#warnOfRemovedTxns(moved);
    }
  }

  // Handling of a SNAP.

  /** Begins the file for a leader's tree, which has all txns up to `zxid`. */
  receive(zxid: Zxid): ReceivedSnapshot {
    assert(this.#received === null, "only one snapshot can be received at a time");
    return this.#received = this.#options.snapshots.receive(zxid);
  }

  /** Replaces the files with the tree that came from a leader. */
  *replace(old: DataBeforeSync, leader: LeaderData): DiskWork {
    const { dirs, tree: { lastProcessedZxid: zxid, digestMismatches }, log, committedLog, trace } =
      this.#options;
    // After a mismatch, the old files may be the only ones with the right znodes.
    const isKeptBriefly = digestMismatches === 0 && isRedundant(old, leader);
    const moved = this.#makeMovedFiles(isKeptBriefly, this.#received?.zxid ?? zxid);
    const received = old.damage === null && !leader.replaces
      ? yield* this.#replaceValidData(leader, moved)
      : yield* this.#replaceInvalidData(old, leader, moved);
    assert(this.#received === null, "the leader's snapshot file was either published or removed");
    committedLog.clear(received?.zxid ?? zxid);
    log.continueAfter(received?.zxid ?? zxid);
    for (const entry of received?.txns ?? []) {
      log.recordDurableTxn(entry);
      committedLog.appendWithoutCopy(entry);
    }
    yield* removeSyncMarker(dirs);
    this.#options.onReplaced(received?.txns ?? []);
    trace?.({ kind: "durable", zxid });
    log.continueAfter(zxid);
    this.#logReplacement(old, leader, moved);
  }

  /** @returns The result of {@link #completeSnapshot}. */
  *#replaceValidData(leader: LeaderData, moved: MovedFiles): DiskWork<ReceivedSnapshot | null> {
    const { dirs, tree, log } = this.#options;
    if (yield* this.#wouldPendingLogBeIgnored()) this.stopSnapshots();
    const received = yield* this.#completeSnapshot();
    const snapshotZxid = received?.zxid ?? tree.lastProcessedZxid;
    yield* this.#forgetLaterTxns(leader);
    if (yield* this.#cutLog(snapshotZxid, moved)) {
      yield* this.#publish(received);
      yield* moveAllExcept(snapshotZxid, dirs, moved);
    } else {
      yield* writeSyncMarker(dirs, Math.max(0, log.lastZxid));
      yield* moveAllExcept(null, dirs, moved);
      yield* this.#publish(received);
    }
    return received;
  }

  /** @returns The result of {@link #completeSnapshot}. */
  *#replaceInvalidData(
    { damage }: DataBeforeSync,
    leader: LeaderData,
    moved: MovedFiles,
  ): DiskWork<ReceivedSnapshot | null> {
    const { dirs } = this.#options;
    const received = yield* this.#completeSnapshot();
    yield* writeSyncMarker(dirs, !leader.replaces && damage?.isExact ? damage.had : null);
    yield* this.#forgetLaterTxns(leader);
    yield* moveAllExcept(null, dirs, moved);
    yield* this.#publish(received);
    return received;
  }

  /** True if recovery would ignore the pending log, because its snapshot is not newer than all old data. */
  *#wouldPendingLogBeIgnored(): DiskWork<boolean> {
    const received = this.#received;
    if (received === null || received.isDiscarded || received.txns.length === 0) return false;
    const snapshots = yield* listByZxidInSteps(this.#options.dirs.snapshots, "snapshot");
    return Math.max(0, this.#options.log.lastZxid, snapshots.at(-1)?.zxid ?? 0) >= received.zxid;
  }

  /**
   * Step 1. It also ends all other work on the files. If it fails, nothing has changed.
   * @returns The snapshot that was written while the tree arrived; null if the tree must be written again.
   */
  *#completeSnapshot(): DiskWork<ReceivedSnapshot | null> {
    const { snapshots, log } = this.#options;
    if (this.#received?.isDiscarded) this.#received = null;
    const received = this.#received;
    if (received !== null) yield* received.complete();
    snapshots.stop();
    log.releaseFiles();
    yield* snapshots.drainInSteps();
    return received;
  }

  *#forgetLaterTxns({ data, replaces }: LeaderData): DiskWork {
    const { dirs, tree } = this.#options;
    yield* promoteOrRemovePendingLogs(dirs);
    const history = data === undefined ? [] : replaces ? data.history : undefined;
    yield* this.#options.forgetTxnsAfter(tree.lastProcessedZxid, history);
  }

  /**
   * Removes txns that the leader's tree lacks, as replay would apply them to it.
   * @returns False if the log is damaged.
   */
  *#cutLog(zxid: Zxid, moved: MovedFiles): DiskWork<boolean> {
    try {
      yield* this.#options.log.truncate(zxid, { moved });
      this.#warnOfRemovedTxns(moved);
      return true;
    } catch (error) {
      if (!isDamage(error)) throw error;
      return false;
    }
  }

  /** Makes the leader's tree the data that the next start will load. */
  *#publish(received: ReceivedSnapshot | null): DiskWork {
    const { dirs, snapshots } = this.#options;
    if (received === null) return yield* snapshots.takeAtOnce();
    if (received.txns.length > 0) yield* writePendingLog(dirs, received.zxid, received.txns);
    yield* snapshots.publishInSteps(received);
    this.#received = null;
    yield* promoteOrRemovePendingLogs(dirs);
  }

  #logReplacement({ summary }: DataBeforeSync, { data, replaces }: LeaderData, moved: MovedFiles): void {
    const { tree, logger } = this.#options;
    const oldFiles = moved.directories.join(" and ") || "none";
    const zxid = `0x${zxidToHex(tree.lastProcessedZxid)}`;
    logger.info("The leader's snapshot is on the disk", { zxid, oldFiles });
    const lost = data !== undefined && (replaces || summary.isDeclaredNew)
      ? findLostTxns(summary, data)
      : null;
    if (lost === null) return;
    logger.error("Some of this server's txns are discarded because of an operator's decision", {
      after: `0x${zxidToHex(lost.after)}`,
      upTo: `0x${zxidToHex(lost.upTo)}`,
      oldFiles,
    });
  }

  // Handling of the files that a TRUNC or SNAP replaces.

  #makeMovedFiles(isRedundant: boolean, newZxid?: Zxid): MovedFiles {
    const name = makeOldFilesDirName("replaced", this.#options.clock.wallMs());
    return new MovedFiles(isRedundant ? name + redundantEnding : name, newZxid);
  }

  /**
   * Logs where the truncated txns are kept. Usually they were never committed, but if the ensemble has lost
   * data, they may be the last copy.
   */
  #warnOfRemovedTxns({ directories }: MovedFiles): void {
    if (directories.length === 0) return;
    this.#options.logger.warn("The leader lacks txns that this server had. They are kept for a week", {
      oldFiles: directories.join(" and "),
    });
  }
}

/** True if the leader's history proves that the files here are not the last copy of any txn. */
function isRedundant(old: DataBeforeSync, { data, replaces }: LeaderData): boolean {
  const lastEpoch = epochOf(old.summary.zxid);
  const isProof = data?.history.some(({ epoch }) => epoch === lastEpoch) === true;
  return isProof && old.damage === null && !replaces && isContainedInLeaderHistory(old, data);
}

function isContainedInLeaderHistory({ summary }: DataBeforeSync, leader: HistoryUpTo | undefined): boolean {
  return leader !== undefined && compareHistories(asFullyCommitted(summary), leader) === "contains";
}
