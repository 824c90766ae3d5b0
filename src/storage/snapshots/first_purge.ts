/**
 * Decides when a server purges for the first time after a start.
 *
 * If zoo.cfg asks for purges, that is at once, as in Apache. But Zoon also purges by default, and an operator
 * may not expect that. So the first time that a start finds old files, they stay for an hour, and the log
 * names them. The file `.zoon.purge` in the data directory has the end of that hour, so that restarts do not
 * put it off. A volume that runs short of space does not wait for that hour: see `volume_space.ts`.
 */
import { DiskError } from "../../base/disk.ts";
import type { PurgeConfig } from "../../config/server_config.ts";
import type { DataDirs, DataFiles } from "../data_dirs.ts";
import { joinPath, parentOf } from "../file_names.ts";
import { overwriteFile, readTextInSteps } from "../small_files.ts";
import { areOldFilesKept, findKeepOldFilesPath } from "./keep_old_files.ts";
import { findPurgeableFiles, type PurgeRules } from "./purge.ts";
import { mayPurgeEarly } from "./volume_space.ts";
import type { DiskWork } from "../disk_work.ts";

/** A short delay, so that the server finishes starting first. */
const soonMs = 2_000;
const graceMs = 3_600_000;

/** @returns Time until the first purge, in ms. */
export function* computeFirstPurgeDelay(
  { dirs, logger }: DataFiles,
  config: PurgeConfig,
  rules: PurgeRules,
): DiskWork<number> {
  if (config.isConfigured) return soonMs;
  try {
    if (yield* areOldFilesKept(dirs, config)) {
      logger.warn(
        "Old snapshots and txn logs are never removed, as with Apache ZooKeeper. " +
          "To remove them each hour, set autopurge.purgeInterval=1",
        { file: findKeepOldFilesPath(dirs) },
      );
      return graceMs;
    }
    const files = yield* findPurgeableFiles(dirs, rules);
    if (files.length === 0) return graceMs;
    const inMs = Math.min(graceMs, (yield* findGracePeriodEnd(dirs, rules.nowMs)) - rules.nowMs);
    if (inMs <= soonMs) return soonMs;
    const sooner = mayPurgeEarly(config) ? ", or sooner if the volume is short of space" : "";
    logger.warn(
      `Old snapshots and txn logs will be removed in ${Math.ceil(inMs / 60_000)} minutes${sooner}. ` +
        "To keep them, set autopurge.purgeInterval=0",
      { files: files.length, keptSnapshots: config.keepSnapshots, first: files[0], last: files.at(-1) },
    );
    return inMs;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    logger.error("The first purge cannot be scheduled as usual, and will run in an hour", {
      error: error.message,
    });
    return graceMs;
  }
}

/** @returns The stored end of the grace period, in ms since 1970. If none is stored, one is written. */
function* findGracePeriodEnd(dirs: DataDirs, nowMs: number): DiskWork<number> {
  const path = joinPath(parentOf(dirs.snapshots), ".zoon.purge");
  // The file contains a format version and the end of the grace period.
  const [, stored] = /^1 (\d+)\n/.exec((yield* readTextInSteps(path)) ?? "") ?? [];
  if (stored !== undefined) return Number(stored);
  const endMs = Math.round(nowMs + graceMs);
  yield* overwriteFile(path, `1 ${endMs}\n`);
  return endMs;
}
