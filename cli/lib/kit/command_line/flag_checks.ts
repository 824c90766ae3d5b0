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
import { getArgumentRow, getValue } from "./flag_rows.ts";

/** Warns when a flag's value replaces an earlier one. The warning has no values, as they may be secret. */
export function warnOfRepeats(command: CommandUnknownOpts): void {
  for (const option of command.options) {
    const value = getValue(option);
    const isSetting = value?.kind === "setting";
    if (value === undefined || (value.repeats && !isSetting)) continue;
    const given = new Map<string, string>();
    command.on(`option:${option.name()}`, (text: string) => {
      // `--set a=1 --set b=2` drops nothing, but `--set a=1 --set a=2` does.
      const key = isSetting ? ` ${text.split("=")[0].trim()}` : "";
      const earlier = given.get(key) ?? text;
      given.set(key, text);
      if (earlier === text) return;
      writeErr(
        `zoon: warning: ${option.long}${key} is given more than once, and only the last value counts\n`,
      );
    });
  }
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
    getValue(option)?.kind === "file" && isDash(command.getOptionValue(option.attributeName()))
  );
  const hasArgument = command.registeredArguments.some((argument, at) =>
    getArgumentRow(argument).kind === "file" && isDash(command.processedArgs[at])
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

/** @param value What the text was read as. */
function findValueWarnings(option: Option, text: string, value: unknown): (string | undefined)[] {
  const [{ long }, { kind }] = [option, getValue(option)!];
  if (kind === "data") return [];
  const numbers = kind === "number" ? text.split(/[, -]+/) : [];
  return [
    findTextWarning(long!, text),
    ...kind === "time" ? [findTimeWarning(long!, text, value)] : [],
    ...numbers.map((number) => findThousandsDot(long!, number)),
  ];
}

function isMissingAddress(command: CommandUnknownOpts, option: Option): boolean {
  const value = command.getOptionValue(option.attributeName());
  return typeof value === "string" && /^[\s,]*$/.test(value) && getValue(option)?.kind === "address";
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
  const rows = registeredArguments.map(getArgumentRow);
  const first = rows[0]?.isOmittedFirst ? rows.length - args.length : 0;
  for (const [at, text] of args.entries()) {
    const index = Math.min(first + at, rows.length - 1);
    const { kind, mayBeEmpty } = rows[index];
    if (kind === "data") return;
    const warning = findTextWarning(`the argument <${registeredArguments[index].name()}>`, text);
    if (text === "" && !mayBeEmpty) throw wrongUsage(warning!);
    warnOnce(warning);
  }
}
