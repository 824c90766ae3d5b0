import { chunks } from "../jute/chunk_pool.ts";
import { JuteWriter } from "../jute/writer.ts";

/** Enough for one or two small replies. */
const bytesAtFirst = 512;
/** A buffer that has grown beyond this is replaced by one of this size when it is returned. */
const bytesKept = 64 * 1024;
/** Memory of a buffer beside its bytes. */
const bytesBeside = 256;

/**
 * Buffers for output. A connection has one only from its first reply in an event-loop turn until that is
 * sent.
 */
export class OutBuffers {
  readonly #free: JuteWriter[] = [];
  readonly #bytesMax: number;
  #bytes = 0;

  /** @param bytesMax Memory of unused buffers; enough for a busy event-loop turn. */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Memory of unused buffers. */
  get freeBytes(): number {
    return this.#bytes;
  }

  /** @returns An empty buffer, for use until {@link give}. */
  take(): JuteWriter {
    const buffer = this.#free.pop();
    if (buffer === undefined) return new JuteWriter(bytesAtFirst, chunks);
    this.#bytes -= buffer.bytes.length + bytesBeside;
    return buffer;
  }

  /** Returns a buffer. */
  give(buffer: JuteWriter): void {
    buffer.reset(bytesKept);
    const bytes = buffer.bytes.length + bytesBeside;
    if (this.#bytes + bytes > this.#bytesMax) return;
    this.#bytes += bytes;
    this.#free.push(buffer);
  }
}
