import { lockContext } from "../client/async_context.ts";
import type { DataInput } from "../client/types.ts";
import type { Transaction, ZooKeeper } from "../client/zookeeper.ts";
import type { Acl } from "../protocol/acl.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { WaitOptions } from "./_deadline.ts";
import type { Claim, Layout } from "./_line.ts";
import { type LockLostError, SelfDeadlockError } from "./errors.ts";
import { checkRecipe, type OptionChecks, throwIfProblem } from "./_arguments.ts";
import {
  findAclTypeProblem,
  findBooleanProblem,
  findDataProblem,
  findFunctionProblem,
  findNumberProblem,
  makeChoiceCheck,
} from "../client/arguments.ts";

/**
 * A lock that this client holds. It can be lost, so check `signal` or `held` before work that only its holder
 * may do.
 */
export interface Lock extends AsyncDisposable {
  /** Path of the znode that holds the lock. */
  readonly path: string;
  /**
   * Fencing token, a zxid. Each later holder has a higher one, so a store that remembers the highest token
   * can refuse writes of earlier holders.
   */
  readonly token: Zxid;
  /** True if it is certain that nobody else has the lock now. Reads the clock at each call. */
  readonly held: boolean;
  /** Aborts when the lock is released or lost. A loss is signalled before another client can acquire it. */
  readonly signal: AbortSignal;
  /**
   * Begins a transaction that takes effect only if the lock is still held. Otherwise `commit()` throws a
   * `NotHeldError` and nothing is written.
   */
  multi(): Transaction;
  /**
   * Releases the lock. Never rejects, and may be called again. There is no need to wait for it: the server
   * executes later requests of this client after it.
   */
  release(): Promise<void>;
}

/** A lock as the recipes see it. */
export interface CheckableLock extends Lock {
  /**
   * Finds out whether the lock's znode was missing at the time of the call. Never rejects. If the lock is
   * `held`, the question is sent at once and never repeated, so a release may follow without waiting.
   *
   * @param signal Ends the wait for a server if the session may have expired. The lock then counts as lost.
   * @returns Null if nobody else can have had the lock, or if this client has released it or was closed.
   */
  findLoss(signal?: AbortSignal): Promise<LockLostError | null>;
}

/** Options for holding a lock. */
export interface HoldOptions {
  /**
   * Aborts `signal` this many ms before the lock may pass to somebody else. At most a fifth of the session
   * timeout. Default: 0.
   */
  readonly graceMs?: number | undefined;
  /**
   * Gives the lock up as soon as the connection is lost, as Curator recommends. Default: false, since the
   * session may live on.
   */
  readonly strict?: boolean | undefined;
}

/** Options of every lock. */
export interface LockOptions extends HoldOptions {
  /** Data of the lock's znode, to tell others who holds it. Default: none. */
  readonly data?: DataInput | undefined;
  /**
   * ACL of the lock's znode and of missing parents. Default: `openAcl`, which permits everything to
   * everybody.
   */
  readonly acl?: readonly Acl[] | undefined;
  /**
   * Which other libraries wait for this lock: Curator and go-zookeeper (`curator`, the default), or kazoo
   * (`kazoo`).
   */
  readonly layout?: Layout | undefined;
  /**
   * Lets calls within `run()` of the same lock share it. Default: false, and they fail with a
   * `SelfDeadlockError`, since they would wait for themselves.
   */
  readonly reentrant?: boolean | undefined;
}

const lockOptions: OptionChecks = {
  checks: {
    data: findDataProblem,
    acl: findAclTypeProblem,
    layout: makeChoiceCheck("curator", "kazoo"),
    graceMs: findNumberProblem,
    strict: findBooleanProblem,
    reentrant: findBooleanProblem,
  },
  foreign: { timeoutMs: "timeoutMs in acquire() or run()", timeout: "timeoutMs in acquire() or run()" },
};

