/**
 * How Apache's shell reads a line: quotes only around whole words, no escapes, no comments, and flags as
 * Commons CLI reads them.
 *
 * @see Apache's ZooKeeperMain.MyCommandOptions.parseCommand; DefaultParser of Commons CLI
 */
import { CliError, ExitCode, wrongUsage } from "../../lib/kit/errors.ts";

/**
 * A word is in quotes, or runs from a character that is no quote to the next blank. A quote that is not
 * closed is skipped.
 */
const wordPattern = /[ \t\v\f]*([^"'][^ \t\v\f]*|"[^"]*"|'[^']*')[ \t\v\f]*/g;

export function splitAsApache(line: string): string[] {
  return Array.from(line.matchAll(wordPattern), ([, word]) => /^["']/.test(word) ? word.slice(1, -1) : word);
}

export interface ApacheCall {
  /** Flag values by letter; null for a flag without a value. */
  readonly flags: Map<string, string | null>;
  readonly operands: string[];
}

/** Thrown for a flag that Apache's shell does not have. */
export class UnknownFlagError extends CliError {
  readonly word: string;

  constructor(word: string) {
    super(ExitCode.usage, `org.apache.commons.cli.UnrecognizedOptionException: Unrecognized option: ${word}`);
    this.word = word;
  }
}

/**
 * Sorts words into flags and operands. Quotes do not protect a word, and neither does being a number. Of a
 * flag that is given twice, the first value counts.
 *
 * @param letters The flags; a colon follows each that takes a value.
 * @throws {CliError} In Java's words.
 */
export function readApacheFlags(words: readonly string[], letters: string): ApacheCall {
  const call: ApacheCall = { flags: new Map(), operands: [] };
  const isFlag = (letter: string | undefined) =>
    letter !== undefined && letter !== ":" && letters.includes(letter);
  const add = (letter: string, value: string | null) =>
    call.flags.has(letter) || call.flags.set(letter, value);
  for (let at = 0; at < words.length; at++) {
    const word = words[at];
    if (word === "--") {
      call.operands.push(...words.slice(at + 1));
      break;
    }
    if (word[0] !== "-" || word === "-") call.operands.push(word);
    else {
      if (word.includes("=") && !(word[2] === "=" && letters.includes(`${word[1]}:`))) {
        throw new UnknownFlagError(word);
      }
      for (let place = 1; place < word.length; place++) {
        const letter = word[place];
        if (!isFlag(letter)) throw new UnknownFlagError(word);
        if (!letters.includes(`${letter}:`)) {
          add(letter, null);
          continue;
        }
        const isAttached = place + 1 < word.length;
        const value = isAttached ? word.slice(place + 1).replace(/^=/, "") : words[++at];
        if (
          value === undefined || (!isAttached && (value === "--" || (value[0] === "-" && isFlag(value[1]))))
        ) {
          throw wrongUsage(
            `org.apache.commons.cli.MissingArgumentException: Missing argument for option: ${letter}`,
          );
        }
        add(letter, value);
        break;
      }
    }
  }
  return call;
}
