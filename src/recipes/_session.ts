import type { Clock, Timer } from "../base/clock.ts";
import type { Random } from "../base/random.ts";
import { createWithoutStat, environmentOf, warnIfNoServer } from "../client/internals.ts";
import {
  ClientClosedError,
  ConnectionLossError,
  ifMissing,
  NodeExistsError,
  NoNodeError,
  ThrottledOpError,
  ZkError,
} from "../client/errors.ts";
import type { CreateOptions, DataInput, NodeContent } from "../client/types.ts";
import type { ZooKeeper } from "../client/zookeeper.ts";
import type { Acl } from "../protocol/acl.ts";
import { parentPath } from "../protocol/path.ts";
import { isLostReply, SessionLease } from "./_session_lease.ts";
import type { TrackAttempt } from "./_write_attempts.ts";

/** Delay before a retry, in ms, if a request was refused because too many were pending. */
export const busyPauseMs = 100;

/**
 * How often a recipe checks the znode that it watches, in ms. Servers send no event for a change of an ACL,
 * nor for a znode that the client may not read at that moment. A watch alone could wait for ever.
 */
export const checkMs = 5_000;

const sessions = new WeakMap<ZooKeeper, RecipeSession>();

/**
 * Parents that kazoo shares must be persistent: it creates them once, and fails if they are deleted later.
 */
export type ParentMode = "container" | "persistent";

/** A recipe's znode, as seen by other recipes of the same client that wait for its deletion. */
export interface EndingNode {
  /** True if the znode held a lock: it was first in line. */
  readonly hadTurn: boolean;
  /**
   * Calls `callback` when this client begins to delete the znode, or hears that somebody else did; until the
   * result is disposed of.
   */
  onOver(callback: () => void): Disposable;
}

/** The state and helpers that all recipes of one client share. */
export class RecipeSession {
  readonly zk: ZooKeeper;
  readonly clock: Clock;
  readonly random: Random;
  readonly lease: SessionLease;
  /** The znodes of this client's recipes, by path, except those that it is deleting. */
  readonly ownNodes = new Map<string, EndingNode>();
  /** Prints a warning for the operator of the program. */
  readonly warn: (message: string) => void;
  /** Callbacks that wake the pending `pause()` calls. */
  readonly #pauses = new Set<() => void>();
  /** Callbacks of `scheduleCheck()` that wait for the shared timer; null if it is not running. */
  #checks: Set<() => void> | null = null;
  readonly #uuidStart: string;
  #uuidCount = 0;

  /** @throws {BadArgumentsError} If `zk` was not made by `connect()` or `openClient()`. */
  static of(zk: ZooKeeper): RecipeSession {
    let session = sessions.get(zk);
    if (session === undefined) {
      session = new RecipeSession(zk);
      sessions.set(zk, session);
    }
    return session;
  }

  private constructor(zk: ZooKeeper) {
    const { clock, random, warn } = environmentOf(zk);
    this.zk = zk;
    this.clock = clock;
    this.random = random;
    this.warn = warn ?? (() => {});
    warnIfNoServer(zk, "A recipe is waiting for a ZooKeeper server");
    zk.onState(() => {
      if (this.isOver) this.#pauses.forEach((end) => end());
    });
    this.lease = new SessionLease(zk, clock);
    const digits = [0, 0, 0].map(() => random.uint32().toString(16).padStart(8, "0")).join("");
    this.#uuidStart = digits.replace(/^(.{8})(.{4}).(.{3})(.)(.{3}).*/, "$1-$2-4$3-a$5-");
  }

  /** True if the session has ended. */
  get isOver(): boolean {
    const { state } = this.zk;
    return state === "expired" || state === "closed" || state === "authFailed";
  }

  /** @returns A lower-case UUID (version 4). The UUIDs of one client differ only in the last part. */
  uuid(): string {
    return this.#uuidStart + (++this.#uuidCount).toString(16).padStart(12, "0");
  }

  /**
   * @returns True if a server refused the request and the session is still alive, so that a retry may
   * succeed.
   */
  isRefusal(error: unknown): error is ZkError {
    if (error instanceof ClientClosedError || error instanceof ConnectionLossError) return false;
    return error instanceof ZkError && !this.isOver;
  }

