import type { Disk, DiskFile } from "../../base/disk.ts";
import type { Logger } from "../../base/log.ts";
import { type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import { listDated, logName } from "../file_names.ts";
import { LogReader } from "./log_reader.ts";
import type { MovedFiles } from "../recovery/moved_files.ts";
import { logEntryContentOffset, logEntryOverhead, logHeader } from "./txn_log_format.ts";

/** What {@link cutLogs} needs. */
export interface CutOptions {
  readonly disk: Disk;
  readonly logDirectory: string;
  /** The last zxid that stays. */
  readonly afterZxid: Zxid;
  readonly logger: Logger;
  readonly entryBytesMax?: number;
  /** Search for the first txn to remove from this zxid on, for logs that overlap. Default: `afterZxid`. */
  readonly searchFrom?: Zxid;
  /** Where the removed txns and snapshots go. Without it they are deleted. */
  readonly moved?: MovedFiles;
}

/** What {@link truncateLogs} needs. */
export interface TruncateOptions extends CutOptions {
  readonly snapshotDirectory: string;
}

/**
 * Removes every txn after a zxid from the disk, as a leader orders with TRUNC, and newer snapshots too. The log writer must be
 * closed, and the database is loaded again afterwards.
 *
 * Apache keeps newer snapshots, and also the next txn if the log does not have `afterZxid`. Both would bring back removed txns.
 *
 * @returns False, with nothing changed, if the disk does not have the state at that zxid: then the learner needs a snapshot.
 * @throws {DiskError} If a file cannot be cut, fsynced or removed.
 * @throws {CorruptLogError} If the log cannot be read up to there.
 */
export function truncateLogs(options: TruncateOptions): boolean {
  const { disk, snapshotDirectory, afterZxid, logger, moved } = options;
  const snapshots = listDated(disk, snapshotDirectory, "snapshot");
  if (!snapshots.some((snapshot) => snapshot.zxid <= afterZxid)) return false;
  const place = findCut(options);
  if (place?.isAfterTxn !== true && !snapshots.some((snapshot) => snapshot.zxid === afterZxid)) return false;

  for (const snapshot of snapshots) {
    if (snapshot.zxid > afterZxid) moveOrRemove(disk, snapshot.path, moved);
  }
  disk.fsyncDirectory(snapshotDirectory);
  cutAt(options, place);
  logger.info("Txn log truncated, as the leader ordered", { lastZxid: `0x${zxidToHex(afterZxid)}` });
  return true;
}

/**
 * Removes every txn after a zxid from the log. Snapshots stay, and the log need not have that zxid.
 *
 * @throws {DiskError} If a file cannot be cut, fsynced or removed.
 * @throws {CorruptLogError} If the log cannot be read up to there.
 */
export function cutLogs(options: CutOptions): void {
  cutAt(options, findCut(options));
}

/** Where a file is to be cut. */
interface CutPlace {
  readonly path: string;
  readonly bytes: number;
  /** The log has the last txn that stays. */
  readonly isAfterTxn: boolean;
}

/** @returns Null if the log ends before that zxid. */
function findCut(options: CutOptions): CutPlace | null {
  const { logDirectory: directory, afterZxid, searchFrom } = options;
  using reader = new LogReader({ ...options, directory, fromZxid: searchFrom ?? afterZxid });
  while (reader.next()) {
    const { zxid, path } = reader;
    if (zxid > afterZxid) return { path, bytes: reader.offset, isAfterTxn: false };
    if (zxid === afterZxid && searchFrom === undefined) {
      return { path, bytes: reader.endOffset, isAfterTxn: true };
    }
  }
  return null;
}

function cutAt({ disk, logDirectory, afterZxid, moved }: CutOptions, place: CutPlace | null): void {
  let cut = place;
  // The newest first, and each removal is made durable before the next. So a crash leaves no gap.
  for (const log of listDated(disk, logDirectory, "log").toReversed()) {
    if (log.zxid <= afterZxid) break;
    if (log.path === cut?.path) cut = null;
    moveOrRemove(disk, log.path, moved);
    disk.fsyncDirectory(logDirectory);
  }
  if (cut === null) return;
  using file = disk.open(cut.path, "write");
  const end = endOfTxns(file, cut.bytes);
  if (end > cut.bytes) moved?.copyPart(cut.path, cut.bytes, end, logHeader, logName(afterZxid + 1));
  file.truncate(cut.bytes);
  file.fsync();
}

/** @returns Where the last txn ends, whole or not; `from` if none follows. */
function endOfTxns(file: DiskFile, from: number): number {
  const size = file.size();
  const bytes = new Uint8Array(logEntryContentOffset);
  const view = new DataView(bytes.buffer);
  let at = from;
  while (file.readAt(bytes, at) === bytes.length && view.getInt32(8) > 0) {
    at += view.getInt32(8) + logEntryOverhead;
  }
  return Math.min(at, size);
}

function moveOrRemove(disk: Disk, path: string, moved: MovedFiles | undefined): void {
  if (moved === undefined) disk.remove(path);
  else moved.move(path);
}
