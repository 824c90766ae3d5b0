import { DiskError } from "../../../src/base/disk.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { findOldData } from "../../../src/storage/recovery/restore.ts";
import { salvageDataFiles, type Survivor } from "../../../src/storage/recovery/survivor.ts";
import { failure, wrongUsage } from "../kit/errors.ts";
import { reportMismatch } from "./digest_mismatch.ts";
import { newTree } from "./new_tree.ts";
import { readDisk } from "./reading_progress.ts";
import type { ServerStorage } from "./server_storage.ts";
import { isUnloggedObserver, warnOfUnloggedObserver } from "./stale_data.ts";
import { explainStorageError } from "./storage_failure.ts";

/**
 * Reads all that is left of a server's data, also behind damage.
 * @throws {CliError} If there is none, or it cannot be read.
 */
export function readSurvivingData(storage: ServerStorage): Survivor {
  const { config, dirs } = storage;
  if (findOldData(nodeDisk, dirs).files.length === 0) {
    throw wrongUsage(`There is no data in ${dirs.snapshots}: name a server's data directory or its zoo.cfg`);
  }
  if (isUnloggedObserver(storage)) warnOfUnloggedObserver(storage);
  try {
    // The dataLogDir may be missing because its volume is not mounted.
    const logs = nodeDisk.exists(dirs.logs) ? dirs.logs : dirs.snapshots;
    const survivor = salvageDataFiles(readDisk, { ...dirs, logs }, newTree(), config.limits.fieldBytesMax);
    reportMismatch(survivor.tree, dirs);
    return survivor;
  } catch (error) {
    if (error instanceof DiskError) {
      throw failure(`cannot read ${error.path}: ${error.reason}`);
    }
    throw explainStorageError(error);
  }
}
