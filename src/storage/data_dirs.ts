import { adviseOnDiskError, type AsyncDisk, type Disk, DiskError, isDiskFull } from "../base/disk.ts";
import type { Logger } from "../base/log.ts";
import { DataDirectoryError } from "./errors.ts";
import { joinPath, parentOf, parseZxidFromName, partialName } from "./file_names.ts";

/** The directories of a server's snapshots and txn logs; both end in `version-2`. */
export interface DataDirs {
  readonly snapshots: string;
  readonly logs: string;
}

/** A server's disk and data directories, and the logger for events that concern them. */
export interface DataFiles {
  readonly disk: AsyncDisk;
  readonly dirs: DataDirs;
  readonly logger: Logger;
}

/** What {@link openDataDirs} needs. */
export interface DataDirsOptions {
  readonly disk: Disk;
  readonly dataDir: string;
  readonly dataLogDir: string;
  /** Create missing directories (`datadir.autocreate`). */
  readonly create: boolean;
}

export const versionDirectory = "version-2";
/** Of a new `version-2`. Other users get no access, as no ACL protects the data in the files. */
export const versionDirectoryMode = 0o770;

/** Two mounts of a network file system may look like two directories. A move would then destroy the files. */
export const sameDirectoryAdvice =
  "But if dataDir and dataLogDir are two mounts of one directory, move nothing, and remove the key dataLogDir";

/**
 * Finds or creates a server's directories (FileTxnSnapLog).
 *
 * @throws {DataDirectoryError} If one is missing, cannot be created or written, or has files that belong into
 *   the other: then dataDir or dataLogDir was changed.
 */
export function openDataDirs(options: DataDirsOptions): DataDirs {
  const { disk, dataDir, dataLogDir } = options;
  const dirs = {
    snapshots: joinPath(dataDir, versionDirectory),
    logs: joinPath(dataLogDir, versionDirectory),
  };
  for (const directory of new Set([dirs.snapshots, dirs.logs])) prepareDirectory(options, directory);
  if (dirs.snapshots !== dirs.logs) {
    refuseMisplacedFiles(disk, dirs.logs, dirs.snapshots, "snapshot", "dataLogDir", "dataDir");
    refuseMisplacedFiles(disk, dirs.snapshots, dirs.logs, "log", "dataDir", "dataLogDir");
  }
  return dirs;
}

function prepareDirectory({ disk, create }: DataDirsOptions, directory: string): void {
  try {
    if (!disk.exists(directory)) {
      if (!create) {
        throw new DataDirectoryError(
          `The directory ${directory} does not exist, and datadir.autocreate=false forbids creating it. Create it manually`,
        );
      }
      createDirectoryDurably(disk, directory);
    }
    disk.list(directory);
    const probe = joinPath(directory, partialName("probe"));
    disk.open(probe, "create").close();
    disk.remove(probe);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    // With a full disk the server can still serve reads.
    if (isDiskFull(error) && disk.exists(directory)) return;
    throw new DataDirectoryError(
      `The data directory ${directory} cannot be used: ${error.reason}. ${adviseOnDiskError(error)}`,
    );
  }
}

/**
 * Creates a directory durably. Otherwise a power failure could remove it later, with acknowledged txns in it.
 */
function createDirectoryDurably(disk: Disk, directory: string): void {
  const parents: string[] = [];
  for (let path = directory; !disk.exists(path) && parentOf(path) !== path; path = parentOf(path)) {
    parents.push(parentOf(path));
  }
  if (parents.length > 1) disk.makeDirectory(parentOf(directory));
  disk.makeDirectory(directory, versionDirectoryMode);
  for (const parent of parents) disk.fsyncDirectory(parent);
}

/**
 * @param key Setting that names this directory.
 * @param other Setting that names the directory for files of this kind.
 */
function refuseMisplacedFiles(
  disk: Disk,
  directory: string,
  otherDirectory: string,
  kind: "log" | "snapshot",
  key: string,
  other: string,
): void {
  const stray = disk.list(directory).find((name) => parseZxidFromName(name, kind) !== null);
  if (stray === undefined) return;
  throw new DataDirectoryError(
    `${joinPath(directory, stray)} is a ${kind} but is in ${key}: was ${key} or ${other} changed? ` +
      `Move the ${kind} files to ${other}, or undo the change` +
      (disk.exists(joinPath(otherDirectory, stray)) ? `. ${sameDirectoryAdvice}` : ""),
  );
}
