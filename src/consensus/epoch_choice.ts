import { assert } from "../base/assert.ts";
import { epochMax } from "../protocol/zxid.ts";
import type { ServerId } from "../quorum/quorum.ts";

/**
 * A new leader raises its accepted epoch by at most this number. A learner cannot prove which epoch it has
 * accepted, and epochs never go down. So without a limit, one false claim could use up all epochs.
 *
 * A voter that is further ahead does not count towards the quorum that chooses the epoch, and cannot follow.
 * If the leader steps down for that voter, the leader first raises its own accepted epoch by up to this
 * number. So a voter that is 600 epochs ahead can follow after about three elections.
 */
const epochJumpMax = 256;

/**
 * Chooses the epoch of a new leader. The epoch is higher than the accepted epoch of each voter in a quorum,
 * so no earlier leader can have served in it (Leader.getEpochToPropose).
 */
export class EpochChoice {
  /** Voters whose accepted epoch is below {@link epoch}. */
  readonly voters = new Set<ServerId>();
  /** Voters whose accepted epoch is too high for this leader to choose a higher one. */
  readonly votersAhead = new Set<ServerId>();
  /** `epoch <= max`, unless no epoch is left. */
  #epoch: number;
  /**
   * The newest epoch that this server has accepted itself.
   * `accepted < epoch` until {@link accept}, and `accepted = epoch` from then on.
   */
  #accepted: number;
  /**
   * The highest epoch that any of {@link votersAhead} has accepted.
   * `votersAhead is not empty <=> newestAhead >= max`.
   */
  #newestAhead = 0;
  readonly #max: number;

  /** @param acceptedEpoch The newest epoch that this server has accepted. */
  constructor(acceptedEpoch: number) {
    this.#accepted = acceptedEpoch;
    this.#epoch = acceptedEpoch + 1;
    this.#max = Math.min(epochMax, acceptedEpoch + epochJumpMax);
  }

  /** The new epoch; final once {@link accept} was called. */
  get epoch(): number {
    return this.#epoch;
  }

  get newestAhead(): number {
    return this.#newestAhead;
  }

  /** A voter reported its accepted epoch. @returns False if this leader cannot choose a higher epoch. */
  onVoter(voter: ServerId, acceptedEpoch: number): boolean {
    if (acceptedEpoch < this.#max) {
      this.#epoch = Math.max(this.#epoch, acceptedEpoch + 1);
      this.voters.add(voter);
      return true;
    }
    this.votersAhead.add(voter);
    this.#newestAhead = Math.max(this.#newestAhead, acceptedEpoch);
    return false;
  }

  /** Records that this server has accepted {@link epoch}. */
  accept(): void {
    this.#accepted = this.#epoch;
  }

  /**
   * @returns The epoch that this server should accept before it steps down, so that its next leadership
   *   begins above `epoch`, or as near to `epoch` as `epochJumpMax` allows. Undefined if its accepted epoch
   *   is already at least `epoch`.
   */
  epochToAcceptFor(epoch: number): number | undefined {
    const next = Math.min(epoch, this.#accepted + epochJumpMax);
    return next > this.#accepted ? next : undefined;
  }

  /** Checks the formulas beside the fields. Only tests call it. */
  checkInvariants(isChosen: boolean): void {
    assert(
      isChosen ? this.#accepted === this.#epoch : this.#accepted < this.#epoch,
      "a new epoch is above the accepted one, and final once it is accepted",
    );
    assert(this.#epoch <= this.#max || this.#accepted >= epochMax, "an epoch rises by a limited step");
    assert((this.votersAhead.size > 0) === (this.#newestAhead >= this.#max), "voters ahead are out of reach");
  }
}
