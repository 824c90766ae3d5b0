/** Copies and moves subtrees, for the shell and the console. The plan is also the dry run. */
import {
  ErrorCode,
  MultiError,
  NoChildrenForEphemeralsError,
  NodeExistsError,
  NoNodeError,
  type ZooKeeper,
} from "../../../mod.ts";
import { parentPath } from "../../../src/protocol/path.ts";
import { failure, wrongUsage } from "../kit/errors.ts";
import { hasHiddenHash } from "../kit/text/acl_text.ts";
import { formatCount } from "../kit/text/quantities.ts";
import { quoteForShell } from "../kit/text/shell_word.ts";
import { ApplyError, type ApplyOptions, applyPlan } from "./plans/apply_plan.ts";
import { type ApplyContext, explainApply } from "./plans/explain_apply.ts";
import { findQuotas } from "./find_quotas.ts";
import { toTargetZnode } from "./plans/pending_writes.ts";
import { type Change, checkPlan, completePlan, type Plan, planCreation } from "./plans/plan.ts";
import { showPath } from "./plans/plan_text.ts";
import { formatQuotaSteps, moveQuotas, planQuotaMove, type QuotaMove } from "./quota_moves.ts";
import { findNumberedParents } from "./sequence_counters.ts";
import { joinSubtreePath, type ZnodeContent } from "./subtree.ts";
import { dropEphemerals, type ZnodeCopy } from "./subtree_copy.ts";
import { checkDeletable } from "./subtree_delete.ts";
import { walk } from "./walk.ts";

export interface TransferRequest {
  readonly op: "copy" | "move";
  readonly from: string;
  readonly to: string;
}

export interface Transfer extends TransferRequest {
  /** The znodes to write, with parents before their children. */
  readonly nodes: readonly ZnodeCopy[];
  /** Number of ephemeral znodes that are left out. */
  readonly skipped: number;
  readonly quotas: readonly QuotaMove[];
  readonly plan: Plan;
  /** The deletes of a move that does not fit into one transaction. They follow the plan. */
  readonly laterDeletes: readonly Change[];
  /** What will not be preserved. */
  readonly warnings: readonly string[];
}

/** @throws {CliError} */
export function checkMovePaths(from: string, to: string): void {
  if (to === from || to.startsWith(`${from}/`) || from === "/") {
    throw wrongUsage(`${from} cannot be moved to ${to}, which is inside it`);
  }
}

/** @throws {CliError} If the znode exists. @throws {ZkError} If its parent is missing or ephemeral. */
export async function checkNewPath(client: ZooKeeper, path: string, more = ""): Promise<void> {
  // A read can be refused where the create is allowed.
  const [own, parent] = await Promise.all(
    [path, parentPath(path)].map((each) => client.exists(each).catch(() => {})),
  );
  if (own) throw failure(`${path} already exists${more}`, { code: "NODEEXISTS", path });
  if (parent === null) throw new NoNodeError(ErrorCode.noNode, { op: "create", path });
  if (parent?.ephemeralOwner) {
    throw new NoChildrenForEphemeralsError(ErrorCode.noChildrenForEphemerals, { op: "create", path });
  }
}

