/**
 * Finds out whether the ensemble in a directory runs, and on which ports. That needs no answer from its
 * launcher, so sessions still open while Ctrl-Z has suspended the launcher.
 */
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import type { ServerAddress } from "../../../../src/client/connection_string.ts";
import { isProcessRunning } from "../../../../src/io/process/is_running.ts";
import { readSystemFile } from "../../../../src/io/process/system_file.ts";
import { readConnectionString } from "../server_addresses.ts";
import { connectLauncher, launcherSocketName, toSocketAddress } from "./launcher_socket.ts";
import type { Place } from "./place.ts";

export const layoutName = "ensemble.json";
export const launcherPidName = "zoon.pid";

/** The address on which the servers of a local ensemble listen. Other machines cannot connect to it. */
export const ensembleHost = "127.0.0.1";

/** @returns Undefined if the directory holds no ensemble. */
export async function readEnsemble(dataDir: string): Promise<Place | undefined> {
  const ports = readClientPorts(dataDir);
  if (ports === undefined) return undefined;
  const isOwn = ({ host, port }: ServerAddress) =>
    [ensembleHost, "localhost", "0.0.0.0"].includes(host.toLowerCase()) && ports.includes(port);
  const lists = (servers: string) => Promise.resolve(readConnectionString(servers).servers.every(isOwn));
  const isRunning = ports.length > 0 && await isLauncherRunning(dataDir);
  return {
    path: dataDir,
    ensemble: dataDir,
    servers: ports.map((port) => `${ensembleHost}:${port}`).join(",") || undefined,
    isRunning,
    lists,
    isUsedBy: async (servers) => isRunning && await lists(servers) ? "yes" : "no",
  };
}

/**
 * Reads the ports without the schema of `ensemble.json`, since loading zod would slow down every command.
 * @returns No ports if this user may not read the file; undefined if it is missing or malformed.
 */
function readClientPorts(dataDir: string): number[] | undefined {
  try {
    const { nodes: servers } = JSON.parse(readFileSync(resolve(dataDir, layoutName), "utf8"));
    const ports: unknown[] = servers.map(({ clientPort }: { clientPort: unknown }) => clientPort);
    return ports.length > 0 && ports.every((port) => typeof port === "number") ? ports : undefined;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EACCES" ? [] : undefined;
  }
}

/** A launcher counts as running even if it is suspended, or belongs to another user. */
export async function isLauncherRunning(dataDir: string): Promise<boolean> {
  const socket = await connectLauncher(toSocketAddress(resolve(dataDir, launcherSocketName)));
  if (typeof socket === "object") socket.destroy();
  if (socket !== "forbidden") return socket !== "absent";
  // A killed launcher leaves its socket behind. Another user cannot connect to find out, so check the pid.
  const pid = readPid(resolve(dataDir, launcherPidName));
  return pid === undefined || isProcessRunning(pid);
}

/** @returns The process id in a file; undefined if there is none. */
export function readPid(path: string): number | undefined {
  const [, digits] = /^([1-9][0-9]{0,9})\s*$/.exec(readSystemFile(path, "latin1")) ?? [];
  return digits === undefined ? undefined : Number(digits);
}
