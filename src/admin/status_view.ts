import type { DiskErrorCode } from "../base/disk.ts";
import type { FailedHandshake } from "../base/network.ts";
import type { ServerConfig } from "../config/server_config.ts";
import type { SessionId } from "../protocol/session_id.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { ServerMetrics } from "../metrics/server_metrics.ts";
import type { Membership } from "../quorum/membership.ts";
import type { ServerId } from "../quorum/quorum.ts";
import type { LimitUse } from "./limit_table.ts";
import type { FailedLookup } from "./lookup_text.ts";

import type { HighCounter } from "../protocol/sequence_counter.ts";

/** The role of a server, as `srvr` names it. */
export type ServerMode = "standalone" | "leader" | "follower" | "observer" | "read-only";

/** An open client connection, with or without a session. */
export interface ConnectionStatus {
  readonly remoteAddress: string;
  readonly remotePort: number;
  /**
   * True if the server is reading from this connection. False after a four-letter word or under back-
   * pressure.
   */
  readonly reading: boolean;
  /** Requests received and not yet answered. */
  readonly queued: number;
  readonly received: number;
  readonly sent: number;
  /** 0n before the reply to the connect request; the fields below are meaningless then. */
  readonly sessionId: SessionId;
  readonly sessionTimeoutMs: number;
  /** Wall time in ms. */
  readonly establishedAtMs: number;
  /** Op code of the last completed request; undefined before the first. */
  readonly lastOp: number | undefined;
  /** xid of the last completed request, ignoring negative xids; -1 before the first. */
  readonly lastXid: number;
  /** zxid in the last reply; -1 before the first. */
  readonly lastZxid: Zxid;
  /** Monotonic ms of the last reply; 0 before the first. */
  readonly lastResponseAtMs: number;
  readonly lastLatencyMs: number;
  readonly minLatencyMs: number;
  readonly avgLatencyMs: number;
  readonly maxLatencyMs: number;
}

/** Sessions or connections that expire at the same wall time, unless they send something first. */
export type ExpirySet<Member> = readonly [expiresAtMs: number, members: readonly Member[]];

/** Counts of data watches. Like Apache's `wchs`, they exclude all other kinds of watch. */
export interface WatchCounts {
  /** Connections with at least one watch. */
  readonly connections: number;
  readonly paths: number;
  readonly watches: number;
}

/** The requests of one kind that a client has sent for a path, since the row was made. */
export interface TrafficRow {
  /** A row that is dropped and made again has a new id. */
  readonly id: number;
  /** The address, followed by the logins. */
  readonly client: string;
  readonly operation: string;
  readonly path: string;
  readonly requests: number;
  /** Of the requests and their replies. */
  readonly bytes: number;
  readonly errors: number;
  /** The session with the most bytes between the last two `traf`s that found new requests in this row. */
  readonly session: string;
  /** That session's share of the row's bytes in that time, from 0 to 1. */
  readonly sessionShare: number;
}

/** What one process has counted for `traf`. */
export interface TrafficStatus {
  /** A random number, which changes whenever the process begins to count. */
  readonly id: number;
  readonly countedMs: number;
  readonly rows: readonly TrafficRow[];
}

/** Limits and usage of a quota. Each limit is the hard limit if set, else the soft limit, else -1. */
export interface QuotaStatus {
  /** First part of the quota's path. */
  readonly namespace: string;
  /** Each limit is the hard one if that is set, else the soft one; -1 for none. */
  readonly countLimit: number;
  readonly bytesLimit: number;
  readonly countUsage: number;
  readonly bytesUsage: number;
}

/** The extra values that `mntr` and `srvr` report on a leader. */
export interface LeaderStatus {
  readonly learners: number;
  readonly syncedFollowers: number;
  readonly syncedNonVotingFollowers: number;
  readonly syncedObservers: number;
  readonly pendingSyncs: number;
  readonly uptimeMs: number;
}

/**
 * The winner of an election, the servers that voted for it, and the deciding criterion. See `ElectionResult`.
 */
export interface ElectionStatus {
  readonly winner: ServerId;
  readonly voters: readonly ServerId[];
  readonly decidedBy: "epoch" | "zxid" | "id" | "default";
}

