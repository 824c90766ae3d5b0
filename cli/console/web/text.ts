/** Formats names, times and quantities for display. */

/**
 * Characters that would be invisible or change the direction of writing. Names from users must look like what
 * they are.
 */
const hidden = /[\0-\x1f\x7f-\x9f\u00ad\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]/g;
const hiddenInText = /[\0-\x08\x0b-\x1f\x7f-\x9f\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]/g;

function escapeCharacter(character: string): string {
  const code = character.charCodeAt(0);
  return code < 0x100
    ? `\\x${code.toString(16).padStart(2, "0")}`
    : `\\u${code.toString(16).padStart(4, "0")}`;
}

/** @returns The text on one line, with invisible characters escaped. */
export function escapeInvisible(text: string): string {
  return text.replace(hidden, escapeCharacter);
}

/** Like {@link escapeInvisible}, but keeps tabs, LF and CRLF. */
export function escapeInvisibleKeepingLines(text: string): string {
  return text.replace(/\r\n/g, "\n").replace(hiddenInText, escapeCharacter);
}

const units: readonly (readonly [string, number])[] = [["d", 86_400], ["h", 3_600], ["min", 60], ["s", 1]];

/** @returns The duration in a single unit, rounded down, such as `4 min` or `12 s`. */
export function formatDuration(ms: number): string {
  const seconds = Math.floor(Math.max(0, ms) / 1000);
  const [unit, size] = units.find(([, each]) => seconds >= each) ?? ["s", 1];
  return `${Math.floor(seconds / size)} ${unit}`;
}

/** @returns A relative time, such as `just now` or `4 min ago`. */
export function formatTimeAgo(atMs: number): string {
  const ms = Date.now() - atMs;
  return ms < 1_000 ? "just now" : `${formatDuration(ms)} ago`;
}

/** @returns The date and time in the browser's time zone, such as `2026-12-21 08:15:02`. */
export function formatDateTime(ms: number): string {
  const date = new Date(ms);
  if (Number.isNaN(date.getTime())) return String(ms);
  const two = (value: number) => String(value).padStart(2, "0");
  const day = `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())}`;
  return `${day} ${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}`;
}

/** @returns The time of day with milliseconds, such as `08:15:02.123`. */
export function formatTimeOfDay(ms: number): string {
  return `${formatDateTime(ms).slice(11)}.${String(Math.floor(ms) % 1000).padStart(3, "0")}`;
}

/** @returns The number with thousands separators, such as `12,345`. */
export function formatInteger(value: number): string {
  return value.toLocaleString("en");
}
