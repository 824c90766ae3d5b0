/**
 * Writes a subtree of a backup or of an earlier state into a running ensemble.
 *
 * It sends the difference as ordinary writes, which are replicated and logged, fire watches and need
 * permission. If it fails halfway, the same call continues from there.
 */
import { NoAuthError, NoNodeError, ZkError, type ZooKeeper } from "../../../../mod.ts";
import { withChroot } from "../../../../src/client/connection_string.ts";
import { parentPath } from "../../../../src/protocol/path.ts";
import type { DataTree } from "../../../../src/tree/data_tree.ts";
import { CliError, failure } from "../../kit/errors.ts";
import { ApplyError, type ApplyOptions, applyPlan } from "./apply_plan.ts";
import { describeRefusal, explainApply } from "./explain_apply.ts";
import { type Change, checkPlan, isWrite, placeAtTarget, type Plan, type SourceZnode } from "./plan.ts";
import { planChanges, type PlanOptions } from "./plan_changes.ts";
import { describeRace } from "./plan_text.ts";
import { advanceCounters, planOvertakingCounters } from "../sequence_counters.ts";
import { listAncestorPaths } from "../nested_paths.ts";
import type { ZnodeContent } from "../subtree.ts";
import { listZnodes, readZnodeAt } from "../tree_znodes.ts";

/** How many plans a restore tries while other clients get in its way. */
const attemptsMax = 5;

/** The source of a restore. Its paths are the server's, without a chroot. */
export interface OldZnodes {
  /** @returns Parents before their children, without ephemerals. */
  listSubtree(path: string): Iterable<ZnodeContent>;
  readZnode(path: string): ZnodeContent;
}

export function readOldTree(tree: DataTree): OldZnodes {
  return { listSubtree: (path) => listZnodes(tree, path), readZnode: (path) => readZnodeAt(tree, path) };
}

export interface RestoreOptions
  extends Pick<PlanOptions, "deleteOthers" | "sourcePath" | "isShown" | "onCompared" | "signal" | "written"> {
  readonly existing: "keep" | "fill" | "replace";
}

export interface RestorePlan extends Plan {
  readonly sources: readonly SourceZnode[];
}

/**
 * @param target Path for the first znode. Its parent must exist.
 * @param znodes Parents before their children.
 * @throws {CliError} If the server refused a read, or the signal was aborted.
 */
export async function planRestore(
  client: ZooKeeper,
  znodes: Iterable<ZnodeContent>,
  target: string,
  options: RestoreOptions,
): Promise<RestorePlan> {
  try {
    const all = [...znodes];
    const acls = options.existing === "keep" ? "keep" : "replace";
    const plan = await planChanges(client, target, all, { ...options, acls });
    return { ...plan, sources: placeAtTarget(target, all) };
  } catch (error) {
    if (error instanceof NoNodeError && error.op === "create") {
      throw failure(`${target} cannot be created: its parent ${parentPath(target)} does not exist`);
    }
    throw await explainReadError(client, error);
  }
}

/** @returns The znodes above a path that do not exist, the topmost first. */
export async function findMissingParents(client: ZooKeeper, path: string): Promise<string[]> {
  const parents: string[] = [];
  for (const parent of listAncestorPaths(path).reverse()) {
    const stat = await client.exists(parent).catch((error: unknown) => {
      if (!(error instanceof NoAuthError)) throw error;
    });
    if (stat !== null) break;
    parents.unshift(parent);
  }
  return parents;
}

/**
 * @param parents The missing parents of `path`.
 * @returns The parents and then the subtree at `path`, all relative to the topmost of them.
 */
export function* listWithParents(
  old: OldZnodes,
  chroot: string,
  parents: readonly string[],
  path: string,
): Generator<ZnodeContent> {
  const { length } = parents[0] ?? path;
  for (const parent of parents) {
    yield { ...old.readZnode(withChroot(chroot, parent)), relativePath: parent.slice(length) };
  }
  for (const znode of old.listSubtree(withChroot(chroot, path))) {
    yield { ...znode, relativePath: path.slice(length) + znode.relativePath };
  }
}

/** The last step of a dry run. @throws {CliError} If an apply would refuse the plan. */
export function checkRestore(client: ZooKeeper, plan: Plan): Promise<void> {
  return checkPlan(client, plan).catch(async (error: unknown) => {
    throw await explainReadError(client, error);
  });
}

export interface ApplyRestoreOptions extends ApplyOptions {
  readonly wasReviewed?: boolean;
  readonly remedy?: string;
  /** Makes a new plan if another client got in the way. Without it, the restore fails then. */
  readonly planAgain?: (written: ReadonlySet<string>) => Promise<RestorePlan>;
}

/**
 * Writes a planned restore.
 *
 * @returns The plan that was completed. @throws {CliError} If it fails; the message says what was written.
 */
export async function applyRestore(
  client: ZooKeeper,
  first: RestorePlan,
  options: ApplyRestoreOptions,
): Promise<RestorePlan> {
  const { remedy = "Run the same command again to continue", wasReviewed } = options;
  let earlier: Change[] = [];
  for (let plan = first, attempt = 1;; attempt++) {
    const reported = new Set(earlier.map(({ path }) => path));
    const onWritten = (changes: readonly Change[]) =>
      options.onWritten?.(changes.filter((change) => isWrite(change) || !reported.has(change.path)));
    try {
      await applyPlan(client, plan, { ...options, onWritten });
      return plan;
    } catch (error) {
      if (!(error instanceof ApplyError)) throw error;
      const done = earlier.concat(error.state.written);
      const next = attempt < attemptsMax ? await planAfterRace(client, plan, error, done, options) : null;
      if (next === null) {
        throw await explainApply(client, error, { remedy, wasReviewed, earlier: earlier.filter(isWrite) });
      }
      [plan, earlier] = [next, done];
    }
  }
}

/**
 * @param done The changes that all plans so far have completed.
 * @returns Null if the apply has failed for another reason, or there is no new plan.
 */
async function planAfterRace(
  client: ZooKeeper,
  plan: RestorePlan,
  { refusal, state }: ApplyError,
  done: readonly Change[],
  { planAgain, signal, onAdvanced = () => {} }: ApplyRestoreOptions,
): Promise<RestorePlan | null> {
  if (planAgain === undefined || refusal === null || describeRace(refusal) === null) return null;
  const missing = plan.changes.slice(state.done).filter(({ action }) => action === "create");
  const written = done.filter((change) =>
    change.action === "keep" ? !change.reason : change.action === "create"
  );
  try {
    const counters = await planOvertakingCounters(
      client,
      plan.sources,
      missing.map(({ path }) => path),
      signal,
    );
    await advanceCounters(client, counters, signal, onAdvanced);
    return await planAgain(new Set(written.map(({ path }) => path)));
  } catch (error) {
    // The error of the apply says what is written.
    if (error instanceof ZkError || error instanceof CliError) return null;
    throw error;
  }
}

async function explainReadError(client: ZooKeeper, error: unknown): Promise<unknown> {
  return error instanceof ZkError
    ? failure(`${await describeRefusal(client, error)}. Nothing was written`)
    : error;
}
