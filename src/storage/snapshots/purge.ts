import type { Zxid } from "../../protocol/zxid.ts";
import { type DatedFile, listByZxidInSteps } from "../file_names.ts";
import { findLogAtInSteps } from "../log/log_times.ts";
import { findExpiredReplacedFiles, removeOldFile } from "../recovery/moved_files.ts";
import { listCompleteSnapshotsInSteps } from "./snapshot_reader.ts";
import type { DataDirs } from "../data_dirs.ts";
import type { DiskWork, ReadWork } from "../disk_work.ts";

/** Smallest number of snapshots to keep, since one may be damaged (PurgeTxnLog). */
const keepMin = 3;

/** Which files to keep. A file is removed only if neither rule needs it. */
export interface PurgeRules {
  /** Number of most recent complete snapshots to keep. Values below 3 are treated as 3. */
  readonly keep: number;
  /** Keep the files needed to reconstruct the tree at any time from this one on, in ms since 1970. */
  readonly sinceMs?: number;
  /** The current time, in ms since 1970. */
  readonly nowMs: number;
}

/**
 * Finds snapshots and logs that can be removed (PurgeTxnLog). The logs from the oldest kept snapshot on stay,
 * including the one in which its zxid lies.
 * Also finds old files that the data of a leader has replaced: see {@link findExpiredReplacedFiles}.
 *
 * If there is no complete snapshot, nothing is found. Files with other names belong to the operator. (Apache
 * removes some of them.)
 *
 * @returns Their paths.
 * @throws {DiskError} If a directory cannot be listed, or a file not read.
 */
export function* findPurgeableFiles(dirs: DataDirs, rules: PurgeRules): ReadWork<string[]> {
  const unneeded = yield* findUnneededFiles(dirs, rules);
  return [...unneeded, ...yield* findExpiredReplacedFiles(dirs, rules.nowMs, rules.sinceMs)];
}

function* findUnneededFiles(dirs: DataDirs, { keep, sinceMs }: PurgeRules): ReadWork<string[]> {
  const snapshots = yield* listByZxidInSteps(dirs.snapshots, "snapshot");
  const whole = yield* listCompleteSnapshotsInSteps(dirs.snapshots);
  if (whole.length === 0) return [];
  const logs = yield* listByZxidInSteps(dirs.logs, "log");
  const oldestKept = Math.min(
    whole[Math.max(0, whole.length - Math.max(keep, keepMin))].zxid,
    sinceMs === undefined ? Infinity : yield* findSnapshotAt(whole, logs, sinceMs),
  );
  const spanning = logs.findLast((log) => log.zxid <= oldestKept)?.zxid ?? -1;
  return [
    ...snapshots.filter((snapshot) => snapshot.zxid < oldestKept),
    ...logs.filter((log) => log.zxid < spanning),
  ].map((file) => file.path);
}

/**
 * @returns Zxid of the snapshot that is needed to show the tree at a time; the oldest one if all are later.
 */
function* findSnapshotAt(
  whole: readonly DatedFile[],
  logs: readonly DatedFile[],
  timeMs: number,
): ReadWork<Zxid> {
  const log = logs[yield* findLogAtInSteps(logs, timeMs)];
  return (log && whole.findLast((snapshot) => snapshot.zxid <= log.zxid) || whole[0]).zxid;
}

/**
 * Removes the files that {@link findPurgeableFiles} finds. The server may be running, so unfinished files
 * stay: it may be writing them.
 *
 * @param isWanted Asked before each removal. False ends the purge.
 * @returns Paths that were removed.
 * @throws {DiskError} If a directory cannot be listed or a file not removed.
 */
export function* purgeFiles(dirs: DataDirs, rules: PurgeRules, isWanted = () => true): DiskWork<string[]> {
  const removed: string[] = [];
  for (const path of yield* findPurgeableFiles(dirs, rules)) {
    if (!isWanted()) break;
    yield* removeOldFile(path);
    removed.push(path);
  }
  return removed;
}
