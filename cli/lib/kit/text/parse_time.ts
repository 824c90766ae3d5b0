/**
 * Finds the moments that a typed time can mean.
 *
 * Temporal reads ISO 8601, and chrono all other spellings. chrono guesses where a text is unclear, and is
 * wrong around a change to summer time. So it supplies only the date and the time on the clock, and Temporal
 * turns those into moments.
 */
import type { ParsedResult } from "chrono-node/en";
import { correctedZones, listTimesInNamedZone } from "./zone_names.ts";

/** How far in the future a time may be, in ms, since the leader's clock may be ahead of the local clock. */
export const clockSkewMs = 60_000;

const weekMs = 7 * 86_400_000;
const monthMs = 30 * 86_400_000;

export interface Meanings {
  /** In ms since 1970. The first is the usual meaning. */
  readonly timesMs: readonly number[];
  /** False for a span such as `2h ago`, which no time zone affects. */
  readonly isClockTime: boolean;
}

/** A text that looks like a time, but names no moment. `problem` follows that text in a message. */
export interface NoMeaning {
  readonly problem: string;
}

/** Spellings with a second meaning, and how to rewrite them to get it: `10/02` and `6M ago`. */
const otherSpellings: readonly (readonly [RegExp, string])[] = [
  [/(?<![\d/:.-])(\d\d?)([/-])(\d\d?)\b/, "$3$2$1"],
  [/^(\d+) ?M(?= [A-Za-z]+$)/, "$1 months"],
];

/** An `m` may mean months in `6M`, after years, and before a unit that is longer than a minute. */
const monthPatterns = [/(?<=^[\d.]+ ?)M$/, /(?<=\d ?y\D*\d+ ?)m(?![a-z])/i, /(?<=\d ?)m(?=\W*\d+ ?[ywdh])/i];

/** Finds a numeric offset. `10:00-11:00` alone is a period, and `14:00 -5 MIN` has no offset. */
const offsetPattern = new RegExp(
  [
    // It follows a time and a space, an ISO time, a time with seconds, or UTC.
    /(?:(?<=:\d\d(?:\.\d+)?(?: ?[AP]M| \d{4})?) |(?<=(?:^\d{4}-.*|:\d\d):\d\d(?:\.\d+)?)| ?(?:UTC|GMT))/,
    /([+-])(0?\d|1[0-4])(?::?([0-5]\d))?/,
    // Only the zone's name, which can be a number such as +08, and the year may come after it.
    /(?: \(.*\)| [A-Z]{2,3}T| UTC| [+-]\d{2,4})?(?=(?: \d{4})?$)/,
  ].map(({ source }) => source).join(""),
);
const utcPattern = /(?<=\d) ?(?:Z|UTC?|GMT)$/;
/** A term such as `1.5W` or `HALF A DAY`: its whole part, its fraction and its unit. */
const fractionPattern = /(?:(\d+)(\.\d+) ?|HALF ?(?:AN? )?)([A-Z]+)/g;
const endOfDayPattern = /(?<![\d:])24:00(?::00(?:\.0+)?)?(?![\d:.])/;

/** @returns Null if the text is not a time. */
export async function parseTime(typed: string, nowMs: number): Promise<Meanings | NoMeaning | null> {
  const text = typed.trim().replace(/\s+/g, " ");
  const usual = await parseSpelling(text, nowMs);
  if (usual === null || "problem" in usual) return usual;
  const monthPattern = monthPatterns.find((pattern) => pattern.test(text));
  if (monthPattern !== undefined && !usual.isClockTime) {
    const [minutes, months] = ["min", "mo"].map((unit) => text.replace(monthPattern, unit));
    return { problem: `can be minutes or months: write ${minutes} or ${months}` };
  }
  const [usualMs, ...othersMs] = usual.timesMs;
  for (const [pattern, replacement] of otherSpellings) {
    const other = pattern.test(text) ? await parseSpelling(text.replace(pattern, replacement), nowMs) : null;
    if (other !== null && "timesMs" in other) othersMs.push(...other.timesMs);
  }
  const pastMs = othersMs.filter((timeMs) => timeMs <= nowMs + clockSkewMs);
  return { ...usual, timesMs: [...new Set([usualMs, ...pastMs])] };
}

