/** A buffer with its DataView. The view is kept, since creating one takes 0.2 µs. */
export interface Chunk {
  readonly bytes: Uint8Array;
  readonly dataView: DataView;
}

/** Pooled chunk sizes are powers of two, from 4 KiB to 2 MiB. */
const smallestLog2 = 12;
const largestLog2 = 21;
export const chunkBytesMin = 1 << smallestLog2;

/**
 * Reuses buffers. The runtime returns a freed buffer to the kernel, so a new one takes a page fault for each
 * 4 KiB. That costs many times more than to copy a value into it.
 *
 * A chunk that is never given back is left to the garbage collector.
 */
export class ChunkPool {
  /** Maximum bytes of unused chunks to keep. */
  freeBytesMax: number;
  /** Free chunks by log2 of their size. The last is used first, as it may still be in the CPU's cache. */
  readonly #free: Chunk[][] = Array.from({ length: largestLog2 + 1 }, () => []);
  #freeBytes = 0;

  constructor(freeBytesMax: number) {
    this.freeBytesMax = freeBytesMax;
  }

  /** @returns A chunk of at least `bytesMin` bytes. Its content is arbitrary. */
  take(bytesMin: number): Chunk {
    if (bytesMin > 1 << largestLog2) return newChunk(bytesMin);
    const log2 = computeSizeClass(bytesMin);
    return this.#pop(log2) ?? newChunk(1 << log2);
  }

  /** Returns a chunk to the pool. Its bytes must not be used afterwards, even through an existing view. */
  returnChunk(chunk: Chunk): void {
    const { length } = chunk.bytes;
    const log2 = computeSizeClass(length);
    if (log2 > largestLog2 || length !== 1 << log2) return;
    this.#free[log2].push(chunk);
    this.#freeBytes += length;
    while (this.#freeBytes > this.freeBytesMax) this.#pop(this.#findFullestSizeClass());
  }

  #pop(log2: number): Chunk | undefined {
    const chunk = this.#free[log2].pop();
    if (chunk !== undefined) this.#freeBytes -= 1 << log2;
    return chunk;
  }

  /** The size class that holds the most memory. It is shrunk first, so the pool adapts to the load. */
  #findFullestSizeClass(): number {
    const bytes = this.#free.map(({ length }, log2) => length * 2 ** log2);
    return bytes.indexOf(Math.max(...bytes));
  }
}

/** The pool of this process. */
export const chunks: ChunkPool = new ChunkPool(8 * 1024 * 1024);

/** @returns A chunk of exactly this size, filled with zeros. */
export function newChunk(size: number): Chunk {
  const bytes = new Uint8Array(size);
  return { bytes, dataView: new DataView(bytes.buffer) };
}

function computeSizeClass(bytes: number): number {
  return bytes <= chunkBytesMin ? smallestLog2 : 32 - Math.clz32(bytes - 1);
}
