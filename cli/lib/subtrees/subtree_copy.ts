/**
 * Reads whole subtrees and creates them elsewhere.
 *
 * A small subtree is created in one transaction. A larger one takes several, parents before their children:
 * it is not atomic, and changes that other clients make meanwhile may be missing.
 */
import {
  type Acl,
  ConnectionLossError,
  type CreateOptions,
  MultiError,
  NodeExistsError,
  NoNodeError,
  type Stat,
  type Transaction,
  type ZooKeeper,
} from "../../../mod.ts";
import { batchesInFlight, batchesOf, batchOperationsMax } from "../kit/txn_batches.ts";
import { failure } from "../kit/errors.ts";
import { zkErrorSentence } from "../kit/error_text.ts";
import { isServersOwn } from "../kit/explain_refusal.ts";
import { LimitedParents } from "./limited_parents.ts";
import { advanceCounters, type Counter, sequenceOf } from "./sequence_counters.ts";
import { forEachPipelined, listSubtree, walkRequestsMax } from "./subtree.ts";
import { kindOf, type LastingKind } from "./znode_kind.ts";
import { checkDataSize, writesInFlight } from "../kit/connect/large_requests.ts";

/** A znode of a subtree, without its place in the tree. */
export interface ZnodeContent {
  /** "" for the root of the subtree, else with a slash before it. */
  readonly relativePath: string;
  readonly data: Uint8Array | null;
  readonly acl: readonly Acl[];
  /** Absent if it is not known: the znode is then created as a persistent one. */
  readonly kind?: LastingKind;
  /** The number of its next sequential child. May be absent if that is just the number of its children. */
  readonly sequence?: number;
}

export interface ZnodeCopy extends ZnodeContent {
  readonly stat: Stat;
}

/**
 * Reads a znode and all below it. Below `/`, the server's own `/zookeeper` is left out.
 *
 * @returns Parents before their children.
 * @throws {NoNodeError} The root does not exist. @throws {ZkError} @throws {CliError} Interrupted.
 */
export async function readSubtree(
  client: ZooKeeper,
  root: string,
  signal: AbortSignal,
  onRead: (count: number) => void = () => {},
): Promise<ZnodeCopy[]> {
  const all = await listSubtree(client, root, { signal });
  const paths = root === "/" && client.chroot === "" ? all.filter((path) => !isServersOwn(path)) : all;
  const tellsKinds = await kindOf(client, root) !== null;
  const found: (ZnodeCopy | null)[] = paths.map(() => null);
  let count = 0;
  const read = async ([place, path]: readonly [number, string]) => {
    try {
      const [{ data, stat }, { acl }, kind] = await Promise.all([
        client.getData(path),
        client.getAcl(path),
        tellsKinds ? kindOf(client, path) : null,
      ]);
      found[place] = { relativePath: relativeTo(root, path), data, acl, stat, kind: kind ?? undefined };
    } catch (error) {
      // Others have deleted it meanwhile.
      if (place === 0 || !(error instanceof NoNodeError)) throw error;
    }
    onRead(++count);
  };
  await forEachPipelined([...paths.entries()], walkRequestsMax / 2, signal, read);
  return found.filter((each) => each !== null);
}

/** @returns The znodes that are not ephemeral, with the sequence counters that a copy of them needs. */
export function lastingZnodes(nodes: readonly ZnodeCopy[]): ZnodeCopy[] {
  const lasting = nodes.filter(({ stat }) => stat.ephemeralOwner === 0n);
  const children = childCounts(lasting);
  return lasting.map((node) => {
    const sequence = sequenceOf(node.stat);
    return sequence > (children.get(node.relativePath) ?? 0) ? { ...node, sequence } : node;
  });
}

/** @returns The number of children by relative path, for the znodes that have any. */
export function childCounts(nodes: readonly ZnodeContent[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { relativePath: path } of nodes) {
    const parent = path.slice(0, path.lastIndexOf("/"));
    if (path !== "") counts.set(parent, (counts.get(parent) ?? 0) + 1);
  }
  return counts;
}

/** @returns The sequence counters of a subtree that have to be advanced. */
export function countersOf(root: string, nodes: readonly ZnodeContent[]): Counter[] {
  return nodes.flatMap(({ relativePath, sequence, kind }) =>
    sequence === undefined
      ? []
      : { path: placeIn(root, relativePath), sequence, isContainer: kind === "container" }
  );
}

/**
 * To be called before the first write, so that a copy does not stop halfway.
 *
 * @returns The bytes of the largest znode.
 * @throws {BadArgumentsError} The server would not take it.
 */
export async function checkLargest(
  client: ZooKeeper,
  root: string,
  nodes: readonly ZnodeContent[],
): Promise<number> {
  let [bytes, path] = [0, ""];
  for (const { data, relativePath } of nodes) {
    if (data && data.length > bytes) [bytes, path] = [data.length, relativePath];
  }
  await checkDataSize(client, placeIn(root, path), bytes);
  return bytes;
}

/**
 * Creates a subtree below a parent that exists.
 *
 * @param nodes Parents before their children.
 * @returns What the copy has lost, in sentences.
 * @throws {CliError} Something was refused; if the subtree is large, a part of it may exist now.
 */
