/**
 * A line of a script: `[name =] command [word…] [# comment]`. Checking a script and running it read its lines
 * by this same code.
 */
import { type CliError, wrongUsage } from "../../lib/kit/errors.ts";
import type { CallContext } from "../call/call_context.ts";
import type { Call } from "../call/command_syntax.ts";
import { describeUnknownCommand, findCommand } from "../call/find_command.ts";
import { endsInComment, parseCall, type ParsedCall } from "../call/parse_call.ts";
import type { ShellCommand } from "../session/shell_command.ts";
import { type Lookup, type SplitLine, splitLine, type Word } from "../words/words.ts";
import { explainOperator } from "./operators.ts";
import { isVariableName } from "./variables.ts";

export interface Statement extends ParsedCall {
  /** The variable that gets the result; null if the result is printed. */
  readonly name: string | null;
  readonly command: ShellCommand;
}

/** A line that cannot run. */
export interface Mistake {
  /** The variable that would have received the result. */
  readonly name: string | null;
  /** Null if the line names no command. */
  readonly command: ShellCommand | null;
  readonly words: readonly Word[];
  readonly error: unknown;
  /** True if a quote is not closed. The next lines may be the rest of that word, so they must not run. */
  readonly hasOpenQuote?: boolean;
}

/** The context in which a line is parsed. */
export interface Scope extends CallContext {
  readonly commands: readonly ShellCommand[];
  readonly isInTransaction: boolean;
  /** The variables of which some line reads a field. Absent if later lines are not known. */
  readonly namesWithFields?: ReadonlySet<string>;
}

/** @returns Null for a blank line or a comment. */
export function readLine(line: string, lookup: Lookup, scope: Scope): Statement | Mistake | null {
  const split = splitLine(line, lookup);
  const statement = readSplitLine(split, scope);
  if (statement === null || !("error" in statement)) return statement;
  const read = (text: string) => readSplitLine(splitLine(text, lookup), scope);
  const message = explainOperator(line, split.words, statement, scope, read);
  return message === null ? statement : { ...statement, error: wrongUsage(message) };
}

function readSplitLine({ words, openQuote }: SplitLine, scope: Scope): Statement | Mistake | null {
  if (words.length === 0 || words[0].bare.startsWith("#")) return null;
  const isAssignment = words[1]?.bare === "=" && words[1].text === "=" && isVariableName(words[0].bare) &&
    words[0].bare === words[0].text;
  return isAssignment
    ? readWords(words.slice(2), scope, words[0].text, openQuote)
    : readWords(words, scope, null, openQuote);
}

/** @param openQuote The quote that the last word leaves open. */
export function readWords(
  line: readonly Word[],
  scope: Scope,
  name: string | null = null,
  openQuote: string | null = null,
): Statement | Mistake {
  const first = line.at(0);
  const rest = line.slice(1);
  const command = first === undefined || first.hasValue ? null : findCommand(scope.commands, first.text);
  const hasOpenQuote = openQuote !== null &&
    !(command === null ? rest.some(({ bare }) => bare === "#") : endsInComment(command, rest));
  const notClosed = () =>
    wrongUsage(
      `The ${openQuote} is never closed, and a word cannot span lines. ` +
        "Pass data with several lines, such as PEM or YAML, with -f FILE or --var",
    );
  try {
    if (command === null) throw wrongUsage(explainMissingCommand(first, name, scope));
    // For a quote inside a word, `parseCall` says what to write.
    if (hasOpenQuote && rest.at(-1)?.source.isQuoted) throw notClosed();
    const context = name === null
      ? scope
      : { ...scope, hasVariable: true, withStat: scope.namesWithFields?.has(name) !== false };
    const { call, help, words, warnings, valueWarnings } = parseCall(command, rest, context);
    if (hasOpenQuote) throw notClosed();
    if (name !== null && (command.keeps === undefined || help)) throw noResultError(command, scope);
    if (!help) checkTransaction(command, call, scope.isInTransaction);
    return { name, command, call, help, words, warnings, valueWarnings };
  } catch (error) {
    return { name, command, words: rest, error, hasOpenQuote };
  }
}

function explainMissingCommand(word: Word | undefined, name: string | null, { commands }: Scope): string {
  if (word === undefined) return `A command must follow ${name} =`;
  const asText = name === null ? "" : `; to keep text: ${name} = echo TEXT`;
  if (word.hasValue) return `A variable cannot be used as a command name${asText}`;
  return `${describeUnknownCommand(commands, word.text)}${asText}`;
}

function noResultError({ name }: ShellCommand, { commands }: Scope): CliError {
  const others = commands.filter(({ keeps }) => keeps !== undefined).map((command) => command.name);
  return wrongUsage(`${name} has no result to store in a variable; commands that do: ${others.join(", ")}`);
}

function checkTransaction({ name, inTransaction }: ShellCommand, call: Call, isOpen: boolean): void {
  if (!isOpen) {
    if (name === "commit" || name === "rollback") throw wrongUsage(`${name} needs a begin before it`);
  } else if (inTransaction === undefined) {
    throw wrongUsage(
      `${name} cannot be used between begin and commit; only create, set, delete, check and import can`,
    );
  } else if (inTransaction !== "runs") {
    const flag = inTransaction.without?.find((each) => call.flags[each] === true);
    if (flag !== undefined) {
      throw wrongUsage(
        `${name} --${flag} takes several requests, so it cannot be used between begin and commit`,
      );
    }
  }
}
