/** Extracts a session's client address, expiry time and watches from the replies to four-letter words. */
import { formatServer, type ServerAddress } from "../../src/client/connection_string.ts";
import type { sendFourLetterWord } from "../lib/connect/four_letter_word.ts";
import { askForList, type ListReply, locateSessions } from "../lib/status/connected_sessions.ts";
import type { SessionView, Watcher, WatchersReply } from "./messages.ts";

const answerMaxMs = 2_000;
const watchersMax = 100;

/** Asks each server for its connections, and the leader for the time of expiry. Never rejects. */
export async function readSession(
  servers: readonly ServerAddress[],
  ask: typeof sendFourLetterWord,
  session: string,
): Promise<SessionView> {
  const [connections, dumps] = await Promise.all([
    sendWordToAllServers(servers, ask, "cons"),
    sendWordToAllServers(servers, ask, "dump"),
  ]);
  const place = locateSessions(connections).get(session);
  const lives = dumps.map(({ text }) => parseSessionDump(text, session, Date.now()));
  const expiresInMs = lives.find((life) => life.expiresInMs !== null)?.expiresInMs ?? null;
  return {
    client: place?.client ?? null,
    server: place?.server ?? null,
    timeoutMs: place?.timeoutMs ?? null,
    expiresInMs,
    ephemerals: Math.max(...lives.map(({ ephemerals }) => ephemerals), 0),
    problem: place === undefined ? explainMissingClient(connections, expiresInMs === null) : null,
    // A refused `cons` matters only if the client is unknown, and then `problem` names it.
    note: describeGaps([...connections.filter(({ kind }) => kind !== "refused"), ...dumps]),
  };
}

/**
 * Asks each server who watches a znode. Never rejects.
 *
 * @param own The console's session.
 */
export async function readWatchers(
  servers: readonly ServerAddress[],
  ask: typeof sendFourLetterWord,
  serverPath: string,
  own: string,
): Promise<WatchersReply> {
  const [data, children, connections] = await Promise.all([
    sendWordToAllServers(servers, ask, "wchp"),
    Promise.all(servers.map((server) => askForChildWatches(server, ask))),
    sendWordToAllServers(servers, ask, "cons"),
  ]);
  const places = locateSessions(connections);
  const found = new Map<string, Watcher>();
  for (const [answers, part] of [[data, "data"], [children, "children"]] as const) {
    for (const { address, text } of answers) {
      const server = formatServer(address);
      for (const session of parseWatchers(text, serverPath)) {
        const { parts = [] } = found.get(session) ?? {};
        found.set(session, {
          session,
          parts: [...parts, part],
          isConsole: session === own,
          server,
          client: places.get(session)?.client ?? null,
        });
      }
    }
  }
  return {
    watchers: [...found.values()].slice(0, watchersMax),
    more: Math.max(0, found.size - watchersMax),
    problem: describeGaps([...data, ...children, ...connections]),
  };
}

/** @returns Which words were refused, and which servers gave no answer; null if all answers are complete. */
function describeGaps(answers: readonly ListReply[]): string | null {
  const list = (wanted: ListReply["kind"], toName: (answer: ListReply) => string) =>
    [...new Set(answers.filter(({ kind }) => kind === wanted).map(toName))].join(", ");
  const words = list("refused", ({ word }) => word);
  const servers = list("missing", ({ address }) => formatServer(address));
  return [
    words && `Some servers do not report this: add ${words} to their 4lw.commands.whitelist.`,
    servers && `This may be incomplete: an answer from ${servers} is missing. ` +
      "Either the list is too long to fetch, or the Servers page shows a problem there.",
  ].filter(Boolean).join(" ") || null;
}

function sendWordToAllServers(
  servers: readonly ServerAddress[],
  ask: typeof sendFourLetterWord,
  word: string,
): Promise<readonly ListReply[]> {
  return Promise.all(servers.map((server) => sendWord(server, ask, word)));
}

function sendWord(address: ServerAddress, ask: typeof sendFourLetterWord, word: string): Promise<ListReply> {
  return askForList(address, (...question) => ask(...question, answerMaxMs), word);
}

/** Only Zoon's servers tell who watches children. Apache's would log `wchl` as a broken request. */
async function askForChildWatches(
  address: ServerAddress,
  ask: typeof sendFourLetterWord,
): Promise<ListReply> {
  const srvr = await sendWord(address, ask, "srvr");
  return /^Zookeeper version: .*zoon/.test(srvr.text)
    ? await sendWord(address, ask, "wchl")
    : { ...srvr, text: "" };
}

function explainMissingClient(connections: readonly ListReply[], isUnknown: boolean): string {
  if (connections.some(({ kind }) => kind === "refused")) {
    return "add cons to the servers' 4lw.commands.whitelist to see its address";
  }
  if (isUnknown) return "the session has ended, or no server reports it";
  return connections.some(({ kind }) => kind === "missing")
    ? "its client is not connected to a server that answered"
    : "its client is not connected";
}

/** Every time zone's UTC offset is a multiple of 15 minutes. */
const zoneStepMs = 15 * 60_000;

/**
 * Reads the reply to `dump`. It has local times with a zone like "CET", which is ambiguous. But zones differ
 * by multiples of a quarter of an hour, and sessions expire within less, so the time within the quarter is
 * enough.
 *
 * @returns `expiresInMs` is null where the server does not know it: only the leader does.
 */
export function parseSessionDump(
  text: string,
  session: string,
  nowMs: number,
): { readonly expiresInMs: number | null; readonly ephemerals: number } {
  let part = "";
  let groupMs: number | null = null;
  let owner = "";
  let expiresInMs: number | null = null;
  let ephemerals = 0;
  for (const line of text.split("\n")) {
    if (/^\S.*dump:$/.test(line)) part = line;
    else if (part.startsWith("Connections")) break;
    else if (part.startsWith("ephemeral")) {
      if (line.startsWith("\t")) ephemerals += owner === session ? 1 : 0;
      else owner = line.replace(/:$/, "");
    } else if (line === `\t${session}` && groupMs !== null) {
      expiresInMs = (((groupMs - nowMs) % zoneStepMs) + zoneStepMs) % zoneStepMs;
    } else {
      const [, day, time, year] = / expire at \w+ (\w+ \d+) ([\d:]+) .*?(\d{4}):/.exec(line) ?? [];
      if (day !== undefined) groupMs = Date.parse(`${day} ${year} ${time} UTC`);
    }
  }
  return { expiresInMs, ephemerals };
}

/** @returns Sessions that watch a path in the reply to `wchp` or `wchl`. */
export function parseWatchers(text: string, path: string): string[] {
  const start = text.startsWith(`${path}\n`) ? 0 : text.indexOf(`\n${path}\n\t`) + 1;
  if (start === 0 && !text.startsWith(`${path}\n`)) return [];
  // The sticky flag ends the matches at the next path.
  return Array.from(text.slice(start + path.length + 1).matchAll(/\t(0x.*)\n/gy), ([, session]) => session);
}
