import { type DiskError, isDiskDamage } from "../../base/disk.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { type DatedFile, listByZxidInSteps } from "../file_names.ts";
import { readTxnTimes } from "../log/log_times.ts";
import { findExpiredReplacedFiles, findRedundantFiles, removeOldFile } from "../recovery/moved_files.ts";
import { listCompleteSnapshotsInSteps } from "./snapshot_reader.ts";
import type { DataDirs } from "../data_dirs.ts";
import { attempt, type DiskWork, type ReadWork } from "../disk_work.ts";

/** Smallest number of snapshots to keep, since one may be damaged (PurgeTxnLog). */
const keepMin = 3;
/** A txn that is further in the future than this, in ms, has a wrong time: it says nothing about its age. */
const clockSkewMsMax = 24 * 3600 * 1000;

/** Which files to keep. A file is removed only if neither rule needs it. */
export interface PurgeRules {
  /** Number of most recent complete snapshots to keep. Values below 3 are treated as 3. */
  readonly keep: number;
  /** Keep the files needed to reconstruct the tree at any time from this one on, in ms since 1970. */
  readonly sinceMs?: number;
  /** The current time, in ms since 1970. */
  readonly nowMs: number;
  /** Makes room for a snapshot: it counts among those that are kept, and redundant old files are removed. */
  readonly makesRoom?: boolean;
}

/**
 * Finds snapshots and logs that can be removed (PurgeTxnLog). The logs from the oldest kept snapshot on stay,
 * including the one in which its zxid lies.
 * Also finds old files that the data of a leader has replaced: see {@link findExpiredReplacedFiles}.
 *
 * If there is no complete snapshot, nothing is found. Files with other names belong to the operator. (Apache
 * removes some of them.)
 *
 * @param isWanted False ends the reading of logs. Then fewer files are found.
 * @returns Their paths.
 * @throws {DiskError} If a directory cannot be listed, or a file not read.
 */
export function* findPurgeableFiles(
  dirs: DataDirs,
  rules: PurgeRules,
  isWanted = () => true,
): ReadWork<string[]> {
  const unneeded = yield* findUnneededFiles(dirs, rules, isWanted);
  const expired = yield* findExpiredReplacedFiles(dirs, rules.nowMs, rules.sinceMs);
  const redundant = rules.makesRoom ? yield* findRedundantFiles(dirs) : [];
  return [...new Set([...unneeded, ...expired, ...redundant])];
}

function* findUnneededFiles(
  dirs: DataDirs,
  { keep, sinceMs, nowMs, makesRoom }: PurgeRules,
  isWanted: () => boolean,
): ReadWork<string[]> {
  const snapshots = yield* listByZxidInSteps(dirs.snapshots, "snapshot");
  const whole = yield* listCompleteSnapshotsInSteps(dirs.snapshots);
  if (whole.length === 0) return [];
  const logs = yield* listByZxidInSteps(dirs.logs, "log");
  const kept = Math.max(keep, keepMin) - (makesRoom ? 1 : 0);
  let oldestKept = whole[Math.max(0, whole.length - kept)].zxid;
  if (sinceMs !== undefined) {
    const needed = yield* findLastOldLog(logs, oldestKept, { sinceMs, nowMs }, isWanted);
    oldestKept = Math.min(oldestKept, (whole.findLast(({ zxid }) => zxid <= needed) ?? whole[0]).zxid);
  }
  const spanning = logs.findLast((log) => log.zxid <= oldestKept)?.zxid ?? -1;
  return [
    ...snapshots.filter((snapshot) => snapshot.zxid < oldestKept),
    ...logs.filter((log) => log.zxid < spanning),
  ].map((file) => file.path);
}

/**
 * Reads the txns from the oldest on, up to the first one that is newer than `sinceMs`. All later txns count
 * as new too, whatever their times say: a leader's clock may have been late. For that reason a txn does not
 * count as old either if one before it has a later time.
 *
 * @param enough The search ends at an old txn in a log that begins at this zxid or later.
 * @returns The zxid in the name of the log with the last old txn; -1 if there is none.
 */
function* findLastOldLog(
  logs: readonly DatedFile[],
  enough: Zxid,
  { sinceMs, nowMs }: { readonly sinceMs: number; readonly nowMs: number },
  isWanted: () => boolean,
): ReadWork<Zxid> {
  let found = -1;
  let foundMs = -Infinity;
  for (const log of logs) {
    const onTxn = (_zxid: Zxid, timeMs: number) => {
      if (timeMs > sinceMs && timeMs <= nowMs + clockSkewMsMax) return false;
      if (timeMs <= sinceMs && timeMs >= foundMs) {
        found = log.zxid;
        foundMs = timeMs;
      }
      return found < enough && isWanted();
    };
    if (!isWanted() || !(yield* readTxnTimes(log.path, onTxn))) break;
  }
  return found;
}

/**
 * Removes the files that {@link findPurgeableFiles} finds. The server may be running, so unfinished files
 * stay: it may be writing them.
 *
 * @param isWanted False ends the purge.
 * @returns Paths that were removed.
 * @throws {DiskError} If a directory cannot be listed or a file not removed.
 */
export function* purgeFiles(dirs: DataDirs, rules: PurgeRules, isWanted = () => true): DiskWork<string[]> {
  return yield* removeOldFiles(yield* findPurgeableFiles(dirs, rules, isWanted), isWanted);
}

/**
 * @param mayRemove Asked before each removal. False ends the work.
 * @returns Paths that were removed.
 * @throws {DiskError} For a damaged file only after the other files are removed. Otherwise that one file
 *   would end each purge, until the disk is full.
 */
export function* removeOldFiles(
  paths: readonly string[],
  mayRemove: (path: string) => boolean,
): DiskWork<string[]> {
  const removed: string[] = [];
  let damage: DiskError | null = null;
  for (const path of paths) {
    if (!mayRemove(path)) break;
    const error = yield* attempt(removeOldFile(path));
    if (error === null) removed.push(path);
    else if (isDiskDamage(error)) damage ??= error;
    else throw error;
  }
  if (damage !== null) throw damage;
  return removed;
}
