import { assert } from "../base/assert.ts";
import { limits } from "../base/limits.ts";
import type { LearnerProgress } from "./learner_progress.ts";

export interface QuorumCheckHost {
  /** Voters that are up to date. */
  followers(): Iterable<LearnerProgress>;
  ping(follower: LearnerProgress): void;
  /** True if the leader and these followers form a quorum. */
  isQuorumWith(followers: Iterable<LearnerProgress>): boolean;
  /** The {@link followers} that each form a quorum together with the leader. */
  sufficientFollowers(): readonly LearnerProgress[];
  confirmed(round: number): void;
}

/**
 * Finds out whether a quorum still follows this leader. A leader that is cut off may not know that it has
 * been replaced. Without this check it could answer a `sync` although a newer leader has committed more txns.
 *
 * In each round the leader sends a PING to every follower. A follower that has left this leader does not
 * answer. So an answer to a PING of this round proves that the follower still followed when the round began.
 *
 * Only one round runs at a time. A caller that asks during a round needs newer proof than that round gives,
 * so all such callers share the next round.
 */
export class QuorumCheck {
  readonly #host: QuorumCheckHost;
  #round = 0;
  #isRunning = false;
  /** `nextAnswers is not empty => isNextWanted => isRunning`. */
  #isNextWanted = false;
  /**
   * Callbacks that wait for the running round, and for the next. Dropped when the leader steps down.
   * `answers is not empty => isRunning`.
   */
  #answers: (() => void)[] = [];
  readonly #nextAnswers: (() => void)[] = [];

  constructor(host: QuorumCheckHost) {
    this.#host = host;
  }

  /**
   * True if a request of this learner needs no round. The request itself proves that the learner still
   * followed when it asked, and the learner and the leader together form a quorum.
   */
  isConfirmedBy(asker: LearnerProgress | undefined): boolean {
    return asker !== undefined && this.#host.sufficientFollowers().includes(asker);
  }

  /**
   * Runs `answer` after a round that starts from now on.
   *
   * @param asker The learner that asks: see {@link isConfirmedBy}.
   * @returns False if too many answers are waiting already; then `answer` is dropped.
   */
  whenConfirmed(answer: () => void, asker?: LearnerProgress): boolean {
    if (this.isConfirmedBy(asker)) {
      answer();
      return true;
    }
    if (this.#answers.length + this.#nextAnswers.length >= limits.unconfirmedAnswersMax) return false;
    this.afterNextRound(answer);
    return true;
  }

  /** As {@link whenConfirmed}, but never drops `answer`. The caller must limit how often it asks. */
  afterNextRound(answer: () => void): void {
    this.#nextAnswers.push(answer);
    this.start();
  }

  /**
   * @returns The round that will confirm the quorum. It has already ended if the leader is a quorum by
   * itself.
   */
  start(): number {
    const round = this.#round + 1;
    this.#isNextWanted = this.#isRunning;
    if (this.#isRunning) return round;
    this.#isRunning = true;
    this.#round = round;
    this.#answers = this.#nextAnswers.splice(0);
    for (const follower of this.#host.followers()) {
      follower.beginCheck();
      this.#host.ping(follower);
    }
    this.onAnswer();
    return round;
  }

  /** Called when a follower becomes up to date. Pings it, since the current round may need its answer. */
  onFollower(follower: LearnerProgress): void {
    if (this.#isRunning) this.#host.ping(follower);
  }

  /** A follower answered a PING. */
  onAnswer(): void {
    if (!this.#isRunning) return;
    const following = [...this.#host.followers()].filter((follower) => follower.isConfirmed);
    if (!this.#host.isQuorumWith(following)) return;
    this.#isRunning = false;
    const round = this.#round;
    for (const answer of this.#answers.splice(0)) answer();
    this.#host.confirmed(round);
    if (this.#isNextWanted) this.start();
  }

  /** Checks the formulas beside the fields. Only tests call it. */
  checkInvariants(): void {
    assert(this.#answers.length === 0 || this.#isRunning, "the end of a round runs its answers");
    assert(this.#nextAnswers.length === 0 || this.#isNextWanted, "an answer that waits will get its round");
    assert(!this.#isNextWanted || this.#isRunning, "the next round starts when the running one ends");
  }
}
