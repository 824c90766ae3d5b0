/** Number of bits of a request number that hold the counter. */
const counterBits = 17;
const counterMask = (1 << counterBits) - 1;
/** Bits that tell the processes of one server apart: `serverProcessesMax` is 64. */
const processBits = 6;
/** This bit is set in every request number. Client xids are positive, so the two never collide. */
const isForwarded = 1 << 31;

/**
 * The request numbers under which a server forwards its clients' writes to the leader.
 *
 * A txn names its request by session and number (`cxid`), and by that a learner finds the client that waits
 * for it. The client's own number (`xid`) will not do: some clients, kazoo among them, count from 1 again
 * after each reconnect. A write of the lost connection, still on its way, would then answer another one of
 * the new connection. So each forwarded write gets a number that no other write in flight has, whichever
 * server it goes through. The leader copies it into the txn, and the reply carries the client's own again.
 * Apache's servers take any number.
 *
 * Bits, from the highest: 1 always set, 8 of the server's id, 6 of the process (`--workers`), 17 that count
 * and run over.
 */
export class RequestNumbers {
  readonly #prefix: number;
  #count: number;

  /**
   * @param processIndex Which process of its server this is; 0 for the main one.
   * @param wallMs Wall time. The count starts there, so that a restarted server does not repeat its last
   *   numbers.
   */
  constructor(serverId: number, processIndex: number, wallMs: number) {
    this.#prefix = isForwarded | ((serverId & 0xff) << (counterBits + processBits)) |
      (processIndex << counterBits);
    this.#count = wallMs % (counterMask + 1) | 0;
  }

  next(): number {
    // Skip the highest counter value: it could make a number with all bits set, which is `moveMarkCxid`.
    this.#count = (this.#count + 1) % counterMask;
    return this.#prefix | this.#count;
  }
}
