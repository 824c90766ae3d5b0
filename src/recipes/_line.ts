/**
 * The line of clients that wait for a lock. Locks of Zoon, Curator, kazoo and go-zookeeper on one path wait
 * for each other.
 *
 * Each participant creates a sequential znode below the lock's path. Its number, which the parent's counter
 * gives, is the place in the line. The text before the number differs between the libraries, and tells
 * whether the participant shares the lock with others.
 *
 * - A free lock costs one round trip: the client creates its znode and lists the others at the same time.
 * - A handover costs one, too: the holder's delete, which fires the next participant's watch. That
 *   participant already knows that it is next: it also watched the znode two places ahead, and listed the
 *   line again when that znode was deleted.
 */
import { ConnectionLossError } from "../client/errors.ts";
import { childPath } from "../protocol/path.ts";
import { Deadline, type WaitOptions } from "./_deadline.ts";
import { waitForChange, watchData, type Watched } from "./_next_event.ts";
import { type NodeLabel, OwnNode, type OwnNodeOptions } from "./_own_znode.ts";
import type { EndingNode, RecipeSession } from "./_session.ts";
import { LockTimeoutError } from "./errors.ts";

/** Whether a participant holds the lock alone, or together with others that share it. */
export type Claim = "exclusive" | "shared";

/** A participant, from the name of its znode. */
export interface Place {
  readonly name: string;
  readonly number: number;
  readonly claim: Claim;
}

/**
 * How the znodes of a lock are named. Curator and go-zookeeper wait for znodes of layout `curator`, kazoo for
 * those of `kazoo`. Zoon waits for all of them, with either layout.
 */
export type Layout = "curator" | "kazoo";

/** The kind of lock that a participant is queued for. */
export type LineRole = "lock" | "latch" | "read" | "write";

const labels: Readonly<Record<Layout, Readonly<Record<LineRole, NodeLabel>>>> = {
  curator: {
    lock: { prefix: "_c_", suffix: "-lock-", hyphens: true },
    latch: { prefix: "_c_", suffix: "-latch-", hyphens: true },
    read: { prefix: "_c_", suffix: "-__READ__", hyphens: true },
    write: { prefix: "_c_", suffix: "-__WRIT__", hyphens: true },
  },
  kazoo: {
    lock: { prefix: "", suffix: "__lock__", hyphens: false },
    latch: { prefix: "", suffix: "__lock__", hyphens: false },
    read: { prefix: "", suffix: "__rlock__", hyphens: false },
    write: { prefix: "", suffix: "__lock__", hyphens: false },
  },
};

/** @returns The prefix and suffix of a participant's znode name. */
export function getNodeLabel(layout: Layout, role: LineRole): NodeLabel {
  return labels[layout][role];
}

/**
 * Matches the end of a participant's name. Sequence numbers are padded to ten characters, including any minus
 * sign.
 */
const placeName = /(lock-|latch-|__lock__|__WRIT__|__READ__|__rlock__)(\d{10}|-\d{9,10})$/;
/** Length of the longest match of `placeName`. Skipping the UUID makes the search several times faster. */
const placeNameMax = 20;

/** @returns The participant with this znode name; null if the name is not a participant's. */
export function parseParticipant(name: string): Place | null {
  const match = placeName.exec(name.slice(-placeNameMax));
  if (match === null) return null;
  const isShared = match[1] === "__READ__" || match[1] === "__rlock__";
  return { name, number: Number(match[2]), claim: isShared ? "shared" : "exclusive" };
}

/**
 * @returns The digits at the end of a write lock's name; null for other names. Mutexes of kazoo have the same
 *   names.
 */
export function parseWriterSequence(name: string): string | null {
  return /(?:__WRIT__|__lock__)(\d{10}|-\d{9,10})$/.exec(name)?.[1] ?? null;
}

/** @returns True for a mutex, whose holder has the lock exclusively until its znode is deleted. */
function isMutex(name: string): boolean {
  return parseParticipant(name)?.claim === "exclusive" && parseWriterSequence(name) === null;
}

/** The participants ahead in the line that a participant must wait for. */
export interface Before {
  readonly count: number;
  /** Name of the nearest participant ahead; null if there is none. */
  readonly last: string | null;
  /** Name of the second nearest participant ahead; null if there is none. */
  readonly secondLast: string | null;
}

/**
 * An exclusive participant waits for everyone ahead of it. A shared one waits only for the exclusive ones
 * ahead.
 *
 * @returns Null if `own` is not among the names.
 */
export function findBlockersAhead(names: readonly string[], own: string): Before | null {
  const me = names.includes(own) ? parseParticipant(own) : null;
  if (me === null) return null;
  let count = 0;
  let last: Place | null = null;
  let secondLast: Place | null = null;
  for (const name of names) {
    const place = name === own ? null : parseParticipant(name);
    if (place === null || me.claim === "shared" && place.claim === "shared") continue;
    if (compare(place, me) >= 0) continue;
    count++;
    if (last === null || compare(place, last) > 0) [secondLast, last] = [last, place];
    else if (secondLast === null || compare(place, secondLast) > 0) secondLast = place;
  }
  return { count, last: last?.name ?? null, secondLast: secondLast?.name ?? null };
}

/** @returns All participants, in their order. */
export function parseLine(names: readonly string[]): Place[] {
  return names.map(parseParticipant).filter((place) => place !== null).sort(compare);
}

/** @returns True if a new participant with this claim would not have to wait. */
export function isFree(names: readonly string[], claim: Claim): boolean {
  return names.map(parseParticipant).every((place) =>
    place === null || (claim === "shared" && place.claim === "shared")
  );
}

