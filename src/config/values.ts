import * as z from "zod/mini";
import { splitCommaList } from "../base/text.ts";

/**
 * What the value of a key may be. The schema is built when a value is checked, since a start needs only a few
 * schemas.
 */
export interface ValueType<T> {
  schema(): z.ZodMiniType<T, string>;
  /** Describes valid values, for messages that begin with "must be". */
  readonly expected: string;
  /** The value is the name of a file or directory. */
  readonly isPath?: true;
  /** True for a value that Apache ignores. Such a value has no effect, and is reported in a warning. */
  isIgnored?(text: string): boolean;
  /** @returns The list items that Zoon ignores. They are reported in a warning. */
  listUnusedItems?(text: string): readonly string[];
  /** Formats a value as it is written in zoo.cfg. Absent if `String(value)` is enough. */
  format?(value: T): string;
}

/** The type of the checked values of a {@link ValueType}. */
export type ValueOf<V> = V extends ValueType<infer T> ? T : never;

/** Returns a schema that accepts strings matching `pattern`, and converts them with `read`. */
function makePatternSchema<T>(pattern: RegExp, read: (text: string) => T) {
  return z.pipe(z.string().check(z.regex(pattern)), z.transform(read));
}

/** Units of whole numbers. */
export const ms = "milliseconds";
export const bytes = "bytes";

/** Bounds and unit of a whole number. */
export interface WholeOptions {
  readonly min?: number;
  readonly max?: number;
  /** The unit to name in messages, such as "milliseconds". */
  readonly unit?: string;
}

const decimalPattern = /^[+-]?[0-9]+$/;
/**
 * Most `zookeeper.*` properties are read by Java's Integer.decode, which also takes hexadecimal and octal
 * numbers.
 */
