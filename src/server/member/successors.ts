/** Chooses the next leader: for `ydld`, `rqld`, `preferredLeaders` and reconfigurations. */
import { backoffMs } from "../../base/backoff.ts";
import { timeouts } from "../../base/timeouts.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import type { Follower } from "../../replication/leader/leader_followers.ts";

/**
 * The one ranking: healthy, then without a recent failed hand-over, then preferred, then as in an election.
 *
 * @param penaltyMs For how much longer a failed hand-over counts against a server.
 */
export function findBestSuccessor(
  followers: readonly Follower[],
  penaltyMs: (server: ServerId) => number = () => 0,
): ServerId | undefined {
  return followers.toSorted((one, other) =>
    Number(one.isSick) - Number(other.isSick) || penaltyMs(one.id) - penaltyMs(other.id) ||
    Number(other.isPreferred) - Number(one.isPreferred) || other.ackedZxid - one.ackedZxid ||
    other.id - one.id
  )[0]?.id;
}

/** Remembers which hand-overs have failed or have not lasted. Times are monotonic ms. */
export class Successors {
  /** Failed hand-overs, with at most one entry for each voter. */
  readonly #failures = new Map<ServerId, { readonly count: number; readonly atMs: number }>();
  /** The last hand-over to a preferred server, until this server leads again. */
  #lastPreferred: { readonly to: ServerId; readonly atMs: number } | null = null;

  choose(followers: readonly Follower[], nowMs: number): ServerId | undefined {
    return findBestSuccessor(
      followers.filter(({ canTakeOver }) => canTakeOver),
      (id) => this.#computePenaltyMs(id, nowMs),
    );
  }

  /** @returns A healthy, preferred server that has followed for long enough. */
  choosePreferred(followers: readonly Follower[], nowMs: number): ServerId | undefined {
    const due = followers.filter(({ id, isPreferred, isSick, sinceMs }) =>
      isPreferred && !isSick && nowMs - sinceMs >= this.#computeDelayMs(id) &&
      this.#computePenaltyMs(id, nowMs) === 0
    );
    const to = this.choose(due, nowMs);
    if (to !== undefined) this.#lastPreferred = { to, atMs: nowMs };
    return to;
  }

  onFailed(server: ServerId, nowMs: number): void {
    this.#lastPreferred = null;
    this.#failures.set(server, { count: (this.#failures.get(server)?.count ?? 0) + 1, atMs: nowMs });
  }

  /** This server has become the leader. */
  onLeading(nowMs: number): void {
    if (this.#lastPreferred === null) return;
    const { to, atMs } = this.#lastPreferred;
    this.#lastPreferred = null;
    if (nowMs - atMs >= timeouts.handOver.successMs) this.#failures.delete(to);
    else this.onFailed(to, nowMs);
  }

  #computeDelayMs(server: ServerId): number {
    return backoffMs(timeouts.handOver.preferred, this.#failures.get(server)?.count ?? 0);
  }

  #computePenaltyMs(server: ServerId, nowMs: number): number {
    return Math.max(
      0,
      (this.#failures.get(server)?.atMs ?? -Infinity) + this.#computeDelayMs(server) - nowMs,
    );
  }
}
