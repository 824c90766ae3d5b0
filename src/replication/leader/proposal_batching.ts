/** With fewer concurrent writes than this a leader waits for none. */
export const batchedWritesMin = 8;
/** Share of the recent concurrent writes that a batch waits for. */
const shareWaitedFor = 0.85;
/** Longest wait for them, in ms. */
const waitMsMax = 0.8;
/**
 * After each batch this share of the count of concurrent writes is remembered, so that clients that left are
 * forgotten.
 */
const countKept = 0.97;
/** Above this many concurrent writes each event-loop turn brings enough of them. */
const countMax = 256;

/**
 * Decides whether a leader waits for more writes before it sends what it has to the log and to the followers.
 *
 * Clients that wait for each write send their next ones one after another, as they are answered. Proposed at
 * once, the first would get packets, acks and an fsync of its own, on every server, while the others wait for
 * that fsync. So the leader waits for most of the writes that were concurrent lately, for less than 1 ms.
 * With 50 such clients and three servers on two cores that saves a tenth of the servers' CPU time per write.
 */
export class ProposalBatching {
  /** Most concurrent writes, lately. */
  #concurrent = 0;
  /** When the present batch began; -1 for none. */
  #beganMs = -1;

  /**
   * To be called at the end of an event-loop turn if there is something to propose. After `false` all of it
   * must be sent.
   *
   * @param waiting Writes of the batch.
   * @param inFlight Writes that are proposed and not committed.
   * @param countMin With fewer concurrent writes nothing waits.
   */
  waits(waiting: number, inFlight: number, nowMs: number, countMin: number): boolean {
    this.#concurrent = Math.max(this.#concurrent, waiting + inFlight);
    if (this.#beganMs < 0) this.#beganMs = nowMs;
    const isWorthIt = this.#concurrent >= countMin && this.#concurrent <= countMax &&
      waiting < shareWaitedFor * this.#concurrent;
    if (isWorthIt && nowMs - this.#beganMs < waitMsMax) return true;
    this.#concurrent *= countKept;
    this.#beganMs = -1;
    return false;
  }
}
