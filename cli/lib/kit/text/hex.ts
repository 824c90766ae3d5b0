/** @returns A 64-bit number as Java's `Long.toHexString` writes it, with `0x` before it. */
export function hex(value: number | bigint): string {
  return `0x${value < 0 ? BigInt.asUintN(64, BigInt(value)).toString(16) : value.toString(16)}`;
}
