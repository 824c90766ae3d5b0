import { closeSync, existsSync, openSync, readSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { ConfigError, loadServerConfig } from "../../../src/config/zoo_cfg.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { counterOf } from "../../../src/protocol/zxid.ts";
import type { DataDirs } from "../../../src/storage/data_dirs.ts";
import { type FileKind, joinPath, listByZxid, nextLogName } from "../../../src/storage/file_names.ts";
import { readHistoryFiles } from "../../../src/storage/recovery/history_file.ts";
import { detectOtherFormat } from "../../../src/storage/snapshots/snapshot_format.ts";
import { CliError, wrongUsage } from "../kit/errors.ts";
import { adviseOnStartingServer } from "../connect/which_server/installed_config.ts";
import { quoteForShell } from "../kit/text/shell_word.ts";
import { collectConfigSources } from "../server_config/config_sources.ts";
import { findZooCfgOfData } from "../server_config/installation.ts";
import { formatNearbyDataHint } from "./data_near_config.ts";

/** Where a server keeps its data. */
export interface ServerStorage {
  readonly config: ServerConfig;
  readonly dirs: DataDirs;
  /** True if `dirs` come from a zoo.cfg. If not, the txn log may be in a `dataLogDir` that is not known. */
  readonly isConfigured: boolean;
}

/**
 * Finds the data of the server that a word of the command line names.
 *
 * @param word A zoo.cfg, the directory that holds one, a data directory, or one of moved files, such as
 *   `version-2.replaced-20261221T080000`.
 * @throws {CliError} If the zoo.cfg is wrong.
 */
export function findStorage(word: string): ServerStorage {
  // Some users name the version-2 directory itself, since they see the files there.
  const name = basename(word);
  const path = /^version-2($|\.)/.test(name) ? dirname(word) : word;
  const isDirectory = existsSync(path) && statSync(path).isDirectory();
  const zooCfg = isDirectory ? join(path, "zoo.cfg") : path;
  const isConfigured = existsSync(zooCfg);
  try {
    const { config } = loadServerConfig(
      isConfigured
        ? { ...collectConfigSources(zooCfg), isOffline: true }
        : collectConfigSources(undefined, { dataDir: path }),
    );
    const { dataDir, dataLogDir } = config.storage;
    if (name.startsWith("version-2.")) {
      return { config, dirs: { snapshots: word, logs: word }, isConfigured: true };
    }
    const dirs = { snapshots: join(dataDir, "version-2"), logs: join(dataLogDir, "version-2") };
    return { config, dirs, isConfigured };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const other = isConfigured ? detectFileFormat(zooCfg) : undefined;
    throw wrongUsage(other === undefined ? error.message : `${zooCfg} is not a zoo.cfg: ${other}`);
  }
}

/** True for a directory such as `version-2.rescue`. No server uses it, whatever a zoo.cfg beside it says. */
export function isSetAside({ dirs }: ServerStorage): boolean {
  return basename(dirs.snapshots) !== "version-2";
}

/** @returns The directory that messages name for this data. */
export function getDataDirectory(storage: ServerStorage): string {
  return isSetAside(storage) ? storage.dirs.snapshots : storage.config.storage.dataDir;
}

/** True if the server is a member of an ensemble. Without its zoo.cfg, a file named `myid` suggests so. */
export function isMember({ config, isConfigured }: ServerStorage): boolean {
  return isConfigured ? config.ensemble !== undefined : existsSync(join(config.storage.dataDir, "myid"));
}

/** @returns Advice for an operator whose server has damaged data. */
export function adviseOnDamage(storage: ServerStorage): string {
  const configFile = isSetAside(storage) ? undefined : storage.config.configFile;
  const advice = isMember(storage) && !isSetAside(storage)
    ? "start it together with the other members: it copies the data of their leader. If it cannot, zoon status says what to do"
    : "put missing files back, restore a backup, or continue with the data that is still readable: " +
      `zoon backup repair ${quoteForShell(configFile ?? getDataDirectory(storage))}`;
  return adviseOnEmptySnapshot(storage.config, storage.dirs) + advice;
}

/** True for txn logs from the start of an epoch on, and no snapshot: 3.4 writes none at its first start. */
export function looksLikeYoungApache34(dirs: DataDirs): boolean {
  const list = (directory: string, kind: FileKind) =>
    nodeDisk.exists(directory) ? listByZxid(nodeDisk, directory, kind) : [];
  const [firstLog] = list(dirs.logs, "log");
  return firstLog !== undefined && counterOf(firstLog.zxid) === 1 &&
    list(dirs.snapshots, "snapshot").length === 0;
}

/**
 * The other members are no help to a young server of 3.4: they have no snapshot either.
 *
 * @returns The start of the advice on data that does not load; "" unless it may be that of such a server.
 */
export function adviseOnEmptySnapshot({ storage }: ServerConfig, dirs: DataDirs): string {
  if (storage.trustEmptySnapshot || !looksLikeYoungApache34(dirs)) return "";
  return "set snapshot.trust.empty=true in zoo.cfg if ZooKeeper 3.4 wrote these files, and remove it after Zoon's " +
    "first start. Otherwise ";
}

/**
 * @returns The kind of a file that was given as a zoo.cfg but is not one, such as an archive; undefined if
 *   unknown.
 */
function detectFileFormat(path: string): string | undefined {
  const start = new Uint8Array(512);
  let file: number | undefined;
  try {
    file = openSync(path, "r");
    return detectOtherFormat(start, 0, readSync(file, start));
  } catch {
    // The file cannot be read. The original error already says so.
    return undefined;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

/** @returns The usage error for a data directory that does not exist. */
export function noDataError(directory: string, config: ServerConfig): CliError {
  return wrongUsage(
    `${directory} does not exist: name the data directory of a server, or its zoo.cfg, with --data-dir. ` +
      adviseOnStartingServer() + formatNearbyDataHint(config),
  );
}

/**
 * Refuses a data directory whose txn log seems to be elsewhere. A zoo.cfg would say where.
 *
 * @param word Names the server. @throws {CliError}
 */
export function requireLog(word: string, { dirs, isConfigured }: ServerStorage): void {
  if (isConfigured) return;
  const snapshot = listByZxid(nodeDisk, dirs.snapshots, "snapshot").at(-1);
  if (snapshot === undefined || snapshot.zxid === 0) return;
  const hasLog = nodeDisk.exists(joinPath(dirs.logs, nextLogName)) ||
    listByZxid(nodeDisk, dirs.logs, "log").length > 0;
  if (hasLog || isUnusedSinceDecision(dirs, snapshot)) return;
  throw wrongUsage(`${dirs.logs} has snapshots and no txn log. ${adviseOnDataLogDir(word)}`);
}

/**
 * True if a command such as `repair` or `restore` wrote the snapshot, and no server has run on it since: then
 * no log exists. A Zoon server that runs changes the history. Apache's writes the snapshot again.
 */
function isUnusedSinceDecision(
  dirs: DataDirs,
  snapshot: { readonly path: string; readonly zxid: number },
): boolean {
  const [{ path, content }] = readHistoryFiles(nodeDisk, dirs.snapshots);
  return typeof content !== "string" && content.isStopped && content.committed === snapshot.zxid &&
    content.history.at(-1)?.decision?.begins === snapshot.zxid &&
    statSync(snapshot.path).mtimeMs <= statSync(path).mtimeMs;
}

/** @returns What to do if the txn log of a server is not beside its snapshots. */
export function adviseOnDataLogDir(word: string): string {
  return `If the server has a dataLogDir, name its zoo.cfg in place of ${word}`;
}

/** @returns The storage by the zoo.cfg that names a data directory; undefined without a valid one. */
export function findConfiguredStorage(dataDir: string, installed?: string): ServerStorage | undefined {
  const zooCfg = findZooCfgOfData(dataDir, installed);
  try {
    return zooCfg === undefined ? undefined : findStorage(zooCfg);
  } catch (error) {
    if (error instanceof CliError) return undefined;
    throw error;
  }
}
