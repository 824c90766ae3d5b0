/** Recognizes common mistakes in the arguments of `zoon bench`, and suggests the correct command line. */
import { Command, type CommandUnknownOpts, InvalidArgumentError } from "@commander-js/extra-typings";
import { findClosestWord } from "../../src/base/nearest.ts";
import { parseDuration } from "../lib/kit/command_line/flags.ts";
import { getProgramName } from "../lib/kit/self.ts";
import { quoteForShell } from "../lib/kit/text/shell_word.ts";
import { votersMax } from "../lib/local_ensemble/ensemble_limits.ts";
import { parseMix } from "./load/operations.ts";
import { joinWords } from "./report/names.ts";
import { getValue } from "../lib/kit/command_line/flag_rows.ts";

const printers = ["--json", "--csv", "--markdown"];

const isReport = (word = "") => /^[^:]*\.json$/i.test(word);

/** @returns The flag and the value that a word probably stands for; undefined if the word may be a host. */
function guessFlag(word: string, hasServer: boolean): [flag: string, value: string] | undefined {
  // A port such as 2181.
  if (/^\d{1,2}18\d$/.test(word)) return ["--server", `localhost:${word}`];
  if (/^\d+k?(?:,\d+k?)*$/.test(word)) {
    const isSize = !hasServer && word.split(",").every((count) => Number(count) <= votersMax);
    return [isSize ? "--servers" : /^\d{4,}$|^\d+k$/.test(word) ? "--ops" : "--connections", word];
  }
  if (!hasServer && word.includes("+") && /^\d+(?:[+,]\d+)+$/.test(word)) return ["--servers", word];
  if (parseDuration(word, "s") !== null) return ["--duration", word];
  if (word.includes("<")) return ["--goal", word];
  const mix = word.toLowerCase().replace(/\b(?:writes?|put)\b/, "set").replace(/\breads?\b/, "get");
  return typeof parseMix(mix) === "string" ? undefined : ["--mix", mix];
}

/** `zoon bench` or one of its subcommands, with hints for common argument mistakes. */
export class CommandWithHints extends Command {
  override parseOptions(args: string[]): { operands: string[]; unknown: string[] } {
    // Commander would call `--json=out.json` an unknown option.
    const words = args.flatMap((word) => /^(--json|--csv|--markdown)=(.+)/s.exec(word)?.slice(1) ?? word);
    const parsed = super.parseOptions(words);
    const names = [...this.commands.map((command) => command.name()), "help"];
    if (!names.includes(parsed.operands[0])) {
      const hint = this.#suggestCorrection(
        words,
        parsed.operands.slice(this.registeredArguments.length),
        names,
      );
      if (hint !== undefined) this.error(`error: ${hint}`);
    }
    return parsed;
  }

  #suggestCorrection(
    words: readonly string[],
    excess: readonly string[],
    commands: readonly string[],
  ): string | undefined {
    const bench = `${getProgramName()} bench`;
    const line = (some: readonly string[]) =>
      [bench, ...this.name() === "bench" ? [] : [this.name()], ...some.map(quoteForShell)].join(" ");
    const { against, server } = this.opts() as { against?: string; server?: string };
    const [saved, ...more] = [server, against, ...excess].filter(isReport);
    const at = words.findIndex((word, at) =>
      printers.includes(words[at - 1]) && !word.startsWith("-") && excess.length > 0 &&
      /\.[a-z]+$|^[^:.]+$/i.test(word)
    );
    if (at >= 0) {
      const file = quoteForShell(words[at]);
      return `${words[at - 1]} prints to standard output. Use: ${line(words.toSpliced(at, 1))} > ${file}`;
    }
    if (this.name() === "compare") return undefined;
    if (saved !== undefined) {
      const compare = `${bench} compare ${quoteForShell(saved)} ${quoteForShell(more[0] ?? "after.json")}`;
      if (more.length > 0) return `saved runs are compared with: ${compare}`;
      return `${saved} is a saved run, not a server. Save a second one, and compare them: ${bench} --json > after.json && ${compare}`;
    }
    const guesses = excess.map((word) => guessFlag(word, server !== undefined));
    if (guesses.some((guess) => guess !== undefined)) {
      const isUsable = (flag?: string) =>
        this.options.some(({ long }) => long === flag) && !words.includes(flag!);
      if (!guesses.every((guess) => isUsable(guess?.[0]))) return undefined;
      const takesValue = (word: string) =>
        this.options.some(({ short, long, required }) => required && [short ?? long, long].includes(word));
      const corrected = words.flatMap((word, at) =>
        takesValue(words[at - 1]) ? word : guesses[excess.indexOf(word)] ?? word
      );
      return `each value needs its flag. Use: ${line(corrected)}`;
    }
    // Leave a misspelt command to the general "unknown command" message.
    if (excess.length !== 1 || findClosestWord(excess[0], commands) !== null) return undefined;
    const flag = server === undefined
      ? "-s"
      : this.name() === "bench" && against === undefined
      ? "--against"
      : undefined;
    return flag &&
      `put the servers after ${flag}. Use: ${line(words.toSpliced(words.indexOf(excess[0]), 0, flag))}`;
  }
}

/** If a flag that takes one value refuses a list, the error names the flags that take lists. */
export function explainMisplacedLists<C extends CommandUnknownOpts>(command: C): C {
  const lists = command.options.filter((option) => getValue(option)?.isList).map(({ long }) => long!);
  for (const option of command.options) {
    const { parseArg, long } = option;
    // The values of --mix, and of the flags that may be repeated, have commas of their own.
    if (parseArg === undefined || [...lists, "--mix"].includes(long!) || getValue(option)!.repeats) continue;
    option.argParser((text, earlier) => {
      try {
        return parseArg.call(option, text, earlier);
      } catch (error) {
        const hint = text.includes(",")
          ? ` ${long} takes one value. Only ${joinWords(lists)} take a list.`
          : "";
        throw new InvalidArgumentError((error as Error).message + hint);
      }
    });
  }
  return command;
}
