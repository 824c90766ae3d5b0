/** Says what to write in place of a flag that a command does not have. No hint is better than a wrong one. */
import type { CommandUnknownOpts } from "@commander-js/extra-typings";
import { findMisspeltFlag } from "../../../src/base/nearest.ts";
import { guesses } from "./flag_guesses.ts";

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

/** @param rest The words after the flag. */
function findHint(command: CommandUnknownOpts, word: string, rest: readonly string[]): string | undefined {
  // `--nodes=5` and `-n5` have their value in the same word, and `-nodes` is a long flag with one dash.
  const [, typed, value] = /^(-[a-z](?=\d)|[^=]*)=?(.*)$/is.exec(word)!;
  const name = /^-[^-]{2}/.test(typed) ? `-${typed}` : typed;
  const flags = command.createHelp().visibleOptions(command).map(({ long }) => long!);
  const path = command.parent?.parent ? `${command.parent.name()} ${command.name()}` : command.name();
  const own = [path, ...flags, ...command.registeredArguments.map((each) => `<${each.name()}>`)];
  const suggest = (meant: readonly string[]) =>
    meant.length === 0 ? undefined : `Did you mean ${meant.length > 1 ? "one of " : ""}${meant.join(", ")}?`;
  const byGuess = (tried: string) => {
    const found = guesses.filter((guess) =>
      guess.tried.split(" ").includes(tried) && guess.meant.some((each) => own.includes(each))
    );
    return found[0]?.advise?.(value === "" ? rest : [value, ...rest], path) ??
      suggest(found.flatMap(({ meant, advise }) => advise === undefined ? meant : []));
  };
  const misspelt = name.startsWith("--") ? findMisspeltFlag(name, flags) : null;
  return (flags.includes(name) ? undefined : byGuess(name)) ??
    suggest(flags.filter((flag) => name.startsWith("--") && flag.endsWith(name.slice(1)))) ??
    suggest(misspelt === null ? [] : [misspelt]) ?? byGuess(`${word.slice(0, 2)}*`);
}
