/** Flags and operands that several commands share, and the readers of their values. */
import { isStdinName } from "../../../src/io/disk/read_input.ts";
import { parseDuration } from "../../lib/kit/command_line/flags.ts";
import { wrongUsage } from "../../lib/kit/errors.ts";
import type { Json } from "../../lib/kit/text/json.ts";
import { fromBase64, tryDecodeUtf8 } from "../../lib/kit/text/show.ts";
import type { Word } from "../words/words.ts";
import type { FlagSpec, FlagTable } from "./command_syntax.ts";

/** The longest delay that a timer supports: 24 days, in ms. */
const waitMsMax = 24 * 86_400_000;

/** @param what Names the flag or operand in the error. @returns A parser of 32-bit integers. */
export function makeIntegerParser(what: string, least = -0x80000000): (word: Word) => number {
  return ({ text }) => {
    const value = /^[+-]?\d{1,10}$/.test(text) ? Number(text) : Number.NaN;
    if (value >= least && value <= 0x7fffffff) return value;
    throw wrongUsage(
      `${what} takes a whole number${least >= 0 ? ` from ${least}` : ""}, not ${JSON.stringify(text)}`,
      least < 0 ? `${what} argument must be an int value` : undefined,
    );
  };
}

/** Parses a duration. A bare number means seconds. @returns Milliseconds. @throws {CliError} */
export function parseWaitMs({ text }: Word): number {
  const ms = parseDuration(text, "s");
  if (ms !== null && ms <= waitMsMax) return ms;
  throw wrongUsage(
    `${JSON.stringify(text)} is not a valid time. Examples: 500ms, 5s, 2m. The maximum is 24 days`,
  );
}

/** Defines the `-v` flag. @param of What the version applies to in the help text, such as "its data". */
export function defineVersionFlag(of: string) {
  const about = `Only if ${of} has this version`;
  return { short: "v", value: "version", read: makeIntegerParser("-v"), about } as const satisfies FlagSpec;
}

export const ifExistsFlag = {
  "if-exists": { about: "Succeed even if the znode does not exist" },
} as const satisfies FlagTable;

export const ifDifferentFlag = {
  "if-different": { about: "Write only if the data differs, so that watches do not fire needlessly" },
} as const satisfies FlagTable;

/** The flags of commands with an operand of kind `data`. */
export const dataFlags = {
  base64: { short: "b", about: "The data is given in base64" },
  file: {
    short: "f",
    value: "file",
    kind: "file",
    about: "Read the data from this file (- for standard input)",
  },
} as const satisfies FlagTable;

/** True for a name of standard input, or of a pipe such as bash's `<(command)`. */
export function isStreamName(file: string): boolean {
  return isStdinName(file) || /^\/(?:dev|proc\/self)\/fd\//.test(file);
}

/** @throws {CliError} */
export function decodeBase64(text: string): Uint8Array {
  const bytes = fromBase64(text);
  if (bytes === null) throw wrongUsage("The data is not base64");
  return bytes;
}

/** Data for `--json`: text if it is UTF-8, else base64; `encoding` tells which. Null stays null. */
export function encodeDataForJson(data: Uint8Array | null): { data: Json; encoding: Json } {
  if (data === null) return { data: null, encoding: null };
  const text = tryDecodeUtf8(data);
  return text === null ? { data: data.toBase64(), encoding: "base64" } : { data: text, encoding: "utf8" };
}
