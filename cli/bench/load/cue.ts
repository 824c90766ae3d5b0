/**
 * Messages between the workers of a watch load: from the first worker to all others, and from each of those
 * to the first. They carry the number of the round, so that late messages are recognised.
 */
export type Cue =
  /** From the first worker: set the watches. */
  | { readonly kind: "watch"; readonly round: number }
  /** To the first worker: all connections have set their watch. */
  | { readonly kind: "watching"; readonly round: number }
  /**
   * To the first worker: all connections have their event. `atMs` has the time of the last event from each
   * server, by {@link machineClockMs}, or 0 if there was none.
   */
  | { readonly kind: "told"; readonly round: number; readonly atMs: readonly number[] }
  /** To the first worker: the round failed. */
  | { readonly kind: "failed"; readonly round: number; readonly error: string }
  /** From the first worker: the run has ended. */
  | { readonly kind: "over" };

/**
 * Converts a time of `performance.now()` into one that all processes of this machine share. In Bun that clock
 * starts with each process, and so does `process.hrtime`.
 */
export function machineClockMs(nowMs: number): number {
  return performance.timeOrigin + nowMs;
}
