import {
  ConnectionLossError,
  ifExists,
  ifMissing,
  makeBadArgumentsError,
  MultiError,
  NoNodeError,
} from "../client/errors.ts";
import { withoutStat } from "../client/internals.ts";
import type { DataInput, NodeContent } from "../client/types.ts";
import type { Transaction, ZooKeeper } from "../client/zookeeper.ts";
import { childPath } from "../protocol/path.ts";
import {
  type Deadline,
  type SignalOption,
  trackRemainingWait,
  type WaitOptions,
  withDeadline,
} from "./_deadline.ts";
import { Holding } from "./_held_lock.ts";
import { watchChildren } from "./_next_event.ts";
import { commitOnce } from "./_once.ts";
import { OwnNode } from "./_own_znode.ts";
import { type AclOption, Recipe } from "./_recipe.ts";
import { RecipeSession } from "./_session.ts";
import { isLostReply } from "./_session_lease.ts";
import { trackAttempts } from "./_write_attempts.ts";
import { NotHeldError, WaitTimeoutError } from "./errors.ts";
import { Mutex } from "./mutex.ts";
import { throwIfProblem } from "./_arguments.ts";
import { describeValue, findOptionsProblem } from "../client/arguments.ts";

/** A queue item that this client works on. Others get it only if it is released or the session ends. */
export interface QueueItem extends AsyncDisposable {
  readonly data: Uint8Array | null;
  /** The data as UTF-8 text; "" if there is none. */
  readonly text: string;
  readonly priority: number;
  /** Aborts when another client may get the item. */
  readonly signal: AbortSignal;
  /**
   * Removes the item from the queue.
   *
   * @throws {NotHeldError} The item was lost, so another client may process it again.
   * @throws {WaitTimeoutError} No server answered in time. The item may be removed.
   * @throws {SessionExpiredError} The session has ended. The item may or may not be removed.
   * @throws {ClientClosedError} The client was closed. The item may or may not be removed.
   */
  done(options?: WaitOptions): Promise<void>;
  /** Returns the item to the queue, unless `done()` was called. */
  release(): Promise<void>;
}

/** Time limit for the single attempt of a caller that does not wait, in ms. */
const firstLookMs = 1_000;

const priorityMax = 999;
const putOptionNames = {
  known: ["priority", "signal", "timeoutMs"],
  foreign: { prio: "priority", timeout: "timeoutMs" },
};
const entryName = /^entry-(\d{3})-(-?\d+)$/;

/**
 * A small queue. Items with low priority numbers come first. Each item is processed at least once: it returns
 * to the queue if its consumer did not finish it. Keep a queue below a few thousand items, since ZooKeeper
 * has them all in memory and lists them in one reply. Compatible with kazoo's `LockingQueue`.
 *
 * @example
 * ```ts
 * const queue = new Queue(zk, "/mails");
 * await queue.put("hello", { priority: 5 });
 * for await (const item of queue.items({ signal })) {
 *   await send(item.data);
 *   await item.done();
 * }
 * ```
 */
export class Queue extends Recipe {
  constructor(zk: ZooKeeper, path: string, options: AclOption = {}) {
    super("queue", { source: zk, path, options });
  }

