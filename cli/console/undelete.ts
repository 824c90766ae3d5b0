/**
 * Puts deleted znodes back, with all that was below them. The user's own session writes them, so ACLs apply.
 * As the data comes from the logs, only those who could read all of it may do that.
 */
import type { ZooKeeper } from "../../mod.ts";
import { withChroot } from "../../src/client/connection_string.ts";
import { CliError, failure } from "../lib/kit/errors.ts";
import type { Change } from "../lib/subtrees/plan.ts";
import { restoreSubtree } from "../lib/subtrees/restore_subtree.ts";
import { readDeletedSubtree } from "./deleted_subtree.ts";
import type { UndeletePlan } from "./messages.ts";
import type { LogPlace } from "./znode_history.ts";
import type { ZnodeContent } from "../lib/subtrees/subtree.ts";

const shownMax = 12;

/**
 * @returns What {@link undelete} would do.
 * @throws {ZkError}
 * @throws {CliError} It cannot be put back; says why.
 */
export async function planUndelete(
  client: ZooKeeper,
  place: LogPlace,
  path: string,
  signal: AbortSignal,
): Promise<UndeletePlan> {
  return await planOf(client, path, await subtreeOf(place, path, signal), signal);
}

/**
 * @param znodes Number of znodes that the user has confirmed.
 * @throws {ZkError} @throws {CliError} Says what is done and what is not.
 */
export async function undelete(
  client: ZooKeeper,
  place: LogPlace,
  { path, znodes }: { readonly path: string; readonly znodes: number },
  signal: AbortSignal,
): Promise<void> {
  const subtree = await subtreeOf(place, path, signal);
  const plan = await planOf(client, path, subtree, signal);
  if (plan.znodes !== znodes) {
    throw failure(`It would create ${plan.znodes} znodes now, not ${znodes}. Nothing was written.`);
  }
  await restore(client, path, subtree, false, signal);
}

async function subtreeOf(
  { files, chroot, mayRead }: LogPlace,
  path: string,
  signal: AbortSignal,
): Promise<readonly ZnodeContent[]> {
  const znodes = await readDeletedSubtree(withChroot(chroot, path), files, signal);
  if (znodes.every(({ acl }) => mayRead(acl))) return znodes;
  throw failure(
    "You may not read all that was there. Somebody who may can put it back, or zoon undelete on a server's machine.",
  );
}

async function planOf(
  client: ZooKeeper,
  path: string,
  subtree: readonly ZnodeContent[],
  signal: AbortSignal,
): Promise<UndeletePlan> {
  const steps = await restore(client, path, subtree, true, signal);
  const created = steps.filter(({ action }) => action === "create").map((step) => step.path);
  return { znodes: created.length, kept: steps.length - created.length, paths: created.slice(0, shownMax) };
}

/** Znodes that exist stay as they are. */
async function restore(
  client: ZooKeeper,
  path: string,
  znodes: readonly ZnodeContent[],
  dryRun: boolean,
  signal: AbortSignal,
): Promise<readonly Change[]> {
  try {
    return await Array.fromAsync(restoreSubtree(client, znodes, path, { dryRun, existing: "keep", signal }));
  } catch (error) {
    throw error instanceof CliError ? failure(`${error.message}.`) : error;
  }
}
