/**
 * Knows how long a session lives for certain, so that a lock's holder stops before another client can get the
 * lock.
 *
 * The leader expires a session if it has not heard of it for the session timeout T. A reply to a ping does
 * not prove that it has: a follower that has lost its leader answers pings for up to `syncLimit` ticks. The
 * reply to a *write* proves that the server reaches a leader with a quorum. Even then the leader may not have
 * heard of the last contacts, as a server reports them every half tick (T/4 at most, since a session timeout
 * is at least two ticks). So an answered write proves that the leader has heard of the client
 *
 * - when the connection was opened, since the server then asks the leader whether the session lives;
 * - at each contact on this connection that was T/4 or more before the write. There is one at least every
 *   T/3, known here or not.
 *
 * The session lives for T after the last of these times, less a twentieth for clock drift. While a
 * recipe waits for a lock or holds one, the client sends an empty transaction every {@linkcode confirmShare}
 * T. What is then left of the lease is longer than an election, so a failover costs nobody a lock.
 */
import type { Clock, Timer } from "../base/clock.ts";
import { onClosing, openedMs } from "../client/internals.ts";
import { ConnectionLossError, MultiError, SessionMovedError } from "../client/errors.ts";
import type { ClientState } from "../client/types.ts";
import type { ZooKeeper } from "../client/zookeeper.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { LossReason } from "./errors.ts";

/**
 * How long a session lives for certain after an answered write if no other contact is known, as a share of
 * its timeout.
 */
const leaseShare = 0.4;
/**
 * How long a session is certain to live after a contact that the leader knows of, as a fraction of its
 * timeout.
 */
const knownShare = 0.95;
/** Longest time until the leader learns of a contact, as a fraction of the session timeout. */
const reportShare = 1 / 4;
/** Interval between the writes that confirm the session, as a fraction of its timeout. */
const confirmShare = 1 / 6;
/** Minimum lease time that a healthy session has left, as a fraction of its timeout. */
export const restShare = 1 / 5;

/** The states in which a session has ended, and what its locks give as the reason. */
const endReasons: Readonly<Partial<Record<ClientState, LossReason>>> = {
  expired: "expired",
  authFailed: "expired",
  closed: "closed",
};

/** @returns Why the session has ended, or is ending; undefined if it may live on. */
export function findEndReason(zk: ZooKeeper): LossReason | undefined {
  return endReasons[zk.state] ?? (zk.leaseEndMs === -Infinity ? "closed" : undefined);
}

/** A recipe that relies on the session. */
export interface SessionLeaseHost {
  /**
   * How long before the end of the lease to call `onLeaseEnd`, in ms. With Infinity it is called only when
   * the session ends.
   */
  readonly graceMs: number;
  /** If true, `onLeaseEnd` is called whenever the connection is lost. */
  readonly strict: boolean;
  /** Called once, when the lease is about to end or the session has ended. */
  onLeaseEnd(why: LossReason): void;
}

export class SessionLease {
  readonly #zk: ZooKeeper;
  readonly #clock: Clock;
  readonly #users = new Set<SessionLeaseHost>();
  /** When the newest answered write was sent. */
  #confirmedMs = -Infinity;
  /**
   * When earlier answered writes were sent on this connection, oldest first. The leader may not have heard of
   * them.
   */
  readonly #contactsMs: number[] = [];
  /** Time of the newest contact that the leader knows about. */
  #knownMs = -Infinity;
  #confirming: Promise<Zxid> | null = null;
  #timer: Timer | null = null;
  #timerAtMs = Infinity;
  #stopListening: (() => void) | null = null;
  /** How many times the connection was lost while a recipe used the lease. */
  lossCount = 0;

  constructor(zk: ZooKeeper, clock: Clock) {
    this.#zk = zk;
    this.#clock = clock;
  }

