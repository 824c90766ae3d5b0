/** Parsers for the values of flags. Each throws Commander's own error, which names the flag. */
import { InvalidArgumentError } from "@commander-js/extra-typings";

const durationMaxMs = 24 * 3600 * 1000;
const units: readonly (readonly [names: RegExp, ms: number])[] = [
  [/^(ms|msecs?|milliseconds?)$/, 1],
  [/^(s|secs?|seconds?)$/, 1000],
  [/^(m|mins?|minutes?)$/, 60_000],
  [/^(h|hrs?|hours?)$/, 3_600_000],
  [/^(d|days?)$/, 86_400_000],
];

/** @returns A parser for whole numbers from `min` to `max`. */
export function createWholeNumberParser(min: number, max: number, unit = ""): (text: string) => number {
  return (text) => {
    const value = /^[0-9]{1,15}$/.test(text) ? Number(text) : -1;
    if (value < min || value > max) {
      throw new InvalidArgumentError(`It must be a whole number${unit} from ${min} to ${max}.`);
    }
    return value;
  };
}

/** @returns A parser for durations from 1 ms to `max` ms, such as `5s`. A bare number means ms. */
export function createMillisecondsParser(max: number): (text: string) => number {
  return (text) => {
    const value = parseDuration(text, "ms") ?? -1;
    if (value < 1 || value > max) {
      const seconds = max < 5000 ? "" : ", or a time such as 5s";
      throw new InvalidArgumentError(`It must be a whole number of milliseconds from 1 to ${max}${seconds}.`);
    }
    return value;
  };
}

/** Reads `500ms`, `10s`, `2m`, `1h`, or a number of seconds. @returns Milliseconds. */
export function parseDurationFlag(text: string): number {
  const value = /\dd$/.test(text) ? -1 : parseDuration(text, "s") ?? -1;
  if (value < 0 || value > durationMaxMs) {
    throw new InvalidArgumentError("It must be a time such as 500ms, 10s or 2m, and at most one day.");
  }
  return value;
}

/**
 * Reads `500ms`, `1.5s`, `2m`, `1h` or `7d`. A unit may be written out, as in `1min` or `30 seconds`.
 *
 * @param bareUnit Unit of a number without one.
 * @returns Milliseconds; null for any other text.
 */
export function parseDuration(text: string, bareUnit: "ms" | "s"): number | null {
  const [, digits, unit] = /^([0-9]{1,15}(?:\.[0-9]{1,3})?)(?: ?([a-z]+))?$/.exec(text) ?? [];
  const [, unitMs] = units.find(([names]) => names.test(unit ?? bareUnit)) ?? [];
  if (digits === undefined || unitMs === undefined) return null;
  // "1.5" without a unit is unlikely to mean milliseconds.
  if (unit === undefined && bareUnit === "ms" && digits.includes(".")) return null;
  return Math.round(Number(digits) * unitMs);
}
