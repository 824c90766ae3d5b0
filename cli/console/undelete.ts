/**
 * Puts deleted znodes back, with all that was below them. The user's own session writes them, so ACLs apply.
 * As the data comes from the logs, only those who could read all of it may do that.
 */
import { ZkError, type ZooKeeper } from "../../mod.ts";
import { withChroot } from "../../src/client/connection_string.ts";
import { CliError, failure } from "../lib/kit/errors.ts";
import { type DeletedZnode, indexDeletedZnodes } from "../lib/subtrees/before_deletion.ts";
import type { Plan } from "../lib/subtrees/plans/plan.ts";
import { formatShortList } from "../lib/subtrees/plans/plan_text.ts";
import {
  applyRestore,
  checkRestore,
  findMissingParents,
  listWithParents,
  type OldZnodes,
  planRestore,
} from "../lib/subtrees/plans/restore_subtree.ts";
import { readDeletedZnodes } from "./deleted_subtree.ts";
import { type DryRun, hashAll, WriteError } from "./dry_run.ts";
import type { Deletion } from "./messages.ts";
import type { PastRights } from "./past_rights.ts";
import type { LogSource } from "./znode_history.ts";

const shownMax = 12;

/** Restores what the last deletion of a znode removed. @throws {ZkError} @throws {CliError} */
export async function runUndeleteDry(
  client: ZooKeeper,
  { files, chroot, mayRead }: LogSource,
  path: string,
  signal: AbortSignal,
): Promise<DryRun> {
  const znodes = await readDeletedZnodes({ roots: [withChroot(chroot, path)] }, files, signal);
  const plan = await planUndelete(client, indexDeletedZnodes(znodes), mayRead, path, signal);
  const created = plan.changes.filter((each) => each.action === "create");
  return {
    znodes: created.length,
    paths: created.slice(0, shownMax).map(({ path }) => path),
    warnings: [...plan.warnings, ...await describeRecreated(client, [plan], znodes)],
    seen: hashAll(created.flatMap(({ path, znode }) => [path, znode.data ?? "", JSON.stringify(znode.acl)])),
    apply: (options) => applyRestore(client, plan, options),
  };
}

/**
 * Undoes a deletion of this console. A subtree that fails does not keep the others from being restored.
 *
 * @throws {ZkError} @throws {CliError}
 */
export async function runUndoDry(
  client: ZooKeeper,
  { files, chroot, mayRead }: LogSource,
  deletion: Deletion,
  signal: AbortSignal,
): Promise<DryRun> {
  const { restorable, session, firstZxid, lastZxid = client.lastZxid } = deletion;
  const roots = restorable.map((path) => withChroot(chroot, path));
  const znodes = await readDeletedZnodes({ roots, session, firstZxid, lastZxid }, files, signal);
  const old = indexDeletedZnodes(znodes);
  const found = new Set(znodes.map(({ relativePath }) => relativePath));
  return {
    znodes: znodes.length,
    async apply(options) {
      const plans: Plan[] = [];
      const failures = new Map<string, ZkError | CliError>();
      for (const [at, path] of restorable.entries()) {
        try {
          if (!found.has(roots[at])) {
            throw failure(`The logs show nothing that this delete removed from ${path}`);
          }
          const plan = await planUndelete(client, old, mayRead, path, signal);
          await applyRestore(client, plan, { ...options, remedy: 'Press "Put back" again to continue' });
          plans.push(plan);
        } catch (error) {
          if (!(error instanceof ZkError || error instanceof CliError)) throw error;
          failures.set(path, error);
        }
      }
      const warnings = [
        ...new Set(plans.flatMap((plan) => plan.warnings)),
        ...await describeRecreated(client, plans, znodes),
      ];
      if (failures.size === 0) return warnings.forEach((warning) => options.onLoss?.(warning));
      const failed = [...failures.keys()];
      const state = [...warnings, `Not put back: ${formatShortList(failed)}`].join("\n");
      throw new WriteError(failures.get(failed[0]), state, { ...deletion, restorable: failed });
    },
  };
}

/** Plans the restore of a subtree and its missing parents. Znodes that already exist are left unchanged. */
async function planUndelete(
  client: ZooKeeper,
  old: OldZnodes,
  mayRead: PastRights,
  path: string,
  signal: AbortSignal,
): Promise<Plan> {
  const parents = await findMissingParents(client, path);
  const znodes = [...listWithParents(old, client.chroot, parents, path)];
  if (!znodes.every(({ acl }) => mayRead(acl))) {
    throw failure(
      "You lack permission to read some of the deleted znodes. Ask somebody who has it, or run zoon undelete on a server's machine.",
    );
  }
  const plan = await planRestore(client, znodes, parents[0] ?? path, { existing: "keep", signal });
  await checkRestore(client, plan);
  return plan;
}

/** Names the deleted znodes whose path is taken. A znode that was never deleted is not among them. */
async function describeRecreated(
  client: ZooKeeper,
  plans: readonly Plan[],
  znodes: readonly DeletedZnode[],
): Promise<string[]> {
  const czxids = new Map(znodes.map(({ relativePath, czxid }) => [relativePath, czxid]));
  const kept = plans.flatMap(({ changes }) => changes.filter(({ action }) => action !== "create"));
  const paths = [...new Set(kept.map(({ path }) => path))];
  const stats = await Promise.all(paths.map((path) => client.exists(path).catch(() => null)));
  const taken = paths.filter((path, at) => stats[at]?.czxid !== czxids.get(withChroot(client.chroot, path)));
  return taken.length === 0
    ? []
    : [`These znodes exist again, and are not restored: ${formatShortList(taken)}`];
}
