import { statSync } from "node:fs";
import { findClosestWord } from "../../../src/base/nearest.ts";
import { quoteForShell } from "../../lib/kit/text/shell_word.ts";
import { serverActions } from "../../lib/local_ensemble/server_actions.ts";
import { splitLine } from "../words/words.ts";
import type { CommandSyntax } from "./command_syntax.ts";

/** Commands of other shells, and their counterparts here. */
const elsewhere: ReadonlyMap<string, string> = new Map([
  ["cat", "get"],
  ["dir", "ls"],
  ["list", "ls"],
  ["ll", "ls -l"],
  ["ls2", "ls -s"],
  ["mkdir", "create"],
  ["multi", "begin, then the lines, then commit"],
  ["put", "set"],
  ["rm", "delete, or deleteall for a subtree"],
  ["touch", "create"],
  ["txn", "begin, then the lines, then commit"],
  ["update", "set"],
  ["watch", "addWatch, or wait; zoon watch is a separate command"],
  ["write", "set"],
]);

/** Subcommands of `zoon` that users may mistake for shell commands. */
export const zoonCommands: ReadonlySet<string> = new Set(
  ("at backup barrier bench console diff discover doctor elect health lock mirror restore snapshot " +
    "top txn-log undelete").split(" "),
);

/** @returns The command with this name. Letter case is ignored: Apache's own names mix it. */
export function findCommand<C extends CommandSyntax>(commands: readonly C[], name: string): C | null {
  const lower = name.toLowerCase();
  return commands.find((command) => command.name === name) ??
    commands.find((command) =>
      command.name.toLowerCase() === lower || command.aliases?.includes(lower) === true
    ) ??
    null;
}

export function describeUnknownCommand(commands: readonly CommandSyntax[], name: string): string {
  const advice = suggestCorrection(commands, name);
  return `Command not found ${name}${advice}${advice.startsWith(":") ? "" : " (help lists the commands)"}`;
}

/** @returns True if a word in place of a command is probably the name of a script. */
function isScript(name: string): boolean {
  if (name.endsWith(".zk")) return true;
  try {
    return statSync(name, { throwIfNoEntry: false })?.isFile() === true;
  } catch {
    return false;
  }
}

function suggestCorrection(commands: readonly CommandSyntax[], name: string): string {
  const [first, ...rest] = splitLine(name).words;
  if (rest.length > 0 && findCommand(commands, first.text) !== null) {
    return `: the quotes make it one word; type ${name} without them`;
  }
  if (isScript(name)) return `: to run a script, use -f: zoon shell -f ${quoteForShell(name)}`;
  if (name.startsWith("/")) return `: it is a path; type ls ${name} or get ${name}`;
  if (/^dns-srv:\/\/|^[^\s/]+:\d+(,|\/|$)/.test(name)) {
    return `: a server comes after -s: zoon shell -s ${name}`;
  }
  if (/^[A-Za-z_]\w*=/.test(name)) {
    return `: to keep a result, put spaces around =: ${name.split("=")[0]} = COMMAND`;
  }
  if (name === "zoon") return ": you are already in the shell; type its commands without zoon shell";
  if (zoonCommands.has(name)) return `: it is a separate command; outside the shell, run zoon ${name}`;
  if (Object.hasOwn(serverActions, name)) {
    return `: for a server of the local ensemble, type ensemble ${name} ID`;
  }
  const same = elsewhere.get(name.toLowerCase());
  if (same !== undefined) return `: the equivalent here is ${same}`;
  const near = findClosestWord(name, commands.flatMap((command) => [command.name, ...command.aliases ?? []]));
  return near === null ? "" : `; did you mean ${near}?`;
}
