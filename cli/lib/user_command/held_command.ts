/**
 * Runs a command while a lock or a leadership is held, and ends it before another client can get the lock.
 *
 * A lock's `signal` fires `graceMs` before the lock may pass to another client. The command then gets TERM,
 * and KILL at the end of that time. The lock is released only after the command has ended.
 */
import {
  AuthFailedError,
  BadArgumentsError,
  openClient,
  SessionExpiredError,
  type ZooKeeper,
} from "../../../mod.ts";
import type { Lock, LockLostError, WaitOptions } from "../../../src/recipes/mod.ts";
import { parentPath } from "../../../src/protocol/path.ts";
import { ChildCommand, type CommandSignal, isTerminationSignal, SignalListener } from "./child_command.ts";
import { getSignalExitCode } from "../kit/process/interruption.ts";
import type { ClientFlags } from "../connect/client_flags.ts";
import { buildClientOptions, resolveServers } from "../connect/client_session.ts";
import { CliError, ExitCode, wrongUsage } from "../kit/errors.ts";
import { connectTimeoutMs, keepWaitingForSession } from "../connect/session.ts";
import { formatTimeout } from "../kit/text/timeouts.ts";

/**
 * Environment variable with the znodes of the locks under which a command runs, one a line. So `zoon lock`
 * finds out if it would wait for itself.
 */
const heldVariable = "ZOON_HELD_LOCKS";

export interface HeldEnd {
  /** The command's exit code, or `ExitCode.lost`. */
  readonly exitCode: number;
  /** Why the lock was lost; null if it was held to the end. */
  readonly lost: string | null;
}

/** Names that Zoon, Curator and kazoo give the znode of a lock that is shared. */
const readLock = /(__READ__|__rlock__)[-\d]+$/;

/** One run of a command such as `zoon lock`: its session, the signals it gets, and the command it runs. */
export class HeldRun implements AsyncDisposable {
  readonly #controller = new AbortController();
  /** Aborts when zoon receives a termination signal. */
  readonly signal = this.#controller.signal;
  readonly #flags: ClientFlags;
  readonly #waitMs: number;
  readonly #signals: SignalListener;
  #client: ZooKeeper | null = null;
  #child: ChildCommand | null = null;
  #endedBy: CommandSignal | null = null;

  /** @param waitMs How long to wait for a working server (default: 5 s, or less if none listens). */
  constructor(flags: ClientFlags, waitMs = 0) {
    this.#flags = flags;
    this.#waitMs = waitMs;
    this.#signals = new SignalListener((name) => this.#onSignal(name));
  }

  /** The exit code after a signal that asked zoon to end; null if there was none. */
  get signalExitCode(): number | null {
    return this.#endedBy === null ? null : getSignalExitCode(this.#endedBy);
  }

  /** Abort signal and timeout for a call that waits only for replies, not for other clients. */
  get answerLimits(): WaitOptions {
    return { signal: this.signal, timeoutMs: connectTimeoutMs };
  }

  /**
   * Calls `work` with a session, and again with a new one if the session expired meanwhile.
   *
   * @throws {CliError} With {@link ExitCode.zoonFailed}.
   */
  async withSession<T>(work: (zk: ZooKeeper) => Promise<T>): Promise<T> {
    for (;;) {
      const client = await this.#session();
      try {
        return await work(client);
      } catch (error) {
        if (!(error instanceof SessionExpiredError)) throw error;
      }
    }
  }

