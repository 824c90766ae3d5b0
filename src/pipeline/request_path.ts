import { hasPrefix } from "../base/bytes.ts";
import { decodeText, type JuteReader } from "../jute/reader.ts";
import { LastView } from "../jute/byte_runs.ts";
import type { JuteWriter } from "../jute/writer.ts";
import { findPathProblem, formatSequenceSuffix } from "../protocol/path.ts";

const slash = 0x2f;
const dot = 0x2e;
const textEncoder = new TextEncoder();

/**
 * The path in a request. It stays as bytes, usually those of the request itself, as turning each path into a
 * string would take longer than all checks. One object is reused for all requests.
 */
export class RequestPath {
  /** The path is `bytes[start, start + length)`. */
  bytes: Uint8Array = new Uint8Array(0);
  view: DataView = new DataView(this.bytes.buffer);
  start = 0;
  length = 0;
  readonly #views = new LastView();
  #own = new Uint8Array(256);

  /** Reads the path. @returns False if it is null. @throws {JuteError} */
  read(body: JuteReader): boolean {
    const length = body.fieldLength();
    if (length === -1) return false;
    const { bytes, dataView, position } = body;
    body.skip(length);
    if (!isAscii(dataView, position, length)) {
      // Malformed UTF-8 is decoded as Java does it.
      this.set(decodeText(bytes, position, length));
      return true;
    }
    this.bytes = bytes;
    this.view = dataView;
    this.start = position;
    this.length = length;
    return true;
  }

  set(text: string): void {
    // Reuse one array for all paths, since closing a session may call this thousands of times.
    if (this.#own.length < 3 * text.length) this.#own = new Uint8Array(6 * text.length);
    const { written } = textEncoder.encodeInto(text, this.#own);
    this.#setBytes(this.#own);
    this.length = written;
  }

  /** Length of the parent's path: 0 for a child of the root, -1 without a slash. */
  get parentLength(): number {
    let at = this.start + this.length - 1;
    while (at >= this.start && this.bytes[at] !== slash) at--;
    return at - this.start;
  }

  get text(): string {
    return decodeText(this.bytes, this.start, this.length);
  }

  has(byte: number): boolean {
    const end = this.start + this.length;
    for (let at = this.start; at < end; at++) if (this.bytes[at] === byte) return true;
    return false;
  }

  equals(other: Uint8Array): boolean {
    return this.length === other.length && hasPrefix(this.bytes, this.start, this.length, other);
  }

  /** True if ZooKeeper accepts the path ({@link findPathProblem}). */
  get isValid(): boolean {
    return this.#isSimpleValidPath() || findPathProblem(this.text) === null;
  }

  /** Appends the number of a sequential znode. */
  append(counter: number): void {
    const suffix = formatSequenceSuffix(counter);
    const whole = this.length + suffix.length;
    const own = this.#own.length >= whole ? this.#own : new Uint8Array(2 * whole);
    own.set(this.bytes.subarray(this.start, this.start + this.length));
    for (let index = 0; index < suffix.length; index++) own[this.length + index] = suffix.charCodeAt(index);
    this.#own = own;
    this.#setBytes(own);
    this.length = whole;
  }

  /** Writes the path as a jute string. */
  write(writer: JuteWriter): void {
    writer.int(this.length);
    writer.rawRangeWithView(this.bytes, this.view, this.start, this.length);
  }

  /**
   * Quick check: true for a valid path of printable ASCII without names that begin with a dot. Most paths
   * pass.
   */
  #isSimpleValidPath(): boolean {
    const { bytes, start, length } = this;
    if (length < 2 || bytes[start] !== slash) return false;
    let before = slash;
    for (let at = start + 1, end = start + length; at < end; at++) {
      const byte = bytes[at];
      if (byte <= 0x1f || byte >= 0x7f) return false;
      if (before === slash && (byte === slash || byte === dot)) return false;
      before = byte;
    }
    return before !== slash;
  }

  #setBytes(bytes: Uint8Array): void {
    this.bytes = bytes;
    this.view = this.#views.of(bytes);
    this.start = 0;
    this.length = bytes.length;
  }
}

function isAscii(view: DataView, start: number, length: number): boolean {
  const end = start + length;
  let bits = 0;
  let at = start;
  for (; at + 4 <= end; at += 4) bits |= view.getInt32(at);
  for (; at < end; at++) bits |= view.getInt8(at);
  return (bits & 0x80808080) === 0;
}
