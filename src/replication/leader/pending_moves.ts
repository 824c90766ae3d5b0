import { assert } from "../../base/assert.ts";
import { Deque } from "../../base/deque.ts";
import type { Zxid } from "../../protocol/zxid.ts";

/** A move mark: the txn that records a session's move to another connection (protocol/session_move.ts). */
export interface Move {
  readonly zxid: Zxid;
  /**
   * The `QuorumCheck` round that began after the mark was sent; 0 if the move needs none, and null if it
   * waits only for its commit.
   */
  readonly round: number | null;
}

/** Clients that are waiting to resume their sessions, oldest first. Bounded by the outstanding proposals. */
export class PendingMoves {
  /** By the zxid of the move mark. {@link answer} has not been called for that zxid yet. */
  readonly #answers = new Map<Zxid, () => void>();
  /** `confirmed < round` for each move, and the rounds do not decrease. */
  readonly #unconfirmed = new Deque<Move>();
  #confirmed = 0;

  add(move: Move, answer: () => void): void {
    if (move.round !== null && move.round <= this.#confirmed) return answer();
    this.#answers.set(move.zxid, answer);
    if (move.round !== null) this.#unconfirmed.push(move);
  }

  onConfirmed(round: number): void {
    this.#confirmed = round;
    while ((this.#unconfirmed.peek()?.round ?? Infinity) <= round) {
      this.answer(this.#unconfirmed.shift()!.zxid);
    }
  }

  /** Answers the client that waits for this txn, if there still is one. */
  answer(zxid: Zxid): void {
    if (this.#answers.size === 0) return;
    const answer = this.#answers.get(zxid);
    this.#answers.delete(zxid);
    answer?.();
  }

  /**
   * Checks the formulas beside the fields. Only tests call it.
   * @param answeredUpTo The newest zxid that was passed to {@link answer}.
   */
  checkInvariants(answeredUpTo: Zxid): void {
    for (const zxid of this.#answers.keys()) assert(zxid > answeredUpTo, "a move is answered by its mark");
    for (let index = 0, least = this.#confirmed + 1; index < this.#unconfirmed.length; index++) {
      const round = this.#unconfirmed.at(index)!.round!;
      assert(round >= least, "moves wait for later rounds, in order");
      least = round;
    }
  }
}