export async function createSubtree(
  client: ZooKeeper,
  root: string,
  nodes: readonly ZnodeContent[],
  signal: AbortSignal,
  onCreated: (count: number) => void = () => {},
): Promise<string[]> {
  const atOnce = writesInFlight(await checkLargest(client, root, nodes), batchesInFlight);
  const parents = new LimitedParents(client);
  const batches = [...batchesOf(await openParents(root, nodes, parents))];
  let count = 0;
  try {
    await forEachPipelined(batches, atOnce, signal, async (batch) => {
      const multi = client.multi();
      for (const node of batch) addCreate(multi, placeIn(root, node.relativePath), node);
      await multi.commit();
      onCreated(count += batch.length);
    });
  } catch (error) {
    throw explainedCreate(error, root, batches.length > 1);
  }
  return await finishCopy(client, root, nodes, parents, signal);
}

/** Gives a subtree whose znodes are all there its sequence counters and ACLs. @returns What it has lost. */
export async function finishCopy(
  client: ZooKeeper,
  root: string,
  nodes: readonly ZnodeContent[],
  parents: LimitedParents,
  signal: AbortSignal,
): Promise<string[]> {
  try {
    const losses = await advanceCounters(client, countersOf(root, nodes), signal);
    await parents.limit(signal);
    return losses;
  } catch (error) {
    throw lostWith(
      error,
      `All znodes of ${root} are there, but its sequence counters and ACLs may not be final`,
    );
  }
}

/** @returns The znodes. Those with children have a temporary ACL that lets this client create them. */
export async function openParents<T extends ZnodeContent>(
  root: string,
  nodes: readonly T[],
  parents: LimitedParents,
): Promise<T[]> {
  const children = childCounts(nodes);
  const opened: T[] = [];
  for (const node of nodes) {
    const isParent = children.has(node.relativePath) || node.sequence !== undefined;
    const acl = isParent ? await parents.open(placeIn(root, node.relativePath), node) : node.acl;
    opened.push({ ...node, acl });
  }
  return opened;
}

/**
 * Moves a subtree: one transaction if it is small enough, else a copy and then deletions that check for
 * changes.
 *
 * @param nodes The subtree at `from`, as {@link readSubtree} gave it.
 * @returns What the copy has lost, in sentences.
 * @throws {CliError} Somebody changed it meanwhile, or something was refused.
 */
export async function moveSubtree(
  client: ZooKeeper,
  { from, to, nodes }: { readonly from: string; readonly to: string; readonly nodes: readonly ZnodeCopy[] },
  signal: AbortSignal,
): Promise<string[]> {
  const leavesFirst = nodes.toReversed();
  const addDelete = (multi: Transaction, { relativePath, stat }: ZnodeCopy) =>
    multi.delete(placeIn(from, relativePath), stat.version);
  if (2 * nodes.length <= batchOperationsMax && [...batchesOf(nodes)].length === 1) {
    const multi = client.multi();
    const parents = new LimitedParents(client);
    for (const node of await openParents(to, nodes, parents)) {
      addCreate(multi, placeIn(to, node.relativePath), node);
    }
    for (const node of leavesFirst) addDelete(multi, node);
    try {
      await multi.commit();
    } catch (error) {
      throw explainedMove(error, from, to, `nothing was moved`);
    }
    return await finishCopy(client, to, nodes, parents, signal);
  }
  const losses = await createSubtree(client, to, nodes, signal);
  try {
    await forEachPipelined([...batchesOf(leavesFirst)], 1, signal, async (batch) => {
      const multi = client.multi();
      for (const node of batch) addDelete(multi, node);
      await multi.commit();
    });
  } catch (error) {
    const state = `${to} is complete, and ${from} still has the rest`;
    throw lostWith(explainedMove(error, from, to, state), state);
  }
  return losses;
}

export function addCreate(multi: Transaction, path: string, node: ZnodeContent): void {
  multi.create(path, node.data, createOptionsOf(node));
}

export function createOptionsOf({ acl, kind = "persistent" }: ZnodeContent): CreateOptions {
  return { acl, ...(typeof kind === "string" ? { mode: kind } : kind) };
}

/** @returns The path of a znode of a subtree whose root is `root`. */
export function placeIn(root: string, relativePath: string): string {
  return root === "/" && relativePath !== "" ? relativePath : `${root}${relativePath}`;
}

function relativeTo(root: string, path: string): string {
  return root === "/" ? (path === "/" ? "" : path) : path.slice(root.length);
}

/** Adds to the error of a broken connection what was done before. */
export function lostWith(error: unknown, state: string): unknown {
  if (!(error instanceof ConnectionLossError)) return error;
  const sentence = zkErrorSentence(error);
  return failure(`The connection broke. ${state}`, {
    code: "CONNECTIONLOSS",
    sentence,
    cause: error,
  });
}

function explainedCreate(error: unknown, root: string, isPartial: boolean): unknown {
  if (!(error instanceof MultiError)) {
    return isPartial ? lostWith(error, `A part of ${root} may exist`) : error;
  }
  const { path } = error.cause;
  if (!isPartial && path === root && !(error.cause instanceof NodeExistsError)) return error.cause;
  const reason = error.cause instanceof NodeExistsError
    ? `${path} already exists`
    : `${path}: ${error.cause.reason}`;
  return failure(isPartial ? `${reason}. A part of ${root} was created` : reason, {
    code: error.cause instanceof NodeExistsError ? "NODEEXISTS" : "PARTIAL",
    path: path ?? root,
    cause: error,
  });
}

function explainedMove(error: unknown, from: string, to: string, state: string): unknown {
  if (!(error instanceof MultiError)) return error;
  const { path, reason } = error.cause;
  if (path !== null && path.startsWith(to) && error.cause instanceof NodeExistsError) {
    return failure(`${path} already exists; ${state}`, { code: "NODEEXISTS", path, cause: error });
  }
  return failure(`Cannot move ${from} to ${to}: ${path}: ${reason}; ${state}`, {
    code: "PARTIAL",
    path: from,
    cause: error,
  });
}
