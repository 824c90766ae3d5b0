import { nativeBytesMin, nativeChecksums } from "../base/native_checksums.ts";

/** Largest prime below 2^16. */
const modulus = 65521;
/** Number of bytes between two modulo reductions, chosen so that both sums stay below 2^31. */
const reduceEvery = 3792;

/**
 * Adler32, the checksum of txn log entries and snapshots (RFC 1950, section 8). Takes the bytes in pieces.
 */
export class Adler32 {
  #low = 1;
  #high = 0;

  /** The checksum so far, unsigned. */
  get value(): number {
    return ((this.#high << 16) | this.#low) >>> 0;
  }

  reset(): void {
    this.#low = 1;
    this.#high = 0;
  }

  /** Adds `bytes[start, end)`. */
  update(bytes: Uint8Array, start: number, end: number): void {
    if (end - start >= nativeBytesMin && nativeChecksums !== null) {
      return this.#append(nativeChecksums.adler32(bytes.subarray(start, end)), end - start);
    }
    let low = this.#low;
    let high = this.#high;
    let at = start;
    while (at < end) {
      const stop = Math.min(end, at + reduceEvery);
      for (const wide = stop - 7; at < wide; at += 8) {
        low += bytes[at];
        high += low;
        low += bytes[at + 1];
        high += low;
        low += bytes[at + 2];
        high += low;
        low += bytes[at + 3];
        high += low;
        low += bytes[at + 4];
        high += low;
        low += bytes[at + 5];
        high += low;
        low += bytes[at + 6];
        high += low;
        low += bytes[at + 7];
        high += low;
      }
      for (; at < stop; at++) {
        low += bytes[at];
        high += low;
      }
      low %= modulus;
      high %= modulus;
    }
    this.#low = low;
    this.#high = high;
  }

  /**
   * Combines this checksum with the `checksum` of the next `length` bytes. The runtime's Adler32 cannot
   * resume from an earlier value.
   */
  #append(checksum: number, length: number): void {
    // The block's low sum started at 1, but should have started `offset` higher. Each byte of the block
    // therefore adds `offset` to the high sum.
    const offset = this.#low - 1 + modulus;
    this.#low = ((checksum & 0xffff) + offset) % modulus | 0;
    this.#high = (this.#high + (checksum >>> 16) + length * offset) % modulus | 0;
  }
}

const single = new Adler32();

/** @returns Adler32 of `bytes[start, end)`, unsigned. */
export function adler32(bytes: Uint8Array, start: number, end: number): number {
  single.reset();
  single.update(bytes, start, end);
  return single.value;
}
