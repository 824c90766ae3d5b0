import { assert } from "../base/assert.ts";
import type { SharedBytes } from "../base/shared_bytes.ts";
import { copyByteRange, LastView } from "./byte_runs.ts";
import { chunkBytesMin, type ChunkPool, newChunk } from "./chunk_pool.ts";
import { JuteError } from "./reader.ts";

const textEncoder = new TextEncoder();
/** Shared by all writers, so that an idle writer does not keep its last source in memory. */
const lastSource = new LastView();

/** Shared bytes to be inserted into a writer's content, before its byte `at`. */
export interface Insert {
  readonly at: number;
  readonly bytes: SharedBytes;
}

/**
 * Writes jute values, big-endian, into a buffer that grows (BinaryOutputArchive). Call {@link reset} to reuse
 * the buffer.
 */
export class JuteWriter {
  /** The buffer, valid up to {@link length}. A write may replace it by a larger one. */
  bytes: Uint8Array;
  /** Bytes written so far. */
  length = 0;
  /** A DataView of the buffer. It is replaced whenever the buffer is. */
  dataView: DataView;
  /** The buffer does not grow beyond this many bytes. */
  bytesMax = Infinity;
  /**
   * The parts of the content that are not in the buffer, in their order. Null unless the writer's owner sends
   * them, too: {@link length} and {@link view} leave them out.
   */
  inserts: Insert[] | null = null;
  readonly #pool: ChunkPool | null;

  /**
   * @param capacity First size of the buffer, in bytes.
   * @param pool Provides later buffers, and gets the replaced ones. A view of the content must then not be
   *   used after a write or a {@link reset}.
   */
  constructor(capacity = 1024, pool: ChunkPool | null = null) {
    this.bytes = new Uint8Array(capacity);
    this.dataView = new DataView(this.bytes.buffer);
    this.#pool = pool;
  }

  /** Empties the writer. @param keepBytes If the buffer is larger than this, it shrinks to this size. */
  reset(keepBytes = Infinity): void {
    this.length = 0;
    if (this.inserts !== null) this.dropInsertsAfter(0);
    if (this.bytes.length > keepBytes) this.#resize(keepBytes);
  }

  /** Makes room for `count` more bytes. @throws {JuteError} If {@link bytesMax} would be exceeded. */
  reserve(count: number): void {
    const needed = this.length + count;
    if (needed <= this.bytes.length) return;
    if (needed > this.bytesMax) throw new JuteError(`the output exceeds ${this.bytesMax} bytes`);
    this.#resize(Math.max(needed, Math.min(this.bytes.length * 2, this.bytesMax)));
  }

