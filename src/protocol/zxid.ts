import { assert } from "../base/assert.ts";

/**
 * A transaction id: epoch in the high 32 bits, counter in the low 32.
 *
 * A JavaScript number holds it exactly if `epoch < 2^21`, and Zoon makes no larger one. A received zxid may
 * be any int64: larger ones are rounded, and still compare correctly with exact ones. (ZxidUtils)
 */
export type Zxid = number;

const epochUnit = 0x100000000;

/** The largest epoch: 2^21 - 1. Zxids of higher epochs would lose precision as JavaScript numbers. */
export const epochMax = 0x1fffff;

export function makeZxid(epoch: number, counter: number): Zxid {
  assert(epoch >= 0 && epoch <= epochMax, "an epoch must be below 2^21, so that zxids are safe integers");
  return epoch * epochUnit + (counter >>> 0);
}

/** @returns The epoch of a zxid; -1 for the zxid -1, which stands for an unusable database. */
export function epochOf(zxid: Zxid): number {
  return Math.floor(zxid / epochUnit);
}

/** @returns The counter of a zxid, unsigned. */
export function counterOf(zxid: Zxid): number {
  return zxid - Math.floor(zxid / epochUnit) * epochUnit;
}

/**
 * @returns The zxid in lower-case hexadecimal without padding, as in file names. -1 becomes ffffffffffffffff.
 */
export function zxidToHex(zxid: Zxid): string {
  return zxid >= 0 ? zxid.toString(16) : BigInt.asUintN(64, BigInt(zxid)).toString(16);
}

/** Formats a zxid for a log line, with 0x. Returns "none" for null, and for -1 (untrusted data). */
export function formatZxidOrNone(zxid: Zxid | null): string {
  return zxid === null || zxid < 0 ? "none" : `0x${zxidToHex(zxid)}`;
}
