/**
 * A plan is all that a command will write: creates, sets and deletes, each with the version that was read,
 * and sequence counters. `plan_changes.ts` makes it from a source and its target, `plan_text.ts` prints it,
 * and `apply_plan.ts` writes it. Every command that writes a subtree takes this way.
 */
import type { Acl, CreateOptions, ZooKeeper } from "../../../../mod.ts";
import { checkRequestSize } from "../../connect/large_requests.ts";
import { type CliError, failure } from "../../kit/errors.ts";
import { hasHiddenHash } from "../../kit/text/acl_text.ts";
import { showText } from "../../kit/text/show.ts";
import { findViolatedIdSyntax, hiddenHashProblem, isAuthEntry } from "../acls.ts";
import { LimitedParents, withOwnEntries } from "./limited_parents.ts";
import type { TargetZnode } from "./pending_writes.ts";
import { type Counter, planCounters } from "../sequence_counters.ts";
import { countChildren, joinSubtreePath, type ZnodeContent } from "../subtree.ts";
import { computeNeededBufferBytes, multiBytesMax, noSize, type Size, WriteSizes } from "./write_sizes.ts";

/** Maximum changes per batch of a non-atomic plan. Other clients wait while a server writes a batch. */
const batchChangesMax = 2_000;

/** A source znode, and its path in the target. */
export interface SourceZnode {
  readonly path: string;
  readonly znode: ZnodeContent;
  /** True if children will be created or deleted below the znode, even just to advance its counter. */
  readonly isParent: boolean;
}

/** What happens to one znode. A change of its ACL may follow another change of the same znode. */
export type Change =
  | SourceZnode & { readonly action: "create" }
  | {
    /** `rewrite` writes the data even though it is unchanged. */
    readonly action: "setData" | "rewrite";
    readonly path: string;
    readonly znode: ZnodeContent;
    readonly old: TargetZnode;
  }
  | AclChange
  | { readonly action: "delete"; readonly path: string; readonly old: TargetZnode }
  /** No change. If `version` is set and the multi has room, the multi checks that version. */
  | { readonly action: "same"; readonly path: string; readonly version?: number }
  /** The znode is left alone. `reason` is set if the source asks for a change that the plan skips. */
  | { readonly action: "keep"; readonly path: string; readonly reason?: KeptReason };

export type KeptReason = "ephemeral" | "above" | "differs" | "unreadable";

export interface AclChange extends SourceZnode {
  /** `keepAcl` means that the ACL differs from the source's, but is left unchanged. */
  readonly action: "setAcl" | "keepAcl";
  readonly oldAcl: readonly Acl[];
  readonly aclVersion: number;
  /** True if the plan replaces the data, too. */
  readonly hasNewData: boolean;
  /** True if the only work left is to remove the entries that an interrupted apply added. */
  readonly isUnfinished: boolean;
}

export interface Plan {
  /** The changes in write order: first the source's znodes, then the deletes (children before parents). */
  readonly changes: readonly Change[];
  /** The changes in groups that each fit into a multi. One group means that the plan is atomic. */
  readonly batches: readonly (readonly Change[])[];
  /** Sequence counters to advance once all is written. */
  readonly counters: readonly Counter[];
  /** The znodes with numbered children whose counters are out of reach. */
  readonly lowQueues?: readonly string[];
  /** Warnings about what the plan cannot preserve. */
  readonly warnings: readonly string[];
  /** The znodes whose data may be a secret, and that everybody will be able to read. */
  readonly exposed?: ReadonlyMap<string, unknown>;
  /** Why the plan cannot be written, if it cannot. {@link checkPlan} checks the size separately. */
  readonly refusal?: CliError;
  /** The write that needs the largest `jute.maxbuffer`. */
  readonly largest: { readonly bytes: number; readonly path: string };
  readonly parents: LimitedParents;
  readonly sizes: WriteSizes;
}

export function isWrite({ action }: Change): boolean {
  return action !== "same" && action !== "keep" && action !== "keepAcl";
}

/** True if the znode differs between target and source, whether or not the plan changes it. */
export function isDrift(change: Change): boolean {
  if (change.action === "keep") return change.reason !== undefined;
  return change.action !== "same" && change.action !== "rewrite";
}

/** @param znodes Parents before their children. */
export function placeAtTarget(target: string, znodes: readonly ZnodeContent[]): SourceZnode[] {
  const children = countChildren(znodes);
  return znodes.map((znode) => ({
    path: joinSubtreePath(target, znode.relativePath),
    znode,
    isParent: children.has(znode.relativePath) || znode.sequence !== undefined,
  }));
}

export function toCreateChange({ path, znode, isParent }: SourceZnode): Change {
  return { action: "create", path, znode, isParent };
}

/**
 * Plans a new subtree without reading the target. If the target exists, the first create fails.
 *
 * @param znodes Parents before their children.
 * @param deletes Follow the creates.
 */
