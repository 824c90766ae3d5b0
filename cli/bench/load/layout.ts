/**
 * The znodes of a run below its root:
 *
 *     /k/0/…/00000/00         the keys, 100 in each directory, below the levels of `--depth`
 *     /c/000/00000-000000000  znodes of `create`: directory, connection and number
 *     /e/000/00000-000000000  the same for ephemeral znodes
 *     /w                      the watched znode
 *     /l/…                    the znodes of a lock: see `lock_load.ts`
 */
import { getOperation, type Operation } from "./operations.ts";
import type { BenchPlan, LoadPlan } from "./plan.ts";

const keysPerDirectory = 100;
/** Maximum number of keys, since a key's path has seven digits. */
export const keyCountMax = 10_000_000;
/** Created znodes are spread over this many directories, so that a child list fits in a reply. */
const createDirectories = 256;
/** Maximum number of connections, since the names of created znodes have five digits for the connection. */
export const connectionsMax = 99_999;
/** Limits of `--in-flight` and `--workers`. */
export const inFlightMax = 10_000;
export const workersMax = 64;
/** Limit of connections × `--watches` in one worker, which needs about 50 bytes for each. */
export const workerWatchesMax = 20_000_000;

export function keyPath(root: string, depth: number, key: number): string {
  return `${keyDirectory(root, depth, key)}/${padDigits(key % keysPerDirectory, 2)}`;
}

/** @returns The key whose path ends at `end`. Its last 8 bytes are five digits, a slash, and two digits. */
export function readKeyAtEnd(bytes: Uint8Array, end: number): number {
  let key = 0;
  for (let at = end - 8; at < end; at++) if (at !== end - 3) key = 10 * key + bytes[at] - 0x30;
  return key;
}

/**
 * The caches of `--watches` hold consecutive keys, and each begins where the last one ends. They are lined up
 * server by server, so a key has about as many watchers as any other, and as many on each server.
 */
export function findFirstCachedKey(
  { servers, connections, watches, keyCount }: BenchPlan,
  connection: number,
): number {
  const { length } = servers;
  const server = connection % length;
  const onEarlierServers = server * Math.floor(connections / length) + Math.min(server, connections % length);
  return (onEarlierServers + Math.floor(connection / length)) * watches % keyCount;
}

export function keyDirectory(root: string, depth: number, key: number): string {
  return `${root}/k${"/0".repeat(depth - 1)}/${padDigits(Math.floor(key / keysPerDirectory), 5)}`;
}

/** @returns The path of the `number`th znode that a connection creates. `number` has at most nine digits. */
export function createdPath(root: string, kind: "c" | "e", connection: number, number: number): string {
  const directory = createdDirectoryPath(root, kind, chooseDirectory(connection, number));
  return `${directory}/${padDigits(connection, 5)}-${padDigits(number, 9)}`;
}

/** @returns Index of the directory for a connection's `number`th znode. */
export function chooseDirectory(connection: number, number: number): number {
  return (connection + number) % createDirectories;
}

export function createdDirectoryPath(root: string, kind: "c" | "e", index: number): string {
  return `${root}/${kind}/${padDigits(index, 3)}`;
}

export function watchedPath(root: string): string {
  return `${root}/w`;
}

export function lockPath(root: string): string {
  return `${root}/l`;
}

/** @returns The kinds of znodes that a load needs. */
export function listNeededZnodes({ mix, watches }: LoadPlan): Set<Operation["znodes"]> {
  return new Set([
    ...mix.map(({ operation }) => getOperation(operation).znodes),
    watches > 0 ? "keys" : null,
  ]);
}

/** @returns The directories that a load needs, parents before their children. */
export function listDirectories(root: string, load: LoadPlan): string[] {
  const { keyCount, depth } = load;
  const paths: string[] = [];
  const needed = listNeededZnodes(load);
  if (needed.has("keys")) {
    for (let level = 0; level < depth; level++) paths.push(`${root}/k${"/0".repeat(level)}`);
    for (let key = 0; key < keyCount; key += keysPerDirectory) paths.push(keyDirectory(root, depth, key));
  }
  for (const [znodes, kind] of [["created", "c"], ["ephemeral", "e"]] as const) {
    if (!needed.has(znodes)) continue;
    paths.push(`${root}/${kind}`);
    for (let at = 0; at < createDirectories; at++) paths.push(createdDirectoryPath(root, kind, at));
  }
  if (needed.has("watched")) paths.push(watchedPath(root));
  if (needed.has("lock")) paths.push(lockPath(root));
  return paths;
}

function padDigits(value: number, width: number): string {
  return String(value).padStart(width, "0");
}
