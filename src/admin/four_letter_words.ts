import { adminCommands } from "./commands.ts";
import type { AdminCommand, FourLetterSettings } from "./command.ts";
import { formatNotInWhitelist, notServing } from "./refusal_text.ts";
import type { StatusView } from "./status_view.ts";
import { formatNotServingLines } from "./words/mntr.ts";
import { splitCommaList } from "../base/text.ts";
import { formatFaultLines } from "./words/stat.ts";

export { FourLetterSettings } from "./command.ts";

export type FourLetterWord = Extract<(typeof adminCommands)[number], { readonly word: string }>["word"];

const commandsByWord: ReadonlyMap<string, AdminCommand> = new Map(
  adminCommands.flatMap((command) => "word" in command ? [[command.word, command]] : []),
);

/** All four-letter words, in alphabetical order. */
export const fourLetterWords = [...commandsByWord.keys()].sort() as readonly FourLetterWord[];

const wordsByCode: ReadonlyMap<number, FourLetterWord> = new Map(
  fourLetterWords.map((word) => [encodeWord(word), word]),
);

function encodeWord(word: string): number {
  return (word.charCodeAt(0) << 24) | (word.charCodeAt(1) << 16) | (word.charCodeAt(2) << 8) |
    word.charCodeAt(3);
}

/**
 * Recognises a four-letter word at the start of a connection, where other clients send the length of a frame.
 * Read as a length, every word is above 1.6 GB, so no valid frame is taken for a word.
 *
 * @param firstFourBytes The first bytes of the connection, as a big-endian int32.
 */
export function findFourLetterCommand(firstFourBytes: number): FourLetterWord | undefined {
  return firstFourBytes < lowestWordCode ? undefined : wordsByCode.get(firstFourBytes);
}

const lowestWordCode = encodeWord(fourLetterWords[0]);

/**
 * Reads `4lw.commands.whitelist`.
 *
 * @param whitelist Words separated by commas, or `*` for all.
 * @param readOnlyMode True with `readonlymode.enabled`: clients then send `isro` to find a better server.
 * @returns The enabled words, always including `srvr` (FourLetterCommands.isEnabled).
 */
export function parseFourLetterWhitelist(whitelist: string, readOnlyMode: boolean): Set<string> {
  const listed = splitCommaList(whitelist);
  const enabled = new Set<string>(listed.includes("*") ? fourLetterWords : listed);
  if (readOnlyMode) enabled.add("isro");
  enabled.add("srvr");
  return enabled;
}

/** @returns The whole reply to a four-letter word as one string; see {@link makeFourLetterReply}. */
export function answerFourLetter(...parts: Parameters<typeof makeFourLetterReply>): string {
  const reply = makeFourLetterReply(...parts);
  return typeof reply === "string" ? reply : [...reply].join("");
}

/**
 * Answers a four-letter word; the connection is closed after it.
 *
 * @param extraBytes Bytes after the word in the same read. Only `stmk` uses them.
 * @returns The reply as a string, or in pieces if it lists connections, watches or ephemerals. The server's
 *   state may change between two pieces.
 * @see Apache's NIOServerCnxn.checkFourLetterWord, CommandExecutor
 */
export function makeFourLetterReply(
  word: FourLetterWord,
  view: StatusView,
  settings: FourLetterSettings,
  extraBytes: Uint8Array = new Uint8Array(0),
): string | Iterable<string> {
  if (!settings.enabled.has(word)) return `${formatNotInWhitelist(word)}\n`;
  const { text, answersUnserved } = commandsByWord.get(word)!;
  if (!view.serving && answersUnserved !== "word" && answersUnserved !== "both") {
    const newline = word === "hash" ? "" : "\n";
    const more = word === "mntr"
      ? formatNotServingLines(view)
      : word === "srvr"
      ? formatFaultLines(view)
      : "";
    return `${notServing}${newline}${more}`;
  }
  return text!(view, settings, extraBytes);
}
