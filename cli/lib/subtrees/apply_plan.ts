/**
 * Writes a plan: as one multi if it fits into a request, else in batches.
 *
 * A batch is sent only after the one before it has succeeded. So what a failed run has written is a prefix of
 * the plan, and a new plan has the rest.
 */
import { type CreateOptions, MultiError, type Transaction, ZkError, type ZooKeeper } from "../../../mod.ts";
import { checkDataSize } from "../kit/connect/large_requests.ts";
import { interrupted } from "../kit/errors.ts";
import { measureOperation, multiBytesMax, type PendingWrites } from "./pending_writes.ts";
import type { Change, Plan } from "./plan.ts";
import { advanceCounters } from "./sequence_counters.ts";
import { forEachPipelined, walkRequestsMax, type ZnodeContent } from "./subtree.ts";

/** Changes in a batch of a plan that is not atomic anyway. Other clients wait while a server writes one. */
const batchChangesMax = 2_000;

/** Bytes of the entries that `LimitedParents` may add to an ACL. */
const addedAclBytes = 32;

/** A plan was not written to its end. */
export class ApplyError extends Error {
  override name = "ApplyError";
  /** How many of the plan's changes are done. If all are, sequence counters and ACLs may not be final. */
  readonly done: number;
  /** What the server refused, or why the request has no reply. */
  readonly refusal: ZkError;

  constructor(done: number, cause: ZkError) {
    super(cause.message, { cause });
    this.done = done;
    this.refusal = cause instanceof MultiError ? cause.cause : cause;
  }
}

export interface ApplyOptions {
  readonly signal: AbortSignal;
  /** Takes a sentence about what the result lacks. */
  readonly onLoss?: (sentence: string) => void;
}

/** @returns The changes in groups that each fit into a request. One group means that the plan is atomic. */
export function splitPlan(client: ZooKeeper, { changes }: Plan): (readonly Change[])[] {
  const sizes = changes.map((change) => measureChange(client, change));
  if (sizes.reduce((sum, size) => sum + size, 0) <= multiBytesMax) return [changes];
  const batches: Change[][] = [[]];
  let [bytes, count] = [0, 0];
  for (const [at, change] of changes.entries()) {
    // What takes no room stays in the batch. So a setAcl is never separated from its setData.
    if (sizes[at] > 0 && count > 0 && (count === batchChangesMax || bytes + sizes[at] > multiBytesMax)) {
      batches.push([]);
      [bytes, count] = [0, 0];
    }
    batches.at(-1)!.push(change);
    bytes += sizes[at];
    if (sizes[at] > 0) count++;
  }
  return batches;
}

/**
 * @returns Each batch, once it is written. The caller must consume them to the end.
 * @throws {ApplyError} @throws {CliError} Interrupted.
 */
export async function* applyPlan(
  client: ZooKeeper,
  plan: Plan,
  options: ApplyOptions,
  batches = splitPlan(client, plan),
): AsyncGenerator<readonly Change[], void, void> {
  let done = 0;
  try {
    await checkLargest(client, plan.changes);
    for (const batch of batches) {
      if (options.signal.aborted) throw interrupted();
      await writeBatch(client, plan, batch, batches.length === 1, options.signal);
      done += batch.length;
      yield batch;
    }
  } catch (error) {
    throw error instanceof ZkError ? new ApplyError(done, error) : error;
  }
  await finishPlan(client, plan, options);
}

/** Adds a plan without changes of ACLs to a transaction. Call {@link finishPlan} after its commit. */
export async function joinTransaction(client: ZooKeeper, plan: Plan, multi: PendingWrites): Promise<void> {
  await addChanges(multi, plan, plan.changes, needsChecks(client, plan.changes, multi.bytes));
}

/** Advances the sequence counters, and gives the parents their final ACLs. @throws {ApplyError} */
export async function finishPlan(
  client: ZooKeeper,
  plan: Plan,
  { signal, onLoss }: ApplyOptions,
): Promise<void> {
  try {
    for (const loss of await advanceCounters(client, plan.counters, signal)) onLoss?.(loss);
    await plan.parents.limit(signal);
  } catch (error) {
    throw error instanceof ZkError ? new ApplyError(plan.changes.length, error) : error;
  }
}

