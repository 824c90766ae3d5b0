/** Reads the replies to `srvr` and `mntr`. */
import { limitNames, type LimitUse } from "../../../src/admin/limit_table.ts";
import { unmarkMntrValue } from "../../../src/admin/mntr_text.ts";
import { saysNotInWhitelist, saysNotServing } from "../../../src/admin/refusal_text.ts";
import type { ServerMode, TreeSizeStatus } from "../../../src/admin/status_view.ts";
import type { HighCounter } from "../../../src/protocol/sequence_counter.ts";
import { closesWithoutAnswer } from "../connect/diagnosis.ts";
import type { WordAnswer } from "../connect/four_letter_word.ts";
import { parseWaiting } from "./waiting.ts";

const modes: readonly ServerMode[] = ["standalone", "leader", "follower", "observer", "read-only"];

export interface ServerReport {
  readonly mode: ServerMode;
  /** The version without the build date, such as `3.9.5-zoon-0.1.0`. */
  readonly version: string;
  /** The build date, as the server prints it; undefined if the server does not report one. */
  readonly built?: string;
  /** The zxid in hexadecimal, with the prefix `0x`. */
  readonly zxid: string;
  readonly latencyMs: { readonly min: number; readonly avg: number; readonly max: number };
  readonly received: number;
  readonly sent: number;
  /** Number of client connections, excluding the connection that sent `srvr`. */
  readonly connections: number;
  /** Pending requests. */
  readonly outstanding: number;
  /** The znode count of `srvr`, which counts the root twice. */
  readonly znodes: number;
}

/** A server's state, as its reply to `srvr` shows it. */
export type ServerFinding =
  | { readonly kind: "serving"; readonly report: ServerReport }
  /** The server is running, but has no quorum or is still starting. */
  | { readonly kind: "looking" }
  /** The server is running, but its whitelist does not allow this word. */
  | { readonly kind: "forbidden" }
  | {
    readonly kind: "unreachable";
    readonly problem: string;
    readonly nothingListens: boolean;
    readonly wrongAnswer?: WrongAnswer;
  };

/**
 * What happens at a port that accepts connections, in place of an answer: the connection is closed, the reply
 * is not ZooKeeper's, or the TLS settings of the two sides do not fit.
 */
export type WrongAnswer = "closed" | "foreign" | "tls";

/** @param zxid A zxid in hexadecimal, as `srvr` prints it. */
export function parseEpoch(zxid: string): number {
  return Number(BigInt(zxid) >> 32n);
}

/** @returns The server's state according to its reply to `srvr`. */
export function parseSrvrAnswer(answer: WordAnswer): ServerFinding {
  if (answer.kind === "text") return readSrvr(answer.text);
  const { problem, nothingListens, isTlsRefusal, refusesClient, isDropped } = answer;
  const wrongAnswer = isTlsRefusal || refusesClient ? "tls" : isDropped ? "closed" : undefined;
  return { kind: "unreachable", problem, nothingListens, wrongAnswer };
}

/**
 * Reads the reply to `srvr`.
 *
 * @see Apache's StatCommand, AbstractFourLetterCommand.ZK_NOT_SERVING, FourLetterCommands
 */
export function readSrvr(text: string): ServerFinding {
  if (saysNotServing(text)) return { kind: "looking" };
  if (saysNotInWhitelist(text, "srvr")) return { kind: "forbidden" };
  const fields = parsePairs(text, ": ");
  const mode = parseServerMode(fields.get("Mode"));
  const [, zxid] = /^(0x[0-9a-f]{1,16})$/.exec(fields.get("Zxid") ?? "") ?? [];
  if (mode === undefined || zxid === undefined) {
    const problem = text === "" ? closesWithoutAnswer : "answers, but not as a ZooKeeper server does";
    return {
      kind: "unreachable",
      problem,
      nothingListens: false,
      wrongAnswer: text === "" ? "closed" : "foreign",
    };
  }
  const count = (name: string) => Number(/^[0-9]{1,15}/.exec(fields.get(name) ?? "")?.[0] ?? 0);
  const [min = 0, avg = 0, max = 0] = (fields.get("Latency min/avg/max") ?? "").split("/").map(
    parseFiniteNumber,
  );
  return {
    kind: "serving",
    report: {
      mode,
      version: shortVersion(fields.get("Zookeeper version") ?? ""),
      built: /, built on (.+)$/.exec(fields.get("Zookeeper version") ?? "")?.[1],
      zxid,
      latencyMs: { min, avg, max },
      received: count("Received"),
      sent: count("Sent"),
      connections: Math.max(0, count("Connections") - 1),
      outstanding: count("Outstanding"),
      znodes: count("Node count"),
    },
  };
}

export function parseServerMode(text: string | undefined): ServerMode | undefined {
  return modes.find((mode) => mode === text);
}

function parseFiniteNumber(text: string): number {
  const value = Number(text);
  return Number.isFinite(value) ? value : 0;
}

/**
 * Removes the build date and the commit after the last dash. In Debian's package that is an unfilled
 * placeholder.
 */
function shortVersion(text: string): string {
  return text.replace(/,.*$/s, "").replace(/-(?:[0-9a-f]{40}|\$\{.*\})$/, "");
}

/** The values that `mntr` adds to `srvr`. A value that the server does not report is undefined. */
export type MonitorReport = NonNullable<ReturnType<typeof readMntr>>;