async function parseSpelling(spelling: string, nowMs: number): Promise<Meanings | NoMeaning | null> {
  const text = spelling.toUpperCase()
    // A hyphen or a colon after a date is followed by the hour, not by an offset.
    .replace(/^(\d+[-/.]\d+[-/.]\d+)[-:](?=\d)/, "$1 ")
    .replace(/(:\d\d:\d\d)[.,](\d+)/, (_, time, fraction) => `${time}.${fraction.padEnd(3, "0").slice(0, 3)}`)
    // With dots, the day comes first.
    .replace(/(?<![\d:.])(\d\d?)\. ?(\d\d?)\. ?(\d{4}|\d\d)\b(?!:)/, "$2/$1/$3");
  if (text === "NOW") return { timesMs: [nowMs], isClockTime: false };
  if (/FEW|SEVERAL/.test(text)) return null;
  const spanMs = /^\d{4}-/.test(text) ? null : await parseSpan(text, nowMs);
  if (spanMs === null) return await parseClockTime(text, nowMs);
  const exactMs = text.search(fractionPattern) === -1 ? spanMs : await parseFractions(text, nowMs);
  return exactMs === null
    ? { problem: "has a fraction that cannot be read exactly: use whole numbers, such as 45d" }
    : { timesMs: [nowMs - exactMs], isClockTime: false };
}

/**
 * chrono rounds a fraction, so that `1.5w` would be 10 days. It gets only the whole part of such a term.
 *
 * @returns The elapsed ms of a span; null if it has a fraction of a month.
 */
async function parseFractions(text: string, nowMs: number): Promise<number | null> {
  let [rest, fractionsMs] = [text, 0];
  for (const [term, whole = "0", fraction = ".5", unit] of text.matchAll(fractionPattern)) {
    const unitMs = await parseSpan(`1 ${unit}`, nowMs) ?? NaN;
    // chrono is right for a whole number of months, such as 1.5y.
    if (unitMs > weekMs && Number.isInteger(Number(fraction) * Math.round(unitMs / monthMs))) continue;
    if (!(unitMs <= weekMs)) return null;
    rest = rest.replace(term, `${whole} ${unit}`);
    fractionsMs += Number(fraction) * unitMs;
  }
  const restMs = await parseSpan(rest, nowMs);
  // The rest of "in 0.5h" is 0, which has lost the direction.
  const sign = Math.sign(await parseSpan(text.replace(fractionPattern, "1 $3"), nowMs) ?? 1);
  return restMs === null ? null : restMs + sign * Math.round(fractionsMs);
}

/** @returns The elapsed ms of `7 DAYS` or `2H AGO`; null for other text. */
async function parseSpan(text: string, nowMs: number): Promise<number | null> {
  // chrono counts back on the local clock. 400 years ago the calendar was the same, but had no summer time.
  const start = new Date(nowMs);
  start.setFullYear(start.getFullYear() - 400);
  const found = await parseWhole(`${text} AGO`, start) ?? await parseWhole(text, start);
  if (found === null || found.end) return null;
  const isSpan = found.tags().has("result/relativeDateAndTime") ||
    (found.tags().has("result/relativeDate") && !found.start.isCertain("hour") &&
      /^-|(AGO|EARLIER|BEFORE)$/i.test(found.text));
  const end = new Date(toClock(found.start).toString());
  // A year in the text, as in "2 hours before 1 Dec 2026", makes it a clock time.
  if (!isSpan || !(end.getFullYear() < start.getFullYear() + 200)) return null;
  return start.getTime() - end.getTime();
}

async function parseClockTime(text: string, nowMs: number): Promise<Meanings | NoMeaning | null> {
  const [zone = "", sign = "+", hours = "", minutes = "00"] = offsetPattern.exec(text) ??
    utcPattern.exec(text) ?? [];
  const rest = text.replace(offsetPattern, "").replace(utcPattern, "").replace(endOfDayPattern, "00:00");
  const found = await readClock(rest, nowMs);
  if (found === null || "problem" in found) return found;
  const listTimes = (clock: Temporal.PlainDateTime) => {
    if (zone !== "") {
      return [clock.toZonedDateTime(`${sign}${hours.padStart(2, "0")}:${minutes}`).epochMilliseconds];
    }
    return found.offset === undefined
      ? listLocalTimes(clock)
      : listTimesInNamedZone(text, clock, found.offset);
  };
  const clock = found.clock.add({ days: endOfDayPattern.test(text) ? 1 : 0 });
  const isAhead = listTimes(clock)[0] > nowMs + clockSkewMs;
  const timesMs = listTimes(isAhead && found.repeats ? clock.subtract(found.repeats) : clock);
  return timesMs.length > 0 ? { timesMs, isClockTime: true } : {
    problem: "does not exist in the local time zone, whose clocks skipped it: add an offset such as +01:00",
  };
}

