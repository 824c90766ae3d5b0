import type { CommandUnknownOpts } from "@commander-js/extra-typings";
import { offerWords } from "../../lib/kit/command_line/expected_word.ts";
import { readBashLine } from "./bash_line.ts";
import { type ExpectInShell, readWords } from "./read_words.ts";

/**
 * @param bashBreaks Set if Bash asks. It gives the whole line as one word.
 * @returns The answer to a completion script; see `scripts.ts`.
 */
export async function runComplete(
  program: CommandUnknownOpts,
  given: readonly string[],
  bashBreaks: string | undefined,
  expectInShell: ExpectInShell,
): Promise<string> {
  const bash = bashBreaks === undefined ? null : readBashLine(given[0] ?? "", bashBreaks);
  const words = bash?.words ?? given;
  // Complete `--flag=val` the same way as `--flag val`.
  const [, flag, typed] = /^(?:(--[^=]+)=)?(.*)$/s.exec(words.at(-1) ?? "")!;
  const before = [...words.slice(0, -1), ...flag === undefined ? [] : [flag]];
  const { expected, flags } = await readWords(program, before, typed.startsWith("-"), expectInShell);
  if (expected === "file") return ":0\n";
  const offers = expected === "path"
    ? offerWords(await (await import("./znode_paths.ts")).completePath(typed, flags))
    : expected.filter(({ word }) => word.startsWith(typed));
  const lines = offers.map(({ word, about = "" }) =>
    `${bash?.quote(flag === undefined ? word : `${flag}=${word}`) ?? word}\t${about}\n`
  );
  return `${lines.join("")}:4\n`;
}