/** The state of the ensemble, as a member or a mirror reports it. */
export interface EnsembleStatus {
  /** Such as `following - broadcast`. */
  readonly peerState: string;
  /** Number of voters. */
  readonly quorumSize: number;
  /** Membership and leader id; undefined for a mirror. `leaderId` is undefined during an election. */
  readonly member?: { readonly membership: Membership; readonly leaderId: ServerId | undefined };
  /** Set only while this server leads. */
  readonly leader?: LeaderStatus;
  /** Set only on a leader that was elected, not designated. */
  readonly election?: ElectionStatus;
  /** The quorum ports of followers that this leader cannot reach, by server. */
  readonly blockedPorts?: ReadonlyMap<ServerId, string>;
  /** How long this leader has waited for each follower's ack, in ms. Lists only long waits. */
  readonly lateAcks?: ReadonlyMap<ServerId, number> | undefined;
  /**
   * Connections of other servers that were refused since the start, by cause; undefined without TLS and
   * logins.
   */
  readonly refusedPeers?: ReadonlyMap<string, number>;
  readonly failedHandshakes?: readonly FailedHandshake[] | undefined;
  readonly failedLookups?: readonly FailedLookup[];
  /** The last time since startup that this server's data was replaced by a leader's; undefined if never. */
  readonly healed?: HealedStatus;
  /** Why this member is not serving clients; undefined while it serves, and during a brief outage. */
  readonly waiting?: WaitingStatus;
  /** Set only on a mirror. */
  readonly mirror?: MirrorStatus;
}

/** The progress of a mirror (`zoon mirror`). */
export interface MirrorStatus {
  readonly phase: "looking" | "copying" | "following";
  /** The leader that the mirror copies from, such as `server 2 (zk2:2888)`; undefined while none is known. */
  readonly leader?: string;
  /** How many txns the mirror is behind, as of the leader's last PING; undefined unless it is following. */
  readonly behindTxns?: number;
  /** Time since the mirror last followed a leader, ms: 0 while it does, undefined if it never has. */
  readonly behindMs?: number;
  /** Why the mirror is not following a leader. */
  readonly problem?: string;
}

/** Why a member serves no clients. */
export interface WaitingStatus {
  /** A short machine-readable code, such as `full disk` or `other history`. */
  readonly cause: string;
  readonly reason: string;
  /** Describes the member's data, and what is wrong with that data. */
  readonly has: string;
  /** Why the member needs a leader's data; undefined if its own data is intact. */
  readonly damage?: string;
  /** Ids of the voters that this member is waiting for. */
  readonly awaited: readonly number[];
  /** What the operator should do next. */
  readonly next: string;
}

/** Records that a server's damaged data was replaced by a leader's data. */
export interface HealedStatus {
  /** What was wrong with the replaced data. */
  readonly reason: string;
  readonly leader: number;
  /** Unix time, ms. */
  readonly atMs: number;
}

/** The last write to the disk failed. */
export interface DiskErrorStatus {
  /** The error code. ENOSPC and EDQUOT mean that the disk is full. */
  readonly code: DiskErrorCode;
  readonly path: string;
}

/**
 * A fault of this server that does not stop it: an fsync that takes over 1 s, a pause of the process, or
 * a quorum port that too few followers reached. The last two are reported for about 30 s, or until disproved.
 */
export interface SicknessStatus {
  readonly cause: "disk" | "standstill" | "port";
  /** A phrase such as `an fsync in /data has taken 3.2 s so far`. */
  readonly reason: string;
  /** True if this server has fallen behind: it lacks txns that the other servers commit at normal speed. */
  readonly isBehind: boolean;
}

/** Operators are warned when the tree has reached this fraction of `maxTreeBytes`. */
export const treeWarningPart = 0.8;

/** The tree's size, as `maxTreeBytes` counts it. */
export interface TreeSizeStatus {
  readonly bytes: number;
  /** The limit in bytes; 0 for no limit. */
  readonly bytesMax: number;
  /** Writes that this server has refused as leader since startup because the tree was at its size limit. */
  readonly refusedWrites: number;
  /**
   * The largest subtree, as an estimate. Set only from {@link treeWarningPart} on. In a large tree the search
   * takes some seconds.
   */
  readonly largestSubtree?: { readonly path: string; readonly bytes: number };
}

/** Information about the process and its host. Values are read on demand, not cached. */
export interface ProcessStatus {
  /** The full version string; see version.ts. */
  readonly version: string;
  /** Lines of `envi` after `zookeeper.version`, in Apache's order and with its keys. */
  environment(): ReadonlyArray<readonly [key: string, value: string]>;
  /** Open file descriptors; -1 if unknown. */
  openFiles(): number;
  /** Limit of open file descriptors; -1 if unknown. */
  openFilesMax(): number;
  /** CPU time since the start, of all threads. */
  cpuSeconds(): number;
  /** Current resident memory; with `--workers`, of the main process only. */
  residentBytes(): number;
}

/**
 * The status of a server at one moment, for four-letter words and HTTP commands. What takes long to read is a
 * function.
 */
