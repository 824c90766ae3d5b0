/** Finds the client of each session in the servers' replies to `cons`. */
import { saysNotInWhitelist, saysNotServing } from "../../../src/admin/refusal_text.ts";
import { formatServer, type ServerAddress } from "../../../src/client/connection_string.ts";
import type { sendFourLetterWord } from "../connect/four_letter_word.ts";
import { closesWithoutAnswer } from "../connect/diagnosis.ts";

/** Sends a word to a server. The timeout is the caller's choice. */
export type AskWord = (address: ServerAddress, word: string) => ReturnType<typeof sendFourLetterWord>;

/** A server's reply to a word that asks for a list. */
export type ListReply =
  & {
    readonly address: ServerAddress;
    readonly word: string;
    /** Empty unless the reply is complete. */
    readonly text: string;
  }
  & (
    /** "refused" means that the word is not in the server's whitelist. */
    | { readonly kind: "complete" | "refused" }
    /** The problem is worded to follow the server's name. */
    | { readonly kind: "missing"; readonly problem: string }
  );

/** The connection of a session. What the server does not tell is null. */
export interface SessionPlace {
  readonly client: string;
  readonly server: string;
  /** When the client connected, by the server's clock, in ms since 1970. */
  readonly connectedAtMs: number | null;
  readonly timeoutMs: number | null;
}

/** Never rejects. */
export async function askForList(address: ServerAddress, ask: AskWord, word: string): Promise<ListReply> {
  const answer = await ask(address, word);
  const miss = (problem: string) => ({ address, word, kind: "missing", problem, text: "" } as const);
  if (answer.kind === "problem") return miss(answer.problem);
  const { text } = answer;
  if (saysNotInWhitelist(text, word)) return { address, word, kind: "refused", text: "" };
  if (saysNotServing(text)) return miss("serves no clients at the moment");
  if (text === "") return miss(closesWithoutAnswer);
  // Even an empty list ends with a newline.
  return text.endsWith("\n") ? { address, word, kind: "complete", text } : miss("its reply is cut short");
}

/**
 * @param replies To `cons`.
 * @returns The connection of each session, by its id in hex. A session that has just moved may have two
 *   connections; the newer one counts.
 */
export function locateSessions(replies: readonly ListReply[]): ReadonlyMap<string, SessionPlace> {
  const places = new Map<string, SessionPlace>();
  for (const { address, text } of replies) {
    const server = formatServer(address);
    for (const line of text.split("\n")) {
      // Java may put a host name before the slash. Keeper writes no slash, and pads the id with zeros.
      const [, client] = /^\s*(?:[^\s/(]*\/)?([^\s(]+?)(?:\[\d+\])?\(/.exec(line) ?? [];
      const [, digits] = /[(,]sid=0x0*([1-9a-f][\da-f]*)[,)]/.exec(line) ?? [];
      if (client === undefined || digits === undefined) continue;
      const connectedAtMs = readNumber(/,est=(\d+)/, line);
      if ((places.get(`0x${digits}`)?.connectedAtMs ?? 0) > (connectedAtMs ?? 0)) continue;
      places.set(`0x${digits}`, { client, server, connectedAtMs, timeoutMs: readNumber(/,to=(\d+)/, line) });
    }
  }
  return places;
}

function readNumber(pattern: RegExp, line: string): number | null {
  const [, digits] = pattern.exec(line) ?? [];
  return digits === undefined ? null : Number(digits);
}
