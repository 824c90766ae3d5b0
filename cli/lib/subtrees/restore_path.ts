import type { ZooKeeper } from "../../../mod.ts";
import { withChroot } from "../../../src/client/connection_string.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { writeErr } from "../kit/output.ts";
import { type RestoreOptions, type RestoreStep, restoreSubtree } from "./restore_subtree.ts";
import { znodeOf, znodesOf } from "./tree_znodes.ts";
import type { ZnodeContent } from "./subtree_copy.ts";

/** A subtree to restore. Both paths are without the client's chroot. */
export interface RestoredPath {
  readonly path: string;
  /** The new path; undefined for the old one. */
  readonly to: string | undefined;
}

/**
 * Writes a subtree of an earlier tree into an ensemble. Missing parents of the old path are restored, too.
 * The parent of a new path must exist. What the result lacks is printed on stderr.
 *
 * @returns As `restoreSubtree`. @throws {CliError}
 */
export async function* restorePath(
  client: ZooKeeper,
  tree: DataTree,
  { path, to }: RestoredPath,
  options: RestoreOptions,
): AsyncGenerator<RestoreStep, void, void> {
  const parents = to === undefined ? await missingParents(client, path) : [];
  const first = parents[0] ?? to ?? path;
  const place = (to ?? path).slice(first.length);
  const onLoss = (sentence: string) => writeErr(`zoon: ${sentence}\n`);
  yield* restoreSubtree(client, withParents(tree, client.chroot, parents, path, place), first, {
    ...options,
    onLoss,
  });
}

/** @returns The znodes above a path that do not exist, the topmost first. */
async function missingParents(client: ZooKeeper, path: string): Promise<string[]> {
  const parents: string[] = [];
  for (let slash = path.lastIndexOf("/"); slash > 0; slash = path.lastIndexOf("/", slash - 1)) {
    const parent = path.slice(0, slash);
    if (await client.exists(parent) !== null) break;
    parents.unshift(parent);
  }
  return parents;
}

/** @param place Where the subtree is below the first parent. */
function* withParents(
  tree: DataTree,
  chroot: string,
  parents: readonly string[],
  path: string,
  place: string,
): Generator<ZnodeContent> {
  for (const parent of parents) {
    const ref = tree.store.findPath(withChroot(chroot, parent));
    yield znodeOf(tree, ref, parent.slice(parents[0].length))!;
  }
  for (const znode of znodesOf(tree, withChroot(chroot, path))) {
    yield { ...znode, relativePath: place + znode.relativePath };
  }
}
