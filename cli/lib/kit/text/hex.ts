/** Formats a 64-bit number like Java's `Long.toHexString`, with a `0x` prefix. */
export function hex(value: number | bigint): string {
  return `0x${value < 0 ? BigInt.asUintN(64, BigInt(value)).toString(16) : value.toString(16)}`;
}