/** A lock on one path. This object has no state: each `acquire()` returns a new {@linkcode Lock}. */
export abstract class Lockable {
  readonly path: string;
  protected readonly zk: ZooKeeper;
  protected readonly options: LockOptions;

  constructor(zk: ZooKeeper, path: string, options: LockOptions) {
    checkRecipe("lock", { source: zk, path, options }, lockOptions);
    this.zk = zk;
    this.path = path;
    this.options = options;
  }

  /**
   * Waits for the lock.
   *
   * @throws {LockTimeoutError} Others had it during all of `timeoutMs`.
   * @throws {ConnectionLossError} No server answered within `timeoutMs`.
   * @throws {SelfDeadlockError} Called within `run()` of this lock, which is not `reentrant`.
   * @throws {ZkError} The session has ended, or the server refused.
   */
  async acquire(options: WaitOptions = {}): Promise<Lock> {
    return this.joinOuter() ?? await this.take(options, true) as Lock;
  }

  /**
   * Takes the lock if it is free.
   *
   * @returns Null if somebody has it.
   * @throws {ConnectionLossError} No server answered within `timeoutMs`.
   */
  async tryAcquire(options: WaitOptions = {}): Promise<Lock | null> {
    return this.joinOuter() ?? await this.take(options, false);
  }

  /**
   * Waits for the lock, calls `work`, and releases the lock when `work` has ended.
   *
   * @returns What `work` returns.
   * @throws {LockLostError} The lock was lost, and `work` did not watch for that: it has not used `signal`,
   *   `multi()` or `release()`, nor seen that `held` is false. `work` has ended, so
   *   `mayHaveHappened` is true.
   */
  async run<T>(work: (lock: Lock) => T | Promise<T>, options: WaitOptions = {}): Promise<T> {
    throwIfProblem("lock", this.path, findFunctionProblem(work, "what run() takes"));
    const lock = await this.acquire(options) as CheckableLock;
    try {
      const handle = noteWatching(lock);
      const result = await runInScope(this.scopesOf(lock), () => work(handle.lock));
      if (handle.isWatched) return result;
      const loss = lock.findLoss(options.signal);
      // The next holder need not wait for the answer.
      if (lock.held) void lock.release();
      const error = await loss;
      if (error !== null) throw Object.assign(error, { mayHaveHappened: true });
      return result;
    } finally {
      void lock.release();
    }
  }

  /** Whether the lock is shared with others on the same path. */
  protected abstract get claim(): Claim;
  /**
   * Acquires the lock.
   * @returns Null if the lock is not free and `waits` is false.
   */
  protected abstract take(options: WaitOptions, waits: boolean): Promise<CheckableLock | null>;

  /**
   * @returns The locks that this call of `run()` holds. A lock that it shares with an enclosing call is not
   *   among them: it is released when that call ends, even if this one goes on.
   */
  protected scopesOf(lock: CheckableLock, paths: readonly string[] = [this.path]): Scope[] {
    const { zk, claim } = this;
    return paths.filter((path) => findEnclosingScopes(zk, path).length === 0)
      .map((path) => ({ zk, path, claim, lock }));
  }

  /** @returns A handle on the outer lock if the caller runs within its `run()`; otherwise null. */
  protected joinOuter(): CheckableLock | null {
    const [scope] = findEnclosingScopes(this.zk, this.path);
    return scope === undefined ? null : this.join(scope);
  }

  protected join({ claim, lock }: Scope): CheckableLock {
    if (this.options.reentrant !== true) {
      const reason =
        "acquiring this lock inside its own run() would deadlock; pass the held lock along, or set reentrant";
      throw new SelfDeadlockError("lock", this.path, reason);
    }
    if (this.claim === "exclusive" && claim === "shared") {
      const reason =
        "acquiring the write lock inside the read lock's run() would deadlock; acquire the write lock first";
      throw new SelfDeadlockError("lock", this.path, reason);
    }
    // Only the outer call releases the lock.
    const shared = wrapLock(lock, { release: () => Promise.resolve() });
    return Object.assign(shared, { findLoss: (signal?: AbortSignal) => lock.findLoss(signal) });
  }
}

