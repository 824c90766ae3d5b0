import { readHandshakeLines } from "../../../src/admin/handshake_text.ts";
import { type FailedLookup, readLookupLines } from "../../../src/admin/lookup_text.ts";
import { saysNotInWhitelist, saysNotServing } from "../../../src/admin/refusal_text.ts";
import { readSicknessLine } from "../../../src/admin/sickness_text.ts";
import type { SicknessStatus } from "../../../src/admin/status_view.ts";
import type { FailedHandshake } from "../../../src/base/network.ts";
import { formatServer, type ServerAddress } from "../../../src/client/connection_string.ts";
import { askOrExplain } from "../connect/diagnosis.ts";
import { sendFourLetterWord, type Silence, type WordAnswer } from "../connect/four_letter_word.ts";
import {
  parseMntrFigures,
  parsePairs,
  parseSrvrAnswer,
  readSrvr,
  type ServerReport,
  type WrongAnswer,
} from "./server_report.ts";
import { parseWaiting, refineWaitingAdvice, type Waiting } from "./waiting.ts";

/** A running server's replies to four-letter words; undefined where it gave none. */
export interface ServerEvidence {
  /** `host:port`. */
  readonly server: string;
  /** Why the server did not answer; undefined if it did. */
  readonly problem?: string;
  readonly silence?: Silence;
  readonly wrongAnswer?: WrongAnswer;
  /** True if nothing listens on the server's port, or its host does not exist. */
  readonly nothingListens?: boolean;
  /** True if the server runs, but refuses this client's TLS certificate. */
  readonly refusesClient?: boolean;
  /** False while the server has no quorum. */
  readonly isServing: boolean;
  /** Four-letter words that are not on the server's whitelist. */
  readonly refused: readonly string[];
  /** Words that always have an answer, and to which the server closed the connection without one. */
  readonly unanswered?: readonly string[];
  /** The reply to `srvr`. */
  readonly report?: ServerReport;
  /** The sickness that `srvr` reports, even while the server does not serve. */
  readonly sickness?: SicknessStatus;
  readonly failedLookups?: readonly FailedLookup[];
  readonly failedHandshakes?: readonly FailedHandshake[];
  /** Bytes of the snapshots and of the log, from `dirs`. */
  readonly diskBytes?: number;
  readonly conf?: ReadonlyMap<string, string>;
  /** Runtime and system, from `envi`. */
  readonly environment?: ReadonlyMap<string, string>;
  /** The server.N lines of `conf`, sorted. */
  readonly members?: readonly string[];
  /** The values from `mntr`, by name without the `zk_` prefix. */
  readonly figures?: ReadonlyMap<string, string>;
  /** Lines of `cons`. */
  readonly connections?: readonly string[];
  /** Digest of the tree by zxid (hex), from `hash`. */
  readonly digests?: ReadonlyMap<string, string>;
  readonly countTrend?: CountTrend;
  /** The commands that undo the faults of the server's local ensemble. */
  readonly localRemedy?: string;
}

/** How the count of digest mismatches has behaved over several replies: see mismatch_count.ts. */
export interface CountTrend {
  /** `mntr` is not atomic, so the count must stand still from one reply before a write to one after it. */
  readonly step: "changed" | "still" | "written" | "ended";
  readonly hasGrown: boolean;
}

/** The four-letter words that are sent to examine a server. */
export type EvidenceWord = "srvr" | "conf" | "mntr" | "cons" | "hash" | "dirs" | "envi";

type Replies = Partial<Record<EvidenceWord, string>>;

/**
 * Asks a server. Never rejects.
 *
 * @param words What to ask (default: all that the checks need).
 * @param ask Sends a word. By default only an empty reply to the first one needs an explanation: that to
 *   `hash` may well be empty.
 */
export async function examineServer(
  address: ServerAddress,
  timeoutMs: number,
  words: readonly EvidenceWord[] = ["srvr", "conf", "mntr", "cons", "hash"],
  ask: (server: ServerAddress, word: string, timeoutMs: number) => Promise<WordAnswer> = (server, word, ms) =>
    (word === words[0] ? askOrExplain : sendFourLetterWord)(server, word, ms),
): Promise<ServerEvidence> {
  const server = formatServer(address);
  const replies: Replies = {};
  // Ask sequentially: parallel connections would inflate the server's count of clients.
  for (const word of words) {
    const answer = await ask(address, word, timeoutMs);
    const unreachable = word === "srvr" || answer.kind === "problem"
      ? judgeAnswer(server, answer)
      : undefined;
    if (unreachable !== undefined) return { ...unreachable, refused: readReplies(server, replies).refused };
    replies[word] = readText(answer);
  }
  return readReplies(server, replies);
}

