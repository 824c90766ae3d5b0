/** Checks that all commands share, so that no argument is silently dropped or misread. */
import type { CommandUnknownOpts, Option } from "@commander-js/extra-typings";
import { wrongUsage } from "./errors.ts";
import { writeErr } from "./output.ts";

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
