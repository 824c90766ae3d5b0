/**
 * Keeps a server's own files from filling its volume.
 *
 * By `snapCount` and `snapSizeLimitInKb` alone, a snapshot may wait for 4 GB of txns, and the purge waits for
 * an hour. A small volume is full before that. So a snapshot is also due when the log has a sixteenth of its
 * volume. If space is short, a purge comes before the snapshot, and counts it among the snapshots that stay.
 * Then the volume needs room for three snapshots and about four logs.
 *
 * That shortens the history for `zoon undelete`, so it does not apply if the operator keeps more than the
 * default: {@link mayPurgeEarly}.
 */
import type { PurgeConfig } from "../../config/server_config.ts";
import { purgeDefaults } from "../../config/storage_config.ts";
import type { DataDirs } from "../data_dirs.ts";
import { fileCall, type ReadWork } from "../disk_work.ts";
import { addFileSizes, listPaths } from "../file_sizes.ts";
import { findRedundantFiles } from "../recovery/moved_files.ts";

/** True if purges are on, and keep no more than by default. */
export function mayPurgeEarly(purge: PurgeConfig | undefined): purge is PurgeConfig {
  return purge !== undefined && purge.keepSnapshots <= purgeDefaults.keepSnapshots && !purge.keepMs &&
    purge.everyMs <= purgeDefaults.everyMs;
}

/**
 * The limit follows the size of the volume, not its free space: on a disk that others have filled, more
 * snapshots would only throw history away.
 *
 * @returns The bytes of txns after which a snapshot is due.
 * @throws {DiskError}
 */
export function* findLogBytesMax(dirs: DataDirs): ReadWork<number> {
  const { bytes } = yield* fileCall({ op: "volumeOf", path: dirs.logs });
  // Some file systems report a size of 0.
  return bytes > 0 ? Math.ceil(bytes / 16) : Infinity;
}

/**
 * True if the files of a directory, and its redundant old files, take more bytes than its volume has free.
 *
 * @throws {DiskError}
 */
export function* isShortOfSpace(dirs: DataDirs): ReadWork<boolean> {
  for (const path of new Set([dirs.logs, dirs.snapshots])) {
    const files = [...yield* listPaths(path), ...yield* findRedundantFiles({ logs: path, snapshots: path })];
    // The length of a log would not do: most of a preallocated file takes no space.
    const bytes = yield* addFileSizes(files, "spaceOf");
    if (bytes > (yield* fileCall({ op: "volumeOf", path })).freeBytes) return true;
  }
  return false;
}
