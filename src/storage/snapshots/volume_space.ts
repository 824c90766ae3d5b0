/**
 * Keeps a server's own files from filling its volume.
 *
 * By `snapCount` and `snapSizeLimitInKb` alone, a snapshot may wait for 4 GB of txns, and the purge waits for
 * an hour. A small volume is full before that. So two rules are added:
 *
 * - A snapshot is also due when the log has reached a share of its volume: {@link findLogBytesMax}.
 * - While the server's files take more than the free space, a purge follows each snapshot but that of a
 *   start: {@link isShortOfSpace}.
 *
 * Both shorten the history for `zoon undelete`, so neither applies if the operator keeps more than the
 * default: {@link mayPurgeEarly}.
 */
import type { PurgeConfig } from "../../config/server_config.ts";
import { purgeDefaults } from "../../config/storage_config.ts";
import type { DataDirs } from "../data_dirs.ts";
import { fileCall, type ReadWork } from "../disk_work.ts";
import { addFileSizes } from "../file_sizes.ts";

/** The sizes of the volumes of a server's snapshots and txn logs, in bytes. */
export type VolumeBytes = Readonly<Record<keyof DataDirs, number>>;

/** True if purges are on, and keep no more than by default. */
export function mayPurgeEarly(purge: PurgeConfig | undefined): purge is PurgeConfig {
  return purge !== undefined && purge.keepSnapshots <= purgeDefaults.keepSnapshots && !purge.keepMs &&
    purge.everyMs <= purgeDefaults.everyMs;
}

/**
 * The limit follows the size of the volume, not its free space: on a disk that others have filled, more
 * snapshots would only throw history away. It is at least the size of the tree, so that snapshots do not
 * cost far more than the txns. If the tree takes over an eighth of a volume, there is no limit: the snapshots
 * that a purge keeps would need more room than it gains.
 *
 * @returns The bytes of txns after which a snapshot is due; Infinity for no limit.
 */
export function findLogBytesMax(volumes: VolumeBytes, treeBytes: number): number {
  if (treeBytes > Math.min(volumes.logs, volumes.snapshots) / 8) return Infinity;
  return Math.max(volumes.logs / 16, treeBytes);
}

/** True if the files of a directory take more bytes than its volume has free. @throws {DiskError} */
export function* isShortOfSpace(dirs: DataDirs): ReadWork<boolean> {
  for (const path of new Set([dirs.logs, dirs.snapshots])) {
    // The length of a log would not do: most of a preallocated file takes no space.
    const { bytes } = yield* addFileSizes(path, "spaceOf");
    if (bytes > (yield* fileCall({ op: "volumeOf", path })).freeBytes) return true;
  }
  return false;
}
