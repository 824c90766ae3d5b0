import { existsSync, readdirSync, readlinkSync } from "node:fs";
import { readSystemFile } from "../../../../src/io/process/system_file.ts";

/** A process that uses a port. */
export interface PortOwner {
  readonly pid: number;
  /** The name of the process's executable. */
  readonly name: string;
  /** True if the port belongs to an outgoing connection, and so becomes free when that connection closes. */
  readonly outgoing?: true;
}

const listening = "0A";

/**
 * Finds the process that uses a TCP port of this machine.
 *
 * @param procDirectory Where the kernel lists processes.
 * @returns undefined if no process uses it, if the process belongs to another user, or if the system does not
 *   tell.
 */
export function findPortOwner(port: number, procDirectory = "/proc"): PortOwner | undefined {
  if (!existsSync(`${procDirectory}/net/tcp`)) return findOwnerWithSystemTool(port);
  const { listeners, connections } = findSocketInodes(port, procDirectory);
  const listener = findSocketOwner(listeners, procDirectory);
  if (listener !== undefined || listeners.size > 0) return listener;
  const other = findSocketOwner(connections, procDirectory);
  return other === undefined ? undefined : { ...other, outgoing: true };
}

/** @returns What uses the port, as part of a sentence: `port 2181 is used by <this>`. */
export function describePortOwner(owner: PortOwner | undefined): string {
  if (owner === undefined) return "another process";
  const name = `process ${owner.pid} (${owner.name})`;
  return owner.outgoing === true
    ? `an outgoing connection of ${name}, until that connection closes; the system assigns ports above 32768 to outgoing connections`
    : name;
}

/**
 * Finds the process that listens on a port where there is no /proc: by netstat on Windows, else by lsof,
 * which macOS has.
 */
function findOwnerWithSystemTool(port: number): PortOwner | undefined {
  const outputOf = (program: string, ...words: string[]) =>
    process.getBuiltinModule("node:child_process").spawnSync(program, words, {
      encoding: "utf8",
      timeout: 5000,
    }).stdout ?? "";
  // Match a listener by its remote port of 0, since Windows localizes the word for the state.
  const [, pid, name = "unknown program"] =
    (process.platform === "win32"
      ? new RegExp(`^ *TCP +\\S+:${port} +\\S+:0 +\\S+ +(\\d+)`, "m").exec(outputOf("netstat", "-ano"))
      : /^p(\d+)\nc(.*)/m.exec(outputOf("lsof", "-nP", `-iTCP:${port}`, "-sTCP:LISTEN", "-Fpc"))) ?? [];
  return pid === undefined ? undefined : { pid: Number(pid), name };
}

function findSocketOwner(inodes: ReadonlySet<string>, procDirectory: string): PortOwner | undefined {
  if (inodes.size === 0) return undefined;
  for (const pid of listProcEntries(procDirectory).filter((name) => /^[0-9]+$/.test(name))) {
    for (const descriptor of listProcEntries(`${procDirectory}/${pid}/fd`)) {
      const target = readProcLink(`${procDirectory}/${pid}/fd/${descriptor}`);
      const [, inode] = /^socket:\[([0-9]+)\]$/.exec(target) ?? [];
      if (inode !== undefined && inodes.has(inode)) {
        return { pid: Number(pid), name: readSystemFile(`${procDirectory}/${pid}/comm`).trim() };
      }
    }
  }
  return undefined;
}

/** Inodes of the sockets on a port, over IPv4 or IPv6. */
function findSocketInodes(
  port: number,
  procDirectory: string,
): { listeners: Set<string>; connections: Set<string> } {
  const listeners = new Set<string>();
  const connections = new Set<string>();
  for (const table of ["tcp", "tcp6"]) {
    for (const line of readSystemFile(`${procDirectory}/net/${table}`).split("\n").slice(1)) {
      const [, local, , state, , , , , , inode] = line.trim().split(/\s+/);
      if (local === undefined || parseInt(local.slice(local.lastIndexOf(":") + 1), 16) !== port) continue;
      (state === listening ? listeners : connections).add(inode);
    }
  }
  return { listeners, connections };
}

/** @returns Names in a directory of /proc; none if it cannot be read. */
export function listProcEntries(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}

/** @returns Where a link of /proc leads; "" if it cannot be read. */
export function readProcLink(path: string): string {
  try {
    return readlinkSync(path);
  } catch {
    return "";
  }
}
