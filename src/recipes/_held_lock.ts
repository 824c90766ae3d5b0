import { runOutsideLocks } from "../client/async_context.ts";
import {
  makeBadArgumentsError,
  MultiError,
  NoAuthError,
  NoNodeError,
  type ZkError,
} from "../client/errors.ts";
import type { CreateOptions, DataInput, TransactionResult } from "../client/types.ts";
import type { Transaction } from "../client/zookeeper.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { Deadline } from "./_deadline.ts";
import type { OwnNode } from "./_own_znode.ts";
import type { RecipeSession } from "./_session.ts";
import { findEndReason, restShare, type SessionLeaseHost } from "./_session_lease.ts";
import { LockLostError, type LossReason, NotHeldError } from "./errors.ts";
import type { CheckableLock, HoldOptions } from "./lock.ts";

/** Longest wait for a server, in ms, if the check of a lock need not or may not wait out an outage. */
const reconnectMs = 1_000;

/**
 * A lock that is held by one znode. It ends when the znode is deleted, or when the session may have expired.
 */
export class Holding implements CheckableLock, SessionLeaseHost {
  readonly graceMs: number;
  readonly strict: boolean;
  readonly token: Zxid;
  readonly #session: RecipeSession;
  readonly #node: OwnNode;
  #controller: AbortController | null = null;
  /** Why the lock ended; null while it is held. */
  #why: LossReason | "released" | null = null;
  /** True after {@linkcode release}, also if the lock was lost before. */
  #isReleased = false;

  /**
   * @param node The znode that holds the lock now.
   * @param token Token of the lock before `node` took it over.
   */
  constructor(
    session: RecipeSession,
    node: OwnNode,
    { graceMs = 0, strict = false }: HoldOptions,
    token: Zxid = node.czxid,
  ) {
    this.token = token;
    this.graceMs = graceMs;
    this.strict = strict;
    this.#session = session;
    this.#node = node;
    session.lease.add(this);
    node.watch(() => this.onLeaseEnd("deleted"));
  }

  get path(): string {
    return this.#node.path;
  }

  get held(): boolean {
    return this.#why === null && this.#session.clock.monotonicMs() < this.#session.lease.endMs;
  }