  /** @throws {CliError} If no session opened in time. The message gives the reason for each server. */
  async #session(): Promise<ZooKeeper> {
    const isFirst = this.#client === null;
    if (this.#client !== null && this.#client.state !== "expired") return this.#client;
    const servers = await resolveServers(this.#flags);
    try {
      const client = this.#client = openClient(servers, buildClientOptions(this.#flags));
      const waiting = keepWaitingForSession(client, servers, isFirst ? this.#waitMs : Infinity, this.signal);
      const asked = new Promise<never>((_, reject) => {
        this.signal.addEventListener("abort", () => reject(this.signal.reason));
      });
      const problem = await Promise.race([waiting, asked]);
      if (problem !== null && !this.signal.aborted) throw new CliError(ExitCode.zoonFailed, problem.message);
      return client;
    } catch (error) {
      if (error instanceof BadArgumentsError) throw wrongUsage(error.reason);
      if (error instanceof AuthFailedError) throw new CliError(ExitCode.zoonFailed, error.reason);
      throw error;
    }
  }

  /** @throws {CliError} If this process runs under a lock at `path`, and would wait for itself. */
  async refuseSelfDeadlock(zk: ZooKeeper, path: string, isShared = false): Promise<void> {
    for (const node of listInheritedLocks()) {
      if (parentPath(node) !== path || isShared && readLock.test(node)) continue;
      // The inherited lock may belong to another ensemble.
      if (await zk.exists(node) === null) continue;
      const reason = `a parent command already holds ${path}, so waiting for it would deadlock`;
      throw new CliError(ExitCode.zoonFailed, reason);
    }
  }

  /**
   * Runs a command as long as `lock` is held, and waits for its end.
   *
   * @param words Empty: only waits until the lock is lost or zoon is asked to end.
   */
  async run(
    lock: Lock,
    words: readonly string[],
    { env, graceMs }: { readonly env: Readonly<Record<string, string>>; readonly graceMs: number },
  ): Promise<HeldEnd> {
    const lost = Promise.withResolvers<LockLostError>();
    const onLost = () => lost.resolve(lock.signal.reason);
    lock.signal.addEventListener("abort", onLost);
    if (lock.signal.aborted) onLost();
    try {
      if (words.length === 0) {
        const asked = new Promise<null>((done) => this.signal.addEventListener("abort", () => done(null)));
        const error = await Promise.race([lost.promise, this.signal.aborted ? null : asked]);
        return error === null ? { exitCode: ExitCode.done, lost: null } : toLostLockResult(error);
      }
      const held = [...listInheritedLocks(), lock.path].join("\n");
      using child = this.#child = new ChildCommand(
        words,
        { ...env, [heldVariable]: held },
        undefined,
        () => lock.held,
      );
      const end = await Promise.race([child.ended, lost.promise]);
      if (typeof end === "number") {
        // After a signal, nothing that the command started may outlive the lock.
        if (this.#endedBy !== null || child.mayBeKilled) await child.stop(graceMs);
        return { exitCode: end, lost: null };
      }
      // Only a disconnect allows a grace period. Otherwise another client may already have the lock.
      await child.stop(end.why === "disconnected" ? graceMs : 0);
      return toLostLockResult(end);
    } finally {
      this.#child = null;
      lock.signal.removeEventListener("abort", onLost);
    }
  }

  /** Runs a command that needs no lock. @returns Its exit code. */
  async runWithoutLock(words: readonly string[], env: Readonly<Record<string, string>>): Promise<number> {
    using child = this.#child = new ChildCommand(words, env);
    try {
      return await child.ended;
    } finally {
      this.#child = null;
    }
  }

  /** Waits until a time, in ms of `performance.now()`, unless the lock is lost or zoon is asked to end. */
  async hold(lock: Lock, untilMs: number): Promise<void> {
    const end = AbortSignal.any([lock.signal, this.signal]);
    const delayMs = untilMs - performance.now();
    if (delayMs <= 0 || end.aborted) return;
    const { setTimeout: sleep } = process.getBuiltinModule("node:timers/promises");
    await sleep(delayMs, undefined, { signal: end }).catch(() => {});
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#signals[Symbol.dispose]();
    await this.#client?.close();
  }

  #onSignal(name: CommandSignal): void {
    this.#child?.forward(name);
    if (!isTerminationSignal(name)) return;
    this.#endedBy = name;
    this.#controller.abort(new Error(name));
  }
}

function listInheritedLocks(): string[] {
  return (process.env[heldVariable] ?? "").split("\n").filter((node) => node !== "");
}

function toLostLockResult({ reason }: LockLostError): HeldEnd {
  return { exitCode: ExitCode.lost, lost: reason };
}

/**
 * @returns How long a command may take to end after TERM (default: a fifth of the session timeout, the
 *   longest that is safe).
 * @throws {CliError} If `--grace` is longer.
 */
export function chooseGraceMs(zk: ZooKeeper, graceMs: number | undefined): number {
  const graceMsMax = Math.floor(zk.sessionTimeoutMs / 5);
  if (graceMs === undefined || graceMs <= graceMsMax) return graceMs ?? graceMsMax;
  const [grace, needed, granted] = [graceMs, 5 * graceMs, zk.sessionTimeoutMs].map(formatTimeout);
  throw new CliError(
    ExitCode.zoonFailed,
    `--grace ${grace} needs a session timeout of ${needed}, and this session has ${granted}. ` +
      "Shorten --grace, or raise --session-timeout. The servers grant at most their maxSessionTimeout",
  );
}

/** @returns The line with the znode and the fencing token of a lock or a leadership. */
export function formatHeldLock({ path, token }: Lock, json: boolean): string {
  return json ? `${JSON.stringify({ node: path, token })}\n` : `${path} ${token}\n`;
}