/** @param all The subtree at `from`. @throws {CliError} If the transfer is refused. @throws {ZkError} */
export async function planTransfer(
  client: ZooKeeper,
  request: TransferRequest,
  all: readonly ZnodeCopy[],
): Promise<Transfer> {
  const { op, from, to } = request;
  const isMove = op === "move";
  if (isMove) checkDeletable(client, from);
  const nodes = dropEphemerals(all);
  const ephemeral = all.find(({ stat }) => stat.ephemeralOwner !== 0n);
  if (ephemeral !== undefined && (isMove || nodes.length === 0)) {
    const path = joinSubtreePath(from, ephemeral.relativePath);
    throw failure(
      `${path} is ephemeral: it belongs to a session and cannot be ${isMove ? "moved" : "copied"}`,
      { path },
    );
  }
  const hidden = describeHiddenAcl(from, nodes);
  if (hidden !== null) throw failure(`${hidden}. Nothing was changed`, { code: "NOAUTH", path: from });
  await checkNewPath(client, to, isMove ? "; nothing was moved" : "");
  const deletes = (isMove ? nodes : []).toReversed().map(({ relativePath, stat }): Change => (
    { action: "delete", path: joinSubtreePath(from, relativePath), old: toTargetZnode(stat) }
  ));
  const whole = await planCreation(client, to, nodes, deletes);
  // The copy gets its counters and final ACLs before anything is deleted.
  const laterDeletes = whole.batches.length > 1 ? deletes : [];
  const plan = laterDeletes.length > 0 ? await planCreation(client, to, nodes) : whole;
  await checkPlan(client, plan);
  if (isMove) refuseLostCounter(request, nodes, plan);
  const [found, skipped] = [await findQuotas(client, from), all.length - nodes.length];
  // A session with a chroot cannot write quotas.
  const [moved, leftOut] = isMove && client.chroot === "" ? [found, []] : [[], found];
  const quotas: QuotaMove[] = [];
  for (const path of moved) {
    quotas.push(await planQuotaMove(client, joinSubtreePath(from, path), joinSubtreePath(to, path)));
  }
  const warnings = [
    ...plan.warnings,
    ...describeSkippedQuotas(client, from, leftOut),
    ...describeSkippedEphemerals(skipped),
  ];
  if (nodes.some(({ kind }) => kind === undefined)) {
    warnings.push(
      "This server does not report which znodes are containers or have a TTL: all new ones are persistent",
    );
  }
  return { op, from, to, nodes, skipped, quotas, plan, laterDeletes, warnings };
}

/** Without its counter, the next item of a queue would be sorted before the waiting ones. */
function refuseLostCounter({ from, to }: TransferRequest, nodes: readonly ZnodeCopy[], plan: Plan): void {
  const kept = new Set(plan.counters.map(({ path }) => path));
  const lost = [...findNumberedParents(nodes)].find((path) => !kept.has(joinSubtreePath(to, path)));
  if (lost === undefined) return;
  const path = joinSubtreePath(from, lost);
  throw failure(
    `The sequence counter of ${showPath(path)} is too high to be moved, ` +
      "so new children would get lower numbers than the present ones. " +
      "Nothing was moved. Move it when it has no numbered child. If their order does not matter, use cp, which copies all but exits with 1, and then deleteall",
    { path },
  );
}

/** @throws {CliError} The message says what was written. @throws {ZkError} If the new root was refused. */
export async function applyTransfer(
  client: ZooKeeper,
  transfer: Transfer,
  options: ApplyOptions,
): Promise<void> {
  const { to, plan, laterDeletes, quotas } = transfer;
  await write(client, plan, options, describeRemedy(transfer)).catch((error: Error) => {
    // If the first create was refused, nothing was written, and the destination is at fault.
    const stop = error.cause;
    throw stop instanceof ApplyError && stop.cause instanceof MultiError && stop.refusal?.path === to
      ? stop.refusal
      : error;
  });
  if (laterDeletes.length > 0) await deleteSource(client, transfer, options);
  await moveQuotas(client, quotas);
}

function describeRemedy(transfer: Transfer): ApplyContext {
  const { op, from, laterDeletes } = transfer;
  if (op === "copy") return { remedy: describeCompletion(transfer) };
  return laterDeletes.length > 0
    ? {
      remedy: `Nothing was deleted from ${from}. ${describeCompletion(transfer)}` +
        describeQuotaSteps(transfer, "Then"),
    }
    : {
      remedy: `If ${from} still exists, move it again${describeQuotaSteps(transfer, "If not")}`,
      aclRemedy: "Use setAcl to remove the extra entries, which are at the end of each ACL",
    };
}

/**
 * A second `cp` or `mv` would refuse the target, which exists now. Without `--acls`, an import refuses open
 * znodes below a protected one that exists.
 */
function describeCompletion({ op, from, to }: TransferRequest): string {
  const [source, target] = [from, to].map((path) => quoteForShell(path));
  return `To complete the ${op}, run in zoon shell: "export ${source} FILE", then "import -f --if-different --acls ${target} FILE"` +
    (op === "move" ? `, then "deleteall ${source}"` : "");
}

