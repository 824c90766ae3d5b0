/** Uses the command definitions to find what may come next on a command line. */
import type { CommandUnknownOpts } from "@commander-js/extra-typings";
import { type Expected, type Offer, offerWords } from "../../lib/kit/command_line/expected_word.ts";
import { getArgumentRow, getValue, type Kind } from "../../lib/kit/command_line/flag_rows.ts";

/** Finds what may be completed next in a command of `zoon shell`. */
export type ExpectInShell = (before: readonly string[], isFlag: boolean) => Promise<Expected>;

/** The flags of a command line, by their names in code. A flag without a value has the value "true". */
export type GivenFlags = Record<string, string[] | undefined>;

export interface Position {
  readonly expected: Expected;
  readonly flags: GivenFlags;
}

/**
 * @param before The words after `zoon`, up to the one at the cursor.
 * @param isFlag True if the word at the cursor begins as a flag does.
 */
export async function readWords(
  program: CommandUnknownOpts,
  before: readonly string[],
  isFlag: boolean,
  expectInShell: ExpectInShell,
): Promise<Position> {
  const flags: GivenFlags = {};
  const operands: string[] = [];
  let command = program;
  for (let at = 0; at < before.length; at++) {
    const word = before[at];
    // Flags after a command of `zoon shell` belong to that command.
    const isOwn = command.name() !== "shell" || operands.length === 0 || /^--server(?:=|$)/.test(word);
    const name = word === "guide" ? `${before[at - 1]} guide` : word;
    const child = operands.length === 0 ? command.commands.find((each) => each.name() === name) : undefined;
    if (child !== undefined) command = child;
    else if (word === "help" && command.commands.length > 0) continue;
    else if (!isOwn || !word.startsWith("-")) operands.push(word);
    // `--` is followed by another program and its arguments, so complete file names.
    else if (word === "--" && command.name() !== "shell") return { expected: "file", flags };
    else {
      const [name, attached] = word.split(/=(.*)/s);
      // zkCli's long flags have one dash.
      const option = command.options.find(({ short, long }) => [short, long, long?.slice(1)].includes(name));
      if (option === undefined) continue;
      const value = option.required ? attached ?? before[++at] : "true";
      if (value === undefined) {
        return { expected: findValueCompletions(getValue(option)?.kind, option.argChoices), flags };
      }
      (flags[option.attributeName()] ??= []).push(value);
    }
  }
  if (command.name() === "shell" && (operands.length > 0 || !isFlag)) {
    return { expected: await expectInShell(operands, isFlag), flags };
  }
  return { expected: isFlag ? listFlags(command) : findOperandCompletions(command, operands.length), flags };
}

function findValueCompletions(kind: Kind | undefined, choices: readonly string[] | undefined): Expected {
  if (choices !== undefined) return offerWords(choices);
  return kind === "file" || kind === "input" ? "file" : kind === "znode" ? "path" : [];
}

function listFlags(command: CommandUnknownOpts): Offer[] {
  return command.createHelp().visibleOptions(command)
    .flatMap(({ long, description }) => long ? [{ word: long, about: description }] : []);
}

function findOperandCompletions(command: CommandUnknownOpts, index: number): Expected {
  const children = command.createHelp().visibleCommands(command).filter((each) =>
    command.commands.includes(each)
  );
  if (index === 0 && children.length > 0) {
    return children.map((each) => ({ word: each.name(), about: each.description() }));
  }
  const last = command.registeredArguments.at(-1);
  const argument = command.registeredArguments.at(index) ?? (last?.variadic ? last : undefined);
  if (argument === undefined) return [];
  const { kind, isOmittedFirst } = getArgumentRow(argument);
  // The command line of another program may name files. So does the argument after an omitted one.
  return kind === "data" || isOmittedFirst ? "file" : findValueCompletions(kind, argument.argChoices);
}
