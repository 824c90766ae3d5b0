/**
 * Puts deleted znodes back, with all that was below them. The user's own session writes them, so ACLs apply.
 * As the data comes from the logs, only those who could read all of it may do that.
 */
import type { ZooKeeper } from "../../mod.ts";
import { withChroot } from "../../src/client/connection_string.ts";
import { failure } from "../lib/kit/errors.ts";
import type { Plan } from "../lib/subtrees/plans/plan.ts";
import {
  checkRestore,
  findMissingParents,
  planRestore,
  withParents,
} from "../lib/subtrees/plans/restore_subtree.ts";
import { readDeletedSubtree } from "./deleted_subtree.ts";
import type { LogSource } from "./znode_history.ts";

/**
 * Plans the restore of a subtree and its missing parents. Znodes that already exist are left unchanged.
 *
 * @throws {ZkError} @throws {CliError} It cannot be put back; says why.
 */
export async function planUndelete(
  client: ZooKeeper,
  { files, chroot, mayRead }: LogSource,
  { path, at }: { readonly path: string; readonly at?: number },
  signal: AbortSignal,
): Promise<Plan> {
  const { ancestors, subtree } = await readDeletedSubtree(withChroot(chroot, path), at, files, signal);
  const parents = await findMissingParents(client, path);
  const znodes = [
    ...withParents(parents, path, subtree, (parent) => ancestors.get(withChroot(chroot, parent))!),
  ];
  if (!znodes.every(({ acl }) => mayRead(acl))) {
    throw failure(
      "You lack permission to read some of the deleted znodes. Ask somebody who has it, or run zoon undelete on a server's machine.",
    );
  }
  const plan = await planRestore(client, znodes, parents[0] ?? path, { existing: "keep", signal });
  await checkRestore(client, plan);
  return plan;
}