/** Reads the reply to `mntr`. @returns Null if the server's whitelist does not allow it. */
export function readMntr(values: ReadonlyMap<string, string>) {
  if (!values.has("server_state")) return null;
  const number = (name: string) => {
    const value = Number(values.get(name) ?? "");
    return values.has(name) && Number.isFinite(value) ? value : undefined;
  };
  return {
    uptimeMs: number("uptime"),
    ephemerals: number("ephemerals_count"),
    watches: number("watch_count"),
    dataBytes: number("approximate_data_size"),
    /**
     * Learners in step with this leader: followers, those of them without a vote, observers. `learners`
     * counts all.
     */
    syncedFollowers: number("synced_followers"),
    syncedNonVotingFollowers: number("synced_non_voting_followers"),
    syncedObservers: number("synced_observers"),
    learners: number("learners"),
    /** Number of txns since the server started whose digest did not match the server's data. */
    digestMismatches: number("digest_mismatches_count"),
    /** Code of the error with which the server's disk refuses txns or snapshots, such as ENOSPC. */
    diskError: values.get("disk_error_code"),
    /** Why the server replaced its data with a leader's; undefined if it has not done so since it started. */
    healed: values.get("healed_reason"),
    /** Why a read-only server has no leader. */
    waiting: parseWaiting(values),
    /** What a mirror (`zoon mirror`) does, such as `Following server 2 (zk2:2888)`. */
    mirror: values.get("mirror_state"),
    /** Number of txns by which a mirror is behind its leader; undefined unless it follows one. */
    mirrorBehindTxns: number("mirror_behind_txns"),
    /** Whole days until a certificate of the server expires; negative once it has expired. */
    certificateDaysLeft: number("tls_certificate_days_left"),
    /** The znode with the fewest sequence numbers left; undefined if no znode has used half of them. */
    highestCounter: parseHighestCounter(values),
    treeSize: parseTreeSize(values),
    limits: parseLimits(values),
    /** The median of the last few fsyncs. */
    recentFsyncMs: number("recent_fsync_ms"),
    followerFaults: parseFollowerFaults(values),
  };
}

export interface DigestState {
  /** True while a mismatch lasts. Apache's servers do not tell, nor do servers that have had no mismatch. */
  readonly digestDiffers?: boolean;
  /** The workers that have a mismatch, if the main process has none. */
  readonly differingWorkers?: readonly number[];
}

/** Reads the state of the digest from `mntr`, which has it even while the server serves no clients. */
export function parseDigestState(
  figures: ReadonlyMap<string, string> = new Map(),
): DigestState {
  const workers = [...figures.keys()].flatMap((name) =>
    /^digest_differs_worker_(\d+)$/.exec(name)?.[1] ?? []
  );
  return {
    ...figures.has("digest_differs") && { digestDiffers: figures.get("digest_differs") === "1" },
    ...workers.length > 0 && { differingWorkers: workers.map(Number) },
  };
}

/** A fault of a follower, as its leader reports it. */
export type FollowerFault =
  | { readonly serverId: number; readonly blockedQuorumPort: string }
  | { readonly serverId: number; readonly lateAckMs: number };

/** Reads from a leader's `mntr` the faults of its followers. @returns Undefined if there are none. */
export function parseFollowerFaults(figures: ReadonlyMap<string, string>): FollowerFault[] | undefined {
  const faults = [...figures].flatMap(([name, value]): FollowerFault[] => {
    const [, kind, id] = /^(blocked_quorum_port|late_ack_ms)_(\d+)$/.exec(name) ?? [];
    if (kind === undefined) return [];
    const serverId = Number(id);
    return [
      kind === "late_ack_ms"
        ? { serverId, lateAckMs: Number(value) }
        : { serverId, blockedQuorumPort: value },
    ];
  });
  return faults.length === 0 ? undefined : faults;
}

/** Reads the tree's size from `mntr`. @returns Undefined if the server does not report it. */
export function parseTreeSize(figures: ReadonlyMap<string, string>): TreeSizeStatus | undefined {
  if (!figures.has("tree_bytes")) return undefined;
  const number = (name: string) => Number(figures.get(name));
  const path = figures.get("largest_subtree");
  return {
    bytes: number("tree_bytes"),
    bytesMax: number("max_tree_bytes"),
    refusedWrites: number("tree_full_refused_writes"),
    largestSubtree: path === undefined ? undefined : { path, bytes: number("largest_subtree_bytes") },
  };
}

/** @param figures The `mntr` of a server. @returns The limits on clients that the server reports. */
export function parseLimits(figures: ReadonlyMap<string, string>): LimitUse[] {
  return limitNames.filter((name) => figures.has(`limit_max_${name}`)).map((name) => {
    const number = (field: string) => Number(figures.get(`limit_${field}_${name}`));
    return { name, used: number("used"), max: number("max"), refusals: number("refusals") };
  });
}

/** Reads from `mntr` which znode has the fewest sequence numbers left. */
export function parseHighestCounter(figures: ReadonlyMap<string, string>): HighCounter | undefined {
  const path = figures.get("sequence_path");
  return path === undefined ? undefined : { path, numbersLeft: Number(figures.get("sequence_numbers_left")) };
}

/** Reads the reply to `mntr`. @returns Its values by name, without `zk_`. */
export function parseMntrFigures(mntr: string): ReadonlyMap<string, string> {
  const pairs = [...parsePairs(mntr, "\t")];
  return new Map(pairs.map(([name, value]) => [name.replace(/^zk_/, ""), unmarkMntrValue(value)]));
}

/** Reads lines of a name, a separator and a value. Other lines are left out. */
export function parsePairs(text: string, separator: string): ReadonlyMap<string, string> {
  return new Map(
    text.split("\n").map((line) => [line, line.indexOf(separator)] as const).filter(([, at]) => at > 0)
      .map(([line, at]) => [line.slice(0, at), line.slice(at + separator.length).trim()]),
  );
}
