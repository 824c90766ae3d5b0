import { assert } from "../base/assert.ts";
import type { Quorum, ServerId } from "./quorum.ts";

/** The quorum of an ensemble without groups: more than half of the voters. (QuorumMaj) */
export class Majority implements Quorum {
  readonly voters: readonly ServerId[];
  readonly #needed: number;

  /** @param voters At least one, in any order. */
  constructor(voters: Iterable<ServerId>) {
    this.voters = [...new Set(voters)].sort((a, b) => a - b);
    assert(this.voters.length > 0, "an ensemble has at least one voter");
    this.#needed = Math.floor(this.voters.length / 2) + 1;
  }

  contains(acks: ReadonlySet<ServerId>): boolean {
    let count = 0;
    for (const voter of this.voters) if (acks.has(voter)) count++;
    return count >= this.#needed;
  }

  reachedByQuorum(reached: readonly number[]): number {
    assert(reached.length === this.voters.length, "there is one entry per voter");
    if (reached.length === 1) return reached[0];
    let best = -Infinity;
    for (const candidate of reached) {
      if (candidate <= best) continue;
      let count = 0;
      for (const place of reached) if (place >= candidate) count++;
      if (count >= this.#needed) best = candidate;
    }
    return best;
  }
}