/** @returns A further sentence of a remedy, which begins with `when`; "" without quotas. */
function describeQuotaSteps({ quotas }: Transfer, when: string): string {
  return quotas.length === 0
    ? ""
    : `. ${when}, to move the quota, run in zoon shell: ${formatQuotaSteps(quotas)}`;
}

async function deleteSource(client: ZooKeeper, transfer: Transfer, options: ApplyOptions): Promise<void> {
  const { from, to, plan, laterDeletes: changes } = transfer;
  await checkSource(client, transfer, options.signal).catch((error: Error) => {
    const [source, target] = [from, to].map((path) => quoteForShell(path));
    throw failure(
      `${error.message}\n${from} is whole, and ${to} is a copy that may be out of date. ` +
        `Stop the clients that write to ${from}, and run in zoon shell: ` +
        `"deleteall ${target}", then "mv ${source} ${target}"`,
      { code: options.signal.aborted ? "INTERRUPTED" : "PARTIAL", path: from },
    );
  });
  await write(client, await completePlan(client, { changes, counters: [], warnings: [] }), options, {
    remedy:
      `${to} has all znodes as they were copied. ${from} has those that are not yet deleted, with any later changes. ` +
      `Stop the clients that write there. ${describeCompletion(transfer)}` +
      describeQuotaSteps(transfer, `Then, also if ${from} no longer exists`),
    earlier: plan.changes,
  });
}

/** @throws {CliError} If another client has changed the source since it was read. */
async function checkSource(
  client: ZooKeeper,
  { from, nodes }: Transfer,
  signal: AbortSignal,
): Promise<void> {
  const unseen = new Map(nodes.map(({ relativePath, stat }) => [joinSubtreePath(from, relativePath), stat]));
  for await (const batch of walk(client, from, { signal, readsData: true })) {
    for (const { path, stat } of batch) {
      const old = unseen.get(path);
      if (!unseen.delete(path) || old?.mzxid !== stat?.mzxid || old?.aversion !== stat?.aversion) {
        throw failure(`${showPath(path)}: another client ${old ? "changed" : "created"} it meanwhile`);
      }
    }
  }
  const [deleted] = unseen.keys();
  if (deleted !== undefined) throw failure(`${showPath(deleted)}: another client deleted it meanwhile`);
}

async function write(
  client: ZooKeeper,
  plan: Plan,
  options: ApplyOptions,
  context: ApplyContext,
): Promise<void> {
  try {
    await applyPlan(client, plan, options);
  } catch (error) {
    if (!(error instanceof ApplyError)) throw error;
    const isPartial = error.cause instanceof MultiError && !(error.refusal instanceof NodeExistsError);
    throw await explainApply(client, error, { ...context, code: isPartial ? "PARTIAL" : undefined });
  }
}

/** @param quotas Paths relative to `root`. */
export function describeSkippedQuotas(
  { chroot }: ZooKeeper,
  root: string,
  quotas: readonly string[],
): string[] {
  const paths = quotas.map((path) => joinSubtreePath(root, path)).join(", ");
  const where = chroot === "" ? "" : "in a session without a chroot, ";
  return paths === ""
    ? []
    : [`The quota of ${paths} was left out; ${where}listquota prints it, and setquota sets it`];
}

export function describeSkippedEphemerals(skipped: number): string[] {
  return skipped > 0
    ? [`${formatCount(skipped, "ephemeral znode was", "ephemeral znodes were")} left out`]
    : [];
}

/**
 * Nobody could log in to a copy of an ACL without its hashes.
 *
 * @returns What to say about the first such znode; null if there is none.
 */
export function describeHiddenAcl(root: string, nodes: readonly ZnodeContent[]): string | null {
  const hidden = nodes.find(({ acl }) => hasHiddenHash(acl));
  if (hidden === undefined) return null;
  const path = joinSubtreePath(root, hidden.relativePath);
  return `The server hides the password hashes in the ACL of ${path}; ` +
    "they are shown only with the admin permission (a)";
}
