import type { JuteReader } from "../jute/reader.ts";
import { JuteWriter } from "../jute/writer.ts";

/** Size of a buffer, for the writes of a few event-loop turns. */
const bufferBytes = 128 * 1024;

/** Bodies of several writes. */
export class BodyBuffer {
  readonly out: JuteWriter;
  /** Number of bodies in it that are still needed. */
  inUse = 0;

  constructor(bytes: number) {
    this.out = new JuteWriter(bytes);
  }
}

/** Where the body of a write is kept. */
interface KeptWrite {
  keptIn: BodyBuffer | null;
  keptAt: number;
  keptBytes: number;
}

/**
 * Keeps the bodies of pending writes, for the audit log or for the next leader.
 *
 * Buffers are used again, as the page faults of new ones cost more than the copying. If a write is never
 * answered, its buffer is left to the garbage collector.
 */
export class WriteBodies {
  #current = new BodyBuffer(bufferBytes);
  #spare: BodyBuffer | null = null;

  /** Copies the rest of the reader. It is the request's `keptBody` until {@link release}. */
  keep(request: KeptWrite, { bytes, dataView, position, remaining }: JuteReader): void {
    const buffer = this.#bufferFor(remaining);
    buffer.inUse++;
    request.keptIn = buffer;
    request.keptAt = buffer.out.length;
    request.keptBytes = remaining;
    buffer.out.rawRun(bytes, dataView, position, remaining);
  }

  /** The write is answered. */
  release(request: KeptWrite): void {
    const buffer = request.keptIn!;
    request.keptIn = null;
    if (--buffer.inUse > 0 || buffer.out.length > bufferBytes) return;
    buffer.out.reset();
    if (buffer !== this.#current) this.#spare = buffer;
  }

  #bufferFor(bytes: number): BodyBuffer {
    if (bytes > bufferBytes) return new BodyBuffer(bytes);
    if (this.#current.out.length + bytes > bufferBytes) {
      this.#current = this.#spare ?? new BodyBuffer(bufferBytes);
      this.#spare = null;
    }
    return this.#current;
  }
}
