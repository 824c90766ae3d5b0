/**
 * Finds a running server by its data. Apache's server takes no lock, and opens no file until the first write
 * after its start.
 */
import { constants, existsSync, lstatSync, realpathSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import type { DataDirs } from "../../../src/storage/data_dirs.ts";
import { lockName } from "../../../src/storage/data_lock.ts";
import { historyName } from "../../../src/storage/file_names.ts";
import { CliError, failure } from "../kit/errors.ts";
import { dataDirsOf } from "./load_data.ts";
import { readSystemFile } from "../../../src/io/process/system_file.ts";
import {
  describePortOwner,
  findPortOwner,
  listProcEntries,
  readProcLink,
} from "../kit/process/port_owner.ts";
import { isSameDirectory } from "../server_config/same_directory.ts";
import { findStorage, isSetAside, type ServerStorage } from "./server_storage.ts";
import { isProcessRunning } from "../../../src/io/process/is_running.ts";
import { processIdentity } from "../../../src/io/process/process_identity.ts";

/**
 * Matches the command line of an Apache server: its main class, then a zoo.cfg, or a port and a data
 * directory.
 */
const apacheMain =
  /\0org\.apache\.zookeeper\.server\.(?:quorum\.QuorumPeerMain|ZooKeeperServerMain)\0(?:\d+\0)?([^\0]+)/;

/** How long a start waits for another server to end, in ms. Apache's stop script does not wait for that. */
const endingMsMax = 3000;

/**
 * Finds the process that uses the data of a server. It looks for open files, for Apache's servers by their
 * command lines, and for a process on the client port of the zoo.cfg.
 *
 * @param procDirectory Where the kernel lists processes. Without one, only the port tells.
 * @returns For example `process 4711 (java) has /data/version-2/log.1 open`; undefined if there is none.
 */
export function findProcessUsingData(
  storage: ServerStorage,
  procDirectory = "/proc",
): string | undefined {
  const { config, dirs, isConfigured } = storage;
  const user = findDataUser(dirs, "any", procDirectory);
  if (user !== undefined) return user.description;
  const port = isConfigured && !isSetAside(storage) ? config.client?.port ?? 0 : 0;
  const owner = port > 0 ? findPortOwner(port, procDirectory) : undefined;
  return owner === undefined || owner.outgoing === true
    ? undefined
    : `${describePortOwner(owner)} is using its client port ${port}`;
}

/**
 * Finds a process that has a file of these directories open, or an Apache server that uses them.
 * @param access With "write", a process that only reads the file does not count. With "none", no open file
 *   counts, which makes the search quick.
 */
export function findDataUser(
  dirs: DataDirs,
  access: "any" | "write" | "none",
  procDirectory = "/proc",
): { pid: number; description: string } | undefined {
  const directories = [dirs.logs, dirs.snapshots].map(realPath);
  const pids = listProcEntries(procDirectory).map(Number).filter((pid) => pid > 0 && pid !== process.pid);
  const isInside = (path: string) => directories.some((directory) => path.startsWith(`${directory}/`));
  for (const pid of pids) {
    const fds = `${procDirectory}/${pid}/fd`;
    const links = access === "none" ? [] : listProcEntries(fds).map((name) => `${fds}/${name}`);
    const link = links.find((each) =>
      isInside(readProcLink(each)) && (access === "any" || isOpenForWriting(each))
    );
    const isOurs = (path: string) => isSameForProcess(path, procDirectory, pid);
    if (link !== undefined && isOurs(dirname(readProcLink(link)))) {
      const name = readSystemFile(`${procDirectory}/${pid}/comm`).trim();
      return { pid, description: `process ${pid} (${name}) has ${readProcLink(link)} open` };
    }
    const ofApache = findApacheDataDirectories(`${procDirectory}/${pid}`);
    if (ofApache.some((each) => directories.includes(each) && isOurs(each))) {
      return { pid, description: `process ${pid} is an Apache ZooKeeper server that uses this directory` };
    }
  }
  return undefined;
}

/** False if the process finds another directory under this path, as in another container. */
function isSameForProcess(path: string, procDirectory: string, pid: number): boolean {
  const root = `${procDirectory}/${pid}/root`;
  if (existsSync(root)) return isSameDirectory(root + path, path);
  // Of another user's process only the mounts can be read. A container has another source for its root.
  const [its, own] = [pid, "self"].map((each) =>
    /^\d+ \d+ (\S+ \S+) \/ /m.exec(readSystemFile(`${procDirectory}/${each}/mountinfo`))?.[1]
  );
  return its === own;
}

/** The permissions of a link in /proc/PID/fd show how the file was opened. */
function isOpenForWriting(link: string): boolean {
  return ((lstatSync(link, { throwIfNoEntry: false })?.mode ?? 0) & constants.S_IWUSR) !== 0;
}

/** @throws {CliError} If a running server is using any of these data directories. */
export function refuseDataInUse(storages: readonly ServerStorage[]): void {
  for (const storage of storages) {
    const user = findProcessUsingData(storage);
    if (user !== undefined) throw makeInUseError(storage.config.storage.dataDir, user);
  }
}

/**
 * Keeps a server from starting on the data of a running Apache server. Each start looks for Apache's command
 * line. The search for open files takes time, so it needs a reason: the client port may be busy, or Zoon has
 * never used the directory.
 *
 * @throws {CliError} If another process writes there. A Zoon server is left to the lock.
 */
export async function refuseOtherServer(config: ServerConfig, mayPortBeBusy: boolean): Promise<void> {
  const [dirs, { dataDir }] = [dataDirsOf(config), config.storage];
  if (!Object.values(dirs).some(existsSync) || isLockedHere(dataDir)) return;
  const access = mayPortBeBusy || !existsSync(join(dirs.snapshots, historyName)) ? "write" : "none";
  const dueMs = performance.now() + endingMsMax;
  for (let user; (user = findDataUser(dirs, access)) !== undefined; await Bun.sleep(100)) {
    if (performance.now() > dueMs) throw makeInUseError(dataDir, user.description);
  }
}

function makeInUseError(dataDir: string, user: string): CliError {
  return failure(`A server is using the data in ${dataDir}: ${user}. Stop it first`);
}

/**
 * @param process The directory of a process in /proc.
 * @returns The data directories of the process if it is an Apache server; otherwise an empty list.
 */
function findApacheDataDirectories(process: string): string[] {
  const [, server] = apacheMain.exec(readSystemFile(join(process, "cmdline"))) ?? [];
  if (server === undefined) return [];
  try {
    const cwd = readProcLink(join(process, "cwd")) || "/";
    return Object.values(findStorage(resolve(cwd, server)).dirs).map((path) => realPath(resolve(cwd, path)));
  } catch (error) {
    // The Apache server's zoo.cfg cannot be read, or has changed since the server started.
    if (error instanceof CliError) return [];
    throw error;
  }
}

export function realPath(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return path;
  }
}

