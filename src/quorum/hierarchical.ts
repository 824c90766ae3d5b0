import { assert } from "../base/assert.ts";
import type { Quorum, ServerId } from "./quorum.ts";

/**
 * The quorum of an ensemble with groups: more than half of the groups agree. A group agrees if voters with
 * more than half of its weight do. Groups and servers of weight 0 do not count. (QuorumHierarchical)
 */
export class Hierarchical implements Quorum {
  readonly voters: readonly ServerId[];
  /** Each voter's weight, and the index of its group in `#weightNeeded`; in the order of the voters. */
  readonly #weights: readonly number[];
  readonly #groups: readonly number[];
  /** The weight that each group needs. Groups without weight are left out. */
  readonly #weightNeeded: readonly number[];
  readonly #groupsNeeded: number;

  /**
   * @param voters At least one, in any order. Each must be in a group.
   * @param groups Group of each server. As in Apache, an observer with a weight counts in the total weight of
   *   its group.
   * @param weights Weight of each server (default: 1); whole numbers from 0.
   */
  constructor(
    voters: Iterable<ServerId>,
    groups: ReadonlyMap<ServerId, number>,
    weights: ReadonlyMap<ServerId, number>,
  ) {
    this.voters = [...new Set(voters)].sort((a, b) => a - b);
    assert(this.voters.length > 0, "an ensemble has at least one voter");
    const isVoter = new Set(this.voters);
    const total = new Map<number, number>();
    for (const [id, group] of groups) {
      const weight = weights.get(id) ?? (isVoter.has(id) ? 1 : 0);
      total.set(group, (total.get(group) ?? 0) + weight);
    }
    const counted = [...total.keys()].filter((group) => total.get(group)! > 0);
    this.#weightNeeded = counted.map((group) => Math.floor(total.get(group)! / 2) + 1);
    this.#groupsNeeded = Math.floor(counted.length / 2) + 1;
    this.#weights = this.voters.map((id) => weights.get(id) ?? 1);
    this.#groups = this.voters.map((id) => {
      const group = groups.get(id);
      assert(group !== undefined, "if there are groups, every voter is in one");
      return counted.indexOf(group);
    });
  }

  contains(acks: ReadonlySet<ServerId>): boolean {
    return this.#isReached(1, this.voters.map((voter) => acks.has(voter) ? 1 : 0));
  }

  reachedByQuorum(reached: readonly number[]): number {
    assert(reached.length === this.voters.length, "there is one entry per voter");
    let best = -Infinity;
    for (const candidate of reached) {
      if (candidate > best && this.#isReached(candidate, reached)) best = candidate;
    }
    return best;
  }

  #isReached(place: number, reached: readonly number[]): boolean {
    let decided = 0;
    for (let group = 0; group < this.#weightNeeded.length; group++) {
      let weight = 0;
      for (let voter = 0; voter < reached.length; voter++) {
        if (this.#groups[voter] === group && reached[voter] >= place) weight += this.#weights[voter];
      }
      if (weight >= this.#weightNeeded[group]) decided++;
    }
    return decided >= this.#groupsNeeded;
  }
}
