import { limits } from "../base/limits.ts";

const textDecoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** Thrown for malformed input. A client that sent it gets MARSHALLINGERROR. */
export class JuteError extends Error {
  override name = "JuteError";
}

const emptyBytes = new Uint8Array(0);

/**
 * Reads jute values, big-endian, from a range of bytes. One reader can serve many frames ({@link reset}).
 *
 * Every read throws {@link JuteError} if the range ends too early or a length is negative. Nothing outside of
 * the range is read, so a reader needs no limit of its own: `jute.maxbuffer` bounds the frame, packet or txn
 * that it is given. (BinaryInputArchive)
 */
export class JuteReader {
  bytes: Uint8Array = emptyBytes;
  /** A view of the same bytes, to read numbers. */
  dataView: DataView = new DataView(emptyBytes.buffer);
  /** Where the next read begins. */
  position = 0;
  /** End of the range, exclusive. */
  end = 0;

  constructor(bytes?: Uint8Array, start = 0, end: number = bytes?.length ?? 0) {
    if (bytes !== undefined) this.reset(bytes, start, end);
  }

  /** Points the reader at a new buffer, or at a new range of the same buffer. */
  reset(bytes: Uint8Array, start = 0, end: number = bytes.length): void {
    if (bytes !== this.bytes) {
      this.bytes = bytes;
      this.dataView = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    }
    this.position = start;
    this.end = end;
  }

  /** Bytes not read yet. */
  get remaining(): number {
    return this.end - this.position;
  }

  skip(count: number): void {
    this.#requireBytes(count);
    this.position += count;
  }

  bool(): boolean {
    this.#requireBytes(1);
    return this.bytes[this.position++] !== 0;
  }

  byte(): number {
    this.#requireBytes(1);
    return this.bytes[this.position++];
  }

  int(): number {
    this.#requireBytes(4);
    const value = this.dataView.getInt32(this.position);
    this.position += 4;
    return value;
  }

  long(): bigint {
    this.#requireBytes(8);
    const value = this.dataView.getBigInt64(this.position);
    this.position += 8;
    return value;
  }

  /**
   * Reads a 64-bit value as a number, for zxids and times. It is exact up to 2^53. Larger ones are rounded,
   * and still compare correctly with exact ones.
   */
  longNumber(): number {
    this.#requireBytes(8);
    const high = this.dataView.getInt32(this.position);
    const low = this.dataView.getUint32(this.position + 4);
    this.position += 8;
    return high * 0x100000000 + low;
  }

  /**
   * Reads the length of a string or buffer and checks that its bytes are available. They begin at `position`.
   *
   * @returns -1 for null.
   */
  fieldLength(): number {
    const length = this.int();
    if (length === -1) return -1;
    if (length < 0) throw new JuteError(`unreasonable length ${length}`);
    this.#requireBytes(length);
    return length;
  }

  /** Reads a buffer, or null. It is a view into the range: copy it to keep it. */
  buffer(): Uint8Array | null {
    const length = this.fieldLength();
    if (length === -1) return null;
    const start = this.position;
    this.position += length;
    return this.bytes.subarray(start, this.position);
  }

  /** Reads a string, or null. Malformed UTF-8 becomes U+FFFD, as in Java. */
  string(): string | null {
    const length = this.fieldLength();
    if (length === -1) return null;
    const start = this.position;
    this.position += length;
    return decodeText(this.bytes, start, length);
  }

  /**
   * Reads the count of a vector: -1 for null. Other negative counts become 0.
   *
   * @throws {JuteError} If there are fewer bytes left than elements.
   */
  vectorCount(): number {
    const count = this.int();
    if (count === -1) return -1;
    if (count < 0) return 0;
    if (count > limits.vectorCountMax || count > this.remaining) {
      throw new JuteError(`unreasonable vector length ${count}`);
    }
    return count;
  }

  vector<T>(read: (reader: this) => T): T[] | null {
    const count = this.vectorCount();
    if (count === -1) return null;
    const items: T[] = [];
    for (let index = 0; index < count; index++) items.push(read(this));
    return items;
  }

  #requireBytes(count: number): void {
    if (this.position + count > this.end) {
      throw new JuteError(`${count} bytes needed, ${this.end - this.position} left`);
    }
  }
}

/**
 * Decodes UTF-8. For a few ASCII characters a loop is faster than the runtime's decoder; for 25 it takes
 * three times as long.
 */
export function decodeText(bytes: Uint8Array, start: number, length: number): string {
  if (length <= 6) {
    let text = "";
    const end = start + length;
    let at = start;
    for (; at < end; at++) {
      const byte = bytes[at];
      if (byte > 0x7f) break;
      text += String.fromCharCode(byte);
    }
    if (at === end) return text;
  }
  return textDecoder.decode(bytes.subarray(start, start + length));
}
