/**
 * Lets commands in any directory find this user's ensemble on the default ports. Its launcher listens on a
 * socket with a fixed name, and sends its directory to each connection. The socket takes no commands.
 *
 * The owner of a port would not do: there is none while the servers are down, and looking it up is slow.
 */
import { lstatSync, realpathSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { connectLauncher, launcherSocketName, readLine, toSocketAddress } from "./launcher_socket.ts";
import type { Place } from "./place.ts";
import { readEnsemble } from "./running_ensemble.ts";
import { awaitWithTimeout } from "../../kit/await_with_timeout.ts";

/** A launcher that was suspended by Ctrl-Z never answers. */
const answerMaxMs = 2_000;

const userId = process.getuid?.();
const name = `zoon-ensemble-${userId ?? "user"}.sock`;

/**
 * An abstract socket belongs to a network namespace, as the ports do. macOS and Windows have none, but a
 * temporary directory for each user.
 */
const file = process.platform === "linux" ? undefined : join(tmpdir(), name);
const address = file === undefined ? `\0${name}` : toSocketAddress(file);

/** Publishes the directory of the ensemble on the default ports until this process, its launcher, exits. */
export function announceDefaultEnsemble(dataDir: string, onError: (error: Error) => void): void {
  try {
    // Remove any stale file left by a launcher that was killed.
    if (file !== undefined) rmSync(file, { force: true });
  } catch (error) {
    return onError(error as Error);
  }
  createServer((socket) => socket.on("error", () => {}).end(`${resolve(dataDir)}\n`))
    .on("error", onError).listen(address);
}

/** @returns This user's ensemble on the default ports; undefined if none runs. */
export async function findDefaultEnsemble(): Promise<Place | "silent" | undefined> {
  const socket = await connectLauncher(address);
  if (typeof socket === "string") return socket === "silent" ? socket : undefined;
  const line = await awaitWithTimeout(readLine(socket), answerMaxMs);
  socket.destroy();
  if (line === undefined) return "silent";
  const dataDir = line === null ? undefined : resolveOwnDirectory(line);
  const ensemble = dataDir === undefined ? undefined : await readEnsemble(dataDir);
  return await ensemble?.isUsedBy("localhost:2181") === "yes" ? ensemble : undefined;
}

/**
 * Any user can listen on an abstract socket, so its answer counts only if this user runs the ensemble.
 * @returns The path without links, which another user could change later; undefined if it is another user's.
 */
export function resolveOwnDirectory(dataDir: string): string | undefined {
  if (userId === undefined) return dataDir;
  try {
    const directory = realpathSync(dataDir);
    const socket = lstatSync(join(directory, launcherSocketName));
    const isOwn = lstatSync(directory).uid === userId && socket.uid === userId && socket.isSocket();
    return isOwn ? directory : undefined;
  } catch {
    return undefined;
  }
}
