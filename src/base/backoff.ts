/** A delay that doubles with each consecutive failure. */
export interface Backoff {
  readonly firstMs: number;
  readonly maxMs: number;
}

/** @param doublings 0 for the first delay. */
export function backoffMs({ firstMs, maxMs }: Backoff, doublings: number): number {
  return Math.min(maxMs, firstMs * 2 ** doublings);
}
