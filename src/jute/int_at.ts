/** @returns The big-endian int32 at `bytes[at]`, for a single field that is not worth a reader or a view. */
export function int32At(bytes: Uint8Array, at: number): number {
  return (bytes[at] << 24) | (bytes[at + 1] << 16) | (bytes[at + 2] << 8) | bytes[at + 3];
}

export function int64At(bytes: Uint8Array, at: number): bigint {
  return int64FromHalves(int32At(bytes, at), int32At(bytes, at + 4));
}

/** @returns The signed 64-bit value of two halves. */
export function int64FromHalves(high: number, low: number): bigint {
  return (BigInt(high) << 32n) | BigInt(low >>> 0);
}
