/** Says what to write in place of a flag that a command does not have. No hint is better than a wrong one. */
import type { CommandUnknownOpts } from "@commander-js/extra-typings";
import { findFlagsWithPrefix, findMisspeltFlag } from "../../../../src/base/nearest.ts";
import { guesses, hostAdvice } from "./flag_guesses.ts";
import { getProgramName } from "../self.ts";

/** Replaces Commander's hint, which takes `--port` for a misspelt `--cert`. */
export function explainUnknownFlags(command: CommandUnknownOpts): void {
  Object.assign(command, {
    unknownOption(this: { _allowUnknownOption: boolean }, word: string): void {
      if (this._allowUnknownOption) return;
      const hint = findHint(command, word, command.args.slice(command.args.indexOf(word) + 1));
      const message = `error: unknown option '${word}'${hint === undefined ? "" : `\n(${hint})`}`;
      command.error(message, { code: "commander.unknownOption" });
    },
  });
}

/**
 * Takes the first hint that there is: a subcommand has the flag; a flag of the command begins with the typed
 * word, apart from hyphens; the table of guesses; a flag ends with the word; a flag is spelt almost like it.
 *
 * @param rest The words after the flag.
 */
function findHint(command: CommandUnknownOpts, word: string, rest: readonly string[]): string | undefined {
  // `--nodes=5` and `-n5` have their value in the same word, and `-nodes` is a long flag with one dash.
  const [, typed, value] = /^(-[a-z](?=\d)|[^=]*)=?(.*)$/is.exec(word)!;
  const name = /^-[^-]{2}/.test(typed) ? `-${typed}` : typed;
  const subcommand = command.commands.find((each) => rest.includes(each.name()));
  if (subcommand?.options.some(({ short, long }) => typed === short || typed === long)) {
    return `Put ${typed} after the command: ${getProgramName()} ${formatPath(subcommand)} ${typed} …`;
  }
  // `--yes=no` and `--force=false` must not lead to a flag that skips a question.
  const flags = command.createHelp().visibleOptions(command).map(({ long }) => long!)
    .filter((flag) => value === "" || flag !== "--yes");
  const path = formatPath(command);
  const own = [path, ...flags, ...command.registeredArguments.map((each) => `<${each.name()}>`)];
  const byGuess = (tried: string) => {
    const found = guesses.filter((guess) =>
      guess.tried.split(" ").includes(tried) && guess.meant.some((each) => own.includes(each)) &&
      guess.only?.includes(path) !== false
    );
    return found[0]?.advise?.(value === "" ? rest : [value, ...rest], path) ??
      suggest(found.flatMap(({ meant, advise }) => advise === undefined ? meant : []));
  };
  if (!name.startsWith("--")) return byGuess(name) ?? byGuess(`${word.slice(0, 2)}*`);
  const longer = findFlagsWithPrefix(name, flags);
  // `bench --connect` is the start of `--connections`, and also a name that other tools have for `-s`.
  if (byGuess(name) === hostAdvice && longer.some((flag) => flag.startsWith(name))) {
    return `${suggest(longer)} ${hostAdvice}`;
  }
  const misspelt = findMisspeltFlag(name, flags);
  // The files of `--auth-file` and its like hold secrets, and are not what `--file` means elsewhere.
  const ending = name === "--file" ? [] : flags.filter((flag) => flag.endsWith(name.slice(1)));
  return suggest(longer) ?? byGuess(name) ?? suggest(ending) ??
    suggest(misspelt === null ? [] : [misspelt]) ?? byGuess(`${word.slice(0, 2)}*`);
}

/** @returns The command's name after `zoon`, such as `backup save`. */
function formatPath(command: CommandUnknownOpts): string {
  return command.parent?.parent ? `${command.parent.name()} ${command.name()}` : command.name();
}

function suggest(flags: readonly string[]): string | undefined {
  if (flags.length === 0) return undefined;
  return `Did you mean ${flags.length > 1 ? "one of " : ""}${flags.join(", ")}?`;
}
