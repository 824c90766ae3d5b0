/** Turns the words after a command's name into a call. */
import { wrongUsage } from "../../lib/kit/errors.ts";
import { hasTextBetweenQuotes, mayHaveMistake } from "../words/word_mistakes.ts";
import { Word } from "../words/words.ts";
import { type CallContext, hidesData } from "./call_context.ts";
import { findCallWarnings, findFlagWarning, findValueWarnings } from "./call_warnings.ts";
import { type Call, type CommandSyntax, operandAt, type OperandSpec } from "./command_syntax.ts";
import { decodeBase64 } from "./operands.ts";
import {
  excessOperandError,
  refuseMisreadWords,
  refuseSplitData,
  textBetweenQuotesError,
} from "./quoting_advice.ts";
import { looksLikeFlag, parseFlagValues, readFlagWord } from "./read_flags.ts";
import { refuseEmptyVariable, resolvePath } from "./resolve_path.ts";
import { formatUsageLine, helpWithOperandsError, usageError } from "./usage_text.ts";

/** A parsed command line. */
export interface ParsedCall {
  readonly call: Call;
  /** True if the line only asks for the command's help. */
  readonly help: boolean;
  /** The words after the command's name, without a trailing comment. */
  readonly words: readonly Word[];
  /** Warnings about words that may not do what the user intended. */
  readonly warnings: readonly string[];
  /** Warnings about values with two meanings. They pass `--strict`, since a correct script may have them. */
  readonly valueWarnings: readonly string[];
}

/**
 * Reads the words after a command's name, and checks all that can be checked without a server. As in Apache's
 * shell, flags may stand before, between or after the operands, `-sw` is `-s -w`, and `-t5`, `-t=5` and
 * `-t 5` are the same. Beyond that, flags have long names, and `--` precedes operands that begin with `-`.
 * Negative numbers, quoted words and values of variables are never flags.
 *
 * @throws {CliError} In most cases with the exit code for wrong usage.
 */
export function parseCall(
  command: CommandSyntax,
  all: readonly Word[],
  context: CallContext = {},
): ParsedCall {
  const { given, operands, words, warnings: valueWarnings } = separateFlagsAndOperands(
    command,
    all,
    context,
  );
  for (const { source } of words) if (source.problem !== null) throw wrongUsage(source.problem);
  const json = context.json === true || given.has("json");
  if (given.has("help")) {
    if (operands.length > 0) throw helpWithOperandsError(command, words);
    return {
      call: new Arguments({}, [], null, json, false, []),
      help: true,
      words,
      warnings: [],
      valueWarnings: [],
    };
  }
  // Such a word may have ended too early, so the number of operands would be the wrong complaint.
  if (words.some(({ source }) => hasTextBetweenQuotes(source))) throw textBetweenQuotesError();
  const flags = parseFlagValues(command, given, hidesData(command, words, context));
  const placed = placeOperands(command, words, operands, flags, context);
  if (context.isPrompt === true) refuseTabAfterPath(command, words, placed);
  refuseSplitData(command, words, placed, flags, context);
  if (context.isLine === true && words.some(({ source }) => mayHaveMistake(source))) {
    refuseMisreadWords(command, words, placed, given, context);
  }
  const checked = placed.map((word, at) => checkOperand(operandAt(command, at)!, word, flags, context));
  const dataWord = checked[command.operands.findIndex(({ kind }) => kind === "data")];
  const isBase64 = flags.base64 === true && dataWord?.isPending === false && flags.file === undefined;
  const data = isBase64 ? decodeBase64(dataWord.text) : dataWord?.data ?? null;
  const pending = words.filter(({ isPending }) => isPending);
  const withStat = json || context.withStat === true;
  const call = new Arguments(flags, checked, data, json, withStat, pending.map(({ text }) => text));
  // `check` needs no real path or data, so it can run even if those operands are placeholders.
  const kindOf = (word: Word) => placed.includes(word) && operandAt(command, placed.indexOf(word))!.kind;
  if (pending.every((word) => kindOf(word) === "path" || kindOf(word) === "data")) {
    command.check?.(call, placed, words);
  }
  const warnings = findCallWarnings(command, call, placed, context);
  valueWarnings.push(...findValueWarnings(command, given, call, placed, context));
  return { call, help: false, words, warnings, valueWarnings };
}

/** @returns The call with the content of its `--file` as data. @throws {CliError} */
export function withFileData({ flags, operands, json, withStat, pending }: Call, bytes: Uint8Array): Call {
  const data = flags.base64 === true
    ? decodeBase64(new TextDecoder().decode(bytes).replace(/\s/g, ""))
    : bytes;
  return new Arguments(flags, operands, data, json, withStat, pending);
}

/** @returns The words of a valid call, with absolute paths, as a single command needs them. */
export function listAbsoluteWords(
  command: CommandSyntax,
  words: readonly Word[],
  currentZnode: string | null,
): string[] {
  const { call } = parseCall(command, words, { currentZnode });
  const { operands } = separateFlagsAndOperands(command, words, {});
  const texts = words.map((word) => {
    const at = operands.indexOf(word);
    return at >= 0 && operandAt(command, at)?.kind === "path" ? call.text(at) : word.text;
  });
  const isHereOmitted = command.operands[operands.length]?.here === true && currentZnode !== null;
  return isHereOmitted ? [...texts, currentZnode] : texts;
}

