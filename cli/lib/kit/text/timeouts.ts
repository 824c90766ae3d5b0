/**
 * Names a timeout in a message. A number without a unit is seconds for some flags and milliseconds for
 * others, so the message shows how it was read.
 */

/** A healthy server may need this long to answer, in ms. */
const plausibleMsMin = 100;

const units = [["h", 3_600_000], ["min", 60_000]] as const;

/** Formats a timeout, such as `300 ms`, `1.5 s` or `10 min`. */
export function formatTimeout(ms: number): string {
  if (ms < 1000) return `${ms} ms`;
  const [name, size] = units.find(([, size]) => ms % size === 0) ?? ["s", 1000];
  return `${ms / size} ${name}`;
}

/** @returns True if this timeout is so short that even a healthy server may miss it. */
export function isImplausibleTimeout(ms: number): boolean {
  return ms < plausibleMsMin;
}

/** Like {@link formatTimeout}, for flags that read a number as ms: `3 ms; for seconds write 3s`. */
export function explainTimeout(ms: number): string {
  return isImplausibleTimeout(ms) ? `${ms} ms; for seconds write ${ms}s` : formatTimeout(ms);
}
