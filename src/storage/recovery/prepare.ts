import { catchDiskError, type Disk, type DiskReader } from "../../base/disk.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { DataDirs, DataFiles } from "../data_dirs.ts";
import { type DiskWork, fileCall, fsyncDirectoryCall, runNow } from "../disk_work.ts";
import { removeIfExists } from "../small_files.ts";
import {
  historyCopyName,
  historyName,
  interimHintName,
  isPartialName,
  joinPath,
  listByZxid,
  listCopies,
  nextLogName,
  parentOf,
  parseZxidFromName,
  syncMarkerName,
  zxidSeenName,
} from "../file_names.ts";
import { listLogsFrom } from "../log/log_reader.ts";

/** What {@link prepareDataDirectory} needs. */
export interface PrepareOptions extends DataFiles {
  readonly disk: Disk;
  /** The server is a member of an ensemble. */
  readonly isMember: boolean;
}

/**
 * Prepares a data directory before a server writes to it. The server must have locked the directory. This
 * removes the unfinished files that a crash has left. On a standalone server, it also renames a log that
 * `zkTxnLogToolkit.sh --recover` has fixed. A command that only reads the directory needs none of this.
 *
 * @returns True if there is a file named `initialize`, by which an operator lets the server go on without
 *   data that is missing. As in Apache, it allows an empty database despite `db.autocreate=false`. A member
 *   also stops waiting for absent voters, and gives up the txns that it cannot read. A standalone server
 *   removes the file here.
 * @throws {DiskError}
 */
export function prepareDataDirectory(options: PrepareOptions): boolean {
  removeUnfinishedFiles(options);
  removeEmptyLastLog(options);
  const ignored = [...new Set([options.dirs.logs, options.dirs.snapshots])]
    .flatMap((directory) => listCopies(options.disk, directory).map((name) => joinPath(directory, name)))
    .filter((path) => !adoptFixedLog(options, path));
  if (ignored.length > 0) {
    options.logger.warn(
      "Copies of txn logs or snapshots are in the data directory. They are ignored here, but Apache ZooKeeper would read them and bring back old data: move them elsewhere",
      { files: ignored.slice(0, 5).join(" "), count: ignored.length },
    );
  }
  const { disk, dirs, isMember } = options;
  return isMember
    ? listInitializePaths(dirs).some((path) => disk.exists(path))
    : runNow(disk, removeInitializeFiles(dirs));
}

/**
 * Makes the txns in the logs from `zxid` on durable, and the names of all files. After a process was killed,
 * its last txns can be read, but may not be on the disk yet. They must not be acknowledged before this.
 *
 * @throws {DiskError}
 */
export function* fsyncDataDirectory(disk: DiskReader, dirs: DataDirs, zxid: Zxid): DiskWork {
  for (const log of listLogsFrom(disk, dirs.logs, zxid)) {
    using file = yield* fileCall({ op: "open", path: log.path, mode: "write" });
    yield { op: "fsync", file };
  }
  for (const directory of new Set([dirs.logs, dirs.snapshots])) yield fsyncDirectoryCall(directory);
}

/** Removes unfinished files that a crash left. They may be large, and nobody reads them. */
function removeUnfinishedFiles({ disk, dirs, logger }: PrepareOptions): void {
  const error = catchDiskError(() => {
    for (const directory of new Set([dirs.snapshots, dirs.logs])) {
      const names = disk.list(directory).filter((name) => isPartialName(name) || name === nextLogName);
      for (const name of names) disk.remove(joinPath(directory, name));
    }
  });
  if (error === null) return;
  logger.warn("An unfinished file cannot be removed; it only takes up disk space", { error: error.message });
}

/**
 * Removes the newest log if it is empty. That happens if a server stops while it creates the file (FileTxnLog
 * of 3.9.5).
 */
function removeEmptyLastLog({ disk, dirs, logger }: PrepareOptions): void {
  const last = listByZxid(disk, dirs.logs, "log").at(-1);
  if (last === undefined || disk.sizeOf(last.path) > 0) return;
  disk.remove(last.path);
  logger.warn("An empty txn log was removed; a server leaves one if it stops while it creates the file", {
    file: last.path,
  });
}

/**
 * Renames a fixed log. `zkTxnLogToolkit.sh --recover` writes `log.<hex>.fixed`, which Apache reads under that
 * name. Here it becomes `log.<hex>`, if the operator has moved the damaged log away. Not on a member of an
 * ensemble: there the leader may have ordered to remove the log.
 *
 * @returns False if the file was not renamed.
 */
function adoptFixedLog({ disk, dirs, logger, isMember }: PrepareOptions, path: string): boolean {
  const logPath = path.replace(/\.fixed$/, "");
  const zxid = parseZxidFromName(logPath.slice(parentOf(path).length + 1), "log");
  if (isMember || logPath === path || zxid === null || disk.exists(logPath)) return false;
  // A log that ends before the newest snapshot is not needed for replay, so it does not count as missing.
  const newestSnapshot = listByZxid(disk, dirs.snapshots, "snapshot").at(-1)?.zxid ?? -1;
  const isOlder = listByZxid(disk, dirs.logs, "log")
    .some((log) => log.zxid > zxid && log.zxid <= newestSnapshot + 1);
  if (isOlder) return false;
  disk.rename(path, logPath);
  disk.fsyncDirectory(parentOf(path));
  logger.warn("A fixed txn log replaces the damaged one", { from: path, to: logPath });
  return true;
}

/**
 * Removes Zoon's own small files from a directory without data: `rm version-2/*` leaves the hidden ones.
 *
 * @throws {DiskError}
 */
export function* removeLeftovers(dirs: DataDirs): DiskWork {
  const own = [syncMarkerName, zxidSeenName, historyName, historyCopyName, interimHintName];
  const names = (yield* fileCall({ op: "list", path: dirs.snapshots })).filter((name) => own.includes(name));
  for (const name of names) yield { op: "remove", path: joinPath(dirs.snapshots, name) };
  if (names.length > 0) yield fsyncDirectoryCall(dirs.snapshots);
}

/** Removes the files named `initialize`. @returns True if there was one. @throws {DiskError} */
export function* removeInitializeFiles(dirs: DataDirs): DiskWork<boolean> {
  let wasThere = false;
  for (const path of listInitializePaths(dirs)) if (yield* removeIfExists(path)) wasThere = true;
  return wasThere;
}

/**
 * Lists the possible paths of the `initialize` file. Apache expects the file in dataLogDir, but Apache's
 * script creates it in dataDir.
 */
function listInitializePaths(dirs: DataDirs): string[] {
  return [...new Set([parentOf(dirs.logs), parentOf(dirs.snapshots)])].map((parent) =>
    joinPath(parent, "initialize")
  );
}
