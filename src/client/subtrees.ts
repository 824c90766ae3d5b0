/** Operations that take several requests: a create with missing parents, and a recursive delete. */
import { childPath, parentPath } from "../protocol/path.ts";
import { ifExists, ifMissing, makeBadArgumentsError, NoNodeError, NotEmptyError } from "./errors.ts";
import { createWithoutStat } from "./internals.ts";
import type { ZooKeeper } from "./zookeeper.ts";

/** Maximum attempts to create a parent or delete a subtree while other clients keep undoing the work. */
const triesMax = 5;

/** Number of znodes whose requests are in flight together. */
const batchSize = 1_000;

/**
 * Waits for a create. If its parent is missing, creates the parent and tries again.
 *
 * @param again Sends the create once more.
 */
export async function createWithParents<Result>(
  zk: ZooKeeper,
  path: string,
  created: Promise<Result>,
  again: () => Promise<Result>,
): Promise<Result> {
  for (let tries = 1;; tries++) {
    try {
      return await (tries === 1 ? created : again());
    } catch (error) {
      // A missing root means a missing chroot. Do not create it: it may be misspelt.
      if (!(error instanceof NoNodeError) || path.lastIndexOf("/") === 0 || tries === triesMax) throw error;
    }
    await createWithoutStat(zk, parentPath(path), null, { parents: true }).catch(ifExists);
  }
}

/** Deletes a znode and its descendants. If other clients add znodes meanwhile, it lists them again. */
export async function deleteRecursively(zk: ZooKeeper, root: string): Promise<void> {
  if (root === "/" && zk.chroot === "") {
    throw makeBadArgumentsError("delete", root, "the root cannot be deleted");
  }
  for (let tries = 1;; tries++) {
    try {
      if (tries === 1) return await zk.delete(root);
      const paths = await listSubtree(zk, root);
      return await forEachInBatches(paths.reverse(), (path) => zk.delete(path).catch(ifMissing));
    } catch (error) {
      if (!(error instanceof NotEmptyError) || tries === triesMax) throw error;
    }
  }
}

/** @returns The paths of a subtree, parents before their children. */
async function listSubtree(zk: ZooKeeper, root: string): Promise<string[]> {
  const paths = [root];
  await forEachInBatches(paths, async (path) => {
    const listed = await zk.getChildren(path).catch(ifMissing);
    for (const name of listed?.children ?? []) paths.push(childPath(path, name));
  });
  return paths;
}

/** @param paths The array may grow while it is processed. */
async function forEachInBatches(
  paths: readonly string[],
  work: (path: string) => Promise<unknown>,
): Promise<void> {
  for (let done = 0; done < paths.length;) {
    const batch = paths.slice(done, done + batchSize);
    done += batch.length;
    await Promise.all(batch.map(work));
  }
}
