/** Numbers in reports. */
import { groupDigits } from "../../lib/kit/text/quantities.ts";

/** @returns A whole number with thousands separators. */
export function formatInteger(value: number): string {
  return groupDigits(Math.round(value));
}

/** A rate below 1 keeps two decimals, so that it does not look like zero. */
export function formatRate(perSecond: number): string {
  return perSecond > 0 && perSecond < 1 ? perSecond.toFixed(2) : formatInteger(perSecond);
}

/** @returns 0.125 as `12.5 %`. */
export function formatPercent(share: number): string {
  return `${Number((share * 100).toPrecision(3))} %`;
}

/** @returns The number with about three significant digits; a dash if there is none. */
export function formatMilliseconds(ms: number | null): string {
  if (ms === null) return "-";
  return ms.toFixed(ms > 0 && ms < 0.1 ? 3 : ms < 10 ? 2 : ms < 100 ? 1 : 0);
}

export function formatSeconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}

/** @returns `128 µs`, `1.02 ms`, `2 s`. */
export function formatLatency(ms: number): string {
  const [value, unit] = ms < 1 ? [ms * 1000, "µs"] : ms < 1000 ? [ms, "ms"] : [ms / 1000, "s"];
  return `${Number(value.toPrecision(3))} ${unit}`;
}

/**
 * Formats a ratio as `0.042`, `0.83`, `1.04`, `1.6` or `19`.
 *
 * @param beside A ratio printed next to this one. The smaller of the two sets the precision.
 */
export function formatRatio(ratio: number, beside = ratio): string {
  if (ratio < 0.001) return "under 0.001";
  if (ratio >= 1000) return formatInteger(ratio);
  if (ratio < 0.1) return ratio.toPrecision(2);
  return ratio.toFixed(Math.min(ratio, beside) < 1.25 ? 2 : Math.min(ratio, beside) < 10 ? 1 : 0);
}

type Errors = readonly { readonly errors?: Record<string, number> }[];

/** @returns The count of each error, the most frequent first. */
export function countErrors(operations: Errors): Map<string, number> {
  const all = new Map<string, number>();
  for (const [name, count] of operations.flatMap(({ errors = {} }) => Object.entries(errors))) {
    all.set(name, (all.get(name) ?? 0) + count);
  }
  return new Map([...all].sort(([, a], [, b]) => b - a));
}

/** @returns For example `CONNECTIONLOSS 3, NONODE 1`. */
export function formatErrorCounts(operations: Errors): string {
  return Array.from(countErrors(operations), ([name, count]) => `${name} ${formatInteger(count)}`).join(", ");
}
