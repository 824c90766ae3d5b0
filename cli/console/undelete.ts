/**
 * Puts deleted znodes back, with all that was below them. The user's own session writes them, so ACLs apply.
 * As the data comes from the logs, only those who could read all of it may do that.
 */
import { ZkError, type ZooKeeper } from "../../mod.ts";
import { withChroot } from "../../src/client/connection_string.ts";
import { CliError, failure } from "../lib/kit/errors.ts";
import { indexDeletedZnodes } from "../lib/subtrees/before_deletion.ts";
import { findNotRestored } from "../lib/subtrees/plans/not_restored.ts";
import { isWrite } from "../lib/subtrees/plans/plan.ts";
import { formatShortList } from "../lib/subtrees/plans/plan_text.ts";
import {
  applyRestore,
  checkRestore,
  findMissingParents,
  listWithParents,
  type OldZnodes,
  planRestore,
  type RestorePlan,
} from "../lib/subtrees/plans/restore_subtree.ts";
import type { Removal } from "../lib/subtrees/removals.ts";
import { readDeletedZnodes } from "./deleted_subtree.ts";
import { type DryRun, hashAll, WriteError } from "./dry_run.ts";
import type { Deletion } from "./messages.ts";
import type { PastRights } from "./past_rights.ts";
import type { LogSource } from "./znode_history.ts";

const shownMax = 12;
/** A preview sends a hash of this length for each znode. */
const hashDigits = 12;

interface Source {
  readonly old: OldZnodes;
  readonly superseded: readonly Removal[];
  readonly mayRead: PastRights;
}

/** Restores what the last deletion of a znode removed. @throws {ZkError} @throws {CliError} */
export async function runUndeleteDry(
  client: ZooKeeper,
  { files, chroot, mayRead }: LogSource,
  path: string,
  signal: AbortSignal,
): Promise<DryRun> {
  const { znodes, superseded } = await readDeletedZnodes(
    { roots: [withChroot(chroot, path)] },
    files,
    signal,
  );
  const source = { old: indexDeletedZnodes(znodes), superseded, mayRead };
  const plan = await planUndelete(client, source, path, signal);
  const writes = plan.changes.filter(isWrite).filter((change) => "znode" in change);
  const paths = [...new Set(writes.map(({ path }) => path))];
  const hashes = writes.map(({ path, znode }) =>
    hashAll([path, znode.data ?? "", JSON.stringify(znode.acl)]).slice(0, hashDigits)
  );
  return {
    znodes: paths.length,
    paths: paths.slice(0, shownMax),
    warnings: await listLosses(client, plan, source, path),
    seen: hashes.join(),
    // A running application may take some of the paths meanwhile.
    isCoveredBy: (seen) => new Set(hashes).isSubsetOf(new Set(seen.split(","))),
    async apply(options) {
      const planAgain = (written: ReadonlySet<string>) => planUndelete(client, source, path, signal, written);
      const done = await applyRestore(client, plan, { ...options, planAgain });
      for (const loss of await listLosses(client, done, source, path)) options.onLoss?.(loss);
    },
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
  const { znodes, superseded } = await readDeletedZnodes(
    { roots, session, firstZxid, lastZxid },
    files,
    signal,
  );
  const source = { old: indexDeletedZnodes(znodes), superseded, mayRead };
  const found = new Set(znodes.map(({ relativePath }) => relativePath));
  return {
    znodes: znodes.length,
    async apply(options) {
      const warnings = new Set<string>();
      const failures = new Map<string, ZkError | CliError>();
      for (const [at, path] of restorable.entries()) {
        try {
          if (!found.has(roots[at])) {
            throw failure(`The logs show nothing that this delete removed from ${path}`);
          }
          const makePlan = (written?: ReadonlySet<string>) =>
            planUndelete(client, source, path, signal, written);
          const done = await applyRestore(client, await makePlan(), {
            ...options,
            planAgain: makePlan,
            remedy: 'Press "Put back" again to continue',
          });
          for (const each of await listLosses(client, done, source, path)) warnings.add(each);
        } catch (error) {
          if (!(error instanceof ZkError || error instanceof CliError)) throw error;
          failures.set(path, error);
        }
      }
      if (failures.size === 0) return warnings.forEach((warning) => options.onLoss?.(warning));
      const failed = [...failures.keys()];
      const state = [...warnings, `Not put back: ${formatShortList(failed)}`].join("\n");
      throw new WriteError(failures.get(failed[0]), state, { ...deletion, restorable: failed });
    },
  };
}

/** Plans the restore of a subtree and its missing parents. */
async function planUndelete(
  client: ZooKeeper,
  { old, mayRead }: Source,
  path: string,
  signal: AbortSignal,
  written?: ReadonlySet<string>,
): Promise<RestorePlan> {
  const parents = await findMissingParents(client, path);
  const znodes = [...listWithParents(old, client.chroot, parents, path)];
  if (!znodes.every(({ acl }) => mayRead(acl))) {
    throw failure(
      "You lack permission to read some of the deleted znodes. Ask somebody who has it, or run zoon undelete on a server's machine.",
    );
  }
  const plan = await planRestore(client, znodes, parents[0] ?? path, { existing: "fill", signal, written });
  await checkRestore(client, plan);
  return plan;
}

/** @returns Sentences about all that a plan does not bring back. */
async function listLosses(
  client: ZooKeeper,
  plan: RestorePlan,
  { superseded }: Source,
  path: string,
): Promise<string[]> {
  const root = withChroot(client.chroot, path);
  const within = superseded.filter((each) => `${each.path}/`.startsWith(`${root}/`));
  const { warnings, problems } = await findNotRestored(client, plan, within, { path, words: [] });
  const losses = problems.map(({ sentence, command }) =>
    `${sentence}. On a server's machine, "${command}" restores a copy that has them`
  );
  return [...plan.warnings, ...warnings, ...losses];
}
