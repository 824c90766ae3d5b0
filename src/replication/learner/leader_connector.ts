import type { Timer } from "../../base/clock.ts";
import { ignoringEvents, type Network, type Socket, type SocketEvents } from "../../base/network.ts";
import { timeouts } from "../../base/timeouts.ts";
import type { EnsembleAddress } from "../../quorum/membership.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import type { PeerOptions } from "../peer_options.ts";

export interface LeaderConnectorOptions extends PeerOptions {
  readonly leader: ServerId;
  readonly addresses: readonly EnsembleAddress[];
  readonly network: Network;
  /** Time for all attempts to connect, in ticks (`connectToLearnerMasterLimit`). */
  readonly connectLimitTicks: number;
  /**
   * If set, shortens the time to connect and the time that the leader may be silent during synchronization.
   */
  readonly joinTimeoutMs?: number;
  /** True if the leader may be an Apache server. */
  readonly opensPortLate: boolean;
  /** Delay between connection attempts after the first few, in ms. */
  readonly redialMs: number;
}

export interface LeaderConnectorHost {
  /** @returns True if the leader is connected on the election port, which shows that it is running. */
  isLeaderRunning(): boolean;
  /** Called when there is a connection. @returns The handler of its events. */
  onConnected(socket: Socket): SocketEvents;
  /** Called when all connection attempts have failed. */
  onFailed(reason: string): void;
}

/** Number of quick retries, which are made after 10, 20, 30 and 40 ms. */
const quickAttempts = 4;
/** Maximum number of attempts, unless the leader is running. */
const attemptsMax = quickAttempts + 5;

/**
 * Connects a follower or observer to the leader that was elected (Learner.LeaderConnector).
 *
 * The leader may not listen yet: it learns of its election a moment later, and an Apache server reads its
 * data before it opens the quorum port. So a refused connection is tried again, soon at first.
 */
export class LeaderConnector {
  readonly #options: LeaderConnectorOptions;
  readonly #host: LeaderConnectorHost;
  /** When the election ended, in monotonic ms. */
  readonly #beganMs: number;
  #attempts = 0;
  #timer: Timer | null = null;
  /** True once there is a connection, or no connection is wanted any more. */
  #isDone = false;

  constructor(options: LeaderConnectorOptions, host: LeaderConnectorHost) {
    this.#options = options;
    this.#host = host;
    this.#beganMs = options.hub.turn.nowMs;
  }

  start(): void {
    void this.#connect();
  }

  /**
   * Called when the connection closes before the leader has answered. A proxy, such as Docker's, accepts and
   * then closes a connection while the leader's port is not open yet. A new election would not help: this
   * server would again connect too early.
   *
   * @returns False if the leader's port should be open by now. Otherwise this counts as a refused attempt.
   */
  retryAfterEarlyClose(reason: string): boolean {
    const { opensPortLate, clock } = this.#options;
    if (!opensPortLate || clock.monotonicMs() - this.#beganMs >= timeouts.join.openPortMs) return false;
    this.#isDone = false;
    this.#onRefused(reason);
    return true;
  }

  /** Stops connecting. No event follows. */
  close(): void {
    this.#isDone = true;
    this.#timer?.cancel();
  }

  /** Tries all addresses at once. */
  async #connect(): Promise<void> {
    const { addresses, network, clock } = this.#options;
    const leftMs = this.#beganMs + this.#limitMs - clock.monotonicMs();
    try {
      await Promise.any(
        addresses.map(({ host, quorumPort }) =>
          network.dial(host, quorumPort, leftMs, (socket) => this.#onConnected(socket))
        ),
      );
    } catch (error) {
      const reasons = (error as AggregateError).errors.map(({ message }) => message);
      if (!this.#isDone) this.#onRefused(reasons.join("; ") || "the membership has no address for it");
    }
  }

  get #limitMs(): number {
    const { tickMs, connectLimitTicks, joinTimeoutMs = Infinity } = this.#options;
    return Math.min(tickMs * connectLimitTicks, joinTimeoutMs);
  }

  #onRefused(reason: string): void {
    const { leader, clock, logger, redialMs } = this.#options;
    this.#attempts++;
    logger.debug("The leader cannot be reached yet", { server: leader, reason });
    const triedMs = clock.monotonicMs() - this.#beganMs;
    const mayListenSoon = this.#attempts < attemptsMax ||
      (triedMs < timeouts.join.openPortMs && this.#host.isLeaderRunning());
    if (triedMs >= this.#limitMs || !mayListenSoon) {
      this.#isDone = true;
      return this.#host.onFailed(`the leader cannot be reached: ${reason}`);
    }
    const waitMs = this.#attempts <= quickAttempts ? timeouts.join.redialMs * this.#attempts : redialMs;
    this.#timer = clock.setTimer(waitMs, () => void this.#connect());
  }

  /** Keeps the first connection. Other addresses may answer later. */
  #onConnected(socket: Socket): SocketEvents {
    if (this.#isDone) {
      socket.destroy();
      return ignoringEvents;
    }
    this.#isDone = true;
    return this.#host.onConnected(socket);
  }
}