const decodePattern = /^[+-]?(?:0[xX][0-9a-fA-F]+|#[0-9a-fA-F]+|[0-9]+)$/;

/** A whole number in decimal, as Integer.parseInt reads it. */
export function decimalInteger(options: WholeOptions = {}): ValueType<number> {
  return makeIntegerType(options, decimalPattern, Number);
}

/**
 * A whole number in decimal, hexadecimal (`0x10`, `#10`) or octal (`010`), as Integer.getInteger reads it.
 */
export function javaInteger(options: WholeOptions = {}): ValueType<number> {
  return makeIntegerType(options, decodePattern, decodeJavaInteger);
}

/** Like {@link decimalInteger}, for a number that Apache reads with 64 bits. */
export function decimalLong(options: WholeOptions): ValueType<number> {
  return decimalInteger({ min: -Infinity, max: Infinity, ...options });
}

/** Like {@link javaInteger}, for a number that Apache reads with 64 bits. */
export function javaLong(options: WholeOptions): ValueType<number> {
  return javaInteger({ min: -Infinity, max: Infinity, ...options });
}

function makeIntegerType(
  { min = -0x80000000, max = 0x7fffffff, unit }: WholeOptions,
  pattern: RegExp,
  read: (text: string) => number,
): ValueType<number> {
  const bounds = max === 0x7fffffff || max === Infinity
    ? (min <= -0x80000000 ? "" : `, at least ${min}`)
    : `, from ${min} to ${max}`;
  return {
    schema: () => z.pipe(makePatternSchema(pattern, read), z.number().check(z.gte(min), z.lte(max))),
    expected: `a whole number${unit === undefined ? "" : ` of ${unit}`}${bounds}`,
  };
}

/** `expected` leaves out the bounds of 32 bits. @returns The words for the one that a value broke. */
export function describeBrokenBound(expected: string, error: z.core.$ZodError | undefined): string {
  const issue = error?.issues[0];
  const [word, bound] = issue?.code === "too_big"
    ? ["most", issue.maximum]
    : issue?.code === "too_small" && issue.origin === "number"
    ? ["least", issue.minimum]
    : [];
  return bound === undefined || expected.includes(String(bound)) ? "" : `, at ${word} ${bound}`;
}

function decodeJavaInteger(text: string): number {
  const [, sign, body] = /^([+-]?)(.*)$/.exec(text) ?? ["", "", text];
  const size = body.startsWith("#")
    ? parseInt(body.slice(1), 16)
    : /^0[xX]/.test(body)
    ? parseInt(body.slice(2), 16)
    : /^0[0-7]+$/.test(body)
    ? parseInt(body, 8)
    : Number(body);
  return sign === "-" ? -size : size;
}

/** `true` or `false`, in any case. */
export const flag: ValueType<boolean> = {
  schema: () => makePatternSchema(/^(?:true|false)$/i, (text) => text.toLowerCase() === "true"),
  expected: "true or false",
};

/**
 * `yes` or `no`, of which Apache reacts to `only`. With other words it uses the default, and many
 * published configurations have `true` in such places, so they are accepted. Their result is undefined.
 */
export function yesOrNo(only: "yes" | "no"): ValueType<boolean | undefined> {
  return {
    schema: () =>
      z.pipe(z.string(), z.transform((text) => text === "yes" || (text === "no" ? false : undefined))),
    expected: only,
    isIgnored: (text) => text !== "yes" && text !== "no",
    format: (value) => value ? "yes" : "no",
  };
}

/** A TCP port. 0 stands for any free one. */
export const port: ValueType<number> = decimalInteger({ min: 0, max: 65535 });

/** Accepts any string, including the empty one. */
export const text: ValueType<string> = { schema: () => z.string(), expected: "text" };

/** Accepts a non-empty string. @param what Describes the expected value in messages. */
export function nonEmptyText(what: string): ValueType<string> {
  return { schema: () => z.string().check(z.minLength(1)), expected: what };
}

/** A comma-separated list with at least one item. @param what Describes the items in messages. */
export function list(what: string): ValueType<string[]> {
  return {
    schema: () =>
      z.pipe(z.pipe(z.string(), z.transform(splitCommaList)), z.array(z.string()).check(z.minLength(1))),
    expected: what,
  };
}

export const serverIds: ValueType<number[]> = {
  schema: () =>
    makePatternSchema(/^\d{1,15}(?:\s*,\s*\d{1,15})*$/, (text) => splitCommaList(text).map(Number)),
  expected: "server ids separated by commas, such as 1,2",
};

/** A comma-separated list of the given words, in upper or lower case. */
export function someOf<Word extends string>(words: readonly Word[]): ValueType<Word[]> {
  return {
    schema: () =>
      z.pipe(
        z.pipe(z.string(), z.transform((text) => splitCommaList(text.toLowerCase()))),
        z.array(z.enum(words)),
      ),
    expected: `any of these, separated by commas: ${words.join(", ")}`,
  };
}

/** The name of a file or directory. */
export function path(what: string): ValueType<string> {
  return { ...nonEmptyText(what), isPath: true };
}

/** One of the given words, in upper or lower case. `words` maps each to its meaning. */
export function oneOf<T>(words: Readonly<Record<string, T>>): ValueType<T> {
  const names = Object.keys(words);
  return {
    schema: () =>
      z.pipe(
        z.pipe(z.string(), z.transform((value) => value.toLowerCase())),
        z.pipe(z.enum(names), z.transform((name) => words[name])),
      ),
    expected: names.map((name) => name === "" ? "empty" : name).join(" or "),
  };
}

/** A decimal fraction between two bounds. */
export function fraction(min: number, max: number): ValueType<number> {
  const pattern = /^[+-]?(?:[0-9]+\.?[0-9]*|\.[0-9]+)$/;
  return {
    schema: () => z.pipe(makePatternSchema(pattern, Number), z.number().check(z.gte(min), z.lte(max))),
    expected: `a number from ${min} to ${max}`,
  };
}

/** A number of bytes, with an optional suffix k, m, g or t (powers of 1024), as in Java's `-Xmx512m`. */
export const size: ValueType<number> = {
  schema: () =>
    makePatternSchema(/^[0-9]{1,15} ?(?:[kmgt]i?)?b?$/i, (value) => {
      const [unit = " "] = /[kmgt]/.exec(value.toLowerCase()) ?? [];
      return parseInt(value, 10) * 1024 ** " kmgt".indexOf(unit);
    }),
  expected: "a whole number of bytes, or a number followed by k, m or g, such as 512m; 0 for no limit",
};

const unitMs: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/**
 * A time in ms, written as a number of hours or with a unit (`30m`). 0 and below mean never.
 * (QuorumPeerConfig, Time)
 */
export const hours: ValueType<number> = {
  schema: () =>
    makePatternSchema(/^[+-]?[0-9]{1,9}(?:ms|[smhd])?$/i, (value) => {
      const unit = value.replace(/^[+-]?[0-9]+/, "").toLowerCase();
      return parseInt(value, 10) * unitMs[unit === "" ? "h" : unit];
    }),
  expected: "a whole number of hours, or a number followed by ms, s, m, h or d; 0 for never",
  format: (value) => `${value / unitMs.h}h`,
};
