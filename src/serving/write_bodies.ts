import { copyByteRange } from "../jute/byte_runs.ts";
import { type Chunk, chunks } from "../jute/chunk_pool.ts";
import type { JuteReader } from "../jute/reader.ts";
import type { ClientRequest } from "./client_request.ts";

/** Minimum size of a buffer in bytes: enough for the writes of a few event-loop turns. */
const bufferBytes = 128 * 1024;

/** A buffer that holds the bodies of several pending writes. */
export class BodyBuffer {
  readonly chunk: Chunk;
  length = 0;
  /** Number of bodies in this buffer that are still needed. */
  inUse = 0;

  constructor(bytes: number) {
    this.chunk = chunks.take(Math.max(bytes, bufferBytes));
  }
}

/**
 * Keeps the bodies of pending writes, for the audit log or for the next leader.
 *
 * If a write is never answered, its buffer is left to the garbage collector.
 */
export class WriteBodies {
  #current = new BodyBuffer(bufferBytes);

  /** Copies the reader's remaining bytes into the request's `keptBody`, valid until {@link release}. */
  keep(request: ClientRequest, { bytes, dataView, position, remaining }: JuteReader): void {
    const buffer = this.#findOrMakeBuffer(remaining);
    buffer.inUse++;
    request.keptIn = buffer;
    request.keptAt = buffer.length;
    request.keptBytes = remaining;
    copyByteRange(
      bytes,
      dataView,
      position,
      remaining,
      buffer.chunk.bytes,
      buffer.chunk.dataView,
      buffer.length,
    );
    buffer.length += remaining;
  }

  /** Frees the stored body of a write that has been answered. */
  release(request: ClientRequest): void {
    const buffer = request.keptIn!;
    request.keptIn = null;
    if (--buffer.inUse > 0) return;
    if (buffer === this.#current) buffer.length = 0;
    else chunks.returnChunk(buffer.chunk);
  }

  #findOrMakeBuffer(bytes: number): BodyBuffer {
    if (bytes > bufferBytes) return new BodyBuffer(bytes);
    if (this.#current.length + bytes > bufferBytes) this.#current = new BodyBuffer(bytes);
    return this.#current;
  }
}
