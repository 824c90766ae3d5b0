/** Refuses a call whose data lacks quotes or has the wrong ones, and says what to write instead. */
import { type CliError, wrongUsage } from "../../lib/kit/errors.ts";
import { parseAcl } from "../../lib/kit/text/acl_text.ts";
import { quoteWord } from "../words/quoting.ts";
import {
  findWordMistake,
  hasUnclearQuotes,
  isJson,
  listMeanings,
  type WordRole,
} from "../words/word_mistakes.ts";
import { Word } from "../words/words.ts";
import { invalidAclError } from "./acl_operand.ts";
import { type CallContext, hidesData } from "./call_context.ts";
import { type Call, type CommandSyntax, findFlag, operandAt, type OperandSpec } from "./command_syntax.ts";
import { readFlagWord } from "./read_flags.ts";
import { usageError } from "./usage_text.ts";

/** A refusal does not spell out a longer word. */
const offerCharsMax = 10_000;

/** Part of an error whose cause may be data without quotes. */
export interface QuotingAdvice {
  readonly quotingAdvice?: string;
}

export function textBetweenQuotesError(): CliError & QuotingAdvice {
  const quotingAdvice =
    'put the whole word in one pair of double quotes. In them, write \\" for a quote, and ${name} for a variable';
  const rule = "a word has text between two quoted parts, and bash would drop the quotes around that text";
  return Object.assign(wrongUsage(`This line was not run: ${rule}\nInstead, ${quotingAdvice}`), {
    quotingAdvice,
  });
}

/** @param excess The first operand that the command does not take. */
export function excessOperandError(
  command: CommandSyntax,
  words: readonly Word[],
  operands: readonly Word[],
  excess: Word,
  flags: Call["flags"],
  context: CallContext,
): CliError {
  if (command.secret === true) {
    return usageError(command, `${command.name} has too many words; put a password with spaces in quotes`);
  }
  const parts = guessDataWords(command, words, operands, flags);
  const isHidden = hidesData(command, words, context);
  const asVersion = excess === operands.at(-1) ? formatVersionHint(command, flags, excess, isHidden) : "";
  // The excess word may be the rest of a password with a blank.
  const isShown = excess.isSecret || !(isHidden || words.some((word) => word.hasPassword));
  const shown = isShown ? excess.quoted : "so many words";
  const makeError = (advice: string) =>
    usageError(command, `${command.name} does not take ${shown}${advice}${asVersion}`);
  return parts.length < 2 ? makeError("") : suggestQuoting(command.name, words, parts, context, makeError);
}

/** `create /a two words` has the right number of operands, but its last word is no ACL. @throws {CliError} */
export function refuseSplitData(
  { name, operands }: CommandSyntax,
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

/** Refuses a line with a word that bash would read differently. @throws {CliError} */
export function refuseMisreadWords(
  command: CommandSyntax,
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

/** @returns For a line with too many operands: the words that were probably meant as the data. */
function guessDataWords(
  command: CommandSyntax,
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

/** Joins words that lack their quotes. Quotes after the first word belong to the data, as in `{"a": "b"}`. */
function joinData(parts: readonly Word[]): string {
  const keepsQuotes = !parts[0].source.isQuoted;
  return parts.map(({ text, source }) => keepsQuotes && source.isQuoted ? source.typed : text).join(" ");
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

/** @returns A hint to add to the error, if the last word may be a version. ZooKeeper 3.4 expects it there. */
function formatVersionHint(
  command: CommandSyntax,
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

/** @returns A hint to add to the error, if the user seems to have meant the data as a comment. */
function formatCommentHint(data: Word): string {
  return data.bare.startsWith("#")
    ? "\n# is data here: put the comment after the data, or on a line of its own"
    : "";
}
