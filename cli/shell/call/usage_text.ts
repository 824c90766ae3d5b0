/** A command's usage line, and the errors for wrong usage. */
import { findClosestWord, findMisspeltFlag } from "../../../src/base/nearest.ts";
import { type CliError, wrongUsage } from "../../lib/kit/errors.ts";
import { Word } from "../words/words.ts";
import { type CommandSyntax, findFlagName, listFlagNames } from "./command_syntax.ts";

/** Flags of the shell itself, which people also put after the command. */
const shellFlags =
  /^--(?:auth|auth-file|jaas|tls|ca|cert|key|timeout|read-only|keep-going|pipeline|server|strict|var)(?:=|$)/;

export const dashAdvice = "; data that begins with - comes after --";

/** @returns The usage line, which Apache's shell prints if arguments are missing. */
export function formatUsageLine(command: CommandSyntax): string {
  return `${command.name} ${formatUsage(command)}`.trimEnd();
}

/** @returns The command's `usage` text, followed by the flags that the text does not mention. */
export function formatUsage({ usage, flags }: CommandSyntax): string {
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

export function usageError(command: CommandSyntax, problem: string): CliError {
  return wrongUsage(`${problem}\n${formatUsageLine(command)}`);
}

export function throwUnknownFlag(command: CommandSyntax, text: string, isHidden: boolean): never {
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

/**
 * Builds the error for `-h` combined with operands. If V is `-h`, then `set /a "$V"` in a script must not
 * exit with 0 as if the write had succeeded.
 */
export function helpWithOperandsError({ name, operands }: CommandSyntax, words: readonly Word[]): CliError {
  const asData = operands.some(({ kind }) => kind === "data") ? `; for -h as data: ${name} -- PATH -h` : "";
  const hasValue = words.slice(0, -1).some(({ text }) => text === "-h");
  const asHost = hasValue ? `\nTo name a server: zoon shell -s HOST ${name} …` : "";
  return wrongUsage(
    `Nothing was done, since -h asks for help. To read the help, run: help ${name}${asData}${asHost}`,
  );
}
