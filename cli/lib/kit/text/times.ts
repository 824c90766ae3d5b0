/** Parses times as people write them, and formats times so that they can be parsed again. */
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { wrongUsage } from "../errors.ts";

/** How far in the future a time may be, in ms, since the leader's clock may be ahead of the local clock. */
const clockSkewMs = 60_000;

/**
 * @returns Milliseconds since 1970.
 * @throws {CliError} If the text is not a time, or the time is in the future.
 */
export async function readTime(text: string, nowMs: number = Date.now()): Promise<number> {
  const timeMs = await parseTime(text.trim(), new Date(nowMs));
  if (timeMs === null) {
    throw wrongUsage(`"${text}" is not a time. Examples: "2h ago", "yesterday 14:00", 2026-12-21T08:00:00Z`);
  }
  if (timeMs > nowMs + clockSkewMs) {
    throw wrongUsage(`"${text}" is in the future: ${showTime(timeMs)}`);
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

/** @returns True if the text is a zxid, `now`, or a time in a format that {@link readTime} accepts. */
export async function isTimeOrZxid(text: string): Promise<boolean> {
  return readZxid(text) !== null || await parseTime(text.trim(), new Date()) !== null;
}

/** Reads `0x1a3` or a decimal number. @returns Null for other text. */
export function readZxid(text: string): Zxid | null {
  return /^(0x[0-9a-f]{1,13}|[0-9]{1,15})$/i.test(text) ? Number(text) : null;
}

async function parseTime(text: string, now: Date): Promise<number | null> {
  if (/^\d{4}-\d\d-\d\d/.test(text)) {
    // JavaScript reads a date alone as UTC, but a date with a time as local time.
    const timeMs = Date.parse(text.length === 10 ? `${text}T00:00` : text);
    return Number.isNaN(timeMs) ? null : timeMs;
  }
  const { casual } = await import("chrono-node/en");
  const isSpan = /^\d+(\.\d+)? *(s|m|h|d|w)$/.test(text);
  const [found] = casual.parse(isSpan ? `${text} ago` : text, now);
  if (found === undefined || found.text.length < text.length) return null;
  const date = found.date();
  // "yesterday" means the start of that day, not the current time on that day.
  if (!found.start.isCertain("hour") && !/ago$/.test(found.text) && text !== "now") date.setHours(0, 0, 0, 0);
  return date.getTime();
}
