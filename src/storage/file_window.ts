import type { ReadableFile } from "../base/disk.ts";
import { type ByteSource, FileSource } from "./byte_source.ts";

/**
 * The read buffer grows to this size if reads keep filling it. It starts smaller, since most files read at
 * startup are small.
 */
const usualBytes = 256 * 1024;

/**
 * A window into a file that is read from front to back. It grows if more bytes are needed at once. One window
 * serves many files.
 */
export class FileWindow {
  /**
   * `bytes[at, #filled)` is read and not used yet. {@link has} may move these bytes and replace the array.
   */
  bytes: Uint8Array;
  view: DataView;
  at = 0;
  #filled = 0;
  /** File offset of `bytes[0]`. */
  #startOffset = 0;
  #source: ByteSource | null;

  /** @param source If null, {@link open} must be called first. */
  constructor(source: ByteSource | null = null, initialBytes = 4096) {
    this.#source = source;
    this.bytes = new Uint8Array(initialBytes);
    this.view = new DataView(this.bytes.buffer);
  }

  /** Starts reading `file` at `offset`. The caller must close the file. */
  open(file: ReadableFile, offset = 0): void {
    this.#source = new FileSource(file, offset);
    this.at = 0;
    this.#filled = 0;
    this.#startOffset = offset;
  }

  /** File offset of `bytes[at]`. */
  get offset(): number {
    return this.#startOffset + this.at;
  }

  /** Number of buffered bytes that have not been consumed yet. */
  get available(): number {
    return this.#filled - this.at;
  }

  /**
   * Reads on until `count` bytes are available from `at` on.
   * @returns False if the file ends before.
   * @throws {DiskError}
   */
  has(count: number): boolean {
    while (this.available < count) {
      this.#makeRoom();
      const read = this.#source!.read(this.bytes, this.#filled, this.bytes.length);
      if (read === 0) return false;
      this.#filled += read;
    }
    return true;
  }

  #makeRoom(): void {
    const wasFull = this.#filled === this.bytes.length;
    if (this.at > 0) this.bytes.copyWithin(0, this.at, this.#filled);
    this.#startOffset += this.at;
    this.#filled -= this.at;
    this.at = 0;
    if (this.#filled < this.bytes.length && !(wasFull && this.bytes.length < usualBytes)) return;
    // Grow by doubling, not straight to the requested length: a corrupt length field may be huge.
    const larger = new Uint8Array(2 * this.bytes.length);
    larger.set(this.bytes);
    this.bytes = larger;
    this.view = new DataView(larger.buffer);
  }
}
