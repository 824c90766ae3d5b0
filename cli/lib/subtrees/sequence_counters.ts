/**
 * `create -s` numbers a child by a counter of its parent, which counts all children that were ever created
 * there. A copy's counter counts only the children that were copied. So it would reuse numbers, and
 * sequential creates would fail for ever at the first name that exists.
 *
 * No request sets the counter. It is advanced by transactions that create a child and delete it again, which
 * no reader sees. That takes time and room in the log, so it has a limit.
 */
import { ConnectionLossError, NoNodeError, type Stat, ZkError, type ZooKeeper } from "../../../mod.ts";
import { withoutStat } from "../../../src/client/internals.ts";
import { childPath, parentPath } from "../../../src/protocol/path.ts";
import { counterStepName } from "../kit/counter_step.ts";
import { interrupted } from "../kit/errors.ts";
import { showText } from "../kit/text/show.ts";
import { formatShortList } from "./plans/plan_text.ts";
import { forEachPipelined, type ZnodeContent } from "./subtree.ts";
import { groupDigits } from "../kit/text/quantities.ts";

/** Maximum number of steps by which one command advances all counters together. */
const stepsMax = 200_000;

/** Maximum steps per transaction, and bytes of their paths: well below a server's `jute.maxbuffer`. */
const multiStepsMax = 1_000;
const multiBytesMax = 256 * 1024;

/** Number of counters that are advanced at the same time. */
const countersInFlight = 16;

/** Maximum number of counters listed in the message that counters were not kept. */
const namedMax = 5;

/** A counter to advance. Each step is a create and a delete. */
export interface Counter {
  readonly action: "advanceCounter";
  readonly path: string;
  /** The next sequence number before (`from`) and after (`to`) the counter is advanced. */
  readonly from: number;
  readonly to: number;
  /**
   * True if the source has recorded this counter, and a child has its number from it. With a lower counter,
   * new children sort before that child.
   */
  readonly isQueue: boolean;
}

/** The state of an existing parent znode, as read by the planner. */
interface FoundParent {
  readonly sequence: number;
  readonly children: number;
  readonly isEphemeral: boolean;
  readonly refusal?: unknown;
}

/** @returns The number of the next sequential child. `cversion` counts deleted children, too. */
export function nextSequenceNumber({ cversion, numChildren }: Stat): number {
  return ((cversion + numChildren) >>> 0) >>> 1;
}

/** @returns The counter guessed from the names of a znode's children, for a source that lacks it. */
export function guessSequence(
  names: readonly string[],
): Pick<ZnodeContent, "sequence" | "isSequenceGuessed"> {
  // A number without a leading zero, or with more digits, is more likely a timestamp.
  const next = names.reduce(
    (most, name) => Math.max(most, Number(/(?<!\d)0\d{9}$/.exec(name)?.[0] ?? -1) + 1),
    0,
  );
  return next > names.length ? { sequence: next, isSequenceGuessed: true } : {};
}

/**
 * An export has a counter only if a child in it got its number from that counter. Deleted settings and
 * ephemeral children advance counters, too, and should leave no trace in the files.
 *
 * @returns The relative paths of those parents.
 */
export function findNumberedParents(znodes: readonly ZnodeContent[]): Set<string> {
  const counters = new Map(
    znodes.filter(({ sequence }) => sequence !== undefined).map((
      znode,
    ) => [znode.relativePath, znode.sequence!]),
  );
  const parents = new Set<string>();
  for (const { relativePath: path } of counters.size === 0 ? [] : znodes) {
    const parent = path.slice(0, path.lastIndexOf("/"));
    if (Number(/\d{10}$/.exec(path)?.[0]) < (counters.get(parent) ?? 0)) parents.add(parent);
  }
  return parents;
}

/**
 * @param found The parents of the source that exist.
 * @returns The counters that will be too low after the changes. For those out of reach: sentences, and the
 *   paths of the queues among them.
 */
export function planCounters(
  sources: readonly { readonly path: string; readonly znode: ZnodeContent }[],
  changes: readonly { readonly action: string; readonly path: string }[],
  found: ReadonlyMap<string, FoundParent>,
): { counters: Counter[]; lowQueues: string[]; warnings: string[] } {
  const numbered = sources.filter(({ znode }) => znode.sequence !== undefined);
  const byParent = Map.groupBy(numbered.length === 0 ? [] : changes, ({ path }) => parentPath(path));
  const inUse = findNumberedParents(numbered.length === 0 ? [] : sources.map(({ znode }) => znode));
  const gaps = numbered.flatMap(({ path, znode }): Counter | [] => {
    const count = (wanted: string) =>
      byParent.get(path)?.filter(({ action }) => action === wanted).length ?? 0;
    const [created, old] = [count("create"), found.get(path)];
    // Advance a guessed counter only if children are created: the original counter may have been lower.
    if ((znode.isSequenceGuessed && created === 0) || old?.isEphemeral || old?.refusal !== undefined) {
      return [];
    }
    // The server would delete an empty container that has had a child.
    if (znode.kind === "container" && (old?.children ?? 0) + created === count("delete")) return [];
    const [from, to] = [(old?.sequence ?? 0) + created, znode.sequence!];
    // A name such as 0612345678 may be a phone number.
    const isQueue = !znode.isSequenceGuessed && inUse.has(znode.relativePath);
    return from < to ? { action: "advanceCounter", path, from, to, isQueue } : [];
  }).sort((one, other) => (one.to - one.from) - (other.to - other.from));
  // The counters that matter come first: those of znodes with a numbered child.
  const isFirst = ({ isQueue, from, to }: Counter) => Number(isQueue && to - from <= stepsMax);
  let stepsLeft = stepsMax;
  const kept = new Set(
    gaps.toSorted((one, other) => isFirst(other) - isFirst(one)).filter(({ from, to }) =>
      (stepsLeft -= to - from) >= 0
    ),
  );
  const counters = gaps.filter((gap) => kept.has(gap));
  const losses = gaps.filter((gap) => !kept.has(gap))
    .map((gap) =>
      describeLoss(gap, `a single command can advance counters by at most ${groupDigits(stepsMax)} in total`)
    );
  const lowQueues = gaps.filter((gap) => gap.isQueue && !kept.has(gap)).map(({ path }) => path);
  return { counters, lowQueues, warnings: shortenLossList(losses) };
}

