import type { ZooKeeper } from "../../../mod.ts";
import { withChroot } from "../../../src/client/connection_string.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { LineOutput, writeErr } from "../kit/output.ts";
import { counted } from "../kit/text/quantities.ts";
import { progressLine } from "../kit/text/reading_progress.ts";
import type { Change } from "./plan.ts";
import { formatChange, summarizeChanges } from "./plan_text.ts";
import { type RestoreOptions, restoreSubtree } from "./restore_subtree.ts";
import type { ZnodeContent } from "./subtree.ts";
import { znodeOf, znodesOf } from "./tree_znodes.ts";

/** A subtree to restore. Both paths are without the client's chroot. */
export interface RestoredPath {
  readonly path: string;
  /** The new path; undefined for the old one. */
  readonly to: string | undefined;
}

/**
 * Writes a subtree of an earlier tree into an ensemble, and prints each change and a summary. Missing parents
 * of the old path are restored, too. The parent of a new path must exist.
 *
 * @throws {CliError} After the changes before it were printed.
 */
export async function restorePath(
  client: ZooKeeper,
  tree: DataTree,
  { path, to }: RestoredPath,
  { json, ...options }: RestoreOptions & { readonly json: boolean },
): Promise<void> {
  const parents = to === undefined ? await missingParents(client, path) : [];
  const first = parents[0] ?? to ?? path;
  const znodes = withParents(tree, client.chroot, parents, path, (to ?? path).slice(first.length));
  const onLoss = (sentence: string) => writeErr(`zoon: ${sentence}\n`);
  const onCompared = (count: number) => progressLine.update(() => `${counted(count, "znode")} compared`);
  const tense = options.dryRun ? "planned" : "done";
  const changes: Change[] = [];
  const output = new LineOutput();
  try {
    for await (const change of restoreSubtree(client, znodes, first, { ...options, onLoss, onCompared })) {
      const { action, path } = change;
      progressLine.clear();
      changes.push(change);
      if (json) output.print(`${JSON.stringify({ action, path })}\n`);
      else if (action !== "same") output.print(`${formatChange(change, tense)}\n`);
    }
    if (!json) output.print(`${summarizeChanges(changes, tense)}\n`);
  } finally {
    progressLine.clear();
    output.end();
  }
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
