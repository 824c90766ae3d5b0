import type { ZkError } from "../client/errors.ts";
import type { Transaction, ZooKeeper } from "../client/zookeeper.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { trackRemainingWait, type WaitOptions } from "./_deadline.ts";
import { GuardedTransaction } from "./_held_lock.ts";
import { type Claim, LockDeadline } from "./_line.ts";
import { RecipeSession } from "./_session.ts";
import type { LockLostError } from "./errors.ts";
import { type CheckableLock, Lockable, type LockOptions, type Scope } from "./lock.ts";
import { Mutex } from "./mutex.ts";
import { throwIfProblem } from "./_arguments.ts";
import { findArrayProblem } from "../client/arguments.ts";

/**
 * The last round trip, which gets the token, has at least this long, in ms. Otherwise a lock that is won just
 * before `timeoutMs` would be given up, with an error that blames a healthy server.
 */
const tokenMsMin = 1_000;

/**
 * The mutexes of several paths as one lock: it holds all or none. It takes them in the order of their paths,
 * so that two such locks cannot block each other.
 *
 * @example
 * ```ts
 * await new MultiLock(zk, ["/accounts/7", "/accounts/9"]).run(() => transfer(7, 9));
 * ```
 */
export class MultiLock extends Lockable {
  readonly #mutexes: readonly Mutex[];

  constructor(zk: ZooKeeper, paths: readonly string[], options: LockOptions = {}) {
    throwIfProblem("lock", null, findArrayProblem(paths, "the second argument"));
    const sorted = [...new Set(paths)].sort();
    throwIfProblem("lock", null, sorted.length > 0 ? null : "at least one path is required");
    super(zk, sorted.join(" "), options);
    this.#mutexes = sorted.map((path) => new Mutex(zk, path, options));
  }

  protected override get claim(): Claim {
    return "exclusive";
  }

  /** Re-entry into an enclosing `run()` is checked by each mutex, not by the multi-lock. */
  protected override joinOuter(): null {
    return null;
  }

  protected override scopesOf(lock: CheckableLock): Scope[] {
    return super.scopesOf(lock, this.#mutexes.map(({ path }) => path));
  }

  protected override async take(options: WaitOptions, waits: boolean): Promise<CheckableLock | null> {
    const session = RecipeSession.of(this.zk);
    const rest = trackRemainingWait(session.clock, options);
    const locks: CheckableLock[] = [];
    try {
      for (const mutex of this.#mutexes) {
        const lock = await (waits ? mutex.acquire(rest()) : mutex.tryAcquire(rest()));
        if (lock === null) break;
        locks.push(lock as CheckableLock);
      }
      if (locks.length === this.#mutexes.length) {
        const { signal, timeoutMs = Infinity } = rest();
        using deadline = new LockDeadline(session, this.path, {
          signal,
          timeoutMs: Math.max(timeoutMs, tokenMsMin),
        });
        const token = await deadline.race(session.retryUntilAnswered(() => session.lease.confirm()));
        return new LockSet(this.zk, locks, token);
      }
    } catch (error) {
      for (const lock of locks) void lock.release();
      throw error;
    }
    for (const lock of locks) void lock.release();
    return null;
  }
}

/** Several held locks that act as one lock. */
class LockSet implements CheckableLock {
  readonly #zk: ZooKeeper;
  readonly #locks: readonly CheckableLock[];
  /**
   * The zxid of a txn after all locks were taken. The locks' own tokens will not do: they tell when each
   * znode joined its line, not when it got the lock, so an earlier holder of several locks could have a
   * higher one.
   */
  readonly token: Zxid;
  readonly signal: AbortSignal;

  constructor(zk: ZooKeeper, locks: readonly CheckableLock[], token: Zxid) {
    this.#zk = zk;
    this.#locks = locks;
    this.token = token;
    this.signal = AbortSignal.any(locks.map(({ signal }) => signal));
  }

  get path(): string {
    return this.#locks[0].path;
  }

  get held(): boolean {
    return this.#locks.every(({ held }) => held);
  }

  multi(): Transaction {
    const end = () => this.signal.aborted ? this.signal.reason as ZkError : null;
    return new GuardedTransaction(this.#zk.multi(), this.#locks.map(({ path }) => path), end);
  }

  async findLoss(signal?: AbortSignal): Promise<LockLostError | null> {
    const losses = await Promise.all(this.#locks.map((lock) => lock.findLoss(signal)));
    return losses.find((loss) => loss !== null) ?? null;
  }

  async release(): Promise<void> {
    await Promise.all(this.#locks.map((lock) => lock.release()));
  }

  [Symbol.asyncDispose](): Promise<void> {
    void this.release();
    return Promise.resolve();
  }
}
