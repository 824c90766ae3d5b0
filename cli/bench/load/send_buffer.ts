/**
 * Requests that the socket has not taken yet, as the bytes `[from, to)` of one array. The array grows as
 * needed and is used again, so that a request allocates nothing.
 */
export class SendBuffer {
  #bytes = new Uint8Array(64);
  #from = 0;
  #to = 0;

  /** Where {@link reserve} has made room. Each call of it may replace this array. */
  get bytes(): Uint8Array {
    return this.#bytes;
  }

  get isEmpty(): boolean {
    return this.#from === this.#to;
  }

  /** Makes room for a frame. @returns Where to write it in {@link bytes}. */
  reserve(size: number): number {
    if (this.#to + size > this.#bytes.length) this.#makeRoom(size);
    return this.#to;
  }

  /** Adds the frame that was written to the reserved room. @returns Where it begins. */
  add(size: number): number {
    const at = this.#to;
    this.#to += size;
    return at;
  }

  /** Writes as much as the socket takes now. */
  writeTo(socket: Bun.Socket<undefined>): void {
    const written = socket.write(this.#bytes, this.#from, this.#to - this.#from);
    if (written > 0) this.#from += written;
    if (this.isEmpty) this.clear();
  }

  clear(): void {
    this.#from = 0;
    this.#to = 0;
  }

  #makeRoom(size: number): void {
    const waiting = this.#to - this.#from;
    let target = this.#bytes;
    if (waiting + size > target.length) target = new Uint8Array(Math.max(2 * target.length, waiting + size));
    target.set(this.#bytes.subarray(this.#from, this.#to));
    this.#bytes = target;
    this.#from = 0;
    this.#to = waiting;
  }
}
