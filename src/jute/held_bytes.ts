import { type Chunk, chunks, newChunk } from "./chunk_pool.ts";

const empty = newChunk(0);

/** Buffers received bytes until their frame or packet is complete. Holds no memory while empty. */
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
    // Leave room to spare, so that many small inputs do not move the bytes each time.
    if (this.end + more > this.bytes.length) {
      this.#move(chunks.take(this.length + Math.max(more, this.length >>> 1)));
    }
    this.bytes.set(from === 0 ? input : input.subarray(from), this.end);
    this.end += more;
  }

  /** Makes the buffer large enough for this many waiting bytes. */
  reserve(length: number): void {
    if (this.start + length > this.bytes.length) this.#move(chunks.take(length));
  }

  /** Frees the unused part of the buffer, if that is worth the copy. */
  trim(): void {
    if (this.length < this.bytes.length * 7 / 8) this.#move(newChunk(this.length));
  }

  #move(next: Chunk): void {
    next.bytes.set(this.bytes.subarray(this.start, this.end));
    chunks.returnChunk(this.#chunk);
    this.#chunk = next;
    this.end = this.length;
    this.start = 0;
  }

  /** Drops all bytes before `start`. */
  consumeUpTo(start: number): void {
    this.start = start;
    if (start < this.end) return;
    this.start = 0;
    this.end = 0;
    chunks.returnChunk(this.#chunk);
    this.#chunk = empty;
  }
}
