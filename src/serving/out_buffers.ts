import { chunks } from "../jute/chunk_pool.ts";
import { JuteWriter } from "../jute/writer.ts";

/** Initial size of a buffer: enough for one or two small replies. */
const bytesAtFirst = 512;
/** A buffer that has grown beyond this is replaced by one of this size when it is returned. */
const bytesKept = 64 * 1024;
/** Memory that a buffer takes in addition to its bytes. */
const bytesBeside = 256;
const largeBytesMin = 4096;
const largeBytesMax = 256 * 1024;

/**
 * Buffers for output. A connection has one only from its first reply in an event-loop turn until that is
 * sent.
 */
export class OutBuffers {
  readonly #free: JuteWriter[] = [];
  readonly #bytesMax: number;
  #bytes = 0;
  #inUse = 0;

  /** @param bytesMax Maximum total size of the pooled buffers; enough for a busy event-loop turn. */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Total size of the unused buffers in the pool, in bytes. */
  get freeBytes(): number {
    return this.#bytes;
  }

  /**
   * @returns True if output of this length is sent at once, before the end of the event-loop turn. The more
   *   connections have output, the less each may collect.
   */
  isLarge(length: number): boolean {
    return length >= largeBytesMin && (length >= largeBytesMax || length * this.#inUse >= this.#bytesMax);
  }

  /** @returns An empty buffer, for use until {@link returnBuffer}. */
  take(): JuteWriter {
    this.#inUse++;
    const buffer = this.#free.pop();
    if (buffer === undefined) return newBuffer();
    this.#bytes -= buffer.bytes.length + bytesBeside;
    return buffer;
  }

  /** Returns a buffer to the pool. */
  returnBuffer(buffer: JuteWriter): void {
    this.#inUse--;
    buffer.reset(bytesKept);
    const bytes = buffer.bytes.length + bytesBeside;
    if (this.#bytes + bytes > this.#bytesMax) return;
    this.#bytes += bytes;
    this.#free.push(buffer);
  }
}

/** @returns A buffer that takes shared bytes without copying them. */
function newBuffer(): JuteWriter {
  const buffer = new JuteWriter(bytesAtFirst, chunks);
  buffer.inserts = [];
  return buffer;
}