/**
 * As with an `error` event in Node, a loss is thrown only if nobody watches for it.
 *
 * @returns The lock to give to `work`, and whether `work` has used a member that tells of a loss or guards
 *   against one.
 */
function noteWatching(lock: Lock): { readonly lock: Lock; readonly isWatched: boolean } {
  const watch = () => {
    handle.isWatched = true;
    return lock;
  };
  const handle = {
    isWatched: false,
    lock: {
      path: lock.path,
      token: lock.token,
      get held() {
        const { held } = lock;
        if (!held) watch();
        return held;
      },
      get signal() {
        return watch().signal;
      },
      multi: () => watch().multi(),
      release: () => watch().release(),
      [Symbol.asyncDispose]: () => watch()[Symbol.asyncDispose](),
    },
  };
  // `JSON.stringify` would read `signal`, and printing the lock is no watching.
  Object.defineProperty(handle.lock, "toJSON", {
    value: () => ({ path: lock.path, token: lock.token, held: lock.held }),
  });
  return handle;
}

/** Wraps `lock`, replacing its `signal` or its `release`. */
export function wrapLock(lock: Lock, { signal, release }: Partial<Pick<Lock, "signal" | "release">>): Lock {
  const end = release ?? (() => lock.release());
  return {
    path: lock.path,
    token: lock.token,
    get held() {
      return lock.held;
    },
    get signal() {
      return signal ?? lock.signal;
    },
    multi: () => lock.multi(),
    release: end,
    [Symbol.asyncDispose]: () => Promise.resolve(void end()),
  };
}

/**
 * Takes a lock and calls `work`, again and again until `work` ends while the lock is still held.
 *
 * @param signal Aborts the signal of the lock that `work` gets, too.
 * @throws The error of `work`, if it still had the lock. @throws The reason of `signal`.
 */
export async function retryUnderLock<T>(
  take: () => Promise<Lock>,
  work: (lock: Lock) => T | Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  for (;;) {
    const lock = await take();
    const isHeld = () => lock.held && signal?.aborted !== true;
    try {
      const both = signal && AbortSignal.any([lock.signal, signal]);
      const result = await work(both === undefined ? lock : wrapLock(lock, { signal: both }));
      if (isHeld()) return result;
    } catch (error) {
      if (isHeld()) throw error;
    } finally {
      void lock.release();
    }
    signal?.throwIfAborted();
  }
}

/** A lock held by a call of `run()` that has not ended. */
export interface Scope {
  readonly zk: ZooKeeper;
  readonly path: string;
  readonly claim: Claim;
  readonly lock: CheckableLock;
}

/**
 * One call of `run()`. The async context is the list of the calls around the code, innermost first.
 *
 * Timers and promises that begin within a call keep its context, also after the call has ended. So a call
 * that ends lets go of its locks, and a new list leaves out the calls that have ended. Otherwise a job that
 * schedules its next run would keep all earlier runs in memory.
 */
interface Run {
  /** Empty once the call has ended. */
  scopes: readonly Scope[];
}

function listEnclosingRuns(): readonly Run[] {
  return lockContext?.getStore() as readonly Run[] | undefined ?? [];
}

/** Calls `work`. Until it ends, these locks count as held in its async context. */
async function runInScope<T>(scopes: readonly Scope[], work: () => T | Promise<T>): Promise<T> {
  if (lockContext === null) return await work();
  const run: Run = { scopes };
  try {
    return await lockContext.run(
      [run, ...listEnclosingRuns().filter(({ scopes }) => scopes.length > 0)],
      work,
    );
  } finally {
    run.scopes = [];
  }
}

/** @returns The locks on this path that enclosing calls of `run()` hold, innermost first. */
export function findEnclosingScopes(zk: ZooKeeper, path: string): Scope[] {
  return listEnclosingRuns().flatMap(({ scopes }) =>
    scopes.filter((scope) => scope.zk === zk && scope.path === path)
  );
}