  /** The time until which the session is certain to be alive, in monotonic ms. */
  get endMs(): number {
    // A client that is closing may lose its locks at any moment.
    if (this.#zk.leaseEndMs === -Infinity) return -Infinity;
    const { sessionTimeoutMs } = this.#zk;
    return Math.max(
      this.#confirmedMs + leaseShare * sessionTimeoutMs,
      this.#knownMs + knownShare * sessionTimeoutMs,
    );
  }

  /**
   * Registers `host` as a user of the lease, so that the session is confirmed periodically. If the session
   * has ended, `host` is told at once: the last reply and the end of a session can arrive together.
   */
  add(host: SessionLeaseHost): void {
    const why = endReasons[this.#zk.state];
    if (why !== undefined) return host.onLeaseEnd(why);
    this.#users.add(host);
    if (this.#stopListening === null) this.#listen();
    this.#armTimer(Math.min(this.#nextConfirmationMs(), this.#graceStartMs(host)));
  }

  /**
   * Keeps the session confirmed while a recipe waits, until the result is disposed of.
   *
   * @param onLeaseEnd Called if the session ends.
   */
  keep(onLeaseEnd: () => void = () => {}): Disposable {
    const host: SessionLeaseHost = { graceMs: Infinity, strict: false, onLeaseEnd };
    this.add(host);
    return { [Symbol.dispose]: () => this.delete(host) };
  }

  #listen(): void {
    const stops = [
      this.#zk.onState(({ state }) => this.#onState(state)),
      onClosing(this.#zk, () => this.#notifyLeaseEnd("closed", () => true)),
    ];
    this.#stopListening = () => stops.forEach((stop) => stop());
  }

  /** Keep the timer and listeners until the timer fires, since the lease is often needed again at once. */
  delete(host: SessionLeaseHost): void {
    this.#users.delete(host);
  }

  #stop(): void {
    this.#stopListening?.();
    this.#stopListening = null;
    this.#timer?.cancel();
    this.#timer = null;
    this.#timerAtMs = Infinity;
  }

  /** Records that a write sent at `sentMs` or later has been answered. */
  confirmed(sentMs: number): void {
    if (sentMs <= this.#confirmedMs) return;
    this.#confirmedMs = sentMs;
    this.#knownMs = Math.max(this.#knownMs, openedMs(this.#zk));
    const contacts = this.#contactsMs;
    const { sessionTimeoutMs } = this.#zk;
    while (contacts.length > 0 && contacts[0] <= sentMs - reportShare * sessionTimeoutMs) {
      this.#knownMs = Math.max(this.#knownMs, contacts.shift()!);
    }
    // Record at most one contact per twentieth of the timeout. That is precise enough.
    if (contacts.length === 0 || sentMs >= contacts[contacts.length - 1] + sessionTimeoutMs / 20) {
      contacts.push(sentMs);
    }
  }

  /**
   * Makes sure that enough of the lease is left, and confirms the session if not.
   *
   * @throws {ZkError} The session has ended.
   */
  async ensureTimeLeft(): Promise<void> {
    while (this.endMs - this.#clock.monotonicMs() <= restShare * this.#zk.sessionTimeoutMs) {
      await this.#zk.connected();
      await this.confirm().catch((error: unknown) => {
        if (!isLostReply(error)) throw error;
      });
    }
  }

  /**
   * Sends an empty transaction.
   * @returns A zxid that is no older than the call.
   * @throws {ZkError} No answer came.
   */
  confirm(): Promise<Zxid> {
    this.#confirming ??= this.#confirm().finally(() => this.#confirming = null);
    return this.#confirming;
  }

  async #confirm(): Promise<Zxid> {
    const sentMs = this.#clock.monotonicMs();
    try {
      await this.#zk.multi().check("/", -1).commit();
    } catch (error) {
      // Even a transaction that fails goes through the leader and its quorum.
      if (!(error instanceof MultiError)) throw error;
    }
    this.confirmed(sentMs);
    return this.#zk.lastZxid;
  }

  #confirmSoon(): void {
    // Without a reply the lease runs out, and its users are notified then.
    this.confirm().catch(() => {});
  }

  #onState(state: ClientState): void {
    const why = endReasons[state];
    if (why !== undefined) {
      this.#notifyLeaseEnd(why, () => true);
      this.#stop();
    } else if (state === "disconnected") {
      this.lossCount++;
      this.#contactsMs.length = 0;
      this.#notifyLeaseEnd("disconnected", ({ strict }) => strict);
    } else if (state === "connected" && this.#users.size > 0) {
      this.#confirmSoon();
    }
  }

  readonly #onTimer = (): void => {
    this.#timer = null;
    this.#timerAtMs = Infinity;
    const nowMs = this.#clock.monotonicMs();
    this.#notifyLeaseEnd("disconnected", (host) => this.#graceStartMs(host) <= nowMs);
    if (this.#users.size === 0) return this.#stop();
    if (this.#zk.state === "connected" && this.#nextConfirmationMs() <= nowMs) this.#confirmSoon();
    let nextMs = this.#nextConfirmationMs() > nowMs
      ? this.#nextConfirmationMs()
      : nowMs + confirmShare * this.#zk.sessionTimeoutMs;
    for (const host of this.#users) nextMs = Math.min(nextMs, this.#graceStartMs(host));
    this.#armTimer(nextMs);
  };

  #notifyLeaseEnd(why: LossReason, isConcerned: (host: SessionLeaseHost) => boolean): void {
    for (const host of [...this.#users]) {
      if (!isConcerned(host)) continue;
      this.delete(host);
      host.onLeaseEnd(why);
    }
  }

  /** When the next confirmation is due. */
  #nextConfirmationMs(): number {
    return this.#confirmedMs + confirmShare * this.#zk.sessionTimeoutMs;
  }

  #graceStartMs({ graceMs }: SessionLeaseHost): number {
    return graceMs === Infinity ? Infinity : this.endMs - graceMs;
  }

  /** Sets the timer to fire at `atMs` or earlier. If it fires too early, it is set again. */
  #armTimer(atMs: number): void {
    if (this.#timer !== null && this.#timerAtMs <= atMs) return;
    this.#timer?.cancel();
    this.#timerAtMs = atMs;
    this.#timer = this.#clock.setTimer(
      Math.max(0, Math.ceil(atMs - this.#clock.monotonicMs())),
      this.#onTimer,
    );
  }
}

/** @returns True if the error leaves it unknown whether the request was executed. */
export function isLostReply(error: unknown): boolean {
  return error instanceof ConnectionLossError || error instanceof SessionMovedError;
}
