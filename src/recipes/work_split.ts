import { runOutsideLocks } from "../client/async_context.ts";
import { clientClosedCode, ClientClosedError } from "../client/errors.ts";
import type { ZooKeeper } from "../client/zookeeper.ts";
import { childPath } from "../protocol/path.ts";
import { assignItems } from "./_assignment.ts";
import { onAbort, type SignalOption } from "./_deadline.ts";
import { type AclOption, Recipe } from "./_recipe.ts";
import { RecipeSession } from "./_session.ts";
import type { LockLostError } from "./errors.ts";
import { Group } from "./group.ts";
import { type Lock, retryUnderLock } from "./lock.ts";
import { Mutex } from "./mutex.ts";
import { throwIfProblem } from "./_arguments.ts";
import { findArrayProblem, findFunctionProblem } from "../client/arguments.ts";

/** Options of {@linkcode WorkSplit.run}. */
export interface WorkSplitOptions extends SignalOption {
  /** This member's name in the group. Default: a UUID. */
  readonly id?: string | undefined;
}

/**
 * Splits a list of items evenly among the members of a group. One member at a time works on an item. When
 * members come or go, few items move. All members must pass the same list.
 *
 * @example
 * ```ts
 * const split = new WorkSplit(zk, "/shards", ["a", "b", "c", "d"]);
 * await split.run(async (shard, { signal }) => {
 *   while (!signal.aborted) await process(shard, signal);
 * }, { signal });
 * ```
 */
export class WorkSplit extends Recipe {
  readonly items: readonly string[];

  constructor(zk: ZooKeeper, path: string, items: readonly string[], options: AclOption = {}) {
    super("split", { source: zk, path, options });
    throwIfProblem("split", path, findArrayProblem(items, "items"));
    this.items = items;
  }

  /**
   * Takes part until `signal` aborts. Calls `work` for each item of this member, while it holds the item's
   * lock. When the item moves to another member, `lock.signal` aborts; the other member begins when `work`
   * has ended.
   *
   * @throws The error of `work`, if it still had its item.
   * @throws The reason of `signal`.
   * @throws {LockLostError} Another member has joined under this `id`.
   * @throws {ZkError} The session has ended.
   */
  async run(
    work: (item: string, lock: Lock) => void | Promise<void>,
    options: WorkSplitOptions = {},
  ): Promise<never> {
    throwIfProblem("split", this.path, findFunctionProblem(work, "what run() takes"));
    const id = options.id ?? RecipeSession.of(this.source).uuid();
    const failed = new AbortController();
    const signal = options.signal === undefined
      ? failed.signal
      : AbortSignal.any([failed.signal, options.signal]);
    const group = new Group(this.source, childPath(this.path, "members"), { acl: this.acl });
    const running = new Map<string, { readonly stop: AbortController; readonly ended: Promise<void> }>();
    const membership = await group.join(id, { signal });
    onAbort(membership.signal, () => {
      // If the session has ended, follow() throws.
      const lost: LockLostError = membership.signal.reason;
      if (lost.why === "deleted") failed.abort(lost);
    });
    try {
      for await (const members of group.follow({ signal })) {
        const own = new Set(assignItems(members.map((member) => member.id), this.items).get(id));
        for (const [item, { stop }] of running) {
          if (!own.has(item)) runOutsideLocks(() => stop.abort(movedOn));
        }
        for (const item of own) {
          const before = running.get(item);
          if (before?.stop.signal.aborted === false) continue;
          const stop = new AbortController();
          const ended = (before?.ended ?? Promise.resolve()).then(() => this.#workOn(item, work, stop.signal))
            .catch((error: unknown) => failed.abort(error));
          running.set(item, { stop, ended });
        }
      }
      const reason = "the client was closed";
      throw signal.reason ??
        new ClientClosedError(clientClosedCode, { op: "split", path: this.path, reason });
    } finally {
      for (const { stop } of running.values()) runOutsideLocks(() => stop.abort(signal.reason ?? movedOn));
      await Promise.all([...running.values()].map(({ ended }) => ended));
      void membership.leave();
    }
  }

  /** Works on an item until it is done or moves to another member. Begins again if the lock was lost. */
  async #workOn(
    item: string,
    work: (item: string, lock: Lock) => void | Promise<void>,
    stop: AbortSignal,
  ): Promise<void> {
    const path = childPath(childPath(this.path, "items"), encodeURIComponent(item));
    const take = () => new Mutex(this.source, path, { acl: this.acl }).acquire({ signal: stop });
    try {
      await retryUnderLock(take, (lock) => work(item, lock), stop);
    } catch (error) {
      if (!stop.aborted) throw error;
    }
  }
}

const movedOn = new Error("the item was reassigned to another member");
