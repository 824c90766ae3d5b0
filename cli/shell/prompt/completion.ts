import { findExpectedWord } from "../call/expected_word.ts";
import type { ShellCommand } from "../session/shell_command.ts";
import { resolvePath } from "../call/resolve_path.ts";
import { quoteWord } from "../words/quoting.ts";
import { splitLine, Word } from "../words/words.ts";

/** Lists the names of a znode's children. The list is empty if the server is unreachable. */
export type ListChildren = (path: string) => Promise<readonly string[]>;

/** The completions that Tab offers. */
export interface Completion {
  /** Completions that can take the place of `replaced`, sorted. */
  readonly hits: readonly string[];
  /** What all hits begin with. */
  readonly start: string;
  /** The end of the line that a completion replaces. */
  readonly replaced: string;
}

/**
 * Completes the last word of a line: a command, or a flag, a flag's value, a znode path or a fixed word, as
 * the command's definition says.
 *
 * @param line The text before the cursor.
 * @param currentZnode Where relative paths begin; null if there are none.
 */
export async function complete(
  line: string,
  commands: readonly ShellCommand[],
  listChildren: ListChildren,
  currentZnode: string | null = null,
): Promise<Completion> {
  const { words, openQuote, inWord } = splitLine(line);
  const current = inWord ? words[words.length - 1] : null;
  const replaced = current === null ? "" : line.slice(current.source.start);
  const typed = current?.text ?? "";
  const earlier = current === null ? words : words.slice(0, -1);
  const before = earlier[1]?.bare === "=" ? earlier.slice(2) : earlier;
  const offer = (candidates: readonly string[], format: (text: string) => string): Completion => {
    const texts = [...new Set(candidates.filter((each) => each.startsWith(typed)))].sort();
    const start = findCommonPrefix(texts);
    const hits = texts.map(format);
    return {
      hits,
      start: hits.length === 1 ? hits[0] : start === typed ? replaced : quoteStart(start),
      replaced,
    };
  };
  // The start of a flag must not get quotes.
  const quoteStart = (start: string) =>
    typed.startsWith("-") && !current?.source.isQuoted ? start : quote(start);
  // A quote that the user has opened stays open.
  const quote = (text: string) =>
    openQuote !== null && current?.source.isQuoted
      ? quoteWord(text, openQuote).slice(0, -1)
      : quoteWord(text);

  const expected = findExpectedWord(
    commands,
    before.map(({ text }) => text),
    openQuote === null && typed.startsWith("-"),
  );
  if (typeof expected === "object" && expected.length > 0) {
    return offer(expected.map(({ word }) => word), (word) => `${word} `);
  }
  const isPath = expected === "path";
  // Also complete data that begins with a slash: it may be a path.
  if (
    isPath ? typed.startsWith("/") || currentZnode !== null : expected !== "file" && typed.startsWith("/")
  ) {
    const list = async (parent: string) =>
      await listChildren(resolvePath(new Word(parent || "."), currentZnode));
    return offer(await completePath(typed, list).catch(() => []), quote);
  }
  // Nothing has been typed yet, and every path begins with a slash.
  return isPath && typed === "" ? { hits: ["/"], start: "/", replaced } : { hits: [], start: "", replaced };
}

/** @returns The paths that begin with `typed`, or the children of `typed` if it is the only match. */
async function completePath(typed: string, listChildren: ListChildren): Promise<string[]> {
  const slash = typed.lastIndexOf("/");
  const prefix = typed.slice(0, slash + 1);
  const parent = prefix === "/" ? prefix : prefix.slice(0, -1);
  const paths = (await listChildren(parent)).map((name) => prefix + name)
    .filter((path) => path.startsWith(typed));
  if (paths.length !== 1 || paths[0] !== typed) return paths;
  const below = await listChildren(typed);
  return below.length === 0 ? paths : below.map((name) => `${typed}/${name}`);
}

function findCommonPrefix(texts: readonly string[]): string {
  let start = texts[0] ?? "";
  for (const text of texts) while (!text.startsWith(start)) start = start.slice(0, -1);
  return start;
}
