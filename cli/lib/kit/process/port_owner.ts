import { existsSync, readdirSync, readlinkSync } from "node:fs";
import { normalizeAddress } from "../../../../src/io/network/address.ts";
import { readSystemFile } from "../../../../src/io/process/system_file.ts";

/** A process that uses a port. */
export interface PortOwner {
  readonly pid: number;
  /** The name of the process's executable. */
  readonly name: string;
  /** True if the port belongs to an outgoing connection, and so becomes free when that connection closes. */
  readonly outgoing?: true;
}

interface Socket {
  readonly inode: string;
  /** The local address, as `normalizeAddress` writes it. */
  readonly host: string;
  readonly isListening: boolean;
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
  const sockets = listSockets(port, procDirectory);
  const listeners = sockets.filter(({ isListening }) => isListening);
  if (listeners.length > 0) return findSocketOwner(listeners, procDirectory);
  const other = findSocketOwner(sockets, procDirectory);
  return other === undefined ? undefined : { ...other, outgoing: true };
}

/**
 * Finds what accepts connections to a numeric address of this machine. Servers can share a port if each has
 * its own address, but only Linux shows that.
 *
 * @returns The address to which the socket is bound, or "*" if no socket is bound to this very address; and
 *   its process, if that can be seen.
 */
export function findListener(
  address: string,
  port: number,
  procDirectory = "/proc",
): { host: string; pid?: number } {
  if (!existsSync(`${procDirectory}/net/tcp`)) return { host: "*", pid: findOwnerWithSystemTool(port)?.pid };
  const listeners = listSockets(port, procDirectory).filter(({ isListening }) => isListening);
  const own = normalizeAddress(address);
  // In the order in which the kernel prefers them.
  const hosts = [own, ...own.includes(":") ? [] : ["0.0.0.0"], normalizeAddress("::")];
  const bound = hosts.find((each) => listeners.some(({ host }) => host === each));
  const owner = findSocketOwner(listeners.filter(({ host }) => host === bound), procDirectory);
  return { host: bound === own ? own : "*", pid: owner?.pid };
}

/** True if this user may see which sockets a process has. The same permission guards its directory. */
export function canSeeSockets(pid: number): boolean {
  return readProcLink(`/proc/${pid}/cwd`) !== "";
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

function findSocketOwner(sockets: readonly Socket[], procDirectory: string): PortOwner | undefined {
  if (sockets.length === 0) return undefined;
  const links = new Set(sockets.map(({ inode }) => `socket:[${inode}]`));
  for (const pid of listProcEntries(procDirectory).filter((name) => /^[0-9]+$/.test(name))) {
    const descriptors = `${procDirectory}/${pid}/fd`;
    if (listProcEntries(descriptors).some((name) => links.has(readProcLink(`${descriptors}/${name}`)))) {
      return { pid: Number(pid), name: readSystemFile(`${procDirectory}/${pid}/comm`).trim() };
    }
  }
  return undefined;
}

/** @returns The sockets on a port, over IPv4 or IPv6. */
function listSockets(port: number, procDirectory: string): Socket[] {
  const tables = ["tcp", "tcp6"].map((table) => readSystemFile(`${procDirectory}/net/${table}`));
  return tables.flatMap((table) => table.split("\n").slice(1)).flatMap((line) => {
    const [, local = "", , state, , , , , , inode] = line.trim().split(/\s+/);
    const [host, ownPort] = local.split(":");
    return parseInt(ownPort, 16) === port
      ? { inode, host: decodeHost(host), isListening: state === listening }
      : [];
  });
}

/** The kernel prints an address as 32-bit words in hexadecimal, little-endian on x64 and arm64. */
function decodeHost(hex: string): string {
  const bytes = Buffer.from(hex, "hex").swap32();
  return bytes.length === 4
    ? bytes.join(".")
    : normalizeAddress(bytes.toString("hex").replace(/.{4}(?!$)/g, "$&:"));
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
