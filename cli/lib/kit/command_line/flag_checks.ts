/** Checks that all commands share, so that no argument is silently dropped or misread. */
import type { CommandUnknownOpts, Option } from "@commander-js/extra-typings";
import { wrongUsage } from "../errors.ts";
import { warnOnce, writeErr } from "../output.ts";
import {
  describeEmptyValue,
  findSwallowedFlag,
  findTextWarning,
  findThousandsDot,
  findTimeWarning,
} from "./value_warnings.ts";

/** Warns when a flag's value replaces an earlier one. The warning has no values, as they may be secret. */
export function warnOfRepeats(command: CommandUnknownOpts): void {
  for (const option of command.options.filter(({ required, variadic }) => required && !variadic)) {
    const given = new Map<string, string>();
    command.on(`option:${option.name()}`, (text: string) => {
      // `--set a=1 --set b=2` drops nothing, but `--set a=1 --set a=2` does.
      const key = /=value]?>$/.test(option.flags) ? ` ${text.split("=")[0].trim()}` : "";
      const earlier = given.get(key) ?? text;
      given.set(key, text);
      if (earlier === text || (key === "" && accumulatesValues(command, option, text))) return;
      writeErr(
        `zoon: warning: ${option.long}${key} is given more than once, and only the last value counts\n`,
      );
    });
  }
}

/** @returns True if the flag accumulates repeated values instead of keeping only the last. */
function accumulatesValues(command: CommandUnknownOpts, option: Option, text: string): boolean {
  const alone = option.parseArg?.(text, undefined) ?? text;
  return !Bun.deepEquals(alone, command.getOptionValue(option.attributeName()));
}

/** Gives a subcommand the flags that precede its name, as in `bench -s HOST check`. */
export function inheritParentFlags(command: CommandUnknownOpts): void {
  const parent = command.parent!;
  for (const option of parent.options) {
    const name = option.attributeName();
    if (parent.getOptionValueSource(name) !== "cli") continue;
    const value = parent.getOptionValue(name);
    const isTaken = command.options.some(({ long }) => long === option.long);
    if (isTaken && command.getOptionValueSource(name) !== "cli") command.setOptionValue(name, value);
    else if (!Bun.deepEquals(value, command.getOptionValue(name))) {
      writeErr(`zoon: warning: ${option.long} before "${command.name()}" is ignored\n`);
    }
  }
}

/** @throws {CliError} If `-` (standard input or output) is given where a path is required. */
export function refuseDash(command: CommandUnknownOpts): void {
  const isDash = (value: unknown) => [value].flat().includes("-");
  const flag = command.options.find((option) =>
    /<(file|dir)>/.test(option.flags) && isDash(command.getOptionValue(option.attributeName()))
  );
  const hasArgument = command.registeredArguments.some((argument, at) =>
    /^(file|dir|servers?$)/.test(argument.name()) && isDash(command.processedArgs[at])
  );
  if (flag === undefined && !hasArgument) return;
  throw wrongUsage(
    `${flag?.long ?? command.name()} does not take - for standard input or output: give a path`,
  );
}

/**
 * Warns of doubtful values of flags, in a command and its subcommands. A warning is printed as its flag is
 * read, since it may explain an error that follows.
 *
 * @param words The whole command line.
 */
export function warnOfFlagValues(command: CommandUnknownOpts, words: readonly string[]): void {
  const isFlag = (word: string) =>
    ["-h", "--help"].includes(word) ||
    command.options.some(({ short, long }) => [short, long].includes(word));
  for (const option of command.options.filter(({ required }) => required)) {
    const flag = option.long!;
    command.on(`option:${option.name()}`, (text: string) => {
      if (!words.includes(`${flag}=${text}`)) warnOnce(findSwallowedFlag(flag, text, isFlag));
      if (isMissingAddress(command, option)) return;
      findValueWarnings(option, text, command.getOptionValue(option.attributeName())).forEach(warnOnce);
    });
  }
  for (const child of command.commands) warnOfFlagValues(child, words);
}

/** The name that the help gives a flag's value tells its kind. @param value What the text was read as. */
function findValueWarnings({ flags, long }: Option, text: string, value: unknown): (string | undefined)[] {
  if (/<(?:text|breaks)>/.test(flags)) return [];
  const numbers = /<(?:n|bytes|ms)>/.test(flags) ? text.split(/[, -]+/) : [];
  return [
    findTextWarning(long!, text),
    ...flags.endsWith("<time>") ? [findTimeWarning(long!, text, value)] : [],
    ...numbers.map((number) => findThousandsDot(long!, number)),
  ];
}

/** How a command differs from the rules of {@link refuseEmptyValues}. */
interface ValueRules {
  /** Flags with addresses, and arguments, that only get a warning if they are empty. */
  readonly mayBeEmpty?: readonly string[];
  /** If true, a call with fewer arguments leaves out the first, not the last. */
  readonly mayOmitFirstArgument?: boolean;
}

const valueRules = new WeakMap<CommandUnknownOpts, ValueRules>();

/** Declares the rules of a command. @returns That command. */
export function withValueRules<T extends CommandUnknownOpts>(command: T, rules: ValueRules): T {
  valueRules.set(command, rules);
  return command;
}

function isMissingAddress(command: CommandUnknownOpts, option: Option): boolean {
  const value = command.getOptionValue(option.attributeName());
  return typeof value === "string" && /^[\s,]*$/.test(value) && /<(?:host|address)/.test(option.flags) &&
    !valueRules.get(command)?.mayBeEmpty?.includes(option.long!);
}

/**
 * Refuses an empty address or argument, which usually comes from an unset variable. Warns of other doubtful
 * arguments.
 *
 * @throws {CliError}
 */
export function refuseEmptyValues(command: CommandUnknownOpts): void {
  const flag = command.options.find((option) => isMissingAddress(command, option));
  if (flag !== undefined) throw wrongUsage(describeEmptyValue(flag.long!));
  const { args, registeredArguments } = command;
  const { mayBeEmpty = [], mayOmitFirstArgument } = valueRules.get(command) ?? {};
  const first = mayOmitFirstArgument ? registeredArguments.length - args.length : 0;
  for (const [at, text] of args.entries()) {
    const name = (registeredArguments[first + at] ?? registeredArguments.at(-1)).name();
    // The rest is the command line of another program, or text to search for.
    if (["command", "words", "terms"].includes(name)) return;
    const warning = findTextWarning(`the argument <${name}>`, text);
    if (text === "" && !mayBeEmpty.includes(name)) throw wrongUsage(warning!);
    warnOnce(warning);
  }
}
