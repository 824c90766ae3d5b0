/** Works on all znodes of a subtree, with many requests in flight. */
import type { Acl, ZooKeeper } from "../../../mod.ts";
import { interrupted } from "../kit/errors.ts";
import { walk, type WalkOptions } from "./walk.ts";
import type { LastingKind } from "./znode_kind.ts";

export { walkRequestsMax } from "./walk.ts";

/** Maximum total length of the paths in one request: well below a server's `jute.maxbuffer`. */
const requestCharsMax = 256 * 1024;

/** A znode of a subtree, with a path relative to the subtree's root. */
export interface ZnodeContent {
  /** "" for the root of the subtree; every other path begins with a slash. */
  readonly relativePath: string;
  readonly data: Uint8Array | null;
  /** Empty if the source has no ACLs. */
  readonly acl: readonly Acl[];
  /** True if the source has ACLs, but none for this znode, which then gets the open ACL. */
  readonly hasDefaultAcl?: true;
  /** Absent if it is not known: the znode is then created as a persistent one. */
  readonly kind?: LastingKind;
  /** The number of the next sequential child. May be absent if that equals the number of children. */
  readonly sequence?: number;
  /** True if `sequence` is derived from the names of the children. */
  readonly isSequenceGuessed?: true;
  /** Only for an undelete: a znode with this czxid was never deleted, so its changes since are no loss. */
  readonly czxid?: number;
}

/** @returns The path of a znode of a subtree whose root is `root`. */
export function joinSubtreePath(root: string, relativePath: string): string {
  return root === "/" && relativePath !== "" ? relativePath : `${root}${relativePath}`;
}

/** @returns The number of children by relative path, for the znodes that have any. */
export function countChildren(znodes: readonly ZnodeContent[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { relativePath: path } of znodes) {
    const parent = path.slice(0, path.lastIndexOf("/"));
    if (path !== "") counts.set(parent, (counts.get(parent) ?? 0) + 1);
  }
  return counts;
}

/** @param isFile True if either value comes from a file, where null and empty data look the same. */
export function isSameData(one: Uint8Array | null, other: Uint8Array | null, isFile: boolean): boolean {
  if (one !== null && other !== null) return Buffer.compare(one, other) === 0;
  return one === other || (isFile && (one ?? other)!.length === 0);
}

/** True if any name in the relative path begins with a dot. Directory exports omit such znodes. */
export function isHidden(relativePath: string): boolean {
  return relativePath.includes("/.");
}

/**
 * Lists a subtree with parents before their children. In reverse order the znodes can be deleted one by one.
 *
 * @throws {NoNodeError} If the root does not exist. @throws {ZkError} @throws {CliError} If interrupted.
 */
export async function listSubtree(client: ZooKeeper, root: string, options: WalkOptions): Promise<string[]> {
  const paths: string[] = [];
  for await (const batch of walk(client, root, options)) for (const { path } of batch) paths.push(path);
  return paths;
}

/** @returns Groups of at most `countMax` paths, each of which fits into a request. */
export function groupPaths(paths: readonly string[], countMax: number): string[][] {
  const groups: string[][] = [];
  let chars = Infinity;
  for (const path of paths) {
    if (chars + path.length > requestCharsMax || groups.at(-1)!.length === countMax) {
      groups.push([]);
      chars = 0;
    }
    groups.at(-1)!.push(path);
    chars += path.length;
  }
  return groups;
}

/**
 * Calls `work` for each item in order, with up to `atOnce` calls in flight.
 *
 * @throws The first error of `work`. No further call is started after it. @throws {CliError} If interrupted.
 */
export async function forEachPipelined<T>(
  items: readonly T[],
  atOnce: number,
  signal: AbortSignal,
  work: (item: T) => Promise<void>,
): Promise<void> {
  if (items.length === 0) return;
  let next = 0;
  let inFlight = 0;
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  let failed = false;
  const fail = (error: unknown) => {
    failed = true;
    reject(error);
  };
  const pump = () => {
    if (failed) return;
    if (signal.aborted) return fail(interrupted());
    if (inFlight === 0 && next === items.length) return resolve();
    // Refill only when half of the requests are done, so that many requests share one packet.
    if (inFlight > atOnce / 2) return;
    while (inFlight < atOnce && next < items.length) {
      inFlight++;
      work(items[next++]).then(() => {
        inFlight--;
        pump();
      }, fail);
    }
  };
  pump();
  return await promise;
}
