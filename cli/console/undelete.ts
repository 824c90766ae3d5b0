/**
 * Puts deleted znodes back, with all that was below them. The user's own session writes them, so ACLs apply.
 * As the data comes from the logs, only those who could read all of it may do that.
 */
import type { ZooKeeper } from "../../mod.ts";
import { withChroot } from "../../src/client/connection_string.ts";
import { CliError, failure } from "../lib/kit/errors.ts";
import type { Plan } from "../lib/subtrees/plan.ts";
import { applyRestore, checkRestore, planRestore } from "../lib/subtrees/restore_subtree.ts";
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
  return describePlan(await buildPlan(client, path, await loadReadableSubtree(place, path, signal), signal));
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
  const subtree = await loadReadableSubtree(place, path, signal);
  const plan = await buildPlan(client, path, subtree, signal);
  const created = describePlan(plan).znodes;
  if (created !== znodes) {
    throw failure(`The restore would now create ${created} znodes, not ${znodes}. Nothing was written.`);
  }
  await applyRestore(client, plan, { signal }).catch(addFullStop);
}

async function loadReadableSubtree(
  { files, chroot, mayRead }: LogPlace,
  path: string,
  signal: AbortSignal,
): Promise<readonly ZnodeContent[]> {
  const znodes = await readDeletedSubtree(withChroot(chroot, path), files, signal);
  if (znodes.every(({ acl }) => mayRead(acl))) return znodes;
  throw failure(
    "You lack permission to read some of the deleted znodes. Ask somebody who has it, or run zoon undelete on a server's machine.",
  );
}

/** Plans the restore of a subtree. Znodes that already exist are left unchanged. */
async function buildPlan(
  client: ZooKeeper,
  path: string,
  subtree: readonly ZnodeContent[],
  signal: AbortSignal,
): Promise<Plan> {
  const plan = await planRestore(client, subtree, path, { existing: "keep", signal }).catch(addFullStop);
  await checkRestore(client, plan).catch(addFullStop);
  return plan;
}

function describePlan({ changes }: Plan): UndeletePlan {
  const created = changes.filter(({ action }) => action === "create").map(({ path }) => path);
  return { znodes: created.length, kept: changes.length - created.length, paths: created.slice(0, shownMax) };
}

function addFullStop(error: unknown): never {
  throw error instanceof CliError ? failure(`${error.message}.`) : error;
}
