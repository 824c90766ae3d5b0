import { explainWaiting, type ServerEvidence } from "../../lib/status/server_evidence.ts";
import { computePerSecond, computeServerRates, countLagTxns } from "../../lib/status/server_rates.ts";
import { stateOf } from "../../lib/status/server_status.ts";
import { formatWaitReason } from "../../lib/status/waiting.ts";
import { computeRequestLoads, type ServerTraffic } from "./traffic.ts";

export type EnsembleLoad = ReturnType<typeof computeEnsembleLoad>;

/**
 * Load of one server between two measurements. Undefined: not reported, or there is no earlier measurement.
 */
export type ServerLoad = ReturnType<typeof computeServerLoad>;

const clientsMax = 50;

/** The replies of all servers to one poll. */
export interface Measurement {
  /** Time of the measurement, from a monotonic clock. */
  readonly atMs: number;
  readonly servers: readonly ServerEvidence[];
  /** In the order of {@link servers}. */
  readonly traffic: readonly ServerTraffic[];
}

/** Compares two measurements of the same servers. Without an earlier one there are no rates. */
export function computeEnsembleLoad(earlier: Measurement | undefined, now: Measurement) {
  const seconds = earlier === undefined ? NaN : (now.atMs - earlier.atMs) / 1000;
  const servers = now.servers.map((server, at) =>
    computeServerLoad(earlier?.servers[at], server, seconds, now.servers)
  );
  const rates = servers.flatMap(({ requestsPerSecond }) => requestsPerSecond ?? []);
  const clients = now.servers.flatMap((server, at) =>
    computeClientLoads(earlier?.servers[at], server, seconds)
  ).sort((one, other) => other.requestsPerSecond - one.requestsPerSecond);
  return {
    /** Txns per second in the whole ensemble. */
    writesPerSecond: computePerSecond(
      parseZxidCounter(findNewestZxid(earlier?.servers ?? [])),
      parseZxidCounter(findNewestZxid(now.servers)),
      seconds,
    ),
    requestsPerSecond: rates.length === 0 ? undefined : rates.reduce((sum, each) => sum + each, 0),
    servers,
    /** The busiest clients, busiest first. */
    clients: clients.slice(0, clientsMax),
    requests: computeRequestLoads(earlier?.traffic ?? [], now.traffic),
  };
}

function computeServerLoad(
  before: ServerEvidence | undefined,
  now: ServerEvidence,
  seconds: number,
  all: readonly ServerEvidence[],
) {
  const { server, report, problem, sickness, diskBytes } = now;
  const { latencyMs: _, ...rates } = computeServerRates(before, now, seconds);
  const waiting = explainWaiting(now, all);
  const watches = now.figures?.get("watch_count");
  return {
    server,
    state: stateOf(now),
    problem: problem ?? (waiting && formatWaitReason(waiting)),
    sickness,
    ...rates,
    outstanding: report?.outstanding,
    connections: report?.connections,
    watches: watches === undefined ? undefined : Number(watches),
    znodes: report?.znodes,
    /** Txns that the leader has and this server lacks. The servers are asked at slightly different times. */
    lagTxns: countLagTxns(report?.zxid, findNewestZxid(all)),
    diskBytes,
  };
}

function findNewestZxid(servers: readonly ServerEvidence[]): string | undefined {
  const zxids = servers.flatMap(({ report }) => report?.zxid ?? []);
  return zxids.length === 0
    ? undefined
    : zxids.reduce((most, each) => BigInt(each) > BigInt(most) ? each : most);
}

/**
 * @returns The txns of the zxid's epoch. A new epoch begins at 0, so the rate is unknown for one interval.
 */
function parseZxidCounter(zxid: string | undefined): number | undefined {
  return zxid === undefined ? undefined : Number(BigInt(zxid) & 0xffffffffn);
}

/** Matches a `cons` line that has a session. Other connections only send four-letter words. */
const connectionPattern =
  /^ \/(\S+)\[\d+\]\(queued=(\d+),recved=(\d+),sent=\d+,sid=(0x[0-9a-f]+),lop=(\w+).*,maxlat=(\d+)/;

function computeClientLoads(before: ServerEvidence | undefined, now: ServerEvidence, seconds: number) {
  const earlier = new Map(readConnections(before).map((each) => [`${each.client} ${each.session}`, each]));
  return readConnections(now).flatMap(({ received, ...client }) => {
    const start = earlier.get(`${client.client} ${client.session}`)?.received ?? 0;
    const requestsPerSecond = computePerSecond(start, received, seconds) ?? 0;
    return requestsPerSecond === 0 ? [] : [{ ...client, server: now.server, requestsPerSecond }];
  });
}

function readConnections(server: ServerEvidence | undefined) {
  return (server?.connections ?? []).flatMap((line) => {
    const found = connectionPattern.exec(line);
    if (found === null) return [];
    const [, client, queued, received, session, lastRequest, maxLatency] = found;
    return [{
      client,
      session,
      queued: Number(queued),
      received: Number(received),
      /** Such as `GETD`. */
      lastRequest,
      maxLatencyMs: Number(maxLatency),
    }];
  });
}
