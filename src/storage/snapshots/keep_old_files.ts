/**
 * Keeps the old files that Apache ZooKeeper has kept.
 *
 * Apache purges only if zoo.cfg asks for it, and Zoon purges by default. So the first start on Apache's data
 * could cost an operator years of txn logs. That start therefore creates the empty file
 * `version-2/keepOldFiles`. While the file exists, only `autopurge.purgeInterval` turns purges on.
 */
import type { PurgeConfig } from "../../config/server_config.ts";
import { purgeDefaults } from "../../config/storage_config.ts";
import type { DataDirs } from "../data_dirs.ts";
import { type DiskWork, fileCall, fsyncDirectoryCall, type ReadWork } from "../disk_work.ts";
import {
  historyCopyName,
  historyName,
  joinPath,
  keepOldFilesName,
  parseZxidFromName,
} from "../file_names.ts";
import { createFile } from "../small_files.ts";

/**
 * Creates `keepOldFiles` if {@link needsKeepOldFiles}. Call it before the history files are written: they
 * tell the next start that Zoon has used the directory.
 *
 * @throws {DiskError} Then the server must not start, since its next start would purge the files.
 */
export function* markOldFilesAsKept(dirs: DataDirs, purge: PurgeConfig | undefined): DiskWork {
  if (!(yield* needsKeepOldFiles(dirs, purge))) return;
  yield* createFile(findKeepOldFilesPath(dirs), "");
  yield fsyncDirectoryCall(dirs.snapshots);
}

/**
 * True if a start would create `keepOldFiles`: Zoon has never used the directory, and Apache has not purged
 * it.
 */
export function* needsKeepOldFiles(dirs: DataDirs, purge: PurgeConfig | undefined): ReadWork<boolean> {
  if (purge?.isConfigured) return false;
  const names = yield* fileCall({ op: "list", path: dirs.snapshots });
  if ([historyName, historyCopyName, keepOldFilesName].some((name) => names.includes(name))) return false;
  const snapshots = names.filter((name) => parseZxidFromName(name, "snapshot") !== null);
  return snapshots.length > purgeDefaults.keepSnapshots;
}

/**
 * True if `keepOldFiles` turns the default purge off. An operator may create or remove the file at any time.
 */
export function* areOldFilesKept(dirs: DataDirs, purge: PurgeConfig): ReadWork<boolean> {
  return !purge.isConfigured && (yield* fileCall({ op: "exists", path: findKeepOldFilesPath(dirs) }));
}

export function findKeepOldFilesPath(dirs: DataDirs): string {
  return joinPath(dirs.snapshots, keepOldFilesName);
}