export function planCreation(
  client: ZooKeeper,
  target: string,
  znodes: readonly ZnodeContent[],
  deletes: readonly Change[] = [],
): Promise<Plan> {
  const sources = placeAtTarget(target, znodes);
  const changes = sources.map(toCreateChange).concat(deletes);
  return completePlan(client, { changes, ...planCounters(sources, changes, new Map()) });
}

/** Measures the changes, and splits them into batches. @throws {ZkError} */
export async function completePlan(
  client: ZooKeeper,
  draft: Omit<Plan, "batches" | "largest" | "parents" | "sizes">,
  parents = new LimitedParents(client),
): Promise<Plan> {
  const { changes } = draft;
  const hasAuthEntries = changes.some((change) => findLargestAcl(change)?.some(isAuthEntry));
  const sizes = new WriteSizes(client, hasAuthEntries ? await parents.predictLogins() : []);
  const refusal = await findUnusableAcl(changes, parents) ?? draft.refusal;
  let largest = { bytes: 0, path: "" };
  const lengths = changes.map((change) => {
    const size = measureChange(change, sizes);
    const bytes = computeNeededBufferBytes(size);
    if (bytes > largest.bytes) largest = { bytes, path: change.path };
    return isInMulti(change) ? size.txnBytes : 0;
  });
  return { ...draft, refusal, parents, sizes, largest, batches: splitChanges(changes, lengths) };
}

/** @returns The ACL of the source that a change writes; empty if it writes none. */
export function findWrittenAcl(change: Change): readonly Acl[] {
  return change.action === "create" || change.action === "setAcl" ? change.znode.acl : [];
}

export function refuseAcl({ path }: Change, problem: string): CliError {
  return failure(`The ACL for ${showText(path)} ${problem}. Nothing was written`, {
    code: "INVALIDACL",
    path,
  });
}

async function findUnusableAcl(changes: readonly Change[], parents: LimitedParents) {
  for (const change of changes) {
    const form = findWrittenAcl(change).map(findViolatedIdSyntax).find((each) => each !== undefined);
    if (form !== undefined) {
      return refuseAcl(
        change,
        `has an entry that is not ${form}. Each entry is a separate string, without commas`,
      );
    }
  }
  const hidden = changes.find((change) => change.action === "setAcl" && hasHiddenHash(change.znode.acl));
  if (hidden !== undefined) {
    return refuseAcl(hidden, hiddenHashProblem);
  }
  const withAuth = changes.find((change) => findWrittenAcl(change).some(isAuthEntry));
  return withAuth !== undefined && (await parents.readUsers())?.length === 0
    ? refuseAcl(withAuth, "has an auth entry, which needs a login: --auth digest:user:password")
    : undefined;
}

/** @param lengths The bytes that each change takes in a multi. */
function splitChanges(changes: readonly Change[], lengths: readonly number[]): (readonly Change[])[] {
  if (lengths.reduce((sum, length) => sum + length, 0) <= multiBytesMax) return [changes];
  const batches: Change[][] = [[]];
  let [bytes, count] = [0, 0];
  for (const [at, change] of changes.entries()) {
    // A change of zero bytes stays in the batch, so a setAcl is never separated from its setData.
    if (lengths[at] > 0 && count > 0 && (count === batchChangesMax || bytes + lengths[at] > multiBytesMax)) {
      batches.push([]);
      [bytes, count] = [0, 0];
    }
    batches.at(-1)!.push(change);
    bytes += lengths[at];
    if (lengths[at] > 0) count++;
  }
  return batches;
}

/**
 * A dry run and an apply both call it, the apply before its first write.
 *
 * @throws {CliError} If the plan cannot be written. @throws {ZkError}
 */
export async function checkPlan(client: ZooKeeper, { refusal, largest }: Plan): Promise<void> {
  if (refusal !== undefined) throw refusal;
  await checkRequestSize(client, largest.bytes, largest.path);
}

/** ZooKeeper has no setACL in a multi. */
export function isInMulti(change: Change): boolean {
  return isWrite(change) && change.action !== "setAcl";
}

export function measureChange(change: Change, sizes: WriteSizes): Size {
  const { path } = change;
  switch (change.action) {
    case "create":
      return sizes.measure(path, change.znode.data, makeCreateOptions(change.znode, findLargestAcl(change)));
    case "setAcl":
      return sizes.measure(path, undefined, { acl: findLargestAcl(change) });
    case "setData":
    case "rewrite":
      return sizes.measure(path, change.znode.data);
    case "delete":
      return sizes.measure(path);
    default:
      return noSize;
  }
}

/** @returns The longest ACL that the znode may have during the apply; undefined if no ACL is written. */
function findLargestAcl(change: Change): readonly Acl[] | undefined {
  if (change.action === "setAcl") return withOwnEntries([...change.oldAcl, ...change.znode.acl]);
  if (change.action !== "create") return undefined;
  return LimitedParents.needsExtraAclEntries(change) ? withOwnEntries(change.znode.acl) : change.znode.acl;
}

export function makeCreateOptions({ acl: own, kind = "persistent" }: ZnodeContent, acl = own): CreateOptions {
  return typeof kind === "string" ? { acl, mode: kind } : { acl, ttlMs: kind.ttlMs };
}
