import { findClosestWord, findMisspeltFlag } from "../../src/base/nearest.ts";
import { type CliError, wrongUsage } from "../lib/kit/errors.ts";
import {
  findSwallowedFlag,
  findTextWarning,
  findTimeWarning,
} from "../lib/kit/command_line/value_warnings.ts";
import { parseAcl } from "../lib/kit/text/acl_text.ts";
import { invalidAclError } from "./commands/acl_operand.ts";
import { decodeBase64 } from "./operands.ts";
import { findPathWarnings, refuseEmptyVariable, resolvePath } from "./resolve_path.ts";
import { quoteWord } from "./quoting.ts";
import {
  findWordMistake,
  hasTextBetweenQuotes,
  hasUnclearQuotes,
  isJson,
  listMeanings,
  type WordRole,
} from "./script/word_mistakes.ts";
import type { Call, FlagSpec, FlagTable, OperandSpec, ShellCommand } from "./shell_command.ts";
import { Word } from "./words.ts";

/** Flags that every command takes. */
export const commonFlags = {
  json: { about: "Print the result as one JSON value" },
  help: { short: "h", about: "Show what the command does" },
} as const satisfies FlagTable;

/** Flags of the shell itself, which people also put after the command. */
const shellFlags =
  /^--(?:auth|auth-file|jaas|tls|ca|cert|key|timeout|read-only|keep-going|pipeline|server|strict|var)(?:=|$)/;

/** A refusal does not spell out a longer word. */
const offerCharsMax = 10_000;

const dashAdvice = "; data that begins with - comes after --";

/** The context in which the words of a call are parsed. */
export interface CallContext {
  /** True if the shell itself was started with `--json`. */
  readonly json?: boolean;
  /** The base for relative paths; absent if relative paths are not allowed. */
  readonly currentZnode?: string | null;
  /** True if the words come from a line, which may end in a comment. */
  readonly isLine?: boolean;
  /** True if a later line may read the Stat of the result from a variable. */
  readonly withStat?: boolean;
  /** True if the result is stored in a variable. */
  readonly hasVariable?: boolean;
  /** True at the prompt, where a Tab after a path was meant to complete it. */
  readonly isPrompt?: boolean;
  /** True if no error may repeat a word that may be data, since the output may go to a log. */
  readonly hidesData?: boolean;
  /** The variables that are set. */
  readonly names?: Iterable<string>;
}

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
  command: ShellCommand,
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
  if (context.isLine === true) refuseMisreadWords(command, words, placed, given, context);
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
  const warnings = command.findWarnings?.(call) ?? [];
  for (let at = 0; at < placed.length; at++) {
    for (const warning of findOperandWarnings(command, at, placed[at], context)) warnings.push(warning);
  }
  valueWarnings.push(...findValueWarnings(command, given, call, placed, context));
  return { call, help: false, words, warnings: [...new Set(warnings)], valueWarnings };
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
  command: ShellCommand,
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
export function endsInComment(command: ShellCommand, words: readonly Word[]): boolean {
  try {
    return separateFlagsAndOperands(command, words, { isLine: true }).words.length < words.length;
  } catch {
    return words.some(({ bare }) => bare === "#");
  }
}

/** @returns Every name of the command's flags, as typed: `-s`, `--stat`. */
export function listFlagNames(command: ShellCommand): string[] {
  return Object.entries(getAcceptedFlags(command))
    .flatMap(([long, { short }]) => short === undefined ? [`--${long}`] : [`-${short}`, `--${long}`]);
}

/** @returns All flags that a command takes. */
export function getAcceptedFlags(command: ShellCommand): FlagTable {
  return command.literal === true ? {} : { ...command.flags, ...commonFlags };
}

/** @returns The flag that a word such as `-m` or `--mode` names; null if there is none. */
export function findFlag(command: ShellCommand, word: string): FlagSpec | null {
  const flags = getAcceptedFlags(command);
  const name = findFlagName(flags, word);
  return name === null ? null : flags[name];
}

