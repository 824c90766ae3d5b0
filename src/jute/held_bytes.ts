const empty = new Uint8Array(0);

/** Bytes of a stream that wait for the rest of their frame or packet. */
export class HeldBytes {
  /** The waiting bytes are `bytes[start, end)`. */
  bytes: Uint8Array = empty;
  start = 0;
  end = 0;
  readonly #keepBytes: number;

  /** @param keepBytes A buffer that is larger than this is freed when it is empty. */
  constructor(keepBytes: number) {
    this.#keepBytes = keepBytes;
  }

  get length(): number {
    return this.end - this.start;
  }

  add(chunk: Uint8Array, from: number): void {
    const more = chunk.length - from;
    const held = this.end - this.start;
    if (this.end + more > this.bytes.length) {
      // Move the bytes to the front only if they fill at most half of the buffer, else double it. So each
      // byte is copied twice at most.
      const fits = held + more <= this.bytes.length && this.start >= held;
      const target = fits ? this.bytes : new Uint8Array(nextSize(2 * held + more));
      target.set(this.bytes.subarray(this.start, this.end));
      this.bytes = target;
      this.start = 0;
      this.end = held;
    }
    this.bytes.set(from === 0 ? chunk : chunk.subarray(from), this.end);
    this.end += more;
  }

  /** Drops all bytes before `start`. */
  useUpTo(start: number): void {
    this.start = start;
    if (start < this.end) return;
    this.start = 0;
    this.end = 0;
    if (this.bytes.length > this.#keepBytes) this.bytes = empty;
  }
}

function nextSize(bytes: number): number {
  let size = 4096;
  while (size < bytes) size *= 2;
  return size;
}
