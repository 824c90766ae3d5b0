import { type MetricsShare, ServerMetrics } from "../metrics/server_metrics.ts";
import type { FourLetterWord } from "../admin/four_letter_words.ts";
import type { LimitUse } from "../admin/limit_table.ts";
import type { ConnectionStatus, ExpirySet, StatusView, TrafficStatus } from "../admin/status_view.ts";
import type { SessionId } from "../protocol/session_id.ts";

/**
 * What one process of a server contributes to the reply to a four-letter word, sent as JSON. Lists are empty
 * unless the word prints them.
 */
export interface StatusShare {
  readonly connectionCount: number;
  readonly outstandingRequests: number;
  readonly watchCount: number;
  readonly dataWatchers: number;
  readonly dataWatches: number;
  readonly metrics: MetricsShare;
  readonly digest: WorkerDigest;
  readonly limits: readonly LimitUse[];
  readonly connections: readonly ConnectionStatus[];
  readonly connectionExpirySets: readonly ExpirySet<ConnectionStatus>[];
  readonly dataWatchesBySession: readonly (readonly [SessionId, readonly string[]])[];
  readonly childWatchesByPath: readonly (readonly [string, readonly SessionId[]])[];
  readonly traffic: readonly TrafficStatus[];
}

/** The result of a worker's comparisons of its tree with the digests in txns. */
export interface WorkerDigest {
  readonly mismatches: number;
  readonly differs: boolean;
}

const listsConnections: ReadonlySet<FourLetterWord> = new Set(["stat", "cons"]);
const listsWatches: ReadonlySet<FourLetterWord> = new Set(["wchs", "wchc", "wchp"]);

/**
 * Four-letter words whose reply covers all processes of a server. The main process answers the rest alone.
 */
export const groupWords: ReadonlySet<FourLetterWord> = new Set(
  [...listsConnections, ...listsWatches, "wchl", "crst", "dump", "mntr", "srst", "srvr", "traf"] as const,
);

/** @returns The contribution of this process to the reply to `word`. */
export function makeStatusShare(view: StatusView, word: FourLetterWord): StatusShare {
  const { connections, watches } = view.dataWatchCounts();
  return {
    connectionCount: view.connectionCount,
    outstandingRequests: view.outstandingRequests,
    watchCount: view.watchCount,
    dataWatchers: connections,
    dataWatches: watches,
    metrics: view.metrics.exportValues(),
    digest: { mismatches: view.metrics.digestMismatches.value, differs: view.digestDiffers },
    limits: view.limits,
    connections: listsConnections.has(word) ? [...view.connections()] : [],
    connectionExpirySets: word === "dump" ? view.connectionExpirySets() : [],
    dataWatchesBySession: listsWatches.has(word)
      ? Array.from(view.dataWatchesBySession(), ([session, paths]) => [session, [...paths]] as const)
      : [],
    childWatchesByPath: word === "wchl"
      ? Array.from(view.watchesByPath("child"), ([path, sessions]) => [path, [...sessions]] as const)
      : [],
    traffic: word === "traf" ? view.traffic() : [],
  };
}

/** @returns A contribution as JSON. Session ids are text, since they do not fit into a number. */
export function encodeStatusShare(share: StatusShare): string {
  return JSON.stringify(
    share,
    (_key, value) => typeof value === "bigint" ? { bigint: String(value) } : value,
  );
}

/** @throws {SyntaxError} If the text is not JSON. */
export function decodeStatusShare(text: string): StatusShare {
  return JSON.parse(
    text,
    (_key, value) => typeof value?.bigint === "string" ? BigInt(value.bigint) : value,
  );
}

/**
 * @returns The status of a server with several processes: that of the main process, and what the others
 *   contribute.
 */
export function mergeStatusShares(main: StatusView, shares: readonly StatusShare[]): StatusView {
  const metrics = new ServerMetrics();
  metrics.copy(main.metrics);
  for (const share of shares) metrics.add(share.metrics);
  const sum = (name: Count) => shares.reduce((total, share) => total + share[name], 0);
  const dataWatchesBySession = () => [
    ...main.dataWatchesBySession(),
    ...shares.flatMap((share) => share.dataWatchesBySession),
  ];
  return {
    ...main,
    metrics,
    limits: main.limits.map((own, row) => shares.map(({ limits }) => limits[row]).reduce(mergeLimits, own)),
    outstandingRequests: main.outstandingRequests + sum("outstandingRequests"),
    watchCount: main.watchCount + sum("watchCount"),
    connectionCount: main.connectionCount + sum("connectionCount"),
    connections: () => [...main.connections(), ...shares.flatMap((share) => share.connections)],
    connectionExpirySets() {
      const others = shares.flatMap((share) => share.connectionExpirySets);
      return [...main.connectionExpirySets(), ...others].sort(([one], [other]) => one - other);
    },
    dataWatchCounts() {
      const { connections, watches } = main.dataWatchCounts();
      const paths = new Set(dataWatchesBySession().flatMap(([, own]) => [...own])).size;
      return { connections: connections + sum("dataWatchers"), paths, watches: watches + sum("dataWatches") };
    },
    dataWatchesBySession,
    watchesByPath: (kind) => groupWatchesByPath(main, shares, kind),
    traffic: () => [...main.traffic(), ...shares.flatMap((share) => share.traffic)],
  };
}

/** @param digests By the number of the worker. @returns The status with the workers' digest mismatches. */
export function mergeWorkerDigests(main: StatusView, digests: ReadonlyMap<number, WorkerDigest>): StatusView {
  const differing: number[] = [];
  for (const [index, { mismatches, differs }] of digests) {
    // Each reading of the status sets this counter anew.
    main.metrics.digestMismatches.add(mismatches);
    if (differs) differing.push(index);
  }
  if (main.digestDiffers || differing.length === 0) return main;
  return { ...main, digestDiffers: true, differingWorkers: differing.sort((one, other) => one - other) };
}

/**
 * Each process has its own limits. The status shows the process nearest to its limit, and the refusals of all
 * processes.
 */
function mergeLimits(one: LimitUse, other: LimitUse): LimitUse {
  const fuller = other.used / other.max > one.used / one.max ? other : one;
  return { ...fuller, refusals: one.refusals + other.refusals };
}

type Count = "outstandingRequests" | "watchCount" | "connectionCount" | "dataWatchers" | "dataWatches";

function groupWatchesByPath(main: StatusView, shares: readonly StatusShare[], kind: "data" | "child") {
  const byPath = new Map<string, SessionId[]>();
  const add = (path: string, session: SessionId) => void byPath.getOrInsert(path, []).push(session);
  for (const [path, sessions] of main.watchesByPath(kind)) byPath.set(path, [...sessions]);
  // A word asks for only one kind of watch, so the other list is empty.
  for (const { childWatchesByPath, dataWatchesBySession } of shares) {
    if (kind === "child") {
      for (const [path, sessions] of childWatchesByPath) for (const session of sessions) add(path, session);
    } else {
      for (const [session, paths] of dataWatchesBySession) for (const path of paths) add(path, session);
    }
  }
  return byPath;
}
