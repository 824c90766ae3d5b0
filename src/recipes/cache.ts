/**
 * How a cache stays up to date: it has one persistent recursive watch on the subtree. An event only says that
 * a znode has changed, so the cache reads that znode. Events and replies come in the order in which the
 * server sent them, so a reply is never older than what is cached.
 *
 * Persistent watches do not report changes during a lost connection. So the cache reads the whole subtree
 * again each time a server serves the session. A znode that was deleted and created in between has another
 * czxid.
 *
 * A znode that the client may not read is left out, and read again from time to time. Servers send no events
 * for such a znode, so the cache also checks its root and the root's list of children every few seconds.
 */
import type { Timer } from "../base/clock.ts";
import { Deque } from "../base/deque.ts";
import {
  clientClosedCode,
  ClientClosedError,
  NoAuthError,
  NoNodeError,
  SessionExpiredError,
  SessionMovedError,
  ThrottledOpError,
  type ZkError,
} from "../client/errors.ts";
import type { ClientState, NodeContent, StateChange, WatchEvent } from "../client/types.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import { childPath, nodeName, parentPath } from "../protocol/path.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { type SignalOption, type WaitOptions, withDeadline } from "./_deadline.ts";
import { Readers } from "./_inbox.ts";
import { busyPauseMs, checkMs, type RecipeSession } from "./_session.ts";
import { isLostReply } from "./_session_lease.ts";
import { RecipeStatus } from "./_status.ts";
import { hasNextSession, retryAcrossSessions, sessionOf, type SessionSource } from "./sessions.ts";
import { checkRecipe } from "./_arguments.ts";

/**
 * A change of a {@linkcode Cache}. Changes of one znode that come faster than they are read are reported as
 * one.
 */
export interface CacheChange {
  readonly type: "created" | "changed" | "deleted";
  readonly path: string;
  /** The znode after the change; null if it was deleted. */
  readonly node: NodeContent | null;
  /** The znode before the change; null if it was created. */
  readonly before: NodeContent | null;
}

/** Maximum number of reads in flight. */
const readsMax = 500;
/** A retry is delayed by this many ms per read that it needs, so that retries cannot overload a server. */
const retryMsPerRead = 10;

/**
 * A copy of a subtree in memory, kept up to date. Znodes that the client may not read are left out.
 *
 * @example
 * ```ts
 * const cache = await Cache.open(zk, "/config");
 * cache.get("/config/db")?.data;
 * for await (const { type, path } of cache.changes()) console.log(type, path);
 * ```
 */
export class Cache implements AsyncDisposable {
  readonly path: string;
  readonly #source: SessionSource;
  readonly #status: RecipeStatus;
  #session: RecipeSession;
  readonly #nodes = new Map<string, NodeContent>();
  /** Names of the cached children of each path, even if the znode at that path itself is not read yet. */
  readonly #children = new Map<string, Set<string>>();
  readonly #readers = new Readers<string, CacheChange>(mergeChanges);
  /** Znodes to read; true if their children are to be read, too. */
  readonly #toRead = new Map<string, boolean>();
  /**
   * The znodes of `#toRead` that are not being read, oldest first. The map itself is no queue: each new loop
   * over it first passes all deleted entries, so the time for a subtree would grow with its size squared.
   */
  #queue = new Deque<string>();
  readonly #reading = new Set<string>();
  /** Znodes whose last read a server refused. */
  readonly #refused = new Map<string, ZkError>();
  /** Why a server refused the watch; null if none did. */
  #watchError: ZkError | null = null;
  /** The newest read error. It is reported once all reads have finished. */
  #newRefusal: ZkError | null = null;
  /** The root's `pzxid` when its children were last listed. */
  #listedZxid: Zxid | undefined;
  #checkTimer: Timer | null = null;
  #waiters: { resolve(): void; reject(error: unknown): void }[] = [];
  /**
   * True from the moment when a server serves the session and the subtree is being read again, until the
   * connection is lost.
   */
  #isFollowing = false;
  /** True if the watch is set on the server, or will be set again on each reconnect. */
  #isWatching = false;
  /** True if the listeners were told that the cache is current. */
  #isReady = false;
  /** True once the cache has caught up with the server for the first time. */
  #isOpen = false;
  #revision = 0;
  #stopListening: () => void = () => {};
  #end: { readonly error: ZkError | undefined } | null = null;