/**
 * Compares by number. Negative numbers come last: Apache gives them after 2147483647. When a write lock
 * becomes a read lock, both have the same number for a moment; the write lock is first.
 */
function compare(one: Place, other: Place): number {
  const distance = (one.number >>> 0) - (other.number >>> 0);
  if (distance !== 0 || one.claim === other.claim) return distance;
  return one.claim === "exclusive" ? -1 : 1;
}

/**
 * After a wait has timed out, the client looks up the holder for the error message. This limits that, in ms.
 */
const holderMsMax = 200;

/** The deadline of a client that waits for a lock. Its error says who is ahead in the line. */
export class LockDeadline extends Deadline {
  readonly #session: RecipeSession;
  /** Number of participants ahead of this one when the line was last read; 0 before the first read. */
  ahead = 0;

  constructor(session: RecipeSession, path: string, options: WaitOptions) {
    super(session.clock, options, "lock", path);
    this.#session = session;
  }

  protected override onTimeout(timeoutMs: number): void {
    const session = this.#session;
    if (this.ahead === 0 || session.zk.state !== "connected") {
      const reason = `no server answered within ${timeoutMs} ms`;
      return this.end(new ConnectionLossError(false, { op: this.op, path: this.path, reason }));
    }
    const end = (holder: string | null) =>
      this.end(new LockTimeoutError(this.op, this.path, timeoutMs, this.ahead, holder));
    const timer = session.clock.setTimer(holderMsMax, () => end(null));
    this.#readHolder().then(end, () => end(null)).finally(() => timer.cancel());
  }

  async #readHolder(): Promise<string | null> {
    const [holder] = parseLine(await this.#session.children(this.path));
    if (holder === undefined) return null;
    const { text } = await this.#session.zk.getData(childPath(this.path, holder.name));
    return text === "" ? null : text;
  }
}

/** The waiting line for a lock, a semaphore or an election: the participants' znodes below one parent. */
export interface Line {
  readonly session: RecipeSession;
  readonly parent: string;
  readonly claim: Claim;
  readonly node: OwnNodeOptions;
}

/**
 * Takes the lock. With `waits: false` it takes only a free lock, and lists the line before it creates a
 * znode. Otherwise the znodes of clients that only try would make a free lock look taken.
 *
 * @returns The znode that holds the lock; null if it is not free, and the caller does not wait.
 * @throws {ZkError} @throws The reason of the deadline.
 */
export async function acquireInLine(
  line: Line,
  deadline: LockDeadline,
  waits: boolean,
): Promise<OwnNode | null> {
  const { session, parent, claim } = line;
  if (!waits && !isFree(await deadline.race(session.syncAndListChildren(parent)), claim)) return null;
  for (;;) {
    deadline.check();
    using node = new OwnNode(session, parent, line.node);
    const names = await deadline.race(node.create());
    const isFirst = findBlockersAhead(names, node.name)?.count === 0;
    if (isFirst || waits && await waitUntilFirst(line, node, names, deadline)) {
      // During a long wait the session may have expired without the client knowing it yet.
      await deadline.race(session.lease.ensureTimeLeft());
      node.hadTurn = true;
      return node.keep();
    }
    if (!waits) return null;
  }
}

/** A pending watch on a participant. Resolves to null if the participant's znode is missing. */
type Watching = Promise<Watched<unknown> | null>;

/** Waits until `node` is the first in the line. @returns False if it was deleted. */
async function waitUntilFirst(
  { session, parent }: Line,
  node: OwnNode,
  names: string[],
  deadline: LockDeadline,
): Promise<boolean> {
  const { lease } = session;
  const watch = (name: string): Watching => watchData(session, deadline, childPath(parent, name));
  let last: { readonly name: string; readonly watching: Watching } | null = null;
  using _kept = lease.keep();
  node.watch(() => {});
  try {
    for (;;) {
      const before = findBlockersAhead(names, node.name);
      if (before === null) return false;
      const { count, last: name, secondLast } = before;
      if (name === null) return true;
      deadline.ahead = count;
      if (last !== null && last.name !== name) {
        disposeWatch(last.watching);
        last = null;
      }
      const own = session.ownNodes.get(childPath(parent, name));
      if (own !== undefined) {
        await waitUntilOwnNodeReleased(own, session, deadline);
        if (node.isGone) return false;
        if (own.hadTurn && isMutex(name)) return true;
      } else if (secondLast !== null) {
        await waitForChange(await watch(secondLast));
        last ??= { name, watching: watch(name) };
      } else {
        const { lossCount } = lease;
        const isDeleted = await waitForChange(await (last?.watching ?? watch(name)));
        last = null;
        if (node.isGone) return false;
        // List again after a write lock, which may have become a read lock, and after a lost connection,
        // which may have hidden events.
        if (isDeleted && parseWriterSequence(name) === null && lease.lossCount === lossCount) return true;
      }
      names = await deadline.race(session.children(parent));
    }
  } finally {
    if (last !== null) disposeWatch(last.watching);
  }
}

/** Waits until this client releases its other znode in the line, or until the session ends. */
async function waitUntilOwnNodeReleased(
  own: EndingNode,
  { lease }: RecipeSession,
  deadline: Deadline,
): Promise<void> {
  const { promise: over, resolve: wake } = Promise.withResolvers<void>();
  using _listening = own.onOver(wake);
  using _kept = lease.keep(wake);
  await deadline.race(over);
}

function disposeWatch(watching: Watching): void {
  watching.then((watched) => watched?.[Symbol.dispose](), () => {});
}
