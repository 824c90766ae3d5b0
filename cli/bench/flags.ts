/**
 * Reads the values of the flags of `zoon bench`. Each reader throws commander's own error, which names the
 * flag.
 */
import { InvalidArgumentError } from "@commander-js/extra-typings";
import { fsyncDelayMs } from "../../src/local_ensemble/fsync_delay.ts";
import {
  createMillisecondsParser,
  createWholeNumberParser,
  parseDurationFlag,
} from "../lib/kit/command_line/flags.ts";
import { warnOnce } from "../lib/kit/output.ts";
import { findTimeWarning } from "../lib/kit/command_line/value_warnings.ts";
import { votersMax } from "../lib/local_ensemble/ensemble_limits.ts";
import { type MixPart, operationNames, parseMix, refreshRow } from "./load/operations.ts";
import { sumOf } from "./statistics.ts";
import type { Value } from "../lib/kit/command_line/flag_rows.ts";

export interface SizeRange {
  readonly min: number;
  readonly max: number;
}

/** Maximum size of a value, in bytes. From 1 MiB up, the servers need a higher `jute.maxbuffer`. */
const sizeMax = 60 * 1024 * 1024;
export const rateMax = 10_000_000;
/** Request rates (per second) of the small, medium and large loads of `zoon bench check`. */
export const checkRates = { s: 1_100, m: 11_000, l: 55_000 };

/** Parses a size or range in bytes: `100`, `4k` or `0-4k`. k, KB and KiB all mean 1024. */
export function parseSizeRange(text: string): SizeRange {
  const [min, max = min] = text.split("-", 2).map(parseValueSize);
  if (min < 0 || max < min || max > sizeMax || text.split("-").length > 2) {
    throw new InvalidArgumentError(`Expected a size such as 100, 4k or 0-4k, and at most ${sizeMax} bytes.`);
  }
  return { min, max };
}

function parseValueSize(text: string): number {
  const [, digits, unit] = /^([0-9]{1,8}(?:\.[0-9]{1,3})?) ?(?:([km])(?:i?b)?|b|bytes?)?$/i.exec(text) ?? [];
  const bytes = Number(digits) * ({ k: 1024, m: 1024 ** 2 }[unit?.toLowerCase()] ?? 1);
  return digits === undefined || (unit === undefined && !Number.isInteger(bytes)) ? -1 : Math.round(bytes);
}

/** @returns A parser of whole numbers from `min` to `max`, such as `500`, `2.5k` or `1m`; k means 1000. */
export function createCountParser(max: number, min = 1): (text: string) => number {
  return (text) => {
    const [, digits, unit] = /^([0-9]{1,15}(?:\.[0-9]{1,3})?)([km]?)$/i.exec(text) ?? [];
    const value = Number(`${digits}e${{ k: 3, m: 6 }[unit?.toLowerCase()] ?? 0}`);
    if (Number.isInteger(value) && value >= min && value <= max) return value;
    throw new InvalidArgumentError(
      `Expected a whole number from ${min} to ${max}, such as 100 or 1k.`,
    );
  };
}

/** The parsed values of a list flag. `typed` holds their original text. */
export type List<T> = readonly T[] & { readonly typed?: readonly string[] };

export function listOf<T>({ name, kind, read }: Value<T>): Value<List<T>> {
  return { name, kind, isList: true, read: createListParser(read!) };
}

/** @returns A parser of one value or a comma-separated list. */
export function createListParser<T>(read: (text: string) => T): (text: string) => List<T> {
  return (text) => {
    const typed = text.split(",").map((each) => each.trim());
    if (typed.length > 1 && typed.some((each) => /^0\d/.test(each))) {
      throw new InvalidArgumentError(
        "Commas separate list values, which cannot have leading zeros. Write a single number without commas.",
      );
    }
    return Object.defineProperty(typed.map((each) => read(each)), "typed", { value: typed });
  };
}

/** Parses a number of voters, or a sum such as `3+2` into the number in each site. */
export function parseServerCount(text: string): number | readonly number[] {
  if (/^\d*$/.test(text)) return createWholeNumberParser(1, votersMax)(text);
  if (!/^[\d +]*\+[\d +]*$/.test(text)) {
    throw new InvalidArgumentError("Expected the number of servers to start. Name running servers with -s.");
  }
  const sites = text.split("+").map(Number);
  if (sites.every((voters) => voters > 0) && sumOf(sites) <= votersMax) return sites;
  throw new InvalidArgumentError(
    `Expected the voters in each site, such as 3+2: at least 1 in each, and at most ${votersMax} in all.`,
  );
}

/** @returns A parser of a delay in whole milliseconds, such as `0` or `2ms`. */
function createDelayParser(maxMs: number): (text: string) => number {
  return (text) => {
    if (/\.\d+ ?ms/.test(text)) throw new InvalidArgumentError("Expected a whole number of milliseconds.");
    return /^0(m?s)?$/.test(text) ? 0 : createMillisecondsParser(maxMs)(text);
  };
}

export const parseFsyncDelay = createDelayParser(fsyncDelayMs.max);
/** The limit is above any round trip on Earth. */
export const parseNetworkDelay = createDelayParser(500);

interface Vary {
  readonly key: string;
  readonly values: readonly string[];
}

