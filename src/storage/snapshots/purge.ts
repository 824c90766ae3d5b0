import type { Disk } from "../../base/disk.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { type DatedFile, listDated } from "../file_names.ts";
import { logAt } from "../log/log_times.ts";
import { findOldReplaced, removeOldFile } from "../recovery/moved_files.ts";
import { listWhole } from "./snapshot_reader.ts";
import type { DataDirs } from "../data_dirs.ts";

/** Smallest number of snapshots to keep, since one may be damaged (PurgeTxnLog). */
const keepMin = 3;

/** Which files to keep. A file is removed only if neither rule needs it. */
export interface PurgeRules {
  /** Keep this number of complete snapshots, the newest ones. Less than 3 counts as 3. */
  readonly keep: number;
  /** Keep what is needed to show the tree at this time, in ms since 1970, and at all later times. */
  readonly sinceMs?: number;
  /** Present time, in ms since 1970. */
  readonly nowMs: number;
}

/**
 * Finds snapshots and logs that can be removed (PurgeTxnLog). The logs from the oldest kept snapshot on stay,
 * including the one in which its zxid lies.
 * Also finds old files that the data of a leader has replaced: see {@link findOldReplaced}.
 *
 * If there is no complete snapshot, nothing is found. Files with other names belong to the operator. (Apache
 * removes some of them.)
 *
 * @returns Their paths.
 * @throws {DiskError} If a directory cannot be listed, or a file not read.
 */
export function findPurgeable(disk: Disk, dirs: DataDirs, { keep, sinceMs, nowMs }: PurgeRules): string[] {
  return [...findUnneeded(disk, dirs, { keep, sinceMs }), ...findOldReplaced(disk, dirs, nowMs, sinceMs)];
}

function findUnneeded(disk: Disk, dirs: DataDirs, { keep, sinceMs }: Omit<PurgeRules, "nowMs">): string[] {
  const snapshots = listDated(disk, dirs.snapshots, "snapshot");
  const whole = listWhole(disk, dirs.snapshots);
  if (whole.length === 0) return [];
  const logs = listDated(disk, dirs.logs, "log");
  const oldestKept = Math.min(
    whole[Math.max(0, whole.length - Math.max(keep, keepMin))].zxid,
    sinceMs === undefined ? Infinity : snapshotAt(disk, whole, logs, sinceMs),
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
function snapshotAt(
  disk: Disk,
  whole: readonly DatedFile[],
  logs: readonly DatedFile[],
  timeMs: number,
): Zxid {
  const log = logs[logAt(disk, logs, timeMs)];
  return (log && whole.findLast((snapshot) => snapshot.zxid <= log.zxid) || whole[0]).zxid;
}

/**
 * Removes the files that {@link findPurgeable} finds. The server may be running, so unfinished files stay: it
 * may be writing them.
 *
 * @returns Paths that were removed, at most `filesMax`.
 * @throws {DiskError} If a directory cannot be listed or a file not removed.
 */
export function purge(disk: Disk, dirs: DataDirs, rules: PurgeRules, filesMax = Infinity): string[] {
  const paths = findPurgeable(disk, dirs, rules).slice(0, filesMax);
  for (const path of paths) removeOldFile(disk, path);
  return paths;
}
