/** Reads times as people write them, and formats times so that they can be read again. */
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { wrongUsage } from "../errors.ts";
import { isTerminal } from "../../../../src/io/process/is_terminal.ts";
import { writeErr } from "../output.ts";
import { clockSkewMs, parseTime } from "./parse_time.ts";

/** What a command does with the data of a time. */
export type TimeUse = "show" | "write" | "delete";

/** The exact spellings. Any other is a guess. */
const exactSpan = /^(now|\d+(\.\d+)? ?[a-z]+( ago)?)$/i;
const exactWithOffset = /^\d{4}-\d\d-\d\d[T ]\d\d:[\d:.,]+(Z|[+-]\d\d(:?\d\d)?)$/i;
const exactLocal = /^(\d{4}-\d\d-\d\d([T ]\d\d:[\d:.,]+)?|(today|yesterday) \d\d:\d\d)$/i;

/**
 * Warns if the text has several meanings, and says how it read a guess. On a terminal, and before a command
 * writes or deletes, it also says so for an exact local time: the runtime's zone may not be the machine's.
 *
 * @param warn Prints a line on stderr.
 * @returns Milliseconds since 1970.
 * @throws {CliError} If the text is not a time, or the time is in the future. Also if it has several
 *   meanings, and a person at a terminal would delete by it.
 */
export async function readTime(
  text: string,
  use: TimeUse,
  nowMs: number = Date.now(),
  warn = (line: string) => writeErr(`${line}\n`),
): Promise<number> {
  const quoted = JSON.stringify(text);
  const found = (readZxid(text) === null ? await parseTime(text, nowMs) : null) ??
    { problem: 'is not a time. Examples: "2h ago", "yesterday 14:00", 2026-12-21T08:00:00Z' };
  if ("problem" in found) throw wrongUsage(`${quoted} ${found.problem}`);
  // The earliest meaning deletes least. A job that refused would let the disk fill up.
  const timesMs = use === "delete" ? found.timesMs.toSorted((one, other) => one - other) : found.timesMs;
  const [timeMs] = timesMs;
  const [time, ...others] = timesMs.map(showTime);
  const doubt = others.length === 0
    ? ""
    : `. It can also mean ${others.join(" or ")}: write the one that you mean`;
  if (timeMs > nowMs + clockSkewMs) throw wrongUsage(`${quoted} is in the future: ${time}${doubt}`);
  const quietSpellings = !found.isClockTime
    ? [exactSpan]
    : [exactWithOffset, ...use === "show" && !isTerminal(2) ? [exactLocal] : []];
  if (doubt !== "") {
    if (use === "delete" && (isTerminal(0) || isTerminal(2))) {
      throw wrongUsage(`${quoted} can mean ${time}${doubt}`);
    }
    warn(`zoon: warning: ${quoted} is read as ${time}${doubt}`);
  } else if (!quietSpellings.some((pattern) => pattern.test(text.trim()))) {
    warn(`zoon: ${quoted} is read as ${time}`);
  }
  return timeMs;
}

/** @returns The local time with its zone, such as `2026-12-21T09:00:00.000+01:00`; in UTC it ends in Z. */
export function showTime(timeMs: number): string {
  const minutes = -new Date(timeMs).getTimezoneOffset();
  if (minutes === 0) return new Date(timeMs).toISOString();
  const twoDigits = (value: number) => String(value).padStart(2, "0");
  const ahead = Math.abs(minutes);
  const zone = `${minutes < 0 ? "-" : "+"}${twoDigits(Math.floor(ahead / 60))}:${twoDigits(ahead % 60)}`;
  return new Date(timeMs + minutes * 60_000).toISOString().replace("Z", zone);
}

/** @returns True if the text is a zxid, `now`, or looks like a time. */
export async function isTimeOrZxid(text: string): Promise<boolean> {
  return readZxid(text) !== null || await parseTime(text, Date.now()) !== null;
}

/** Reads `0x1a3`, a decimal number, or `1000001a3` as in a file's name. @returns Null for other text. */
export function readZxid(text: string): Zxid | null {
  const digits = text.trim();
  if (/^(0x0*[0-9a-f]{1,13}|[0-9]{1,15})$/i.test(digits)) return Number(digits);
  return /^[0-9a-f]{9,13}$/i.test(digits) ? parseInt(digits, 16) : null;
}