/**
 * Advances the counters. Call it once all children are there.
 *
 * @returns A sentence for each counter that stays too low. @throws {ZkError} If the connection broke.
 */
export async function advanceCounters(
  client: ZooKeeper,
  counters: readonly Counter[],
  signal: AbortSignal,
  onAdvanced: (counter: Counter) => void,
  onLowQueue?: (path: string) => void,
): Promise<string[]> {
  const losses: string[] = [];
  await forEachPipelined(counters, countersInFlight, signal, async (counter) => {
    try {
      if (await advance(client, counter, signal)) onAdvanced(counter);
    } catch (error) {
      if (!(error instanceof ZkError) || error instanceof ConnectionLossError) throw error;
      const cause = error.cause instanceof ZkError ? error.cause : error;
      // Another client has deleted the znode meanwhile.
      if (cause instanceof NoNodeError) return;
      losses.push(describeLoss(counter, cause.reason));
      if (counter.isQueue) onLowQueue?.(counter.path);
    }
  });
  return shortenLossList(losses);
}

/**
 * A producer below a parent that was made again takes the old names one by one, faster than a plan can be
 * made and applied. So its counter must pass those names before they are created.
 *
 * @param paths The znodes to create.
 * @returns The counters of existing parents that would reach one of them. @throws {ZkError}
 */
export async function planOvertakingCounters(
  client: ZooKeeper,
  sources: readonly { readonly path: string; readonly znode: ZnodeContent }[],
  paths: readonly string[],
  signal: AbortSignal,
): Promise<Counter[]> {
  const children = Map.groupBy(sources, ({ path }) => parentPath(path));
  const oldCounters = new Map(
    sources.map(({ path, znode }) => [path, znode.sequence ?? children.get(path)?.length ?? 0]),
  );
  const ends = new Map<string, number>();
  for (const path of paths) {
    const [number, parent] = [Number(/\d{10}$/.exec(path)?.[0] ?? -1), parentPath(path)];
    // A number that the old counter had not reached is just a part of the name.
    if (number >= (oldCounters.get(parent) ?? 0)) continue;
    if (number >= (ends.get(parent) ?? 0)) ends.set(parent, number + 1);
  }
  const counters: Counter[] = [];
  let stepsLeft = stepsMax;
  await forEachPipelined([...ends], countersInFlight, signal, async ([path, to]) => {
    const stat = await client.exists(path);
    const from = stat === null ? to : nextSequenceNumber(stat);
    if (from >= to || to - from > stepsLeft) return;
    stepsLeft -= to - from;
    counters.push({ action: "advanceCounter", path, from, to, isQueue: true });
  });
  return counters;
}

function describeLoss({ path, from, to }: Counter, reason: string): string {
  return `The sequence counter of ${showText(path)} is ${from}, but the source calls for ${to}: ${reason}. ` +
    "create -s under this znode reuses old numbers, and fails if the name already exists";
}

/** @returns Why a command that has written all znodes fails; undefined if there are no such queues. */
export function describeLowQueues(paths: readonly string[]): string | undefined {
  if (paths.length === 0) return undefined;
  return `All znodes were written, but new children of ${formatShortList(paths)} get lower numbers than ` +
    "the present ones. If their order matters, let the consumers take those before the producers start";
}

function shortenLossList(losses: string[]): string[] {
  const more = losses.length - namedMax;
  return more > 1
    ? [...losses.slice(0, namedMax), `The same applies to ${groupDigits(more)} more znodes`]
    : losses;
}

/** @returns False if other clients have advanced the counter far enough, or deleted the znode. */
async function advance(
  client: ZooKeeper,
  { path, from, to }: Counter,
  signal: AbortSignal,
): Promise<boolean> {
  const stat = await client.exists(path);
  const steps = stat === null ? 0 : to - Math.max(from, nextSequenceNumber(stat));
  const child = childPath(path, counterStepName);
  // A step is two operations.
  const stepBytes = 2 * Buffer.byteLength(client.chroot + child);
  const stepsPerMulti = Math.min(multiStepsMax, Math.ceil(multiBytesMax / stepBytes));
  for (let left = steps; left > 0; left -= stepsPerMulti) {
    if (signal.aborted) throw interrupted();
    const multi = client.multi();
    for (let count = Math.min(left, stepsPerMulti); count > 0; count--) {
      multi.create(child, null, withoutStat()).delete(child);
    }
    await multi.commit();
  }
  return steps > 0;
}
