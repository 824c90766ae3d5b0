import type { DiskReader } from "../../base/disk.ts";
import { type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import type { DataFiles } from "../data_dirs.ts";
import { type DiskWork, fileCall, fsyncDirectoryCall } from "../disk_work.ts";
import { isDamage } from "../errors.ts";
import { listByZxidInSteps, logName } from "../file_names.ts";
import { LogReader } from "./log_reader.ts";
import type { MovedFiles } from "../recovery/moved_files.ts";
import { logEntryContentOffset, logEntryOverhead, logHeader } from "./txn_log_format.ts";

export const damagedLogMessage = "The txn log cannot be truncated, as it is damaged";

export interface TruncateOptions {
  readonly entryBytesMax?: number;
  /** For logs that overlap: the zxid at which the search for txns to remove starts. Default: `afterZxid`. */
  readonly searchFrom?: Zxid;
  /** Receives the removed txns and snapshots. If absent, they are deleted. */
  readonly moved?: MovedFiles;
}

/**
 * Removes every txn after a zxid from the disk, as a leader orders with TRUNC, and newer snapshots too. The
 * log writer must be closed, and the database is loaded again afterwards.
 *
 * Apache keeps newer snapshots, and also the next txn if the log does not have `afterZxid`. Both would bring
 * back removed txns.
 *
 * @returns False, with nothing changed, if the disk does not have the state at that zxid, or the log is
 *   damaged before it: then the learner needs a snapshot.
 * @throws {DiskError} If a file cannot be cut, fsynced or removed.
 */
export function* truncateData(
  files: DataFiles,
  afterZxid: Zxid,
  options: TruncateOptions = {},
): DiskWork<boolean> {
  const { dirs, logger } = files;
  const { moved } = options;
  const snapshots = yield* listByZxidInSteps(dirs.snapshots, "snapshot");
  const kept = snapshots.findLast((snapshot) => snapshot.zxid <= afterZxid);
  if (kept === undefined) return false;
  let place: TruncationPoint | null;
  try {
    place = findTruncationPoint(files, afterZxid, options);
    if (place?.isAfterTxn !== true && kept.zxid !== afterZxid) return false;
    // A newer snapshot may be all that covers a deleted or damaged log.
    if (kept !== snapshots.at(-1) && !replaysUpTo(files, kept.zxid, afterZxid, options)) return false;
  } catch (error) {
    if (!isDamage(error)) throw error;
    logger.error(damagedLogMessage, { error: error.message });
    return false;
  }

  for (const snapshot of snapshots) {
    if (snapshot.zxid > afterZxid) yield* moveOrRemove(snapshot.path, moved);
  }
  yield fsyncDirectoryCall(dirs.snapshots);
  yield* truncateAt(files, afterZxid, place, moved);
  logger.info("Txn log truncated at the leader's request", { lastZxid: `0x${zxidToHex(afterZxid)}` });
  return true;
}

/**
 * Removes every txn after a zxid from the log. Snapshots stay, and the log need not have that zxid.
 *
 * @throws {DiskError} If a file cannot be cut, fsynced or removed.
 * @throws {CorruptLogError} If the log cannot be read up to there.
 */
export function* truncateLogs(files: DataFiles, afterZxid: Zxid, options: TruncateOptions): DiskWork {
  yield* truncateAt(files, afterZxid, findTruncationPoint(files, afterZxid, options), options.moved);
}

/**
 * @returns False if the logs that follow a snapshot end before `lastZxid`.
 * @throws {CorruptLogError} If they are damaged, or lack txns.
 */
function replaysUpTo(
  { disk, dirs, logger }: DataFiles,
  snapshotZxid: Zxid,
  lastZxid: Zxid,
  { entryBytesMax }: TruncateOptions,
): boolean {
  const fromZxid = snapshotZxid + 1;
  using reader = new LogReader({
    disk,
    directory: dirs.logs,
    logger,
    entryBytesMax,
    fromZxid,
    gapless: true,
  });
  for (let zxid = snapshotZxid; zxid < lastZxid; zxid = reader.zxid) if (!reader.next()) return false;
  return true;
}

/** The file and offset at which the log is to be truncated. */
interface TruncationPoint {
  readonly path: string;
  readonly bytes: number;
  /** True if the log contains the last txn to keep. */
  readonly isAfterTxn: boolean;
}

/** @returns Where to truncate the log; null if the log ends before `afterZxid`. */
function findTruncationPoint(
  { disk, dirs, logger }: DataFiles,
  afterZxid: Zxid,
  options: TruncateOptions,
): TruncationPoint | null {
  const { entryBytesMax, searchFrom } = options;
  const fromZxid = searchFrom ?? afterZxid;
  using reader = new LogReader({ disk, directory: dirs.logs, logger, entryBytesMax, fromZxid });
  while (reader.next()) {
    const { zxid, path } = reader;
    if (zxid > afterZxid) return { path, bytes: reader.offset, isAfterTxn: false };
    if (zxid === afterZxid && searchFrom === undefined) {
      return { path, bytes: reader.endOffset, isAfterTxn: true };
    }
  }
  return null;
}

function* truncateAt(
  { disk, dirs }: DataFiles,
  afterZxid: Zxid,
  place: TruncationPoint | null,
  moved?: MovedFiles,
): DiskWork {
  let cut = place;
  // Remove the newest file first, and make each removal durable before the next, so a crash leaves no gap.
  for (const log of (yield* listByZxidInSteps(dirs.logs, "log")).toReversed()) {
    if (log.zxid <= afterZxid) break;
    if (log.path === cut?.path) cut = null;
    yield* moveOrRemove(log.path, moved);
    yield fsyncDirectoryCall(dirs.logs);
  }
  if (cut === null) return;
  using file = yield* fileCall({ op: "open", path: cut.path, mode: "write" });
  const end = findEndOfTxns(disk, cut);
  if (end > cut.bytes && moved !== undefined) {
    yield* moved.copyPart(cut.path, cut.bytes, end, logHeader, logName(afterZxid + 1));
  }
  yield { op: "truncate", file, bytes: cut.bytes };
  yield { op: "fsync", file };
}

/**
 * @returns The offset at which the log's last txn ends, even if it is torn; `from` if no txn follows `from`.
 */
function findEndOfTxns(disk: DiskReader, { path, bytes: from }: TruncationPoint): number {
  using file = disk.open(path, "read");
  const size = file.size();
  const bytes = new Uint8Array(logEntryContentOffset);
  const view = new DataView(bytes.buffer);
  let at = from;
  while (file.readAt(bytes, at) === bytes.length && view.getInt32(8) > 0) {
    at += view.getInt32(8) + logEntryOverhead;
  }
  return Math.min(at, size);
}

function* moveOrRemove(path: string, moved: MovedFiles | undefined): DiskWork {
  if (moved === undefined) yield { op: "remove", path };
  else yield* moved.move(path);
}