/** Fails before the first write if the server would not take the largest znode. */
async function checkLargest(client: ZooKeeper, changes: readonly Change[]): Promise<void> {
  let [bytes, path] = [0, ""];
  for (const change of changes) {
    const length = "znode" in change && change.action !== "setAcl" ? change.znode.data?.length ?? 0 : 0;
    if (length > bytes) [bytes, path] = [length, change.path];
  }
  await checkDataSize(client, path, bytes);
}

/** ZooKeeper has no setACL in transactions, so those requests surround the multi. */
async function writeBatch(
  client: ZooKeeper,
  plan: Plan,
  batch: readonly Change[],
  isAtomic: boolean,
  signal: AbortSignal,
): Promise<void> {
  const before: Parameters<ZooKeeper["setAcl"]>[] = [];
  const after: typeof before = [];
  for (const change of batch) {
    if (change.action !== "setAcl") continue;
    const { path, znode, isParent, oldAcl } = change;
    let { version } = change;
    // The readers of the old data must not see the new data, nor the other way round.
    if (oldAcl !== undefined) before.push([path, await plan.parents.between(oldAcl, znode.acl), version++]);
    const acl = isParent ? await plan.parents.open(path, znode, version + 1) : znode.acl;
    // A parent needs its new ACL before the multi creates its children.
    (isParent && oldAcl === undefined ? before : after).push([path, acl, version]);
  }
  const setAcl = async (request: (typeof before)[number]) => void await client.setAcl(...request);
  await forEachPipelined(before, walkRequestsMax, signal, setAcl);
  if (batch.some((change) => measureChange(client, change) > 0)) {
    const multi = client.multi();
    await addChanges(multi, plan, batch, isAtomic && needsChecks(client, batch, 0));
    await multi.commit();
  }
  await forEachPipelined(after, walkRequestsMax, signal, setAcl);
}

async function addChanges(
  multi: Transaction,
  { parents }: Plan,
  changes: readonly Change[],
  withChecks: boolean,
): Promise<void> {
  for (const change of changes) {
    const { action, path } = change;
    if (action === "create") {
      const { znode, isParent } = change;
      const acl = isParent ? await parents.open(path, znode) : znode.acl;
      multi.create(path, znode.data, makeCreateOptions(znode, acl));
    } else if (action === "setData" || action === "rewrite") {
      multi.setData(path, change.znode.data, change.version);
    } else if (action === "delete") {
      multi.delete(path, change.version);
    } else if (action === "same" && withChecks && change.version !== undefined) {
      multi.check(path, change.version);
    }
  }
}

/**
 * True if there are unchanged znodes, and room to check their versions. Without room the checks are left out:
 * a small change of a large subtree should still be one transaction.
 */
function needsChecks(client: ZooKeeper, changes: readonly Change[], usedBytes: number): boolean {
  if (!changes.some(({ action }) => action === "same")) return false;
  const measure = (change: Change) =>
    change.action === "same" ? measureOperation(client, change.path) : measureChange(client, change);
  return changes.reduce((sum, change) => sum + measure(change), usedBytes) <= multiBytesMax;
}

/** @returns The bytes that a change needs in a multi. */
function measureChange(client: ZooKeeper, change: Change): number {
  switch (change.action) {
    case "create":
      return measureOperation(client, change.path, change.znode.data, makeCreateOptions(change.znode)) +
        (change.isParent ? addedAclBytes : 0);
    case "setData":
    case "rewrite":
      return measureOperation(client, change.path, change.znode.data);
    case "delete":
      return measureOperation(client, change.path);
    default:
      return 0;
  }
}

function makeCreateOptions({ acl: own, kind = "persistent" }: ZnodeContent, acl = own): CreateOptions {
  return typeof kind === "string" ? { acl, mode: kind } : { acl, ttlMs: kind.ttlMs };
}
