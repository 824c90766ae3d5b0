import { crc32 } from "../base/crc32.ts";
import { int64FromHalves } from "../jute/int_at.ts";

/*
 * The tree digest (DigestCalculator, AdHash; version 2) is the sum of one CRC-32 for each znode, in 64 bits
 * that wrap. The CRC is over
 *
 *   path  UTF-8, the root's is empty
 *   data  nothing if null
 *   60    czxid mzxid pzxid ctime mtime version cversion aversion ephemeralOwner, big-endian
 *
 * Znodes below /zookeeper/ count as 0, since each server writes its own quota usage there; /zookeeper itself
 * counts.
 *
 * Every CRC here is an int32. The sum takes its bits as unsigned.
 */

/** @returns CRC-32 of the path `view[start, start + length)`. The path of the root is empty here. */
export function pathCrc(view: DataView, start: number, length: number): number {
  return length > 1 ? crc32(view, start, start + length, 0) : 0;
}

/**
 * CRC-32 of a znode's path and data: the part of its digest that does not depend on the stat.
 *
 * @param path From {@link pathCrc}.
 * @param data The data's bytes are `data[start, start + length)`; null data has length -1.
 */
export function contentCrc(path: number, data: DataView, start: number, length: number): number {
  return length > 0 ? crc32(data, start, start + length, path) : path;
}

/**
 * What a znode adds to the tree digest.
 *
 * @param content From {@link contentCrc}.
 * @param stat 60 bytes of StatPersisted at `stat[statStart]`, in the order of snapshots (pzxid last).
 */
export function znodeDigest(content: number, stat: DataView, statStart: number): number {
  const crc = crc32(stat, statStart + 52, statStart + 60, crc32(stat, statStart, statStart + 16, content));
  return crc32(stat, statStart + 16, statStart + 52, crc);
}

const uncounted = Uint8Array.from("/zookeeper/", (unit) => unit.charCodeAt(0));

/** @returns False for znodes below /zookeeper/, which add nothing to the digest. */
export function isDigested(path: Uint8Array, start: number, length: number): boolean {
  if (length < uncounted.length) return true;
  for (let index = 1; index < uncounted.length; index++) {
    if (path[start + index] !== uncounted[index]) return true;
  }
  return false;
}

/** A sum of 64 bits in two int32 halves, since bigints are slow. */
export class DigestSum {
  high = 0;
  low = 0;

  add(crc: number): void {
    this.low = (this.low + crc) | 0;
    if (this.low >>> 0 < crc >>> 0) this.high = (this.high + 1) | 0;
  }

  subtract(crc: number): void {
    if (this.low >>> 0 < crc >>> 0) this.high = (this.high - 1) | 0;
    this.low = (this.low - crc) | 0;
  }

  set(high: number, low: number): void {
    this.high = high | 0;
    this.low = low | 0;
  }

  /** The sum as a signed 64-bit value, as in txns and snapshots. */
  get value(): bigint {
    return int64FromHalves(this.high, this.low);
  }

  set value(value: bigint) {
    this.set(Number(BigInt.asIntN(32, value >> 32n)), Number(BigInt.asIntN(32, value)));
  }
}
