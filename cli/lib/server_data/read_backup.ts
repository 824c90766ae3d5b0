import { DiskError } from "../../../src/base/disk.ts";
import { checkBackup, loadBackup } from "../../../src/storage/snapshots/backup.ts";
import { BadSnapshotError, OtherFormatError } from "../../../src/storage/errors.ts";
import type { SnapshotSummary } from "../../../src/storage/snapshots/snapshot_check.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { CliError, ExitCode, failure } from "../kit/errors.ts";
import { newTree } from "./new_tree.ts";
import { readDisk } from "./reading_progress.ts";

/** End of the message about a snapshot that needs a txn log. */
export const fuzzyRemedy =
  "it was taken during writes, and needs the txn log that was next to it. Put both into a directory named version-2 and save " +
  "that: zoon backup save DIR FILE";

export interface Backup extends SnapshotSummary {
  readonly tree: DataTree;
}

/** Checks a backup. @throws {CliError} If the file is not a complete snapshot. */
export function examineBackup(path: string): SnapshotSummary {
  return explainReadErrors(path, () => checkBackup(readDisk, path));
}

/** Loads a backup. @throws {CliError} If the file is not a complete snapshot. */
export function readBackup(path: string, tree: DataTree = newTree()): Backup {
  return { ...explainReadErrors(path, () => loadBackup(readDisk, path, tree)), tree };
}

/** Loads a backup that needs no log replay. @throws {CliError} If the snapshot is incomplete or fuzzy. */
export function readExactBackup(path: string): Backup {
  const backup = readBackup(path);
  if (backup.isExact === false) throw failure(`${path} is a fuzzy snapshot: ${fuzzyRemedy}`);
  return backup;
}

function explainReadErrors<T>(path: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (error instanceof DiskError) {
      const code = error.code === "ENOENT" ? ExitCode.usage : ExitCode.failed;
      throw new CliError(code, `cannot read ${path}: ${error.reason}`);
    }
    if (!(error instanceof BadSnapshotError)) throw error;
    const what = error instanceof OtherFormatError
      ? "is not a backup"
      : error.isCut
      ? "is truncated"
      : "is damaged, or is not a backup";
    throw failure(`${path} ${what}: ${error.message}`);
  }
}
