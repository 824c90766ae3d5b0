import { assert } from "../base/assert.ts";
import { timeouts } from "../base/timeouts.ts";
import type { ServerId } from "../quorum/quorum.ts";

/**
 * Tracks which voters this server can reach, and decides how long an election waits once a quorum agrees. A
 * voter that has not agreed yet may know a better candidate, so the election waits up to 200 ms for that
 * voter. The election does not wait for a voter that cannot be reached. Apache always waits 200 ms.
 */
export class VoterLinks {
  /**
   * Connection state by server; no entry until the first connection attempt ends. Holds only voters and
   * connected servers: `links[server] = down => voters has server`.
   */
  readonly #links = new Map<ServerId, "up" | "down">();
  /** A leader that fell silent, until it is heard again. Connections to a frozen process stay up. */
  silent: ServerId | undefined;

  onUp(server: ServerId): void {
    this.#links.set(server, "up");
  }

  onDown(server: ServerId, isVoter: boolean): void {
    if (isVoter) this.#links.set(server, "down");
    else this.#links.delete(server);
  }

  /** Called when the set of voters changes. */
  setVoters(voters: ReadonlySet<ServerId>): void {
    for (const [server, link] of this.#links) {
      if (link === "down" && !voters.has(server)) this.#links.delete(server);
    }
  }

  /**
   * @param leader The server that a quorum agrees on.
   * @param others The other voters.
   * @param hasVoted True for a voter whose vote is final for this round.
   * @returns How long to wait from the agreement to the result, ms.
   */
  waitMs(leader: ServerId, others: readonly ServerId[], hasVoted: (voter: ServerId) => boolean): number {
    // If the proposed leader is unreachable, wait the full time.
    if (this.#links.get(leader) === "down") return timeouts.election.finalizeMs;
    let waitMs = 0;
    for (const voter of others) {
      if (voter === this.silent) continue;
      const link = this.#links.get(voter);
      if (link === undefined) waitMs = timeouts.election.firstDialMs;
      else if (link === "up" && !hasVoted(voter)) return timeouts.election.finalizeMs;
    }
    return waitMs;
  }

  /** Checks the formula beside the field. Only tests call it. */
  checkInvariants(voters: ReadonlySet<ServerId>): void {
    for (const [server, link] of this.#links) {
      assert(link === "up" || voters.has(server), "only voters are remembered as unreachable");
    }
  }
}