/** @returns The definition of the command's operand at `index`; undefined if there is none. */
export function operandAt(
  { operands }: Pick<ShellCommand, "operands">,
  index: number,
): OperandSpec | undefined {
  return operands[index] ?? (operands.at(-1)?.repeats === true ? operands.at(-1) : undefined);
}

/** @returns The usage line, which Apache's shell prints if arguments are missing. */
export function formatUsageLine(command: ShellCommand): string {
  return `${command.name} ${formatUsage(command)}`.trimEnd();
}

/** @returns The command's `usage` text, followed by the flags that the text does not mention. */
export function formatUsage({ usage, flags }: ShellCommand): string {
  const named = findFlagsInUsage(usage).map((word) => findFlagName(flags, word));
  const others = Object.entries(flags).filter(([long]) => !named.includes(long))
    .map(([long, { short, value }]) =>
      `[${short === undefined ? `--${long}` : `-${short}`}${value === undefined ? "" : ` ${value}`}]`
    );
  return [usage, ...others].join(" ").trimStart();
}

/** @returns The flags that a usage line names, as typed. */
export function findFlagsInUsage(usage: string): string[] {
  return usage.match(/(?<![\w-])--?\w[\w-]*/g) ?? [];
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
function separateFlagsAndOperands(command: ShellCommand, words: readonly Word[], context: CallContext) {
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

function findFlagWarning(command: ShellCommand, name: string, value: Word): string | undefined {
  if (looksLikeFlag(command, value)) {
    return findSwallowedFlag(`--${name}`, value.text, (word) => findFlag(command, word) !== null);
  }
  const isData = command.flags[name].value === "text";
  return isData || value.isPending ? undefined : findTextWarning(`--${name}`, value.text);
}

function findValueWarnings(
  command: ShellCommand,
  given: ReadonlyMap<string, Word | null>,
  call: Call,
  operands: readonly Word[],
  context: CallContext,
): string[] {
  const warnings = operands.map(({ emptyPart, isPending, text }, at) => {
    const { kind, name } = operandAt(command, at)!;
    if (kind === "data" || command.literal || isPending || emptyPart !== undefined) return undefined;
    return findTextWarning(`The argument <${name}>`, text);
  });
  for (const [name, word] of given) {
    if (word === null || command.flags[name].kind !== "time") continue;
    warnings.push(findTimeWarning(`--${name}`, word.text, call.flags[name]));
  }
  const [spec, word] = [command.operands[0], call.operands[0]];
  if (spec?.kind === "time" && !word.isPending) {
    warnings.push(findTimeWarning(command.name, word.text, spec.check!(word)));
  }
  warnings.push(findOverriddenFlags(command, call, context));
  return warnings.filter((each) => each !== undefined);
}

function findOverriddenFlags(
  { overrides, flags }: ShellCommand,
  call: Call,
  { hasVariable }: CallContext,
): string | undefined {
  if (overrides === undefined) return undefined;
  const given: Call["flags"] = { ...call.flags, json: call.json, variable: hasVariable };
  const isGiven = (name: string) => given[name] === true;
  const show = (name: string) => flags[name]?.short === undefined ? `--${name}` : `-${flags[name].short}`;
  const winner = Object.keys(overrides).find(isGiven);
  const ignored = winner === undefined ? [] : overrides[winner]!.filter(isGiven).map(show);
  if (ignored.length === 0) return undefined;
  const cause = winner === "variable"
    ? "on a variable, which holds the data as it is"
    : `with ${show(winner!)}`;
  return `${ignored.join(" and ")} ${ignored.length === 1 ? "has" : "have"} no effect ${cause}`;
}

/** @returns The definition of the next operand. @param hasFile True if `--file` replaces the data operand. */
function nextOperand(command: ShellCommand, count: number, hasFile: boolean): OperandSpec | undefined {
  const operands = hasFile ? command.operands.filter(({ kind }) => kind !== "data") : command.operands;
  return operandAt({ operands }, count);
}

/** True if a word that begins with `#` starts a comment, rather than data, a file name or a password. */
function isComment({ text }: Word, expected: OperandSpec | undefined): boolean {
  return expected?.kind !== "data" && (expected?.kind !== "text" || text === "#");
}

function looksLikeFlag(command: ShellCommand, { bare, text }: Word): boolean {
  if (bare.length < 2 || bare[0] !== "-") return false;
  // In a flag, only the value may come from a variable, as in --timeout=$time.
  if (bare !== text && !bare.includes("=")) return false;
  return !/[0-9.]/.test(bare[1]) || findFlagName(command.flags, bare.slice(0, 2)) !== null;
}

interface FlagUse {
  readonly name: string;
  readonly spec: FlagSpec;
  /** Offset of the flag's value in the same word, as in `-t5`; null if there is none. */
  readonly valueAt: number | null;
}

function readFlagWord(command: ShellCommand, { text }: Word, isHidden = false): FlagUse[] {
  const flags = getAcceptedFlags(command);
  const equals = text.indexOf("=");
  const typed = equals < 0 ? text : text.slice(0, equals);
  // `ls -?` prints help in Apache's shell.
  const name = text === "-?" ? "help" : findFlagName(flags, typed);
  if (name === null) {
    return (text.startsWith("--") ? null : readCombinedFlags(flags, text)) ??
      throwUnknownFlag(command, text, isHidden);
  }
  if (equals >= 0 && flags[name].value === undefined) throw usageError(command, `${typed} takes no value`);
  return [{ name, spec: flags[name], valueAt: equals < 0 ? null : equals + 1 }];
}

/** Reads `-sw` and `-t5`. @returns Null if a letter is not a flag. */
function readCombinedFlags(flags: FlagTable, text: string): FlagUse[] | null {
  const uses: FlagUse[] = [];
  for (let at = 1; at < text.length; at++) {
    const name = findFlagName(flags, `-${text[at]}`);
    if (name === null) return null;
    const spec = flags[name];
    const takesValue = spec.value !== undefined;
    uses.push({ name, spec, valueAt: takesValue && at + 1 < text.length ? at + 1 : null });
    if (takesValue) break;
  }
  return uses;
}

function findFlagName(flags: FlagTable, word: string): string | null {
  if (word.startsWith("--")) return Object.hasOwn(flags, word.slice(2)) ? word.slice(2) : null;
  if (!word.startsWith("-")) return null;
  const short = word.slice(1);
  for (const name in flags) if (flags[name].short === short) return name;
  // Apache's parser accepts long names with one dash.
  return short.length > 1 && Object.hasOwn(flags, short) ? short : null;
}

const absent = new WeakMap<ShellCommand, Call["flags"]>();

/** @returns The values that a command's flags have when no flag is given. */
function defaultFlagValues(command: ShellCommand): Call["flags"] {
  if (!absent.has(command)) {
    const values = Object.entries(command.flags).map((
      [name, { value }],
    ) => [name, value === undefined ? false : undefined]);
    absent.set(command, Object.fromEntries(values));
  }
  return absent.get(command)!;
}

function parseFlagValues(
  command: ShellCommand,
  given: ReadonlyMap<string, Word | null>,
  isHidden: boolean,
): Call["flags"] {
  if (given.size === 0) return defaultFlagValues(command);
  const values: Record<string, unknown> = { ...defaultFlagValues(command) };
  for (const [name, word] of given) {
    if (Object.hasOwn(commonFlags, name)) continue;
    const read = command.flags[name].read;
    try {
      values[name] = word === null ? true : read === undefined || word.isPending ? word.text : read(word);
    } catch (error) {
      // Data such as -very is read as a flag with its value.
      const mayBeData = isHidden && word!.bare === "" && !word!.hasValue;
      throw mayBeData ? usageError(command, `The value of --${name} is not valid${dashAdvice}`) : error;
    }
  }
  return values;
}

/** @returns The operands, at their positions in the command's definition. */
function placeOperands(
  command: ShellCommand,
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
  if (excess === undefined) return operands;
  if (command.secret === true) {
    throw usageError(command, `${command.name} has too many words; put a password with spaces in quotes`);
  }
  const parts = guessDataWords(command, words, operands, flags);
  const isHidden = hidesData(command, words, context);
  const asVersion = excess === operands.at(-1) ? formatVersionHint(command, flags, excess, isHidden) : "";
  // The excess word may be the rest of a password with a blank.
  const isShown = excess.isSecret || !(isHidden || words.some((word) => word.hasPassword));
  const shown = isShown ? excess.quoted : "so many words";
  const makeError = (advice: string) =>
    usageError(command, `${command.name} does not take ${shown}${advice}${asVersion}`);
  throw parts.length < 2 ? makeError("") : suggestQuoting(command.name, words, parts, context, makeError);
}

/** True if an error must not repeat the words of this call. */
export function hidesData(command: ShellCommand, words: readonly Word[], context: CallContext): boolean {
  return context.hidesData === true && (
    command.literal === true || command.operands.some(({ kind }) => kind === "data") ||
    words.some(({ bare }) => findFlag(command, bare.split("=")[0])?.kind === "data")
  );
}

/** `create /a two words` has the right number of operands, but its last word is no ACL. @throws {CliError} */
function refuseSplitData(
  { name, operands }: ShellCommand,
  words: readonly Word[],
  [path, data, acl]: readonly Word[],
  flags: Call["flags"],
  context: CallContext,
): void {
  if (acl === undefined || operands[2]?.name !== "acl" || flags.file !== undefined) return;
  if (acl.isPending || acl.source.unset.size > 0) return;
  if (parseAcl(acl.text).acl.length > 0 && !isJson(joinData([data, acl]))) return;
  const isHidden = context.hidesData === true && !acl.isSecret;
  if (acl.text.includes(":") && !isHidden && !isJson(joinData([data, acl]))) return;
  const problem = `${isHidden ? "The word after the data" : acl.quoted} is read as an ACL`;
  const form = acl.text.includes(":") ? ", but is not scheme:id:perms" : "";
  const makeError = (advice: string) => invalidAclError(path.text, problem + form + advice);
  throw suggestQuoting(name, words, [data, acl], context, makeError);
}

/** Joins words that lack their quotes. Quotes after the first word belong to the data, as in `{"a": "b"}`. */
function joinData(parts: readonly Word[]): string {
  const keepsQuotes = !parts[0].source.isQuoted;
  return parts.map(({ text, source }) => keepsQuotes && source.isQuoted ? source.typed : text).join(" ");
}

/** @returns A hint to add to the error, if the last word may be a version. ZooKeeper 3.4 expects it there. */
function formatVersionHint(
  command: ShellCommand,
  flags: Call["flags"],
  last: Word,
  isHidden: boolean,
): string {
  const mayBeNumber = last.isPending || /^(?:-1|\d+)$/.test(last.text);
  const hasVersion = flags.version !== undefined || command.operands.at(-1)?.name === "version";
  if (!("version" in flags) || hasVersion || flags.parents === true || !mayBeNumber) return "";
  if (isHidden && !last.hasValue) return "\nIf the last word is the expected version, write -v before it";
  return `\nIf ${last.quoted} is the expected version, write -v ${last.hasValue ? "before it" : last.text}`;
}

/** @returns For a line with too many operands: the words that were probably meant as the data. */
function guessDataWords(
  command: ShellCommand,
  words: readonly Word[],
  operands: readonly Word[],
  flags: Call["flags"],
): Word[] {
  // The data may be the unquoted value of a flag, as in `wait /a --data two words`.
  const value = words.find((_, at) => at > 0 && findFlag(command, words[at - 1].text)?.value === "text");
  if (value !== undefined) {
    const excess = operands.slice(command.operands.length);
    return words[words.indexOf(value) + 1] === excess[0] ? [value, ...excess] : [];
  }
  const dataAt = command.operands.findIndex(({ kind }) => kind === "data");
  if (dataAt < 0 || flags.file !== undefined) return [];
  const endsInAcl = dataAt < command.operands.length - 1 && /:.*:/.test(operands.at(-1)!.text) &&
    !isJson(joinData(operands.slice(dataAt)));
  return operands.slice(dataAt, endsInAcl ? -1 : undefined);
}

/**
 * @param words All words after the command's name.
 * @param parts Those that were probably meant as one.
 * @param makeError Gets advice to put them in quotes, as the end of a sentence. The advice has the corrected
 *   line, unless that could show a secret, or store other bytes.
 */
function suggestQuoting(
  name: string,
  words: readonly Word[],
  parts: readonly Word[],
  context: CallContext,
  makeError: (advice: string) => CliError,
): CliError & QuotingAdvice {
  const quoted = quoteWord(joinData(parts), '"');
  const joined = new Set(parts);
  const line = words.flatMap((word) =>
    word === parts[0]
      ? quoted
      : joined.has(word)
      ? []
      : word.bare.startsWith("-")
      ? word.text
      : quoteWord(word.text)
  );
  const offer = context.hidesData ? pointToCheck(context) : `: ${name} ${line.join(" ")}`;
  const isSecret = words.some((word) => word.isSecret);
  const how = hasUnclearQuotes(parts.map(({ source }) => source))
    ? ", and escape each quote inside it as in bash"
    : isSecret
    ? ""
    : offer;
  const error = makeError(
    `; put data with spaces in quotes${how}${isSecret ? "" : formatCommentHint(parts[0])}`,
  );
  return Object.assign(error, { quotingAdvice: `put it in quotes${how}` });
}

function pointToCheck({ isLine }: CallContext): string {
  return isLine === true ? ". With --check, the shell shows what to write" : "";
}

/** Part of an error whose cause may be data without quotes. */
export interface QuotingAdvice {
  readonly quotingAdvice?: string;
}

/** A Tab that is read together with other keys is text. Without its completion, a path may name a parent. */
function refuseTabAfterPath(command: ShellCommand, words: readonly Word[], operands: readonly Word[]): void {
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

function textBetweenQuotesError(): CliError & QuotingAdvice {
  const quotingAdvice =
    'put the whole word in one pair of double quotes. In them, write \\" for a quote, and ${name} for a variable';
  const rule = "a word has text between two quoted parts, and bash would drop the quotes around that text";
  return Object.assign(wrongUsage(`This line was not run: ${rule}\nInstead, ${quotingAdvice}`), {
    quotingAdvice,
  });
}

/** Refuses a line with a word that bash would read differently. @throws {CliError} */
function refuseMisreadWords(
  command: ShellCommand,
  words: readonly Word[],
  operands: readonly Word[],
  given: ReadonlyMap<string, Word | null>,
  context: CallContext,
): void {
  const { names = [] } = context;
  const roles = new Map(operands.map(({ source }, at) => [source, findRole(operandAt(command, at)!)]));
  const file = given.get("file");
  if (file) roles.set(file.source, "file");
  const acceptsMissing = given.has("if-exists") || given.has("gone") || given.get("children")?.text === "0";
  for (const word of words) {
    const { source } = word;
    const role = roles.get(source) ?? "other";
    const mistake = findWordMistake(
      source,
      acceptsMissing && role === "path" ? "match" : role,
      names,
    );
    if (mistake === undefined) continue;
    const isSecret = command.secret === true || word.hasPassword || source.typed.length > offerCharsMax;
    const isHidden = isSecret || (role === "other" && hidesData(command, words, context));
    const hasNoOffer = isSecret || hasUnclearQuotes([source]);
    const problem = `This line was not run: ${isHidden ? mistake.rule : mistake.detail ?? mistake.rule}`;
    if (isHidden || hasNoOffer) {
      const quotingAdvice = `quote the whole word as in bash${hasNoOffer ? "" : pointToCheck(context)}`;
      throw Object.assign(wrongUsage(`${problem}\nIf it is data, ${quotingAdvice}`), { quotingAdvice });
    }
    // A word in quotes is no flag, so the value becomes a word of its own.
    const isFlag = !operands.includes(word) &&
      given.values().some((value) => value !== word && value?.source === source);
    const valueAt = isFlag ? readFlagWord(command, word).at(-1)!.valueAt! : 0;
    const flag = isFlag ? `${source.typed.slice(0, valueAt).replace(/=$/, "")} ` : "";
    const meanings = listMeanings(source, mistake, names, valueAt);
    const offers = meanings.map(([label, offer]) => `\n${label}, write: ${flag}${offer}`).join("");
    throw Object.assign(wrongUsage(problem + offers), { quotingAdvice: `write: ${flag}${meanings[0][1]}` });
  }
}

function findRole({ kind, name }: OperandSpec): WordRole {
  return kind === "path" || kind === "cdPath" || kind === "servers"
    ? "path"
    : name === "file"
    ? name
    : "other";
}

/** Validates an operand. @returns The operand, made absolute if it is a path. */
function checkOperand(spec: OperandSpec, word: Word, flags: Call["flags"], context: CallContext): Word {
  if (spec.kind === "cdPath" || spec.kind === "servers") refuseEmptyVariable(word);
  if (!word.isPending) spec.check?.(word);
  if (spec.kind !== "path") return word;
  const path = resolvePath(word, context.currentZnode ?? null, flags.sequential === true);
  return path === word.text ? word : new Word(path);
}

function findOperandWarnings(
  command: ShellCommand,
  at: number,
  word: Word,
  { isLine, currentZnode }: CallContext,
): string[] {
  const { kind, name, warning } = operandAt(command, at)!;
  if (kind === "path") return findPathWarnings(word, currentZnode ?? null);
  // The operand of `cd` may lead out of the current znode, so do not warn about that.
  if (kind === "cdPath") return word.text === "/" ? [] : findPathWarnings(word, null);
  if (kind === "data" || command.literal === true) return [];
  return [
    word.isPending ? undefined : warning?.(word),
    word.emptyPart === undefined ? undefined : `$${word.emptyPart} in the ${name} is empty or blank`,
    isLine === true && word.bare.startsWith("#")
      ? "# is part of a word here, not a comment; if this is intended, put the word in quotes"
      : undefined,
  ].filter((each) => each !== undefined);
}

/** @returns A hint to add to the error, if the user seems to have meant the data as a comment. */
function formatCommentHint(data: Word): string {
  return data.bare.startsWith("#")
    ? "\n# is data here: put the comment after the data, or on a line of its own"
    : "";
}

/**
 * Builds the error for `-h` combined with operands. If V is `-h`, then `set /a "$V"` in a script must not
 * exit with 0 as if the write had succeeded.
 */
function helpWithOperandsError({ name, operands }: ShellCommand, words: readonly Word[]): CliError {
  const asData = operands.some(({ kind }) => kind === "data") ? `; for -h as data: ${name} -- PATH -h` : "";
  const hasValue = words.slice(0, -1).some(({ text }) => text === "-h");
  const asHost = hasValue ? `\nTo name a server: zoon shell -s HOST ${name} …` : "";
  return wrongUsage(
    `Nothing was done, since -h asks for help. To read the help, run: help ${name}${asData}${asHost}`,
  );
}

function throwUnknownFlag(command: ShellCommand, text: string, isHidden: boolean): never {
  const findNear = text.startsWith("--") ? findMisspeltFlag : findClosestWord;
  const near = text.length > 2 ? findNear(text, listFlagNames(command)) : null;
  let advice = near === null ? "" : `; did you mean ${near}?`;
  if (shellFlags.test(text)) {
    advice = `; flags of the shell come first: zoon shell ${text.split("=")[0]} … ${command.name} …`;
  } else if (near === null && command.operands.some(({ kind }) => kind === "data")) {
    advice = dashAdvice;
  }
  const isShown = !command.secret && (!isHidden || near !== null || shellFlags.test(text));
  throw usageError(command, `${command.name} has no flag ${isShown ? text : "of this name"}${advice}`);
}

function usageError(command: ShellCommand, problem: string): CliError {
  return wrongUsage(`${problem}\n${formatUsageLine(command)}`);
}
