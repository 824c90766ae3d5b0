/**
 * Writes a subtree of a backup or of an earlier state into a running ensemble.
 *
 * It sends the difference as ordinary writes, which are replicated and logged, fire watches and need
 * permission. A large subtree takes several transactions and is not atomic. If one fails, the same call
 * continues from there.
 */
import {
  type Acl,
  BadVersionError,
  InvalidAclError,
  MultiError,
  NoAuthError,
  NodeExistsError,
  NoNodeError,
  ZkError,
  type ZooKeeper,
} from "../../../mod.ts";
import { parentPath } from "../../../src/protocol/path.ts";
import { aclKey } from "../kit/text/acl_text.ts";
import { forbiddenText, isServersOwn } from "../kit/explain_refusal.ts";
import { LimitedParents } from "./limited_parents.ts";
import { advanceCounters, type Counter } from "./sequence_counters.ts";
import { forEachPipelined, listSubtree, walkRequestsMax } from "./subtree.ts";
import { addCreate, countersOf, placeIn, type ZnodeContent } from "./subtree_copy.ts";
import { isFateUnknown } from "../kit/error_text.ts";
import { CliError, ExitCode, failure } from "../kit/errors.ts";
import { batchesInFlight, batchesOf } from "../kit/txn_batches.ts";
import { checkDataSize, isLarge } from "../kit/connect/large_requests.ts";

/** How {@link restoreSubtree} treats what exists. */
export interface RestoreOptions {
  /** Write nothing; yield what would be done. */
  readonly dryRun: boolean;
  /**
   * - `keep`: znodes that exist stay as they are.
   * - `replace`: they get the data and ACL of the subtree. If another client changes a znode meanwhile, the
   *   restore ends.
   */
  readonly existing: "keep" | "replace";
  /**
   * Also delete what exists below the target and is not in the subtree. Live ephemerals stay, and their
   * parents.
   */
  readonly deleteOthers?: boolean;
  /** Takes a sentence about what the result lacks. */
  readonly onLoss?: (sentence: string) => void;
  /** Ends the restore. Requests that were already sent are carried out. */
  readonly signal?: AbortSignal;
}

type StoppableOptions = RestoreOptions & { readonly signal: AbortSignal };

/** What became of one znode; with `replace` it may have two steps. */
export interface RestoreStep {
  /** `keep`: it exists and was not touched. `same`: it exists with the same data and ACL. */
  readonly action: "create" | "setData" | "setAcl" | "delete" | "keep" | "same";
  readonly path: string;
}

/** A step with what its request needs. */
interface PlannedStep extends RestoreStep {
  readonly znode?: ZnodeContent;
  readonly version?: number;
  /** The next znodes are below this one, or its sequence counter will be advanced. */
  readonly isParent?: boolean;
  /** The ACL that the znode has now, if its data are replaced, too. */
  readonly aclBefore?: readonly Acl[];
}

/** A znode to write, in its place. */
interface PlacedZnode {
  readonly path: string;
  readonly znode: ZnodeContent;
  readonly isParent: boolean;
}

/**
 * Writes a subtree.
 *
 * @param target Path for the first znode. Its parent must exist.
 * @param znodes Each is followed by all that is below it. They are consumed batch by batch, so there may be
 *   millions.
 * @returns Each step, once it is done. The caller must consume them to the end.
 * @throws {CliError} The server refused a request, or the signal was aborted.
 */
export async function* restoreSubtree(
  client: ZooKeeper,
  znodes: Iterable<ZnodeContent>,
  target: string,
  { signal = new AbortController().signal, ...rest }: RestoreOptions,
): AsyncGenerator<RestoreStep, void, void> {
  const options = { ...rest, signal };
  const parents = new LimitedParents(client);
  const sent: Promise<readonly RestoreStep[]>[] = [];
  const counters: Counter[] = [];
  try {
    const { present, closed } = await listPresent(client, target, parents, options.signal);
    for (const batch of batchesOf(withParents(znodes))) {
      const found = batch.map(({ znode, isParent }) => ({
        path: placeIn(target, znode.relativePath),
        znode,
        isParent,
      })).filter(({ path }) => {
        const isComplete = closed.has(parentPath(path));
        if (isComplete) closed.add(path);
        return !isComplete && !isServersOwn(path);
      });
      counters.push(...countersOf(target, found.map(({ znode }) => znode)));
      const steps = await compare(client, found, present, parents, options);
      // A large znode is alone in its batch. Its check may cost the connection, so nothing may be in flight.
      const [first] = steps;
      if (first?.action !== "setAcl" && isLarge(first?.znode?.data?.length)) {
        while (sent.length > 0) yield* await sent.shift()!;
        await checkDataSize(client, first.path, first.znode?.data?.length);
      }
      const { done } = await send(client, steps, parents, options);
      sent.push(done);
      if (sent.length >= batchesInFlight) yield* await sent.shift()!;
    }
    while (sent.length > 0) yield* await sent.shift()!;
    if (options.deleteOthers) yield* deleteAll(client, [...present].reverse(), parents, options);
    if (options.dryRun) return;
    for (const loss of await advanceCounters(client, counters, signal)) options.onLoss?.(loss);
    await parents.limit(signal);
  } catch (error) {
    await Promise.allSettled(sent);
    throw explained(error);
  }
}