/**
 * @returns The process of the server that uses a data directory now: Zoon by its lock, Apache by
 *   zkServer.sh's file.
 */
export function findRunningServerPid(dataDir: string): number | undefined {
  const pid = Number(readSystemFile(join(dataDir, "zookeeper_server.pid")).trim());
  return findLockHolderPid(dataDir) ?? (findServerZooCfg(pid) === undefined ? undefined : pid);
}

/** @returns The running Zoon server that the lock file of a data directory names. */
export function findLockHolderPid(dataDir: string): number | undefined {
  const identity = readSystemFile(join(dataDir, lockName)).split("\n")[0];
  return processIdentity.isRunning(identity) ? Number(identity.split(" ")[0]) : undefined;
}

/**
 * @returns The zoo.cfg of a server that a zkServer.sh has started, Apache's or Zoon's. Undefined for any
 *   other process, and on a system without /proc.
 */
export function findServerZooCfg(pid: number): string | undefined {
  const commandLine = isProcessRunning(pid) ? readSystemFile(`/proc/${pid}/cmdline`) : "";
  const [, zooCfg] = apacheMain.exec(commandLine.replace("\0--main-class=", "\0")) ?? [];
  return zooCfg === undefined ? undefined : resolve(readProcLink(`/proc/${pid}/cwd`), zooCfg);
}

/** True if a running Zoon server holds this very directory, and not the one from which it was copied. */
export function isLockedHere(dataDir: string): boolean {
  const [identity, place] = readSystemFile(join(dataDir, lockName)).split("\n");
  return processIdentity.isRunning(identity) && place === processIdentity.identifyDirectory(dataDir);
}