  /**
   * Reads a subtree. Resolves when all of it is read. A missing znode is an empty subtree.
   *
   * @param source A client; or `Sessions`, so that the cache outlives its session.
   * @throws {WaitTimeoutError}
   * @throws {ZkError} The session has ended, or `path` itself may not be read.
   */
  static async open(source: SessionSource, path: string, options: WaitOptions = {}): Promise<Cache> {
    checkRecipe("cache", { source, path, isLasting: true });
    const cache = new Cache(source, path);
    try {
      await cache.whenCurrent(options);
      return cache;
    } catch (error) {
      void cache.close();
      throw error;
    }
  }

  private constructor(source: SessionSource, path: string) {
    this.path = path;
    this.#source = source;
    this.#status = new RecipeStatus(source, "cache", path);
    this.#session = sessionOf(source);
    this.#follow();
  }

  /** True if the cache is connected and has read every change that it knows of. */
  get isCurrent(): boolean {
    return this.#isFollowing && this.#watchError === null && this.#reading.size + this.#toRead.size === 0;
  }

  /** The error that stopped the cache, or that keeps it from reading a znode; null if there is none. */
  get problem(): ZkError | null {
    return this.#end?.error ?? this.#watchError ?? this.#refused.values().next().value ?? null;
  }

  /** Number of changes so far. While it stays the same, the cache has not changed. */
  get revision(): number {
    return this.#revision;
  }

  /**
   * @returns The znode at this full path; undefined if it is missing. Its `stat` is as of the last change of
   *   its data.
   */
  get(path: string): NodeContent | undefined {
    return this.#nodes.get(path);
  }

