import { Deque } from "../base/deque.ts";
import type { Zxid } from "../protocol/zxid.ts";

interface PendingSync<Asker> {
  readonly asker: Asker;
  /** The newest txn that must reach the sender of the sync before the answer does. */
  readonly upTo: Zxid;
  /** The newest txn that was proposed when the sync came. */
  readonly proposed: Zxid;
  /** The `QuorumCheck` round that began after the sync arrived. */
  readonly round: number;
}

/**
 * Syncs that a leader has yet to answer, oldest first.
 *
 * Problem: a leader that was replaced, and does not know it yet, would answer from an old state, as Apache's
 * does. So a sync is answered only after a quorum has shown that it still follows: then nobody else led when
 * the sync came, and this leader knew every acknowledged write.
 *
 * A quorum shows that by confirming ({@link onConfirmed}), or by acking a txn that was proposed later. The
 * answer must leave before that txn: it may be a write that the same client sent after its sync, and replies
 * keep the order of requests.
 */
export class PendingSyncs<Asker> {
  readonly #answer: (asker: Asker) => void;
  readonly #waiting = new Deque<PendingSync<Asker>>();
  #confirmed = 0;

  constructor(answer: (asker: Asker) => void) {
    this.#answer = answer;
  }

  get length(): number {
    return this.#waiting.length;
  }

  /** @param round The `QuorumCheck` round that must complete before the sync is answered. */
  push(asker: Asker, upTo: Zxid, proposed: Zxid, round: number): void {
    this.#waiting.push({ asker, upTo, proposed, round });
  }

  /** A quorum has confirmed that it still followed this leader when `round` began. */
  onConfirmed(round: number): void {
    this.#confirmed = round;
  }

  /**
   * Answers all syncs that are due, in their order.
   *
   * @param delivered The newest txn that has reached the askers.
   * @param committed The newest txn that a quorum has acked.
   */
  answer(delivered: Zxid, committed: Zxid): void {
    for (let next = this.#waiting.peek(); next !== undefined; next = this.#waiting.peek()) {
      if (next.upTo > delivered || (next.proposed >= committed && next.round > this.#confirmed)) return;
      this.#waiting.shift();
      this.#answer(next.asker);
    }
  }
}