/** Parses a zoo.cfg key and the values to compare, such as `forceSync=yes,no`. */
export function parseVaryFlag(text: string, earlier?: Vary): Vary {
  if (earlier !== undefined) {
    throw new InvalidArgumentError("A run can vary only one key. Use --set for the others.");
  }
  const [, key, values] = /^ *([\w.]+) *=(.*,.*)$/.exec(text) ?? [];
  if (key !== undefined) return { key, values: createListParser(String)(values) };
  throw new InvalidArgumentError("Expected a zoo.cfg key and two or more values, such as forceSync=yes,no.");
}

export function parseMixFlag(text: string): readonly MixPart[] {
  const parsed = parseMix(text);
  if (typeof parsed === "string") throw new InvalidArgumentError(parsed);
  return parsed;
}

export function parseFraction(text: string): number {
  const value = /^[0-9]*\.?[0-9]+$/.test(text) ? Number(text) : -1;
  if (value < 0 || value > 1) throw new InvalidArgumentError("Expected a number from 0 to 1.");
  return value;
}

/** Parses a percentage into a fraction: `10%` is 0.1. */
export function parsePercentFlag(text: string): number {
  const [, digits] = /^([0-9]{1,2}(?:\.[0-9]+)?) ?%$/.exec(text) ?? [];
  if (digits === undefined) throw new InvalidArgumentError("Expected a percentage below 100, such as 10%.");
  return Number(digits) / 100;
}

/** A limit on a latency statistic, such as `p99<5ms`. */
export interface Condition {
  /** The condition as the user wrote it. */
  readonly text: string;
  readonly subject: typeof subjects[number];
  /** The statistic to limit. A number selects that percentile. */
  readonly figure: number | "max" | "mean" | "deviation";
  readonly limitMs: number;
  /** True if the limit is inclusive (`<=`). */
  readonly mayEqual: boolean;
}

const subjects = [...operationNames, refreshRow, "read", "write", "all"] as const;
const unitsMs: Readonly<Record<string, number>> = { us: 0.001, µs: 0.001, ms: 1, s: 1000 };

/**
 * Parses `p99<5ms` or `set:p99.9<=20ms,max<1s`, and appends it to the conditions of earlier `--goal` flags.
 */
export function parseGoalFlag(text: string, earlier: readonly Condition[] = []): readonly Condition[] {
  const pattern =
    /^(?:([a-z-]+):)?(?:p(\d\d?(?:\.\d{1,4})?|999)|(max|mean|deviation))<(=?)(\d*\.?\d+)(us|µs|ms|s)$/;
  const conditions = text.replaceAll(" ", "").split(",").map((each): Condition => {
    const [, name = "all", percentile, word, equal, digits, unit] = pattern.exec(each) ?? [];
    const subject = subjects.find((known) => known === name);
    if (!(Number(digits) > 0) || subject === undefined) {
      throw new InvalidArgumentError(
        "Expected a limit such as 'p99<5ms' or 'set:max<1s', in quotes. You can limit any percentile, max, mean or deviation.",
      );
    }
    const figure = word as "max" | undefined ?? (percentile === "999" ? 99.9 : Number(percentile));
    return { text: each, subject, figure, limitMs: Number(digits) * unitsMs[unit], mayEqual: equal === "=" };
  });
  return [...earlier, ...conditions];
}

/** A fault to inject during a run. */
export interface Fault {
  /** The fault as the user wrote it. */
  readonly text: string;
  readonly action: "kill" | "stop" | "pause" | "cut" | "slow" | "run";
  /** For `slow`: the delay added to each fsync; undefined for the default. */
  readonly delayMs?: number;
  /** `leader`, `follower`, `observer` or the id of a server; for `run` the command. */
  readonly subject: string;
  /** When the fault begins, counted from the start of the measurement. */
  readonly atMs: number;
  /** Infinity if it lasts until the end of the run. */
  readonly lengthMs: number;
}

/**
 * Reads `pause:leader@3s`, `kill:2@3s+1s`, `slow=300ms:1@3s` or `run:COMMAND@3s`, and adds it to the faults
 * of earlier flags.
 */
export function parseFaultFlag(text: string, earlier: readonly Fault[] = []): readonly Fault[] {
  const [, what, subject, at, length] =
    /^(kill|stop|pause|cut|slow(?:=[^:]+)?):(leader|follower|observer|\d+)@([^@+]+)(?:\+(.+))?$/.exec(text) ??
      /^(run):(\s*\S.*)@([^@+]+)$/s.exec(text) ?? [];
  if (what === undefined) {
    throw new InvalidArgumentError(
      "Expected ACTION:SERVER@TIME or ACTION:SERVER@TIME+LENGTH, such as pause:leader@3s, or run:COMMAND@TIME. " +
        "ACTION is kill, stop, pause, cut, slow, or slow=DELAY such as slow=300ms. SERVER is leader, follower, observer or an id.",
    );
  }
  const [action, delay] = what.split(/=(.*)/);
  const delayMs = delay === undefined ? undefined : createMillisecondsParser(fsyncDelayMs.max)(delay);
  const lengthMs = length === undefined ? Infinity : parseFaultTime(length);
  const read = {
    text,
    action: action as Fault["action"],
    delayMs,
    subject,
    atMs: parseFaultTime(at),
    lengthMs,
  };
  return [...earlier, read].sort((a, b) => a.atMs - b.atMs);
}

function parseFaultTime(text: string): number {
  const ms = parseDurationFlag(text);
  warnOnce(findTimeWarning("in --fault,", text, ms));
  return ms;
}
