/** Extracts a session's client address, expiry time and watches from the replies to four-letter words. */
import { saysNotInWhitelist } from "../../src/admin/refusal_text.ts";
import type { ServerAddress } from "../../src/client/connection_string.ts";
import { formatServer } from "../../src/client/connection_string.ts";
import type { sendFourLetterWord } from "../lib/kit/connect/four_letter_word.ts";
import type { SessionView, Watcher, WatchersReply } from "./messages.ts";

const answerMaxMs = 2_000;
const watchersMax = 100;

interface Answer {
  readonly server: string;
  readonly text: string;
}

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
  const place = locateSession(connections, session);
  const lives = dumps.map(({ text }) => parseSessionDump(text, session, Date.now()));
  const expiresInMs = lives.find((life) => life.expiresInMs !== null)?.expiresInMs ?? null;
  return {
    client: place?.client ?? null,
    server: place?.server ?? null,
    timeoutMs: place?.timeoutMs ?? null,
    expiresInMs,
    ephemerals: Math.max(...lives.map(({ ephemerals }) => ephemerals), 0),
    problem: place === null ? explainMissingClient(connections, "cons", expiresInMs === null) : null,
  };
}

/**
 * Asks each server who watches a znode. Never rejects.
 *
 * @param zoonServers Those of the servers that are Zoon's. Apache's do not tell who watches children.
 * @param own The console's session.
 */
export async function readWatchers(
  servers: readonly ServerAddress[],
  zoonServers: readonly ServerAddress[],
  ask: typeof sendFourLetterWord,
  serverPath: string,
  own: string,
): Promise<WatchersReply> {
  const [data, children, connections] = await Promise.all([
    sendWordToAllServers(servers, ask, "wchp"),
    sendWordToAllServers(zoonServers, ask, "wchl"),
    sendWordToAllServers(servers, ask, "cons"),
  ]);
  const found = new Map<string, Watcher>();
  for (const [answers, part] of [[data, "data"], [children, "children"]] as const) {
    for (const { server, text } of answers) {
      for (const session of parseWatchers(text, serverPath)) {
        const { parts = [] } = found.get(session) ?? {};
        found.set(session, {
          session,
          parts: [...parts, part],
          isConsole: session === own,
          server,
          client: locateSession(connections, session)?.client ?? null,
        });
      }
    }
  }
  return {
    watchers: [...found.values()].slice(0, watchersMax),
    more: Math.max(0, found.size - watchersMax),
    problem: describeRefusedWords({ wchp: data, wchl: children, cons: connections }),
  };
}

/** @returns Advice to whitelist the four-letter words that servers refused; null if none was refused. */
function describeRefusedWords(answers: Readonly<Record<string, readonly Answer[]>>): string | null {
  const words = Object.keys(answers).filter((word) => isForbidden(word, answers[word]));
  return words.length === 0
    ? null
    : `Some servers do not report this: add ${words.join(", ")} to their 4lw.commands.whitelist.`;
}

async function sendWordToAllServers(
  servers: readonly ServerAddress[],
  ask: typeof sendFourLetterWord,
  word: string,
): Promise<readonly Answer[]> {
  return await Promise.all(servers.map(async (server) => {
    const answer = await ask(server, word, answerMaxMs);
    return { server: formatServer(server), text: answer.kind === "text" ? answer.text : "" };
  }));
}

function isForbidden(word: string, answers: readonly Answer[]): boolean {
  return answers.some(({ text }) => saysNotInWhitelist(text, word));
}

function explainMissingClient(answers: readonly Answer[], word: string, isUnknown: boolean): string {
  if (isForbidden(word, answers)) {
    return `add ${word} to the servers' 4lw.commands.whitelist to see its address`;
  }
  return isUnknown ? "the session has ended, or no server reports it" : "its client is not connected";
}

function locateSession(answers: readonly Answer[], session: string) {
  for (const { server, text } of answers) {
    const connection = parseConnection(text, session);
    if (connection !== null) return { server, ...connection };
  }
  return null;
}

/**
 * @returns Address and session timeout of the client in the reply to `cons`; null if the session is not in
 *   it.
 */
export function parseConnection(
  text: string,
  session: string,
): { readonly client: string; readonly timeoutMs: number | null } | null {
  for (const line of text.split("\n")) {
    const [, client] = /^\s*\/(\S+?)\[\d+\]\(/.exec(line) ?? [];
    const [, id] = /[(,]sid=(0x[\da-f]+)[,)]/.exec(line) ?? [];
    if (client === undefined || id !== session) continue;
    const [, timeout] = /,to=(\d+)/.exec(line) ?? [];
    return { client, timeoutMs: timeout === undefined ? null : Number(timeout) };
  }
  return null;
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
  const sessions: string[] = [];
  for (const line of text.slice(start + path.length + 1).split("\n", 10_000)) {
    if (!line.startsWith("\t0x")) break;
    sessions.push(line.trim());
  }
  return sessions;
}
