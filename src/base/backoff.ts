/** A delay that doubles with each consecutive failure. */
export interface Backoff {
  readonly firstMs: number;
  readonly maxMs: number;
}

/** @param doublings How many times the delay has doubled; 0 gives the first delay. */
export function backoffMs({ firstMs, maxMs }: Backoff, doublings: number): number {
  return Math.min(maxMs, firstMs * 2 ** doublings);
}
