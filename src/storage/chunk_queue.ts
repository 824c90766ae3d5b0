import { type Chunk, chunks } from "../jute/chunk_pool.ts";

const chunkBytes = 128 * 1024;

/**
 * Bytes on their way to a file, in chunks from the pool. It never copies to grow, and it takes no more
 * memory than its bytes need.
 */
export class ChunkQueue {
  /** Bytes added since the last {@link take}. */
  length = 0;
  /** Number of bytes that {@link take} returned and that have not been released yet. */
  takenBytes = 0;
  /** All chunks but the last are full. */
  #filled: Chunk[] = [];
  #taken: Chunk[] = [];

  /** The chunk in which the latest {@link reserve} made room. */
  get last(): Chunk {
    return this.#filled[this.#filled.length - 1];
  }

  /**
   * Adds `count` bytes that the caller writes itself.
   * @returns Where they begin in {@link last}; -1, with nothing added, if they do not fit into that chunk.
   */
  reserve(count: number): number {
    const at = this.length % chunkBytes;
    if (at + count > chunkBytes) return -1;
    if (at === 0) this.#filled.push(chunks.take(chunkBytes));
    this.length += count;
    return at;
  }

  /** Adds a copy of `bytes[start, end)`. */
  push(bytes: Uint8Array, start = 0, end = bytes.length): void {
    for (let from = start; from < end;) {
      const count = Math.min(end - from, chunkBytes - this.length % chunkBytes);
      const at = this.reserve(count);
      this.last.bytes.set(bytes.subarray(from, from + count), at);
      from += count;
    }
  }

  /** Empties the queue. @returns Its bytes, valid until {@link release} or the next call. */
  take(): Uint8Array[] {
    this.release();
    const taken = this.#filled;
    this.#filled = this.#taken;
    this.#taken = taken;
    const length = this.takenBytes = this.length;
    this.length = 0;
    return taken.map(({ bytes }, index) =>
      index < taken.length - 1 ? bytes : bytes.subarray(0, length - index * chunkBytes)
    );
  }

  /** Recycles the chunks that the last {@link take} returned. */
  release(): void {
    recycle(this.#taken);
    this.takenBytes = 0;
  }

  /** Drops the bytes that were not taken. */
  clear(): void {
    recycle(this.#filled);
    this.length = 0;
  }
}

/** Returns all chunks of the list to the pool. */
function recycle(list: Chunk[]): void {
  while (list.length > 0) chunks.returnChunk(list.pop()!);
}
