import { DiskError } from "../../../src/base/disk.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { joinPath } from "../../../src/storage/file_names.ts";
import { findPurgeableFiles, type PurgeRules, removeOldFiles } from "../../../src/storage/snapshots/purge.ts";
import { ExitCode, failure, wrongUsage } from "../../lib/kit/errors.ts";
import { statIfIntact } from "../../lib/kit/files/stat_if_intact.ts";
import { writeOut } from "../../lib/kit/output.ts";
import { readTime } from "../../lib/kit/text/times.ts";
import {
  findZooCfgOfData,
  loadZooCfg,
  readZooCfgValues,
  resolveConfigPath,
} from "../../lib/server_config/installation.ts";
import { runNow } from "../../../src/storage/disk_work.ts";
import type { PurgeFlags } from "./command.ts";

function readConfiguredDirectories(): string[] {
  const { storage } = loadZooCfg(resolveConfigPath());
  return [storage.dataLogDir, storage.dataDir];
}

/** @returns What the server's own purge would keep. */
function readConfiguredRules(dataDir: string): Partial<PurgeRules> {
  const zooCfg = findZooCfgOfData(dataDir);
  const values = zooCfg === undefined ? {} : readZooCfgValues(zooCfg);
  const days = values["autopurge.snapRetainDays"];
  return {
    keep: values["autopurge.snapRetainCount"],
    sinceMs: days === undefined ? undefined : Date.now() - days * 86_400_000,
  };
}

const times = new Intl.DateTimeFormat("en-US", { dateStyle: "medium", timeStyle: "medium" });

/**
 * @param given If empty, the directories are those of the zoo.cfg that ZooKeeper's scripts use.
 * @returns The exit code.
 * @throws {CliError} If a directory does not exist, or a file cannot be removed.
 */
export async function runPurge(
  given: readonly string[],
  { keep, olderThan, dryRun }: PurgeFlags,
): Promise<ExitCode> {
  const sinceMs = olderThan === undefined ? undefined : await readTime(olderThan, "delete");
  const directories = given.length > 0 ? given : readConfiguredDirectories();
  if (directories.length > 2) {
    throw wrongUsage("name the dataDir, or the dataLogDir and the dataDir");
  }
  const [logs, snapshots] = [directories[0], directories.at(-1)!].map((path) => {
    const directory = joinPath(path, "version-2");
    if (!nodeDisk.exists(directory)) {
      const remedy = given.length > 0
        ? ""
        : " Name the data directory of the server, or its zoo.cfg in ZOOCFG.";
      throw failure(`Path '${directory}' does not exist.${remedy}`);
    }
    return directory;
  });
  const hasFlag = keep !== undefined || sinceMs !== undefined;
  const rules = hasFlag ? { keep, sinceMs } : readConfiguredRules(directories.at(-1)!);
  try {
    const paths = runNow(
      nodeDisk,
      findPurgeableFiles({ logs, snapshots }, { ...rules, keep: rules.keep ?? 0, nowMs: Date.now() }),
    );
    const announce = (path: string) => {
      const stats = statIfIntact(path);
      const time = stats === undefined ? "unknown" : times.format(stats.mtimeMs).replaceAll("\u202f", " ");
      writeOut(`${dryRun ? "Would remove" : "Removing"} file: ${time}\t${path}\n`);
      return true;
    };
    if (dryRun) paths.forEach(announce);
    else runNow(nodeDisk, removeOldFiles(paths, announce));
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    throw failure(error.message);
  }
  return ExitCode.done;
}
