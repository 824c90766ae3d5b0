/** Draws bars, sparklines and histograms as text, for a terminal. */
import type { SavedResult } from "../saved_run.ts";
import { maxOf, meanOf, splitEvenly, sumOf } from "../statistics.ts";
import { formatInteger, formatLatency } from "./numbers.ts";

const eighths = ["", "▏", "▎", "▍", "▌", "▋", "▊", "▉"];
const sparks = "▁▂▃▄▅▆▇█";

/** @returns A bar, padded with blanks. @param part Filled share, from 0 to 1. */
export function drawBar(part: number, room: number): string {
  const steps = Math.round(part * room * 8);
  const text = "█".repeat(Math.floor(steps / 8)) + eighths[steps % 8];
  return (part > 0 && text === "" ? eighths[1] : text).padEnd(room);
}

/**
 * @returns A character per value, with a height in proportion. Neighbours are merged if there are more values
 *   than columns.
 */
export function drawSparkline(values: readonly number[], width: number): string {
  const shown = splitEvenly(values, width).map(meanOf);
  const most = Math.max(...shown, 1);
  return shown.map((value) => sparks[Math.min(sparks.length - 1, Math.floor(value / most * sparks.length))])
    .join("");
}

/** @returns One bar per power-of-two latency bucket, without the empty buckets at either end. */
export function drawHistogram(histogram: NonNullable<SavedResult["histogram"]>, width: number): string[] {
  const counts: number[] = [];
  for (const { upToMs, count } of histogram) {
    const place = Math.max(0, Math.ceil(Math.log2(upToMs / 0.064) - 0.01));
    while (counts.length <= place) counts.push(0);
    counts[place] += count;
  }
  return counts.map((count, place) => {
    const share = count / sumOf(counts);
    const drawn = drawBar(count / maxOf(counts), Math.max(10, Math.min(width, 80) - 34));
    const label = `<= ${formatLatency(0.064 * 2 ** place)}`.padStart(12);
    return `${label}  ${drawn}  ${(share * 100).toFixed(share < 0.001 ? 3 : 1)}%`;
  }).slice(counts.findIndex((count) => count > 0));
}

export function drawRateSparkline(rates: readonly number[], width: number): string {
  const least = rates.reduce((one, other) => Math.min(one, other));
  const drawn = drawSparkline(rates, Math.min(60, Math.max(10, width - 40)));
  return `rate  ${drawn}  ${formatInteger(least)} to ${formatInteger(maxOf(rates))}/s`;
}