  /**
   * Adds an item, exactly once even if the connection breaks.
   * @param options `priority` is 0 (first) to 999. Default: 100.
   * @throws {WaitTimeoutError} No server answered in time. With `mayHaveHappened`, the item may be queued.
   */
  async put(
    data: DataInput,
    options: WaitOptions & { readonly priority?: number | undefined } = {},
  ): Promise<void> {
    throwIfProblem("put", this.path, findOptionsProblem(options, putOptionNames));
    const { priority = 100 } = options;
    if (!Number.isInteger(priority) || priority < 0 || priority > priorityMax) {
      const given = describeValue(priority);
      const reason = `a priority must be a whole number from 0 to ${priorityMax}, not ${given}`;
      throw makeBadArgumentsError("put", this.path, reason);
    }
    const path = childPath(this.#entries, `entry-${String(priority).padStart(3, "0")}-`);
    const create = (transaction: Transaction) =>
      transaction.create(path, data, withoutStat({ sequential: true, acl: this.acl }));
    await this.within("put", options, async (session, deadline) => {
      for (;;) {
        try {
          return await commitOnce(session, deadline, this.path, create, this.acl);
        } catch (error) {
          if (!(error instanceof MultiError && error.cause instanceof NoNodeError)) throw error;
          await deadline.race(session.makeParent(this.#entries, this.acl, "persistent"));
        }
      }
    });
  }

  /**
   * Waits for an item.
   * @throws {WaitTimeoutError} If no item arrives within `timeoutMs`.
   */
  async take(options: WaitOptions = {}): Promise<QueueItem> {
    const session = RecipeSession.of(this.source);
    const rest = trackRemainingWait(session.clock, options);
    // `timeoutMs: 0` takes an item if there is one.
    const firstLook = options.timeoutMs === 0 ? { ...options, timeoutMs: firstLookMs } : options;
    const timeoutError = () =>
      new WaitTimeoutError("take", this.path, `no item arrived within ${options.timeoutMs} ms`);
    try {
      const item = await this.within(
        "take",
        firstLook,
        (_session, deadline) => this.#claim(session, deadline),
      );
      if (item !== null) return item;
      if (rest().timeoutMs === 0) throw timeoutError();
      // Waiting clients take turns watching the queue, so that a new item wakes only one of them.
      const line = new Mutex(this.source, childPath(this.path, "waiting"), { acl: this.acl });
      await using _turn = await line.acquire(rest());
      return await this.within("take", rest(), (_session, deadline) => this.#waitForItem(session, deadline));
    } catch (error) {
      const isTimeout = error instanceof WaitTimeoutError || error instanceof ConnectionLossError;
      throw isTimeout && session.zk.state === "connected" ? timeoutError() : error;
    }
  }

  /**
   * Yields one item after another, until `signal` aborts. An item that is not `done()` before the next one
   * returns to the queue.
   */
  async *items(
    options: SignalOption = {},
  ): AsyncGenerator<QueueItem, void, void> {
    for (;;) {
      await using item = await this.take(options);
      yield item;
    }
  }

  /**
   * @returns The number of items, including those that clients work on.
   * @throws {WaitTimeoutError}
   */
  size(options: WaitOptions = {}): Promise<number> {
    return this.within("size", options, async (session) => (await session.children(this.#entries)).length);
  }

  get #entries(): string {
    return childPath(this.path, "entries");
  }

  get #taken(): string {
    return childPath(this.path, "taken");
  }

  async #waitForItem(session: RecipeSession, deadline: Deadline): Promise<QueueItem> {
    const paths = [this.#entries, this.#taken];
    for (;;) {
      for (const path of paths) await deadline.race(session.makeParent(path, this.acl, "persistent"));
      const watches = await Promise.all(
        paths.map((path) => watchChildren(session, deadline, path).catch(ifMissing)),
      );
      try {
        const item = await this.#claim(session, deadline);
        if (item !== null) return item;
        // Wait until an item is added or returned.
        await Promise.race(watches.map((watched) => watched?.next()));
      } finally {
        for (const watched of watches) watched?.[Symbol.dispose]();
      }
    }
  }

  /** Claims the first free item. @throws If the deadline passes or is aborted. No item is claimed then. */
  async #claim(session: RecipeSession, deadline: Deadline): Promise<QueueItem | null> {
    const [entries, taken] = await Promise.all([
      session.children(this.#entries),
      session.children(this.#taken),
    ]);
    const claimed = new Set(taken);
    const free = entries.filter((name) => !claimed.has(name) && entryName.test(name)).sort(compareEntries);
    for (const name of free) {
      using claim = new OwnNode(session, this.#taken, {
        label: name,
        acl: this.acl,
        parentMode: "persistent",
      });
      if (await claim.create().catch(ifExists) === null) continue;
      const path = childPath(this.#entries, name);
      const entry = await session.read(path);
      // If the item is missing, another consumer has finished it meanwhile.
      if (entry === null) continue;
      await session.lease.ensureTimeLeft();
      deadline.check();
      return new ClaimedItem(session, claim.keep(), path, entry);
    }
    return null;
  }
}

class ClaimedItem implements QueueItem {
  readonly data: Uint8Array | null;
  readonly text: string;
  readonly priority: number;
  readonly #session: RecipeSession;
  readonly #claim: Holding;
  readonly #node: OwnNode;
  readonly #entry: string;
  #isDone = false;

  constructor(session: RecipeSession, claim: OwnNode, entry: string, { data, text }: NodeContent) {
    this.data = data;
    this.text = text;
    this.priority = Number(entryName.exec(claim.name)?.[1]);
    this.#session = session;
    this.#claim = new Holding(session, claim, {});
    this.#node = claim;
    this.#entry = entry;
  }

  get signal(): AbortSignal {
    return this.#claim.signal;
  }

  done(options: WaitOptions = {}): Promise<void> {
    if (this.#isDone) return Promise.resolve();
    return withDeadline(
      this.#session.clock,
      options,
      "done",
      this.#entry,
      (deadline) => this.#finish(deadline),
    );
  }

  release(): Promise<void> {
    return this.#isDone ? Promise.resolve() : this.#claim.release();
  }

  [Symbol.asyncDispose](): Promise<void> {
    void this.release();
    return Promise.resolve();
  }

  async #finish(deadline: Deadline): Promise<void> {
    const { zk } = this.#session;
    // Do not delete a lost claim: the next consumer's claim has the same path.
    if (this.#node.isGone) throw this.#makeLostError();
    this.#node.unwatch();
    deadline.isWriting = true;
    const track = trackAttempts();
    for (let wasLost = false;;) {
      try {
        await track(zk.multi().delete(this.#node.path).delete(this.#entry).commit());
        break;
      } catch (error) {
        if (isLostReply(error)) {
          wasLost = true;
          continue;
        }
        if (!(error instanceof MultiError && error.cause instanceof NoNodeError)) throw error;
        if (wasLost) break;
        void this.#claim.release();
        throw this.#makeLostError(error);
      }
    }
    this.#isDone = true;
    this.#node.wasRemoved();
    void this.#claim.release();
  }

  #makeLostError(cause?: unknown): Error {
    const reason = "the item was lost, so another client may process it again";
    return new NotHeldError(this.#entry, reason, cause);
  }
}

function compareEntries(one: string, other: string): number {
  const [, priority, number] = entryName.exec(one)!;
  const [, otherPriority, otherNumber] = entryName.exec(other)!;
  return Number(priority) - Number(otherPriority) || (Number(number) - Number(otherNumber)) | 0;
}