  /** @returns Names of a znode's children, sorted. */
  children(path: string = this.path): string[] {
    return [...this.#children.get(path) ?? []].sort();
  }

  /** @returns All paths, sorted. */
  paths(): string[] {
    return [...this.#nodes.keys()].sort();
  }

  /**
   * Resolves when the cache has all that was committed before the call.
   *
   * @throws {ConnectionLossError}
   * @throws {SessionExpiredError}
   * @throws {WaitTimeoutError}
   */
  sync(options: WaitOptions = {}): Promise<void> {
    return withDeadline(this.#session.clock, options, "cache", this.path, async () => {
      await retryAcrossSessions(this.#source, (session) => session.zk.sync(this.path));
      await this.whenCurrent();
    });
  }

  /**
   * Resolves when {@linkcode isCurrent} is true.
   *
   * @throws {ZkError} The session has ended, or the cache was closed.
   * @throws {WaitTimeoutError}
   */
  whenCurrent(options: WaitOptions = {}): Promise<void> {
    if (this.isCurrent) return Promise.resolve();
    if (this.#end !== null) return Promise.reject(this.#end.error ?? makeClosedError(this.path));
    const isCurrent = new Promise<void>((resolve, reject) => this.#waiters.push({ resolve, reject }));
    return withDeadline(this.#session.clock, options, "cache", this.path, () => isCurrent);
  }

  /**
   * Yields changes from now on. Ends when the cache is closed.
   * @throws {SessionExpiredError} The session has ended.
   */
  changes(options: SignalOption = {}): AsyncGenerator<CacheChange, void, void> {
    return this.#readers.read(options);
  }

  /** Removes the watch. The cached znodes stay readable. */
  async close(): Promise<void> {
    if (this.#end !== null) return;
    this.#finish(undefined);
    await this.#unwatch();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Begins to follow the subtree in the current session. */
  #follow(): void {
    const { zk } = this.#session;
    this.#isWatching = false;
    this.#stopListening = zk.onState((change) => this.#onState(change));
    // If the session has ended already, the first request fails.
    if (isConnectedState(zk.state) || this.#session.isOver) this.#readAll();
  }

  #onState({ state, reason }: StateChange): void {
    const wasReady = this.#isReady;
    if (!isConnectedState(state)) this.#pause();
    switch (state) {
      case "connected":
      case "connectedReadOnly":
        return this.#readAll();
      case "disconnected":
        if (wasReady) this.#status.report("interrupted", reason);
        return;
      case "closed":
        return this.#finish(undefined);
      case "expired":
      case "authFailed":
        this.#status.report("lost", reason);
        if (!hasNextSession(this.#source, this.#session)) return this.#finish(makeExpiredError(this.path));
        this.#stopListening();
        this.#session = sessionOf(this.#source);
        return this.#follow();
    }
  }

  /** Called when the connection is lost. Everything is read again after the client reconnects. */
  #pause(): void {
    this.#isFollowing = this.#isReady = false;
    this.#toRead.clear();
    this.#queue = new Deque();
    this.#checkTimer?.cancel();
  }

  /**
   * Sets the watch, if the server does not have it, and reads the subtree. In this order, so that no change
   * is missed in between.
   */
  #readAll(): void {
    this.#isFollowing = true;
    if (!this.#isWatching) this.#watch();
    this.#read(this.path, true);
    // The children of an unreadable parent cannot be listed, so read the cached children directly.
    for (const parent of this.#children.keys()) {
      if (!this.#nodes.has(parent)) this.#readCachedChildren(parent);
    }
    this.#checkLater();
  }

  #watch(): void {
    const session = this.#session;
    session.zk.addWatch(this.path, "persistentRecursive", this.#onEvent).then(() => {
      if (this.#end !== null) return void this.#unwatch();
      if (session !== this.#session) return;
      this.#isWatching = true;
      this.#watchError = null;
    }, (error: ZkError) => {
      if (!this.#isOpen || !session.isRefusal(error)) return this.#onFailure(session, error);
      if (this.#watchError === null) {
        this.#status.reportRefusal(error, "could not set its watch, and will retry");
      }
      this.#watchError = error;
      this.#checkLater();
    });
  }

  async #unwatch(): Promise<void> {
    const options = { listener: this.#onEvent, local: true };
    await this.#session.zk.removeWatches(this.path, "persistentRecursive", options).catch(() => {});
  }

  readonly #onEvent = ({ type, path }: WatchEvent): void => {
    if (this.#end !== null) return;
    switch (type) {
      case "NodeCreated":
        return this.#read(path, false);
      case "NodeDataChanged":
        // If the znode is not cached, it may have been unreadable until now.
        return this.#read(path, !this.#nodes.has(path));
      case "NodeDeleted":
        return this.#removeSubtree(path);
      case "PersistentWatchRemoved":
        // The program has removed all watches at this path.
        this.#isWatching = false;
        return this.#readAll();
    }
  };

  /** Reads a znode and, if `withChildren` is true, its descendants. */
  #read(path: string, withChildren: boolean): void {
    // The reply to a read in flight may be older than this call. The znode is queued after that reply.
    if (!this.#toRead.has(path) && !this.#reading.has(path)) this.#queue.push(path);
    this.#toRead.set(path, withChildren || this.#toRead.get(path) === true);
    this.#startQueuedReads();
  }

  #readCachedChildren(path: string): void {
    for (const name of this.children(path)) this.#read(childPath(path, name), true);
  }

  #startQueuedReads(): void {
    while (this.#isFollowing && this.#reading.size < readsMax && this.#queue.length > 0) {
      const path = this.#queue.shift()!;
      const withChildren = this.#toRead.get(path)!;
      this.#toRead.delete(path);
      this.#reading.add(path);
      void this.#readOne(path, withChildren || this.#refused.has(path));
    }
  }

  async #readOne(path: string, withChildren: boolean): Promise<void> {
    const session = this.#session;
    const { zk } = session;
    try {
      const listed = withChildren ? zk.getChildren(path) : null;
      listed?.catch(() => {});
      this.#put(path, await zk.getData(path));
      if (listed !== null) {
        const { children, stat } = await listed;
        const present = new Set(children);
        for (const name of this.children(path)) {
          if (!present.has(name)) this.#removeSubtree(childPath(path, name));
        }
        for (const name of children) this.#read(childPath(path, name), true);
        if (path === this.path) this.#listedZxid = stat.pzxid;
        this.#refused.delete(path);
      }
    } catch (error) {
      if (error instanceof NoNodeError) this.#removeSubtree(path);
      else if (error instanceof ThrottledOpError || error instanceof SessionMovedError) {
        await session.pause(busyPauseMs);
        this.#read(path, withChildren);
      } else if (session.isRefusal(error) && (this.#isOpen || path !== this.path)) {
        this.#omitUnreadable(path, error);
      } else this.#onFailure(session, error as ZkError);
    }
    this.#reading.delete(path);
    if (this.#toRead.has(path)) this.#queue.push(path);
    this.#startQueuedReads();
    if (this.isCurrent) this.#onCurrent();
  }

  /**
   * Leaves out a znode that the server refused to read. Its children stay, since they have their own ACLs.
   */
  #omitUnreadable(path: string, error: ZkError): void {
    const isNew = !this.#refused.has(path);
    this.#refused.set(path, error);
    if (!isNew) return;
    this.#newRefusal = error;
    if (error instanceof NoAuthError) this.#remove(path);
    this.#readCachedChildren(path);
  }

  #onCurrent(): void {
    const isWhole = this.#refused.size === 0;
    if (isWhole && (!this.#isReady || this.#status.problem !== null)) this.#status.reportReady();
    else if (!this.#isReady) this.#status.report("ready", null);
    if (!isWhole && this.#newRefusal !== null) {
      this.#status.reportRefusal(this.#newRefusal, "omits znodes that it cannot read, and will retry");
      this.#checkLater();
    }
    this.#newRefusal = null;
    this.#isReady = this.#isOpen = true;
    for (const { resolve } of this.#waiters.splice(0)) resolve();
  }

  #checkLater(): void {
    this.#checkTimer?.cancel();
    if (!this.#isFollowing) return;
    const reads = this.#watchError === null ? this.#refused.size : this.#nodes.size;
    const delayMs = this.problem === null
      ? checkMs
      : Math.max(this.#status.backOff(), reads * retryMsPerRead);
    this.#checkTimer = this.#session.clock.setTimer(delayMs, () => this.#check());
  }

  /** Retries refused requests, and looks for changes that caused no watch event. */
  #check(): void {
    if (this.#watchError !== null) return this.#readAll();
    for (const path of this.#refused.keys()) this.#read(path, true);
    if (!this.#refused.has(this.path)) this.#checkRoot().catch(() => this.#read(this.path, true));
    this.#checkLater();
  }

  /** Reads the root and its children again, where they differ from the cache. */
  async #checkRoot(): Promise<void> {
    const { path } = this;
    const { zk } = this.#session;
    const stat = await zk.exists(path);
    if (stat?.mzxid !== this.#nodes.get(path)?.stat.mzxid) this.#read(path, !this.#nodes.has(path));
    if (stat === null || stat.pzxid === this.#listedZxid) return;
    const listed = new Set((await zk.getChildren(path)).children);
    this.#listedZxid = stat.pzxid;
    for (const name of this.children()) if (!listed.delete(name)) this.#read(childPath(path, name), true);
    for (const name of listed) this.#read(childPath(path, name), true);
  }

  #onFailure(session: RecipeSession, error: ZkError): void {
    if (session !== this.#session) return;
    if (isLostReply(error) || hasNextSession(this.#source, session)) this.#pause();
    else this.#finish(error);
  }

  #put(path: string, node: NodeContent): void {
    const before = this.#nodes.get(path) ?? null;
    this.#nodes.set(path, node);
    if (before !== null && before.stat.czxid === node.stat.czxid && before.stat.mzxid === node.stat.mzxid) {
      return;
    }
    if (before === null && path !== this.path) {
      this.#children.getOrInsertComputed(parentPath(path), () => new Set()).add(nodeName(path));
    }
    this.#emitChange({ type: before === null ? "created" : "changed", path, node, before });
  }

  /** Removes a deleted znode and its descendants from the cache. */
  #removeSubtree(path: string): void {
    for (const name of this.#children.get(path) ?? []) this.#removeSubtree(childPath(path, name));
    this.#refused.delete(path);
    this.#remove(path);
  }

  #remove(path: string): void {
    const before = this.#nodes.get(path);
    if (before === undefined) return;
    this.#nodes.delete(path);
    const parent = parentPath(path);
    const siblings = this.#children.get(parent);
    siblings?.delete(nodeName(path));
    if (siblings?.size === 0) this.#children.delete(parent);
    this.#emitChange({ type: "deleted", path, node: null, before });
  }

  #emitChange(change: CacheChange): void {
    this.#revision++;
    this.#readers.put(change.path, change);
  }

  #finish(error: ZkError | undefined): void {
    if (this.#end !== null) return;
    this.#end = { error };
    if (error !== undefined && this.#isOpen) this.#status.reportStop(error, this.#readers.isRead);
    this.#pause();
    this.#stopListening();
    for (const { reject } of this.#waiters.splice(0)) reject(error ?? makeClosedError(this.path));
    this.#readers.end(error);
  }
}

function isConnectedState(state: ClientState): boolean {
  return state === "connected" || state === "connectedReadOnly";
}

function makeExpiredError(path: string): ZkError {
  const reason = "the cache stopped because its session ended";
  return new SessionExpiredError(ErrorCode.sessionExpired, { op: "cache", path, reason });
}

function makeClosedError(path: string): Error {
  return new ClientClosedError(clientClosedCode, { op: "cache", path, reason: "the cache was closed" });
}

function mergeChanges(older: CacheChange, newer: CacheChange): CacheChange | null {
  const { before } = older;
  const { node, path } = newer;
  if (node === null) return before === null ? null : { type: "deleted", path, node, before };
  return { type: before === null ? "created" : "changed", path, node, before };
}
