import { chunks, newChunk } from "./chunk_pool.ts";

const empty = newChunk(0);

/** Bytes of a stream that wait for the rest of their frame or packet. Without any, it holds no buffer. */
export class HeldBytes {
  start = 0;
  end = 0;
  #chunk = empty;

  /** The waiting bytes are `bytes[start, end)`, until the next change. */
  get bytes(): Uint8Array {
    return this.#chunk.bytes;
  }

  get length(): number {
    return this.end - this.start;
  }

  add(input: Uint8Array, from: number): void {
    const more = input.length - from;
    if (this.end + more > this.bytes.length) {
      const held = this.length;
      // With room to spare, so that many small inputs do not move the bytes each time.
      const next = chunks.take(held + Math.max(more, held >>> 1));
      next.bytes.set(this.bytes.subarray(this.start, this.end));
      chunks.give(this.#chunk);
      this.#chunk = next;
      this.start = 0;
      this.end = held;
    }
    this.bytes.set(from === 0 ? input : input.subarray(from), this.end);
    this.end += more;
  }

  /** Drops all bytes before `start`. */
  useUpTo(start: number): void {
    this.start = start;
    if (start < this.end) return;
    this.start = 0;
    this.end = 0;
    chunks.give(this.#chunk);
    this.#chunk = empty;
  }
}