/** True if the last word belongs to a comment. */
export function endsInComment(command: CommandSyntax, words: readonly Word[]): boolean {
  try {
    return separateFlagsAndOperands(command, words, { isLine: true }).words.length < words.length;
  } catch {
    return words.some(({ bare }) => bare === "#");
  }
}

class Arguments implements Call {
  readonly flags: Call["flags"];
  readonly operands: readonly Word[];
  readonly data: Uint8Array | null;
  readonly json: boolean;
  readonly withStat: boolean;
  readonly pending: readonly string[];

  constructor(
    flags: Call["flags"],
    operands: readonly Word[],
    data: Uint8Array | null,
    json: boolean,
    withStat: boolean,
    pending: readonly string[],
  ) {
    this.pending = pending;
    this.flags = flags;
    this.operands = operands;
    this.data = data;
    this.json = json;
    this.withStat = withStat;
  }

  text(index: number): string {
    return this.operands[index]?.text ?? "";
  }
}

/** Sorts words into flags and operands, up to a comment. Warns of words that may be in the wrong group. */
function separateFlagsAndOperands(command: CommandSyntax, words: readonly Word[], context: CallContext) {
  const given = new Map<string, Word | null>();
  const operands: Word[] = [];
  const warnings: string[] = [];
  let onlyOperands = command.literal === true;
  let at = 0;
  for (; at < words.length; at++) {
    const word = words[at];
    const hasHash = context.isLine === true && word.bare.startsWith("#");
    if (hasHash && isComment(word, nextOperand(command, operands.length, given.has("file")))) break;
    if (onlyOperands || !looksLikeFlag(command, word)) {
      operands.push(word);
    } else if (word.text === "--") {
      onlyOperands = true;
    } else {
      // A word after the path may be data that begins with a dash.
      const isHidden = operands.length > 0 && hidesData(command, words, context);
      for (const { name, spec, valueAt } of readFlagWord(command, word, isHidden)) {
        const value = spec.value === undefined ? null : valueAt === null ? words[++at] : word.from(valueAt);
        if (value === undefined) throw usageError(command, `${word.text} needs a value: <${spec.value}>`);
        const warning = value && findFlagWarning(command, name, value);
        if (warning) warnings.push(warning);
        const earlier = given.get(name) ?? null;
        if (earlier !== null && spec.repeats !== true) {
          throw usageError(
            command,
            `${isHidden && valueAt !== null ? `--${name}` : word.text} is given twice`,
          );
        }
        given.set(name, earlier === null ? value : new Word(`${earlier.text},${value?.text}`));
      }
    }
  }
  return { given, operands, words: at < words.length ? words.slice(0, at) : words, warnings };
}

/** @returns The definition of the next operand. @param hasFile True if `--file` replaces the data operand. */
function nextOperand(command: CommandSyntax, count: number, hasFile: boolean): OperandSpec | undefined {
  const operands = hasFile ? command.operands.filter(({ kind }) => kind !== "data") : command.operands;
  return operandAt({ operands }, count);
}

/** True if a word that begins with `#` starts a comment, rather than data, a file name or a password. */
function isComment({ text }: Word, expected: OperandSpec | undefined): boolean {
  return expected?.kind !== "data" && (expected?.kind !== "text" || text === "#");
}

/** @returns The operands, at their positions in the command's definition. */
function placeOperands(
  command: CommandSyntax,
  words: readonly Word[],
  typed: readonly Word[],
  flags: Call["flags"],
  context: CallContext,
): Word[] {
  const { currentZnode = null } = context;
  const operands = [...typed];
  const dataAt = command.operands.findIndex(({ kind }) => kind === "data");
  if (flags.file !== undefined && dataAt >= 0 && dataAt <= operands.length) {
    operands.splice(dataAt, 0, new Word(""));
  }
  const next = command.operands[operands.length];
  if (next?.here === true && currentZnode !== null) operands.push(new Word(currentZnode));
  else if (next !== undefined && next.optional !== true) throw wrongUsage(formatUsageLine(command));
  const excess = operands.find((_, at) => operandAt(command, at) === undefined);
  if (excess !== undefined) throw excessOperandError(command, words, operands, excess, flags, context);
  return operands;
}

/** A Tab that is read together with other keys is text. Without its completion, a path may name a parent. */
function refuseTabAfterPath(command: CommandSyntax, words: readonly Word[], operands: readonly Word[]): void {
  const paths = operands.filter((_, at) =>
    ["path", "cdPath"].includes(operandAt(command, at)!.kind as string)
  );
  const isPath = (word: Word) => paths.includes(word) || /^(?:--[\w-]+=)?\//.test(word.text);
  if (!words.some((word) => word.source.hasTabAfter && isPath(word))) return;
  throw wrongUsage(
    "This line was not run: the Tab after a path arrived as text, and completed nothing. " +
      "Type the rest of the path, or put a blank before the Tab",
  );
}

/** Validates an operand. @returns The operand, made absolute if it is a path. */
function checkOperand(spec: OperandSpec, word: Word, flags: Call["flags"], context: CallContext): Word {
  if (spec.kind === "cdPath" || spec.kind === "servers") refuseEmptyVariable(word);
  if (!word.isPending) spec.check?.(word);
  if (spec.kind !== "path") return word;
  const path = resolvePath(word, context.currentZnode ?? null, flags.sequential === true);
  return path === word.text ? word : new Word(path);
}