  /** Resolves after `delayMs`; earlier if the session ends, so that it cannot keep the program alive. */
  pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      const end = () => {
        timer.cancel();
        this.#pauses.delete(end);
        resolve();
      };
      const timer = this.clock.setTimer(this.isOver ? 0 : delayMs, end);
      this.#pauses.add(end);
    });
  }

  /**
   * Calls `callback` once within {@linkcode checkMs}. Callbacks share a timer, as most are soon cancelled.
   */
  scheduleCheck(callback: () => void): Timer {
    const checks = this.#checks ??= this.#startCheckTimer();
    checks.add(callback);
    return { cancel: () => checks.delete(callback) };
  }

  #startCheckTimer(): Set<() => void> {
    const checks = new Set<() => void>();
    void this.pause(checkMs).then(() => {
      this.#checks = null;
      for (const check of checks) check();
    });
    return checks;
  }

  /**
   * Repeats an idempotent request until it gets a reply. There is no pause between attempts: while
   * no server is connected, requests wait in the client.
   *
   * @throws {ZkError} The answer is an error, or the session has ended.
   */
  async retryUntilAnswered<T>(request: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await request();
      } catch (error) {
        if (error instanceof ThrottledOpError) await this.pause(busyPauseMs);
        else if (!isLostReply(error)) throw error;
      }
    }
  }

  /**
   * Deletes a znode, and tries again as long as the session lives. Never rejects. If the server refuses, it
   * prints a warning and resolves.
   */
  async remove(path: string): Promise<void> {
    try {
      await this.retryUntilAnswered(() => this.zk.delete(path));
    } catch (error) {
      // A session deletes its ephemeral znodes when it ends.
      if (error instanceof NoNodeError || error instanceof ClientClosedError || this.isOver) return;
      const reason = error instanceof Error ? error.message : String(error);
      this.warn(`${path} cannot be deleted, so it blocks other clients until the session ends: ${reason}`);
    }
  }

  /** Reads a znode's data and Stat. @returns Null if the znode is missing. */
  read(path: string): Promise<NodeContent | null> {
    return this.retryUntilAnswered(() => this.zk.getData(path)).catch(ifMissing);
  }

  /** @returns Names of a znode's children; none if it is missing. */
  children(path: string): Promise<string[]> {
    return this.retryUntilAnswered(() => this.#list(path));
  }

  /**
   * Like {@linkcode children}, but after a `sync`: a server that lags behind its leader would give an old
   * list.
   *
   * @returns Names of a znode's children; none if it is missing.
   */
  syncAndListChildren(path: string): Promise<string[]> {
    // Both must go over one connection, since the next server may lag behind. If it breaks, both are
    // repeated.
    return this.retryUntilAnswered(() =>
      Promise.all([this.zk.sync(path), this.#list(path)]).then(([, names]) => names)
    );
  }

  #list(path: string): Promise<string[]> {
    return this.zk.getChildren(path).then(({ children }) => children, (error) => ifMissing(error) ?? []);
  }

  /**
   * Creates a znode. If the parent is missing, creates the parent instead, and the caller must retry.
   *
   * @param track Gets each attempt to create the znode itself.
   */
  async create(
    path: string,
    data: DataInput,
    options: CreateOptions,
    track: TrackAttempt = (attempt) => attempt,
  ): Promise<"created" | "exists" | "again"> {
    try {
      await this.retryUntilAnswered(() => track(createWithoutStat(this.zk, path, data, options)));
      return "created";
    } catch (error) {
      if (error instanceof NodeExistsError) return "exists";
      // The root's parent lies outside of the chroot, where recipes create nothing.
      if (!(error instanceof NoNodeError) || path === "/") throw error;
      await this.makeParent(parentPath(path), options.acl);
      return "again";
    }
  }

  /**
   * Creates the parent of a recipe's znodes. What is missing above it is created as containers. Servers
   * delete empty containers, so a later create may find its parent missing again.
   */
  async makeParent(
    path: string,
    acl: readonly Acl[] | undefined,
    mode: ParentMode = "container",
  ): Promise<void> {
    while (await this.create(path, null, { mode, acl }) === "again");
  }
}