export interface StatusView {
  /**
   * False while the server serves no clients: during start, stop and elections. The reply to most words is
   * then a message.
   */
  readonly serving: boolean;
  readonly mode: ServerMode;
  readonly metrics: ServerMetrics;
  readonly config: ServerConfig;
  /** The port that clients connect to; -1 if there is none. */
  readonly clientPort: number;
  /** Absolute paths of the directories with the snapshots and the txn logs, including `version-2`. */
  readonly snapshotDir: string;
  readonly logDir: string;
  readonly process: ProcessStatus;
  readonly ensemble: EnsembleStatus | undefined;
  /** Time since the server started to serve. */
  readonly uptimeMs: number;
  /** The last zxid applied. */
  readonly lastZxid: Zxid;
  /** The newest complete snapshot since the start; undefined before the first. Wall time in ms. */
  readonly lastSnapshot: { readonly zxid: Zxid; readonly timeMs: number } | undefined;
  /** Pending requests of all connections. */
  readonly outstandingRequests: number;

  /** Why writes to the disk fail, such as ENOSPC if it is full; undefined while they succeed. */
  readonly diskError: DiskErrorStatus | undefined;
  /** Why the last snapshot could not be written. That alone stops no write. */
  readonly snapshotError?: DiskErrorStatus;
  /** The server's gray failure, such as a slow disk; undefined while it is healthy. */
  readonly sickness?: SicknessStatus | undefined;
  /** How long an fsync of the txn log takes now, in ms; undefined if there were too few recent fsyncs. */
  readonly recentFsyncMs?: number | undefined;

  /** Whole days until the first of this server's certificates expires; undefined without TLS. */
  readonly certificateDaysLeft?: number;

  /** Znodes, including `/` and those below `/zookeeper`. */
  readonly znodeCount: number;
  readonly ephemeralCount: number;
  readonly approximateDataBytes: number;
  readonly treeSize: TreeSizeStatus;
  /** The state of each limit, in the order of `limitTable`. */
  readonly limits: readonly LimitUse[];
  /** The znode with the fewest sequence numbers left; undefined if no znode has used up half of them. */
  readonly highestCounter?: HighCounter;
  /** Watches of every kind. */
  readonly watchCount: number;
  readonly globalSessionCount: number;
  readonly localSessionCount: number;
  /** Open client connections. */
  readonly connectionCount: number;

  connections(): Iterable<ConnectionStatus>;
  /**
   * Global sessions grouped and sorted by expiry time. Only a leader or standalone server tracks these times.
   */
  sessionExpirySets(): readonly ExpirySet<SessionId>[];
  /** Local sessions grouped and sorted by expiry time; undefined if local sessions are disabled. */
  localSessionExpirySets(): readonly ExpirySet<SessionId>[] | undefined;
  /** All global sessions, in no particular order. */
  globalSessions(): Iterable<readonly [sessionId: SessionId, timeoutMs: number]>;
  /** Connections grouped and sorted by expiry time. */
  connectionExpirySets(): readonly ExpirySet<ConnectionStatus>[];
  /** Ephemerals by session. Sessions without ephemerals are omitted. */
  ephemeralsBySession(): Iterable<readonly [owner: SessionId, paths: Iterable<string>]>;
  /** This method and the next cover only data watches, as in Apache. */
  dataWatchCounts(): WatchCounts;
  dataWatchesBySession(): Iterable<readonly [sessionId: SessionId, paths: Iterable<string>]>;
  watchesByPath(kind: "data" | "child"): Iterable<readonly [path: string, sessionIds: Iterable<SessionId>]>;
  /** The counts of each process. A call makes the server count requests for the next 30 s. */
  traffic(): readonly TrafficStatus[];
  /** True if everybody may list each ancestor of this path that exists. */
  isPublic(path: string): boolean;
  quotas(): Iterable<QuotaStatus>;
  /** True if the newest digest that could be compared differed from the tree's, in any process. */
  readonly digestDiffers: boolean;
  /** The workers with such a mismatch. Empty if the main process has one, as workers copy its tree. */
  readonly differingWorkers: readonly number[];
  /** Tree digests at the zxids divisible by 128, oldest first. */
  digestHistory(): Iterable<{ readonly zxid: Zxid; readonly digest: bigint }>;
  snapshotDirBytes(): number;
  /** Bytes of all files in the directory with the txn logs. */
  logDirBytes(): number;
  /** The zxid of the oldest txn on disk; 0 if there is none. */
  firstLoggedZxid(): Zxid;
  /** The features of ClickHouse Keeper, and whether this server has each one. */
  keeperFeatures(): readonly (readonly [name: string, isOn: boolean])[];
}

/** The actions that four-letter words can trigger on a server. */
export interface AdminActions {
  /** Resets the statistics of all connections (`crst`). */
  resetConnectionStats(): void;
  /** Undefined unless the server is a member of an ensemble. */
  readonly leadership?: LeadershipActions;
}

/** Starts a leadership hand-over. Each method returns null on success, or else why it cannot start one. */
export interface LeadershipActions {
  yieldLeadership(): string | null;
  askForLeadership(): string | null;
}
