/** What flow control needs of a connection. */
export interface FlowControlled {
  /** Reads and answers requests again, unless the connection itself has a reason not to. */
  continueReading(): void;
}

/**
 * Connections that wait for memory, longest waiting first. A connection that has had its turn goes to the end
 * of the queue if it wants more.
 */
export class WaitQueue {
  readonly #hasRoom: () => boolean;
  readonly #waiting = new Set<FlowControlled>();
  /** The connection that has its turn now. */
  #next: FlowControlled | null = null;

  constructor(hasRoom: () => boolean) {
    this.#hasRoom = hasRoom;
  }

  get size(): number {
    return this.#waiting.size;
  }

  /** True if there is room, and nobody waits for it. */
  get isOpen(): boolean {
    return this.#waiting.size === 0 && this.#hasRoom();
  }

  /** @returns False if the connection has to wait. At its turn it gets `continueReading`, and asks again. */
  admits(connection: FlowControlled): boolean {
    if (connection === this.#next) {
      this.#next = null;
      return true;
    }
    if (this.isOpen) return true;
    this.#waiting.add(connection);
    return false;
  }

  has(connection: FlowControlled): boolean {
    return this.#waiting.has(connection);
  }

  leave(connection: FlowControlled): void {
    this.#waiting.delete(connection);
  }

  /**
   * Gives the first connection its turn. If that has another reason to wait, it loses its place: so it never
   * blocks the others.
   *
   * @returns False if nobody waits, or there is no room.
   */
  serveNext(): boolean {
    if (this.#waiting.size === 0 || !this.#hasRoom()) return false;
    const first = this.#next = this.#waiting.values().next().value!;
    this.#waiting.delete(first);
    first.continueReading();
    this.#next = null;
    return true;
  }
}
