import { Deque } from "../../base/deque.ts";
import type { Zxid } from "../../protocol/zxid.ts";

/** The mark of a session's move (protocol/session_move.ts). */
export interface Move {
  readonly zxid: Zxid;
  /** The `QuorumCheck` round that began after the mark was sent; null if only the mark's commit counts. */
  readonly round: number | null;
}

/** Clients that wait to continue their sessions, oldest first. Bound: the outstanding proposals. */
export class PendingMoves {
  readonly #answers = new Map<Zxid, () => void>();
  readonly #unconfirmed = new Deque<Move>();
  #confirmed = 0;

  add(move: Move, answer: () => void): void {
    this.#answers.set(move.zxid, answer);
    if (move.round === null) return;
    this.#unconfirmed.push(move);
    // A leader that is its own quorum has confirmed the round already.
    this.onConfirmed(this.#confirmed);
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
}