interface ClockReading {
  readonly clock: Temporal.PlainDateTime;
  /** Of a zone that the text names, in hours east of UTC. */
  readonly offset?: number;
  /** How often a weekday, or a date without a year, comes again. The text means the last one. */
  readonly repeats?: Temporal.DurationLike;
}

async function readClock(text: string, nowMs: number): Promise<ClockReading | NoMeaning | null> {
  // chrono would swap a month above 12 with the day, and accept an offset such as +01:75.
  if (/^\d{4}-(1[3-9]|[2-9]\d)|[+-]\d\d:[6-9]/.test(text)) return null;
  if (/^\d{4}-\d\d-\d\d([T ]\d\d:[\d:.]+)?$/.test(text)) {
    try {
      return { clock: Temporal.PlainDateTime.from(text) };
    } catch {
      return { problem: "is not a time: there is no such day or time of day" };
    }
  }
  const found = await parseWhole(text, new Date(nowMs));
  if (found === null) return null;
  const { start, end } = found;
  const hasHour = start.isCertain("hour");
  // "yesterday" means the start of that day, not the current time on that day.
  const clock = hasHour ? toClock(start) : toClock(start).withPlainTime();
  // "last night at 11" does not mean 11:00, and "last night at 2" not yesterday.
  const isVague = /\b(TO)?NIGHT/.test(text)
    ? clock.hour < 13
    : !hasHour && /MORNING|AFTERNOON|EVENING|WEEKEND|END OF/.test(text);
  if (isVague || end) return { problem: 'is a period: name a day and an hour, such as "yesterday 18:00"' };
  if (start.isCertain("weekday") && start.get("weekday") !== clock.dayOfWeek % 7) {
    const weekday = clock.toLocaleString("en-US", { weekday: "long" });
    return { problem: `has the wrong weekday: ${clock.toPlainDate()} is a ${weekday}` };
  }
  const offset = start.isCertain("timezoneOffset") ? start.get("timezoneOffset")! / 60 : undefined;
  // chrono takes "monday last week" for the last Monday, which may be in this week.
  if (/(LAST|PAST) WEEK/.test(text) && clock.weekOfYear === toLocalClock(nowMs).weekOfYear) {
    return { clock: clock.subtract({ weeks: 1 }), offset };
  }
  if (start.isCertain("year") || /NEXT|THIS/.test(text)) return { clock, offset };
  if (start.isCertain("month")) return { clock, offset, repeats: { years: 1 } };
  return { clock, offset, repeats: start.isCertain("weekday") ? { weeks: 1 } : undefined };
}

/** @returns When local clocks showed a time: twice as summer time ends, and never as it begins. */
function listLocalTimes(clock: Temporal.PlainDateTime): number[] {
  const zone = Temporal.Now.timeZoneId();
  // Each day has one start, also where clocks change at midnight.
  if (clock.equals(clock.withPlainTime())) return [clock.toZonedDateTime(zone).epochMilliseconds];
  return (["earlier", "later"] as const)
    .map((disambiguation) => clock.toZonedDateTime(zone, { disambiguation }))
    .filter((time) => clock.equals(time.toPlainDateTime()))
    .map((time) => time.epochMilliseconds);
}

/** @returns What chrono finds; null if that is not the whole text. */
async function parseWhole(text: string, now: Date): Promise<ParsedResult | null> {
  const { casual } = await import("chrono-node/en");
  // chrono knows some words only in lower case, but the T before a time and a zone's name only in upper case.
  const spelling = text.toLowerCase().replace(/\dt\d|\b[a-z]{2,4}$/g, (part) => part.toUpperCase());
  const [found] = casual.parse(spelling, now, { timezones: correctedZones });
  return found === undefined || found.text.length < text.length ? null : found;
}

function toLocalClock(timeMs: number): Temporal.ZonedDateTime {
  return Temporal.Instant.fromEpochMilliseconds(timeMs).toZonedDateTimeISO(Temporal.Now.timeZoneId());
}

function toClock(parts: ParsedResult["start"]): Temporal.PlainDateTime {
  const [year, month, day, ...time] =
    (["year", "month", "day", "hour", "minute", "second", "millisecond"] as const)
      .map((name) => parts.get(name)!);
  return new Temporal.PlainDateTime(year, month, day, ...time);
}
