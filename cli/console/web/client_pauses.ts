/** Uses the console's probe requests to find the periods in which clients were not served. */
import type { Probe } from "../ensemble_messages.ts";

/** Time between two requests. */
export const probeMs = 250;
/** An answer that takes longer counts as a pause, since users notice it. */
const slowMs = 200;
const lateMs = 1_000;

export function chooseProbeTone({ result, tookMs }: Probe): string {
  if (result !== "answered" || tookMs > lateMs) return "bad";
  return tookMs > slowMs ? "warn" : "good";
}

/** A period in which requests were not answered. */
export interface Pause {
  readonly atMs: number;
  readonly ms: number;
}

/** @returns The pauses. Each lasts from a request that was not answered promptly to the next answer. */
export function findPauses(probes: readonly Probe[]): Pause[] {
  const pauses: Pause[] = [];
  let atMs: number | null = null;
  for (const probe of probes) {
    const isLate = chooseProbeTone(probe) !== "good";
    if (isLate) atMs ??= probe.atMs;
    if (atMs === null || (isLate && probe.result !== "answered" && probe !== probes.at(-1))) continue;
    pauses.push({ atMs, ms: probe.atMs + probe.tookMs - atMs });
    atMs = null;
  }
  return pauses;
}

/** @returns The longest pause, or the newest in a tie; undefined if there was none. */
export function findLongestPause(pauses: readonly Pause[]): Pause | undefined {
  return pauses.toSorted((one, other) => other.ms - one.ms || other.atMs - one.atMs)[0];
}
