import { AckWindow, windowBytesMin } from "../base/ack_window.ts";

/** A client's share is never smaller than this. */
const shareBytesMin = 1024;

/**
 * Slows down clients that write more bytes than the ensemble carries, and only those.
 *
 * The links between servers keep their order: an ack, a ping or a small write waits for all that was sent
 * before it. So large writes must wait at their client's socket, not on a link. The way is closed while
 *
 * - the pending writes of this server's clients fill an {@link AckWindow}, or
 * - the leader says that a follower lacks too much (`FollowerBacklog`).
 *
 * Then each client may still write its share of {@link windowBytesMin}. Those that want more queue up.
 * Whenever the way opens, the first of them sends one write, and the shares are renewed.
 */
export class BulkWrites {
  readonly window: AckWindow = new AckWindow();
  #isBackedUp = false;
  /**
   * The backlog was gone for a moment. One write passes even if it is back: else another server's clients
   * would always be first.
   */
  #isOneOwed = false;
  /** Longest waiting first. */
  readonly #waiting = new Set<unknown>();
  /** Bytes that clients wrote since the way was last open. */
  readonly #shares = new Map<unknown, number>();

  /** The leader says whether a follower lacks too much. */
  onBacklog(isFull: boolean): void {
    this.#isBackedUp = isFull;
    if (!isFull) this.#isOneOwed = this.#waiting.size > 0;
  }

  /**
   * @returns False if the client has to ask again later. It keeps its place in the queue until then, or until
   *   {@link leave}.
   */
  admits(client: unknown, bytes: number): boolean {
    const { inFlight, limit } = this.window;
    const isOpen = inFlight < limit && (!this.#isBackedUp || this.#isOneOwed);
    if (isOpen && (this.#waiting.size === 0 || this.#waiting.values().next().value === client)) {
      this.#isOneOwed = false;
      if (this.#shares.size > 0) this.#shares.clear();
    } else if (!this.#takeShare(client, bytes)) {
      this.#waiting.add(client);
      return false;
    }
    if (this.#waiting.size > 0) this.#waiting.delete(client);
    return true;
  }

  leave(client: unknown): void {
    this.#waiting.delete(client);
    this.#shares.delete(client);
  }

  #takeShare(client: unknown, bytes: number): boolean {
    const used = (this.#shares.get(client) ?? 0) + bytes;
    if (used > Math.max(shareBytesMin, windowBytesMin / (this.#shares.size + 1))) return false;
    this.#shares.set(client, used);
    return true;
  }
}
