import { AckWindow, windowBytesMin } from "../base/ack_window.ts";

/** Minimum bytes that each client may write while large writes are blocked. */
const shareBytesMin = 1024;

/**
 * Slows down the clients that write more bytes than the ensemble can replicate. Others are not affected.
 *
 * The links between servers keep their order: an ack, a ping or a small write waits for all that was sent
 * before it. So large writes must wait at their client's socket, not on a link. Large writes are blocked
 * while
 *
 * - the pending writes of this server's clients fill an {@link AckWindow}, or
 * - the leader says that a follower is too far behind (`FollowerBacklog`).
 *
 * During a block each client may still write its share of {@link windowBytesMin}. Clients that want more join
 * a queue. When the block ends, the first of them sends one write, and the shares are renewed.
 */
export class BulkWrites {
  readonly window: AckWindow;
  #isBackedUp = false;
  /**
   * True if the backlog has cleared since the last large write. Then one write passes even if the backlog has
   * returned. Otherwise another server's clients could always come first.
   */
  #mayPassOne = false;
  /** Bytes that each client has written since large writes were blocked. */
  readonly #shares = new Map<unknown, number>();

  constructor(windowBytesMax: number) {
    this.window = new AckWindow(windowBytesMax);
  }

  /**
   * The leader reports whether a follower is too far behind. @param isWaitedFor True if a write is queued.
   */
  onBacklog(isFull: boolean, isWaitedFor: boolean): void {
    this.#isBackedUp = isFull;
    if (!isFull) this.#mayPassOne = isWaitedFor;
  }

  /**
   * @param isNext True if no other client has waited longer.
   * @returns False if the client has to ask again later.
   */
  admits(client: unknown, bytes: number, isNext: boolean): boolean {
    const { inFlight, limit } = this.window;
    const isOpen = inFlight < limit && (!this.#isBackedUp || this.#mayPassOne);
    if (!isOpen || !isNext) return this.#takeShare(client, bytes);
    this.#mayPassOne = false;
    if (this.#shares.size > 0) this.#shares.clear();
    return true;
  }

  /** Discards the state kept for a client whose connection is closing. */
  forget(client: unknown): void {
    this.#shares.delete(client);
  }

  #takeShare(client: unknown, bytes: number): boolean {
    const used = (this.#shares.get(client) ?? 0) + bytes;
    if (used > Math.max(shareBytesMin, windowBytesMin / (this.#shares.size + 1))) return false;
    this.#shares.set(client, used);
    return true;
  }
}
