import type { Vote } from "../consensus/vote.ts";
import type { ServerMetrics } from "../metrics/server_metrics.ts";

/** The winner of an election, and its round. */
type Elected = Pick<Vote, "leader" | "electionEpoch">;

/**
 * Measures how long elections take and how long the server serves no clients (QuorumPeer.setZabState,
 * Leader.lead, Follower.followLeader). Times are monotonic.
 */
export class Availability {
  readonly #metrics: ServerMetrics;
  #lookingSinceMs: number | null = null;
  #unavailableSinceMs: number | null;
  #lastElected: Elected | null = null;

  constructor(metrics: ServerMetrics, nowMs: number) {
    this.#metrics = metrics;
    this.#unavailableSinceMs = nowMs;
  }

  onLooking(nowMs: number): void {
    this.#metrics.lookings.add(1);
    this.#lookingSinceMs = nowMs;
  }

  /** Records the election time once a leader is elected, or designated by a reconfiguration. */
  onElected(elected: Elected, nowMs: number): void {
    // A server that has only lost its connection finds the result of the same election again.
    const isRejoining = this.#lookingSinceMs !== null && elected.leader === this.#lastElected?.leader &&
      elected.electionEpoch === this.#lastElected.electionEpoch;
    if (!isRejoining) this.#metrics.elections.record(1);
    this.#lastElected = elected;
    if (this.#lookingSinceMs !== null) this.#metrics.electionTime.record(nowMs - this.#lookingSinceMs);
    this.#lookingSinceMs = null;
  }

  /** The server serves clients. */
  onServing(isLeader: boolean, nowMs: number): void {
    if (this.#unavailableSinceMs === null) return;
    const ms = nowMs - this.#unavailableSinceMs;
    this.#metrics.unavailableTime.record(ms);
    if (isLeader) this.#metrics.leaderUnavailableTime.record(ms);
    this.#unavailableSinceMs = null;
  }

  /** Starts counting downtime: the server has stopped following or leading. */
  onRoleEnded(nowMs: number): void {
    this.#unavailableSinceMs ??= nowMs;
  }
}