/**
 * An empty or foreign reply is no evidence that a server runs, so it counts as no answer.
 *
 * @param answer To `srvr`; or a problem with any word.
 * @returns The evidence of an unreachable server; undefined if a ZooKeeper server has answered.
 */
function judgeAnswer(server: string, answer: WordAnswer): ServerEvidence | undefined {
  const finding = parseSrvrAnswer(answer);
  if (finding.kind !== "unreachable") return undefined;
  const { kind: _kind, ...problem } = finding;
  const { refusesClient, silence } = answer.kind === "problem" ? answer : {};
  return { server, ...problem, silence, refusesClient, isServing: false, refused: [] };
}

function readText(answer?: WordAnswer): string | undefined {
  return answer?.kind === "text" ? answer.text : undefined;
}

/** Asks a server for `srvr` and `mntr`. Only `srvr` decides whether it counts as reachable. Never rejects. */
export async function readStatus(
  address: ServerAddress,
  timeoutMs: number,
  ask: typeof askOrExplain = (server, word, ms) =>
    (word === "srvr" ? askOrExplain : sendFourLetterWord)(server, word, ms),
): Promise<ServerEvidence> {
  const server = formatServer(address);
  const srvr = await ask(address, "srvr", timeoutMs);
  const unreachable = judgeAnswer(server, srvr);
  if (unreachable !== undefined) return unreachable;
  const mntr = parseSrvrAnswer(srvr).kind === "forbidden" ? undefined : await ask(address, "mntr", timeoutMs);
  return readReplies(server, { srvr: readText(srvr), mntr: readText(mntr) });
}

export function readReplies(server: string, replies: Replies): ServerEvidence {
  const refused: string[] = [];
  const unanswered: string[] = [];
  // ClickHouse Keeper refuses a word by closing the connection.
  const isKeeper = replies.srvr?.startsWith("ClickHouse Keeper") === true;
  const texts: Replies = {};
  let isServing = true;
  for (const [word, text] of Object.entries(replies) as [EvidenceWord, string | undefined][]) {
    if (text === undefined) continue;
    if (saysNotInWhitelist(text, word)) refused.push(word);
    // `hash` is empty without digests, and unknown before 3.6. `dirs` is unknown in 3.4.
    else if (text === "" && word !== "hash" && word !== "dirs") (isKeeper ? refused : unanswered).push(word);
    else if (saysNotServing(text)) {
      isServing = false;
      // A Zoon server gives more detail below the "not serving" line.
      if (word === "srvr" || (word === "mntr" && text.includes("\nzk_"))) texts[word] = text;
    } else texts[word] = text;
  }
  return { server, isServing, refused, ...unanswered.length > 0 && { unanswered }, ...parseReplies(texts) };
}

/** @returns Why a server serves no clients, with advice that fits the other servers' replies. */
export function explainWaiting(
  { figures, localRemedy }: ServerEvidence,
  servers: readonly ServerEvidence[],
): Waiting | undefined {
  const own = parseWaiting(figures);
  if (own?.awaited !== undefined && localRemedy !== undefined) return { ...own, next: localRemedy };
  return own && refineWaitingAdvice(own, servers);
}

function parseReplies({ srvr, conf, mntr, cons, hash, dirs, envi }: Replies) {
  const finding = srvr === undefined ? undefined : readSrvr(srvr);
  return {
    report: finding?.kind === "serving" ? finding.report : undefined,
    sickness: readSicknessLine(srvr ?? ""),
    failedLookups: readLookupLines(srvr ?? ""),
    failedHandshakes: readHandshakeLines(srvr ?? ""),
    diskBytes: dirs === undefined ? undefined : sumDirectorySizes(parsePairs(dirs, ": ")),
    environment: envi === undefined ? undefined : parsePairs(envi, "="),
    conf: conf === undefined ? undefined : parsePairs(conf, "="),
    members: conf?.split("\n").filter((line) => /^server\.\d+=/.test(line)).sort(),
    figures: mntr === undefined ? undefined : parseMntrFigures(mntr),
    connections: cons?.split("\n").filter((line) => line.startsWith(" /")),
    digests: hash === undefined ? undefined : parsePairs(hash, ": "),
  };
}

/** A server without a separate `dataLogDir` reports the size of its one directory under both names. */
function sumDirectorySizes(sizes: ReadonlyMap<string, string>): number {
  const [snapshots, log] = ["datadir_size", "logdir_size"].map((name) => Number(sizes.get(name)));
  return snapshots === log ? snapshots : snapshots + log;
}
