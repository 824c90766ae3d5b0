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
 * A txn identifies its request by session id and request number (`cxid`). A learner uses both to find the
 * client that waits for the txn. The client's own number (`xid`) is not unique enough: some clients, kazoo
 * among them, count from 1 again after each reconnect. The txn of a write from the lost connection could then
 * be mistaken for the answer to a write of the new connection. So each forwarded write gets a number that no
 * other write in flight has, whichever server it goes through. The leader copies that number into the txn,
 * and the reply to the client carries the client's `xid` again. Apache's servers accept any number.
 *
 * Layout, from the highest bit: 1 bit that is always set, 8 bits of the server's id, 6 bits of the process
 * index (`--workers`), and a 17-bit counter that wraps around.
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
