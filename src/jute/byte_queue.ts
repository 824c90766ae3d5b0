import { Deque } from "../base/deque.ts";
import { type Chunk, chunks } from "./chunk_pool.ts";

const chunkBytesMax = 256 * 1024;

/**
 * Bytes that wait for a slow receiver, in a list of pooled chunks. Only the first and the last chunk have
 * unused space, and no byte is moved when the queue grows.
 */
export class ByteQueue {
  readonly #chunks = new Deque<Chunk>();
  #length = 0;
  /** Where the bytes begin in the first chunk. */
  #start = 0;
  /** Free bytes at the end of the last chunk. */
  #room = 0;

  get length(): number {
    return this.#length;
  }

  /** Appends a copy of the bytes. */
  push(bytes: Uint8Array): void {
    this.#length += bytes.length;
    for (let from = 0; from < bytes.length;) {
      if (this.#room === 0) {
        const chunk = chunks.take(Math.min(this.#length, chunkBytesMax));
        this.#chunks.push(chunk);
        this.#room = chunk.bytes.length;
      }
      const last = this.#chunks.at(this.#chunks.length - 1)!.bytes;
      const part = bytes.subarray(from, from + this.#room);
      last.set(part, last.length - this.#room);
      this.#room -= part.length;
      from += part.length;
    }
  }

  /**
   * Offers the bytes to `write`, part by part, until it takes less than a whole part.
   *
   * @param write Returns how many bytes it took. The part is valid during the call only.
   */
  drain(write: (part: Uint8Array) => number): void {
    while (this.#length > 0) {
      const part = this.#chunks.peek()!.bytes.subarray(this.#start, this.#start + this.#length);
      const taken = write(part);
      this.#length -= taken;
      this.#start += taken;
      if (taken < part.length) return;
      chunks.returnChunk(this.#chunks.shift()!);
      this.#start = 0;
    }
    this.#room = 0;
  }
}
