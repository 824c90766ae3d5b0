/** @returns The big-endian int32 at `bytes[at]`. Avoids creating a reader or DataView for a single field. */
export function int32At(bytes: Uint8Array, at: number): number {
  return (bytes[at] << 24) | (bytes[at + 1] << 16) | (bytes[at + 2] << 8) | bytes[at + 3];
}

export function int64At(bytes: Uint8Array, at: number): bigint {
  return int64FromHalves(int32At(bytes, at), int32At(bytes, at + 4));
}

/** Combines two 32-bit halves into a signed 64-bit value. */
export function int64FromHalves(high: number, low: number): bigint {
  return (BigInt(high) << 32n) | BigInt(low >>> 0);
}