/** Marks the znodes that others follow which are below them. */
function* withParents(znodes: Iterable<ZnodeContent>) {
  let last: ZnodeContent | undefined;
  const marked = (znode: ZnodeContent, isParent: boolean) => ({
    relativePath: znode.relativePath,
    data: znode.data,
    znode,
    isParent: isParent || znode.sequence !== undefined,
  });
  for (const znode of znodes) {
    if (last !== undefined) yield marked(last, znode.relativePath.startsWith(`${last.relativePath}/`));
    last = znode;
  }
  if (last !== undefined) yield marked(last, false);
}

/** What is there before a restore. */
interface Present {
  /** The target and all below it, parents first; without what the server keeps for itself. */
  readonly present: Set<string>;
  /** Znodes that an interrupted call has completed, with all below them, and that this one may not read. */
  readonly closed: Set<string>;
}

async function listPresent(
  client: ZooKeeper,
  target: string,
  parents: LimitedParents,
  signal: AbortSignal,
): Promise<Present> {
  try {
    const { paths, closed } = await listReadable(client, target, parents, signal);
    return { present: new Set(paths.filter((path) => !isServersOwn(path))), closed: new Set(closed) };
  } catch (error) {
    if (!(error instanceof NoNodeError)) throw error;
  }
  const parent = parentPath(target);
  if (await client.exists(parent) !== null) return { present: new Set(), closed: new Set() };
  throw failure(`${target} cannot be created: its parent ${parent} does not exist`);
}

/**
 * An interrupted call leaves parents that only its login may list. What it has completed below them may be
 * closed to it.
 */
async function listReadable(
  client: ZooKeeper,
  target: string,
  parents: LimitedParents,
  signal: AbortSignal,
): Promise<{ readonly paths: readonly string[]; readonly closed: readonly string[] }> {
  try {
    return { paths: await listSubtree(client, target, { signal }), closed: [] };
  } catch (error) {
    if (!(error instanceof NoAuthError) || !await parents.resumeLogin()) throw error;
  }
  const closed: string[] = [];
  const paths = await listSubtree(client, target, { signal, onForbidden: (path) => void closed.push(path) });
  for (const path of closed) {
    if (await parents.isBelowUnfinished(path)) continue;
    // Its error is the reason for the user.
    await client.getChildren(path);
  }
  return { paths, closed };
}

/** Plans the steps of a batch, and takes its znodes out of `present`. */
async function compare(
  client: ZooKeeper,
  batch: readonly PlacedZnode[],
  present: Set<string>,
  parents: LimitedParents,
  { existing, signal }: StoppableOptions,
): Promise<PlannedStep[]> {
  const steps: PlannedStep[][] = batch.map((placed) => [{ action: "create", ...placed }]);
  const there = [...batch.entries()].filter(([, { path }]) => present.delete(path));
  const compareOne = async ([place, placed]: (typeof there)[number]) => {
    const { path, znode, isParent } = placed;
    if (existing === "keep" && isParent) await parents.resume(path, znode.acl);
    steps[place] = existing === "keep" ? [{ action: "keep", path }] : await stepsFor(client, placed, parents);
  };
  await forEachPipelined(there, walkRequestsMax / 2, signal, compareOne);
  return steps.flat();
}