  get signal(): AbortSignal {
    if (this.#controller === null) {
      this.#controller = new AbortController();
      if (this.#why !== null) this.#controller.abort(this.#findNotHeldError());
      else this.#node.watchNow();
    }
    return this.#controller.signal;
  }

  multi(): Transaction {
    const onGone = () => this.onLeaseEnd("deleted");
    return new GuardedTransaction(
      this.#session.zk.multi(),
      [this.path],
      () => this.#findNotHeldError(),
      onGone,
    );
  }

  async findLoss(signal?: AbortSignal): Promise<LockLostError | null> {
    const why = await this.#findLossReason(signal);
    return why === null || why === "closed" ? null : new LockLostError(this.path, why);
  }

  async #findLossReason(signal: AbortSignal | undefined): Promise<LossReason | null> {
    const { zk, clock, lease } = this.#session;
    if (this.#isReleased) return null;
    if (this.#node.isGone) return "deleted";
    if (this.#why !== null && this.#why !== "released" && this.#why !== "disconnected") return this.#why;
    if (clock.monotonicMs() < lease.endMs) return await this.#findLossWithinLease(lease.endMs);
    try {
      // The signal may have been a limit for acquiring the lock, and have aborted long ago.
      const limit = signal?.aborted ? { timeoutMs: reconnectMs } : { signal };
      using deadline = new Deadline(clock, limit, "lock", this.path);
      return await deadline.race(this.#session.retryUntilAnswered(() => this.#askServer()));
    } catch (error) {
      // A server refuses `exists` only for a znode that exists.
      if (error instanceof NoAuthError) return null;
      return findEndReason(zk) ?? "disconnected";
    }
  }

  /**
   * The session cannot have timed out. Another client may have deleted the znode, or an operator may have
   * ended the session. That is worth one request or a reconnect, but not waiting for the end of an outage.
   */
  async #findLossWithinLease(leaseEndMs: number): Promise<LossReason | null> {
    const { zk, clock } = this.#session;
    const answer = zk.state === "connected" ? await this.#askServer().catch(() => undefined) : undefined;
    if (answer !== undefined) return answer;
    const waitMs = Math.min(reconnectMs, leaseEndMs - clock.monotonicMs());
    if (waitMs <= 0) return null;
    await zk.connected(waitMs).catch(() => {});
    return zk.state === "expired" ? "expired" : null;
  }

  async #askServer(): Promise<"deleted" | null> {
    const { zk } = this.#session;
    if (this.#isReleased) return null;
    const [, stat] = await Promise.all([zk.sync(this.path), zk.exists(this.path)]);
    return stat?.czxid === this.#node.czxid ? null : "deleted";
  }

  release(): Promise<void> {
    this.#isReleased = true;
    this.#finish("released");
    return this.#node.remove();
  }

  [Symbol.asyncDispose](): Promise<void> {
    void this.release();
    return Promise.resolve();
  }

  onLeaseEnd(why: LossReason): void {
    this.#finish(why);
  }

  #finish(why: LossReason | "released"): void {
    if (this.#why !== null) return;
    this.#why = why;
    this.#session.lease.delete(this);
    runOutsideLocks(() => this.#controller?.abort(this.#findNotHeldError()));
  }

  /**
   * @returns Why the lock is no longer held; null if it is. The error is created on demand, since most locks
   *   are just released.
   */
  #findNotHeldError(): ZkError | null {
    if (this.#why === null) return null;
    return this.#why === "released"
      ? new NotHeldError(this.path, "it was released")
      : new LockLostError(this.path, this.#why);
  }
}

/** @throws {BadArgumentsError} If an option is invalid. */
export function checkHoldOptions({ zk }: RecipeSession, path: string, { graceMs = 0 }: HoldOptions): void {
  const graceMsMax = zk.sessionTimeoutMs * restShare;
  if (graceMs >= 0 && graceMs <= graceMsMax) return;
  const reason = `graceMs must be 0 to ${Math.floor(graceMsMax)}, ` +
    `a fifth of the session timeout, not ${graceMs}`;
  throw makeBadArgumentsError("lock", path, reason);
}

/**
 * A transaction under a lock. It first checks that the lock's znode exists, so it writes nothing if the lock
 * was lost.
 */
export class GuardedTransaction implements Transaction {
  readonly #transaction: Transaction;
  readonly #guards: readonly string[];
  readonly #end: () => ZkError | null;
  readonly #onGone: () => void;

  /**
   * @param guards Paths of the locks' znodes.
   * @param end Returns why the locks are no longer held, or null. With a reason the transaction is not sent.
   * @param onGone Called if the server has no such znode any more.
   */
  constructor(
    transaction: Transaction,
    guards: readonly string[],
    end: () => ZkError | null,
    onGone: () => void = () => {},
  ) {
    for (const path of guards) transaction.check(path, -1);
    this.#transaction = transaction;
    this.#guards = guards;
    this.#end = end;
    this.#onGone = onGone;
  }

  get size(): number {
    return this.#transaction.size - this.#guards.length;
  }

  check(path: string, version: number): this {
    this.#transaction.check(path, version);
    return this;
  }

  create(path: string, data?: DataInput, options?: CreateOptions): this {
    this.#transaction.create(path, data, options);
    return this;
  }

  setData(path: string, data: DataInput, version?: number): this {
    this.#transaction.setData(path, data, version);
    return this;
  }

  delete(path: string, version?: number): this {
    this.#transaction.delete(path, version);
    return this;
  }

  async commit(): Promise<TransactionResult[]> {
    const end = this.#end();
    if (end !== null) throw new NotHeldError(this.#guards[0], `${end.reason}; nothing was written`, end);
    const count = this.#guards.length;
    try {
      return (await this.#transaction.commit()).slice(count);
    } catch (error) {
      if (!(error instanceof MultiError)) throw error;
      const { index, codes, cause } = error;
      if (index < count && cause instanceof NoNodeError) {
        this.#onGone();
        throw new NotHeldError(this.#guards[index], "its znode was deleted, so nothing was written", error);
      }
      throw new MultiError(index - count, codes.slice(count), {
        op: cause.op ?? "multi",
        path: cause.path ?? "/",
      });
    }
  }
}
