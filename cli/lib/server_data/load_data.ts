import { type AsyncDisk, DiskError } from "../../../src/base/disk.ts";
import { silentLogger } from "../../../src/base/log.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import type { DataDirs } from "../../../src/storage/data_dirs.ts";
import { isDamage } from "../../../src/storage/errors.ts";
import { joinPath } from "../../../src/storage/file_names.ts";
import { inspect } from "../../../src/storage/recovery/inspect.ts";
import type { DataVerdict, HistoryVerdict } from "../../../src/storage/recovery/verdict.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { newTree } from "./new_tree.ts";
import { readDisk } from "./reading_progress.ts";
import { type OnMismatch, reportMismatch } from "./digest_mismatch.ts";

/** Loading is retried, since a running server may purge files while they are read. */
const triesMax = 3;

/** @returns Where a server keeps its data. */
export function dataDirsOf({ storage: { dataDir, dataLogDir } }: ServerConfig): DataDirs {
  return { snapshots: joinPath(dataDir, "version-2"), logs: joinPath(dataLogDir, "version-2") };
}

export interface LoadOptions {
  /** Default: those of the configuration. */
  readonly dirs?: DataDirs;
  readonly disk?: AsyncDisk;
  readonly onVerdict?: (verdict: DataVerdict, history: HistoryVerdict) => void;
  /** Called if the data differs from its digest. Default: prints a warning. */
  readonly onMismatch?: OnMismatch;
}

/**
 * Loads a server's data as its next start would. Changes nothing, so that the server may run.
 *
 * @returns The data, or what is damaged or missing.
 * @throws {DiskError} If a file cannot be read for another reason, which says nothing about the data.
 */
export function loadData(
  config: ServerConfig,
  { dirs = dataDirsOf(config), disk = readDisk, onVerdict, onMismatch }: LoadOptions = {},
): DataTree | { readonly problem: string } {
  for (let tries = 1;; tries++) {
    const tree = newTree();
    try {
      const { verdict, history } = inspect({
        disk,
        dirs,
        tree,
        logger: silentLogger,
        trustEmptySnapshot: config.storage.trustEmptySnapshot,
        isMember: config.ensemble !== undefined,
        fieldBytesMax: config.limits.fieldBytesMax,
      });
      onVerdict?.(verdict, history);
      if (verdict.state === "damaged") return { problem: verdict.problems[0] };
      reportMismatch(tree, dirs, onMismatch);
      return tree;
    } catch (error) {
      if (!(error instanceof DiskError) || (error.code !== "ENOENT" && !isDamage(error))) throw error;
      if (error.code !== "ENOENT" || tries === triesMax) return { problem: `${error.path}: ${error.reason}` };
    }
  }
}