/** @returns The steps that give an existing znode the data and ACL of `znode`. */
async function stepsFor(
  client: ZooKeeper,
  placed: PlacedZnode,
  parents: LimitedParents,
): Promise<PlannedStep[]> {
  const { path, znode } = placed;
  let current;
  try {
    current = await Promise.all([client.getData(path), client.getAcl(path)]);
  } catch (error) {
    if (error instanceof NoNodeError) return [{ action: "create", ...placed }];
    if (error instanceof NoAuthError && await parents.isBelowUnfinished(path)) {
      return [{ action: "keep", path }];
    }
    throw error;
  }
  const [{ data, stat }, { acl }] = current;
  if (stat.ephemeralOwner !== 0n) return [{ action: "keep", path }];
  const steps: PlannedStep[] = [];
  // A client cannot tell null from empty when it writes text, so neither counts as a difference.
  if (Buffer.compare(data ?? new Uint8Array(0), znode.data ?? new Uint8Array(0)) !== 0) {
    steps.push({ action: "setData", path, znode, version: stat.version });
  }
  if (aclKey(acl) !== aclKey(znode.acl)) {
    const aclBefore = steps.length > 0 ? acl : undefined;
    steps.push({ action: "setAcl", ...placed, version: stat.aversion, aclBefore });
  }
  return steps.length > 0 ? steps : [{ action: "same", path }];
}

/** Deletes leaves before their parents. */
async function* deleteAll(
  client: ZooKeeper,
  paths: readonly string[],
  parents: LimitedParents,
  options: StoppableOptions,
): AsyncGenerator<RestoreStep, void, void> {
  const kept = new Set<string>();
  for (const batch of batchesOf(paths.map((path) => ({ relativePath: path })))) {
    await forEachPipelined(batch, walkRequestsMax, options.signal, async ({ relativePath: path }) => {
      const stat = await client.exists(path);
      if (stat !== null && stat.ephemeralOwner !== 0n) kept.add(path);
    });
    const steps = batch.map(({ relativePath: path }): PlannedStep => {
      if (!kept.has(path)) return { action: "delete", path };
      kept.add(parentPath(path));
      return { action: "keep", path };
    });
    const { done } = await send(client, steps, parents, options);
    yield* await done;
  }
}

/** Sends the requests of a batch at once. @returns `done` has the steps, once they are done. */
async function send(
  client: ZooKeeper,
  steps: readonly PlannedStep[],
  parents: LimitedParents,
  { dryRun }: RestoreOptions,
): Promise<{ readonly done: Promise<readonly RestoreStep[]> }> {
  const shown = steps.map(({ action, path }) => ({ action, path }));
  if (dryRun) return { done: Promise.resolve(shown) };
  const multi = client.multi();
  // ZooKeeper has no setACL in transactions. A parent needs its new ACL before the transaction creates its
  // children.
  const before: (() => Promise<unknown>)[] = [];
  const after: typeof before = [];
  const closed: Promise<unknown>[] = [];
  for (const { action, path, znode, version = 0, isParent, aclBefore } of steps) {
    if (action === "create") {
      const acl = isParent ? await parents.open(path, znode!) : znode!.acl;
      addCreate(multi, path, { ...znode!, acl });
    } else if (action === "setData") multi.setData(path, znode!.data, version);
    else if (action === "delete") multi.delete(path);
    else if (action === "setAcl") {
      let present = version;
      if (aclBefore !== undefined) {
        closed.push(client.setAcl(path, await parents.between(aclBefore, znode!.acl), present++));
      }
      const acl = isParent ? await parents.open(path, znode!, present + 1) : znode!.acl;
      (isParent && aclBefore === undefined ? before : after).push(() => client.setAcl(path, acl, present));
    }
  }
  // If a change of the ACL was refused, write no data: the wrong clients could read it.
  await Promise.all(closed);
  const requests = [...before, ...(multi.size > 0 ? [() => multi.commit()] : []), ...after];
  const done = Promise.all(requests.map((request) => request())).then(() => shown);
  // The caller may wait for an earlier batch when this one fails.
  done.catch(() => {});
  return { done };
}

function explained(error: unknown): unknown {
  if (!(error instanceof ZkError)) return error;
  const cause = error instanceof MultiError ? error.cause : error;
  const reason = `${cause.path ?? "The ensemble"}: ${reasonOf(cause)}`;
  return new CliError(
    isFateUnknown(error) ? ExitCode.unknown : ExitCode.failed,
    `${reason}. What was written before stays; run the same command again to continue`,
  );
}

function reasonOf(error: ZkError): string {
  if (error instanceof NoNodeError) return "another client deleted it or its parent meanwhile";
  if (error instanceof NodeExistsError) return "another client created it meanwhile";
  if (error instanceof BadVersionError) return "another client changed it meanwhile";
  if (error instanceof NoAuthError) {
    return `no permission to ${
      forbiddenText(error.op, error.path ?? "it")
    }; credentials may give it: --auth digest:user:password`;
  }
  if (error instanceof InvalidAclError) {
    return "the server does not know a scheme of its ACL, or takes no such id";
  }
  return error.reason;
}
