/**
 * The znodes of a run below its root:
 *
 *     /k/0/…/00000/00         the keys, 100 in each directory, below the levels of `--depth`
 *     /c/000/00000-000000000  znodes of `create`: directory, connection and number
 *     /e/000/00000-000000000  the same for ephemeral znodes
 *     /w                      the watched znode
 *     /l/…                    the znodes of a lock: see `lock_load.ts`
 */
import { getOperation, type OperationName } from "./operations.ts";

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

export function keyPath(root: string, depth: number, key: number): string {
  return `${keyDirectory(root, depth, key)}/${padDigits(key % keysPerDirectory, 2)}`;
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

/** @returns The directories that a load with these operations needs, parents before their children. */
export function listDirectories(
  root: string,
  operations: readonly OperationName[],
  { keyCount, depth }: { keyCount: number; depth: number },
): string[] {
  const paths: string[] = [];
  const needed = new Set(operations.map((operation) => getOperation(operation).znodes));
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
