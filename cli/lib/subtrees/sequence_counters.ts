/**
 * `create -s` numbers a child by a counter of its parent, which counts all children that were ever created
 * there. A copy's counter counts only the children that were copied. So it would reuse numbers, and
 * sequential creates would fail for ever at the first name that exists.
 *
 * No request sets the counter. It is advanced by transactions that create a child and delete it again, which
 * no reader sees. That takes time and room in the log, so it has a limit.
 */
import {
  ConnectionLossError,
  NoAuthError,
  NoNodeError,
  type Stat,
  ZkError,
  type ZooKeeper,
} from "../../../mod.ts";
import { childPath } from "../../../src/protocol/path.ts";
import { interrupted } from "../kit/errors.ts";
import { forEachPipelined, walkRequestsMax, type ZnodeContent } from "./subtree.ts";
import { grouped } from "../kit/text/quantities.ts";

/** How far one command advances all counters together. */
const stepsMax = 200_000;

/** Steps in one transaction, and bytes of their paths: well below a server's `jute.maxbuffer`. */
const multiStepsMax = 1_000;
const multiBytesMax = 256 * 1024;

/** Counters that are advanced at the same time. */
const countersInFlight = 4;

/** Counters that are named if they were not kept. */
const namedMax = 5;

const stepName = "zoon-advances-the-sequence-counter";

/** A znode, and the number that its next sequential child should get. */
export interface Counter {
  readonly path: string;
  readonly sequence: number;
  readonly isContainer: boolean;
}

/** @returns The number of the next sequential child. `cversion` counts deleted children, too. */
export function sequenceOf({ cversion, numChildren }: Stat): number {
  return ((cversion + numChildren) >>> 0) >>> 1;
}

/** @returns The counter that the names of a znode's children suggest, for a source that does not tell it. */
export function guessSequence(
  names: readonly string[],
): Pick<ZnodeContent, "sequence" | "isSequenceGuessed"> {
  // A number without a leading zero is more likely a time.
  const next = names.reduce((most, name) => Math.max(most, Number(/0\d{9}$/.exec(name)?.[0] ?? -1) + 1), 0);
  return next > names.length ? { sequence: next, isSequenceGuessed: true } : {};
}

/**
 * Advances the counters that are too low. Call it once all children are there.
 *
 * @returns A sentence for each counter that stays too low. @throws {ZkError} The connection broke.
 */
export async function advanceCounters(
  client: ZooKeeper,
  counters: readonly Counter[],
  signal: AbortSignal,
): Promise<string[]> {
  const gaps = await gapsOf(client, counters, signal);
  const losses: string[] = [];
  const lose = ({ path, sequence, steps }: Gap, why: string) =>
    losses.push(
      `The sequence counter of ${path} is ${sequence - steps}, not ${sequence} as in the original: ${why}. ` +
        "create -s there gives out old numbers again, and fails at a name that exists",
    );
  let stepsLeft = stepsMax;
  const affordable = gaps.filter((gap) => {
    if ((stepsLeft -= gap.steps) >= 0) return true;
    lose(gap, `one command advances counters by ${grouped(stepsMax)} at most`);
    return false;
  });
  await forEachPipelined(affordable, countersInFlight, signal, async (gap) => {
    try {
      await advance(client, gap, signal);
    } catch (error) {
      if (!(error instanceof ZkError) || error instanceof ConnectionLossError) throw error;
      const cause = error.cause instanceof ZkError ? error.cause : error;
      // Another client has deleted the znode meanwhile.
      if (!(cause instanceof NoNodeError)) lose(gap, cause.reason);
    }
  });
  const more = losses.length - namedMax;
  return more > 1
    ? [...losses.slice(0, namedMax), `The same holds for ${grouped(more)} more znodes`]
    : losses;
}

interface Gap extends Counter {
  readonly steps: number;
}

/** @returns The counters that are too low, the smallest gap first. */
async function gapsOf(client: ZooKeeper, counters: readonly Counter[], signal: AbortSignal): Promise<Gap[]> {
  const gaps: Gap[] = [];
  await forEachPipelined(counters, walkRequestsMax, signal, async (counter) => {
    const stat = await client.exists(counter.path).catch((error: unknown) => {
      // It was there before, with an ACL of its own.
      if (error instanceof NoAuthError) return null;
      throw error;
    });
    // The server would delete an empty container that has had a child.
    if (stat === null || stat.ephemeralOwner !== 0n || (counter.isContainer && stat.numChildren === 0)) {
      return;
    }
    const steps = counter.sequence - sequenceOf(stat);
    if (steps > 0) gaps.push({ ...counter, steps });
  });
  return gaps.sort((one, other) => one.steps - other.steps);
}

async function advance(client: ZooKeeper, { path, steps }: Gap, signal: AbortSignal): Promise<void> {
  const child = childPath(path, stepName);
  // A step is two operations.
  const stepsPerMulti = Math.min(multiStepsMax, Math.ceil(multiBytesMax / (2 * Buffer.byteLength(child))));
  for (let left = steps; left > 0; left -= stepsPerMulti) {
    if (signal.aborted) throw interrupted();
    const multi = client.multi();
    for (let count = Math.min(left, stepsPerMulti); count > 0; count--) {
      multi.create(child, null).delete(child);
    }
    await multi.commit();
  }
}