  #resize(size: number): void {
    // A pooled chunk may be up to twice as large, and `bytesMax` is only checked when the buffer is full.
    const isPooled = this.#pool !== null && size >= chunkBytesMin && 2 * size <= this.bytesMax;
    const { bytes, dataView } = isPooled ? this.#pool.take(size) : newChunk(size);
    if (this.length > 0) bytes.set(this.view());
    this.#pool?.returnChunk({ bytes: this.bytes, dataView: this.dataView });
    this.bytes = bytes;
    this.dataView = dataView;
  }

  /** Keeps only the first `length` bytes. */
  rewind(length: number): void {
    assert(length <= this.length, "a writer cannot rewind past its end");
    this.length = length;
    if (this.inserts !== null) this.dropInsertsAfter(length);
  }

  /**
   * Appends bytes without copying them, and holds them until they are dropped. They must follow a byte of the
   * same value, such as their length, and they use up {@link bytesMax}.
   *
   * @throws {JuteError} If that is exceeded.
   */
  insert(bytes: SharedBytes): void {
    bytes.retain();
    this.inserts!.push({ at: this.length, bytes });
    this.bytesMax -= bytes.view.length;
    if (this.length > this.bytesMax) {
      throw new JuteError("shared buffers make the output exceed its size limit");
    }
  }

  dropInsertsAfter(at: number): void {
    const inserts = this.inserts!;
    while (inserts.length > 0 && inserts[inserts.length - 1].at > at) inserts.pop()!.bytes.release();
  }

  /** @returns Size of the content from the buffer's offset `at` to the end, including the {@link inserts}. */
  sizeFrom(at: number): number {
    const { inserts } = this;
    let size = this.length - at;
    if (inserts === null || inserts.length === 0) return size;
    for (let index = inserts.length - 1; index >= 0 && inserts[index].at > at; index--) {
      size += inserts[index].bytes.view.length;
    }
    return size;
  }

  bool(value: boolean): void {
    this.reserve(1);
    this.bytes[this.length++] = value ? 1 : 0;
  }

  byte(value: number): void {
    this.reserve(1);
    this.bytes[this.length++] = value;
  }

  int(value: number): void {
    this.reserve(4);
    this.dataView.setInt32(this.length, value);
    this.length += 4;
  }

  /** Overwrites the four bytes at `at`, for a length or count that was not known before. */
  intAt(at: number, value: number): void {
    this.dataView.setInt32(at, value);
  }

  /** Writes any 64-bit value. */
  long(value: bigint): void {
    this.reserve(8);
    this.dataView.setBigInt64(this.length, BigInt.asIntN(64, value));
    this.length += 8;
  }

  /** Writes a 64-bit value given as two halves. `high` is signed, and `low` is signed or unsigned. */
  longHalves(high: number, low: number): void {
    this.reserve(8);
    this.dataView.setInt32(this.length, high);
    this.dataView.setInt32(this.length + 4, low);
    this.length += 8;
  }

  /** Writes an int64 from a number that is a safe integer, such as a zxid, a time in ms or a counter. */
  longNumber(value: number): void {
    this.reserve(8);
    setLongNumber(this.dataView, this.length, value);
    this.length += 8;
  }

  /** Writes bytes without a length. */
  raw(source: Uint8Array): void {
    this.reserve(source.length);
    this.bytes.set(source, this.length);
    this.length += source.length;
  }

  /** Writes `count` bytes of `source`, from `start` on, without a length. */
  rawRange(source: Uint8Array, start: number, count: number): void {
    if (count > 48) return this.rawRangeWithView(source, lastSource.of(source), start, count);
    this.reserve(count);
    const target = this.bytes;
    let to = this.length;
    for (let from = start, end = start + count; from < end; from++) target[to++] = source[from];
    this.length += count;
  }

  /** Like {@link rawRange}, for callers that have a view of the source. */
  rawRangeWithView(source: Uint8Array, view: DataView, start: number, count: number): void {
    this.reserve(count);
    copyByteRange(source, view, start, count, this.bytes, this.dataView, this.length);
    this.length += count;
  }

  /** Writes the content of another writer, without a length. */
  rawFromWriter(other: JuteWriter): void {
    this.rawRangeWithView(other.bytes, other.dataView, 0, other.length);
  }

  /** Writes a buffer: length and bytes. The length of null is -1. */
  buffer(value: Uint8Array | null): void {
    if (value === null) return this.int(-1);
    this.int(value.length);
    this.raw(value);
  }

  /** Writes a string: length in bytes, and UTF-8. The length of null is -1. */
  string(value: string | null): void {
    if (value === null) return this.int(-1);
    this.reserve(4 + value.length * 3);
    const at = this.length + 4;
    let to = at;
    const target = this.bytes;
    // Most paths and names are short and ASCII. For them a loop is faster than the runtime's encoder.
    if (value.length <= 128) {
      let index = 0;
      for (; index < value.length; index++) {
        const unit = value.charCodeAt(index);
        if (unit > 0x7f) break;
        target[to++] = unit;
      }
      if (index === value.length) {
        this.dataView.setInt32(this.length, value.length);
        this.length = to;
        return;
      }
    }
    const written = textEncoder.encodeInto(value, target.subarray(at)).written;
    this.dataView.setInt32(this.length, written);
    this.length = at + written;
  }

  /** Writes a vector: count and elements. The count of null is -1. */
  vector<T>(items: readonly T[] | null, write: (writer: this, item: T) => void): void {
    if (items === null) return this.int(-1);
    this.int(items.length);
    for (const item of items) write(this, item);
  }

  /** @returns A view of what was written, valid until the next write. */
  view(): Uint8Array {
    return this.bytes.subarray(0, this.length);
  }

  copy(): Uint8Array {
    return this.bytes.slice(0, this.length);
  }
}

/** Writes a safe integer as a big-endian int64 at offset `at`. */
export function setLongNumber(view: DataView, at: number, value: number): void {
  // Apply `| 0` only to numbers that fit in int32: larger ones take a slow path outside JIT-compiled code.
  const high = value < 0 ? Math.floor(value / 0x100000000) : (value / 0x100000000) | 0;
  let low = value - high * 0x100000000;
  if (low > 0x7fffffff) low -= 0x100000000;
  view.setInt32(at, high);
  view.setInt32(at + 4, low | 0);
}
