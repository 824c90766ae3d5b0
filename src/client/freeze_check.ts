/**
 * Detects a frozen or unreachable server early, so that the session can move to another one.
 *
 * Problem: such a server closes no connection. By ZooKeeper's rule a client leaves it after two thirds of the
 * session timeout. By then a lock's holder has had to give up its lock. But silence alone is no reason to
 * leave sooner. A server answers in order, so a ping waits behind a slow write, and leaving would fail that
 * write for nothing.
 *
 * Idea: ask on other connections, and keep the session's own one until the answers are in.
 *
 * 1. A request or ping is in flight, and no byte has come for a while. Ask the session's server whether it
 *    runs.
 * 2. If it reacts in any way, it is only slow, or waits for a leader. Stay, and begin again.
 * 3. If it does not, ask the other servers in turn whether they serve clients.
 * 4. Leave for the first one that does. If none does, leaving would not help.
 *
 * None of this counts as contact with the session: its timeouts and its lease do not change.
 */
import type { Clock, Timer } from "../base/clock.ts";

/** A pending probe of a server. After `drop()`, its answer is ignored. */
export interface Asking {
  drop(): void;
}

export interface FreezeHost {
  /** True while a request or ping has been sent and has no reply. */
  awaitsReply(): boolean;
  probeCurrentServer(onAlive: () => void): Asking;
  /**
   * Probes another server, in rotation.
   * @param onServing Called if that server is serving, with a function that moves the session to it.
   */
  probeOtherServer(onServing: (leave: (silenceMs: number) => void) => void): Asking;
}

/**
 * The silence after which a frozen server is left, in ms. An eighth of the session timeout leaves the holder
 * of a lock time to confirm its session elsewhere.
 */
const silence = { share: 1 / 8, min: 750, max: 2_500 };
/** Time that each server gets to answer a probe, as a fraction of `silence`. */
const answer = { share: 0.4, min: 500 };

/** Monitors one connection for a frozen server. Times are monotonic ms. */
export class FreezeCheck {
  readonly #clock: Clock;
  readonly #host: FreezeHost;
  readonly #answerMs: number;
  /** How long the server may be silent before it is probed. */
  readonly #quietMs: number;
  /** When the current silence began. */
  #sinceMs = 0;
  #own: Asking | null = null;
  #other: Asking | null = null;
  #leave: ((silenceMs: number) => void) | null = null;
  #timer: Timer | null = null;

  constructor(clock: Clock, host: FreezeHost, sessionTimeoutMs: number) {
    this.#clock = clock;
    this.#host = host;
    const silenceMs = Math.min(silence.max, Math.max(silence.min, sessionTimeoutMs * silence.share));
    this.#answerMs = Math.max(answer.min, silenceMs * answer.share);
    this.#quietMs = silenceMs - this.#answerMs;
  }

  /** Call this just before sending, while `awaitsReply()` does not yet count the new bytes. */
  onSending(nowMs: number): void {
    if (!this.#host.awaitsReply()) this.#sinceMs = nowMs;
    if (this.#timer === null) this.#arm(this.#quietMs);
  }

  /** The server has shown that it is alive. */
  onAlive(nowMs: number): void {
    this.#sinceMs = nowMs;
    if (this.#own === null) return;
    this.stop();
    this.#arm(this.#quietMs);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#own?.drop();
    this.#other?.drop();
    this.#timer =
      this.#own =
      this.#other =
      this.#leave =
        null;
  }

  #arm(delayMs: number): void {
    this.#timer?.cancel();
    const dueMs = this.#clock.monotonicMs() + delayMs;
    // If this process was paused, answers may be waiting in its sockets. Read them first.
    const timer = this.#timer = this.#clock.setTimer(Math.ceil(delayMs), () =>
      this.#clock.endOfTurn(() => {
        if (this.#timer === timer) this.#onDeadline(dueMs);
      }));
  }

  #onDeadline(dueMs: number): void {
    this.#timer = null;
    if (!this.#host.awaitsReply()) return;
    const nowMs = this.#clock.monotonicMs();
    const silenceMs = nowMs - this.#sinceMs;
    if (silenceMs < this.#quietMs) return this.#arm(this.#quietMs - silenceMs);
    if (this.#leave !== null) return this.#leave(silenceMs);
    if (this.#own === null) {
      this.#own = this.#host.probeCurrentServer(() => this.onAlive(this.#clock.monotonicMs()));
    } // After a pause of this process the probe may not have been sent yet. Restart its timeout.
    else if (nowMs - dueMs < this.#answerMs / 2) this.#probeOtherServer();
    this.#arm(this.#answerMs);
  }

  #probeOtherServer(): void {
    this.#other?.drop();
    this.#other = this.#host.probeOtherServer((leave) => {
      this.#leave = leave;
      this.#arm(0);
    });
  }
}
