/**
 * Shows the tree as it was at an earlier txn: loads an older snapshot, and replays the log up to that txn.
 *
 * The snapshot must be old enough. A server writes snapshots while the tree changes, so they contain parts of
 * later txns. Replay gives an exact tree only if it reaches the txn that was the newest when the snapshot was
 * finished. Apache's snapshots before 3.6, and those without a digest, do not name that txn.
 *
 * This reaches back as far as snapshots and logs were not purged. It changes nothing on the disk, so the
 * server may be running.
 */
import type { Disk } from "../../../../src/base/disk.ts";
import { silentLogger } from "../../../../src/base/log.ts";
import { txnTimeOf } from "../../../../src/protocol/txn.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import type { DataTree } from "../../../../src/tree/data_tree.ts";
import type { DataDirs } from "../../../../src/storage/data_dirs.ts";
import { MissingTxnsError } from "../../../../src/storage/errors.ts";
import { type DatedFile, listByZxid } from "../../../../src/storage/file_names.ts";
import { LogFileReader, logRemedy } from "../../../../src/storage/log/log_file_reader.ts";
import { LogReader } from "../../../../src/storage/log/log_reader.ts";
import { compareWithLastTxn } from "../../../../src/storage/recovery/compare_digest.ts";
import {
  collectEvidence,
  findNewestTxn,
  listNamedZxids,
  readSmallFiles,
} from "../../../../src/storage/recovery/inspect.ts";
import {
  isUnusable,
  listCompleteSnapshots,
  loadSnapshot,
} from "../../../../src/storage/snapshots/snapshot_reader.ts";
import { findNewestTrace } from "./snapshot_traces.ts";
import { findPlaceInLogs } from "./time_search.ts";

/** The location of a server's snapshots and txn logs. */
export interface PastFiles {
  readonly disk: Disk;
  readonly dirs: DataDirs;
}

/** A txn and its time. */
export interface Moment {
  readonly zxid: Zxid;
  /** Wall time of the leader in ms; null if the logs do not have the txn any more. */
  readonly timeMs: number | null;
}

/** The oldest and newest states that can be rebuilt from a server's files. */
export interface Reach {
  readonly oldest: Moment;
  readonly newest: Moment;
}

/**
 * Loads the tree as it was after the newest txn up to `zxid`.
 *
 * @param tree Is emptied and filled.
 * @param zxid Infinity for all txns.
 * @returns False if the files cannot show it: they begin later, or end before.
 * @throws {CorruptLogError} If a log is damaged or lacks txns. @throws {DiskError}
 */
export function loadPast({ disk, dirs }: PastFiles, tree: DataTree, zxid: Zxid): boolean {
  const recorded = zxid === Infinity ? findRecordedZxid({ disk, dirs }) : 0;
  const snapshots = listCompleteSnapshots(disk, dirs.snapshots).filter((snapshot) => snapshot.zxid <= zxid);
  for (const snapshot of snapshots.toReversed()) {
    const exactFrom = tryLoadSnapshot({ disk, dirs }, snapshot, tree);
    if (exactFrom === null || exactFrom > zxid) continue;
    const isReached = replayUntil({ disk, dirs }, tree, zxid);
    requireTxnsUpTo(recorded, tree.lastProcessedZxid, dirs);
    return isReached;
  }
  return false;
}

/**
 * Finds out which moments {@link loadPast} can show.
 *
 * @param tree Is emptied and used for the search. Its content is meaningless afterwards.
 * @returns Null if there is no complete snapshot.
 * @throws {CorruptLogError | DiskError}
 */
export function findRecoverableRange({ disk, dirs }: PastFiles, tree: DataTree): Reach | null {
  for (const snapshot of listCompleteSnapshots(disk, dirs.snapshots)) {
    const exactFrom = tryLoadSnapshot({ disk, dirs }, snapshot, tree);
    if (exactFrom === null) continue;
    const oldest = { zxid: exactFrom, timeMs: findTxnTimeMs({ disk, dirs }, exactFrom) };
    return { oldest, newest: findNewestMoment({ disk, dirs }) ?? oldest };
  }
  return null;
}

/**
 * @returns The last txn up to a time; null if the logs begin later.
 * @throws {MissingTxnsError} If the next txns are missing: they may be from before that time, too.
 * @throws {CorruptLogError | DiskError}
 */
export function findZxidAtTime({ disk, dirs }: PastFiles, timeMs: number): Zxid | null {
  const recorded = findRecordedZxid({ disk, dirs });
  const { zxid } = findPlaceInLogs(disk, listByZxid(disk, dirs.logs, "log"), timeMs);
  if (zxid === null) return null;
  const fromZxid = zxid + 1;
  using reader = new LogReader({ disk, directory: dirs.logs, fromZxid, gapless: true, logger: silentLogger });
  if (!reader.next()) requireTxnsUpTo(recorded, zxid, dirs);
  return zxid;
}

/** @throws {MissingTxnsError} If the newest log seems to be deleted. */
export function requireNewestLog(files: PastFiles): void {
  requireTxnsUpTo(findRecordedZxid(files), findNewestMoment(files)?.zxid ?? 0, files.dirs);
}

/**
 * Call it before the logs are read, since a running server keeps writing.
 * @returns The newest txn that the name of a file, or one of the small files, proves that the server had.
 */
function findRecordedZxid({ disk, dirs }: PastFiles): Zxid {
  const evidence = collectEvidence(readSmallFiles(disk, dirs), dirs);
  return findNewestTxn([...listNamedZxids(disk, dirs), ...evidence.map(({ zxid }) => zxid)]);
}

/** @param last The last txn of the logs. @throws {MissingTxnsError} If the newest log seems to be deleted. */
function requireTxnsUpTo(recorded: Zxid, last: Zxid, dirs: DataDirs): void {
  if (recorded > last) {
    throw new MissingTxnsError({ before: last, after: recorded }, { file: dirs.logs, offset: 0 }, logRemedy);
  }
}

/** @returns Zxid up to which the log must be replayed for an exact tree; null for a damaged file. */
function tryLoadSnapshot(files: PastFiles, snapshot: DatedFile, tree: DataTree): Zxid | null {
  try {
    const { digest, lastZxid } = loadSnapshot(files.disk, snapshot, tree);
    return Math.max(snapshot.zxid, lastZxid ?? digest?.zxid ?? findNewestTrace(files, tree));
  } catch (error) {
    if (isUnusable(error)) return null;
    throw error;
  }
}

/** @returns False if the log ends before `zxid`. @throws {CorruptLogError | DiskError} */
export function replayUntil(
  { disk, dirs }: PastFiles,
  tree: DataTree,
  zxid: Zxid,
  beforeTxn?: (zxid: Zxid) => void,
): boolean {
  using reader = new LogReader({
    disk,
    directory: dirs.logs,
    fromZxid: tree.lastProcessedZxid + 1,
    gapless: true,
    onTxnBefore: (txn) => compareWithLastTxn(tree, txn),
    logger: silentLogger,
  });
  try {
    while (reader.next()) {
      if (reader.zxid > zxid) return true;
      beforeTxn?.(reader.zxid);
      tree.apply(reader.bytes, reader.start, reader.end, null, null);
    }
    return zxid === Infinity || tree.lastProcessedZxid >= zxid;
  } catch (error) {
    // The missing txns come after `zxid`, so they are not needed.
    if (error instanceof MissingTxnsError && error.before >= zxid) return true;
    throw error;
  }
}

/** @returns The timestamp of a txn in ms, or that of the next logged txn if this one is missing. */
function findTxnTimeMs({ disk, dirs }: PastFiles, zxid: Zxid): number | null {
  using reader = new LogReader({ disk, directory: dirs.logs, fromZxid: zxid, logger: silentLogger });
  return reader.next() ? txnTimeOf(reader.bytes, reader.start) : null;
}

export function findNewestMoment({ disk, dirs }: PastFiles): Moment | null {
  const logs = listByZxid(disk, dirs.logs, "log");
  using reader = new LogFileReader({ disk, logger: silentLogger });
  let newest: Moment | null = null;
  for (let index = logs.length - 1; index >= 0 && newest === null; index--) {
    reader.open(logs[index].path, index === logs.length - 1);
    while (reader.next()) newest = { zxid: reader.zxid, timeMs: txnTimeOf(reader.bytes, reader.start) };
  }
  return newest;
}
