import { ServerMetrics } from "../../../src/metrics/server_metrics.ts";
import type { ConnectionStatus, StatusView } from "../../../src/admin/status_view.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import type { RunningServer } from "../../../src/server/server.ts";
import { load } from "../config/load_config.ts";

/** A connection with a session that has read something. */
export function connectionOf(more: Partial<ConnectionStatus>): ConnectionStatus {
  return {
    remoteAddress: "127.0.0.1",
    remotePort: 34204,
    reading: true,
    queued: 0,
    received: 152,
    sent: 153,
    sessionId: 0x100001103dd0000n,
    sessionTimeoutMs: 10000,
    establishedAtMs: 1795224368775,
    lastOp: OpCode.getData,
    lastXid: 0x97,
    lastZxid: 0x92,
    lastResponseAtMs: 1135200.9,
    lastLatencyMs: 0.4,
    minLatencyMs: 0.1,
    avgLatencyMs: 0.6,
    maxLatencyMs: 7.2,
    ...more,
  };
}

/** A connection before its session, which now asks a four-letter word. */
export function strangerOf(remotePort: number): ConnectionStatus {
  return connectionOf({ remotePort, reading: false, received: 1, sent: 0, sessionId: 0n });
}

/**
 * The state of an Apache 3.8.0 server that was asked every word while two kazoo clients were connected: two
 * ephemerals, four data watches, 140 setData. The expected texts of the tests are its answers.
 */
export function statusOf(more: Partial<StatusView> = {}): StatusView {
  const first = connectionOf({});
  const second = connectionOf({
    remotePort: 34210,
    received: 4,
    sent: 5,
    sessionId: 0x100001103dd0001n,
    establishedAtMs: 1795224368823,
    lastXid: 3,
    lastResponseAtMs: 1135201,
    maxLatencyMs: 0,
  });
  const stranger = strangerOf(34234);
  const metrics = new ServerMetrics();
  metrics.packetsReceived.add(157);
  metrics.packetsSent.add(159);
  for (const latency of [0, 0, 7, 0, 1, 1, 0, 0, 0, 0, 0, 0]) metrics.requestLatency.record(latency);
  return {
    serving: true,
    mode: "standalone",
    metrics,
    config: load({ cfg: "dataDir=/var/d\ndataLogDir=/var/l\nclientPort=23000\ntickTime=3000" }).config,
    clientPort: 23000,
    snapshotDir: "/var/d/version-2",
    logDir: "/var/l/version-2",
    process: {
      version: "3.9.5-zoon-0.1.0, built on 2026-11-21 01:17 UTC",
      environment: () => [["host.name", "localhost"], ["java.version", "<NA>"], ["user.dir", "/a=b"]],
      openFiles: () => 12,
      openFilesMax: () => 20000,
      cpuSeconds: () => 1.5,
      residentBytes: () => 70_000_000,
    },
    ensemble: undefined,
    uptimeMs: 20460.7,
    lastZxid: 0x92,
    lastSnapshot: { zxid: 0x80, timeMs: 1797836400_500 },
    outstandingRequests: 0,
    diskError: undefined,
    isPublic: () => true,
    znodeCount: 8,
    ephemeralCount: 2,
    approximateDataBytes: 64,
    limits: [{ name: "watches", used: 1000, max: 1_000_000, refusals: 0 }],
    treeSize: { bytes: 1000, bytesMax: 1_000_000, refusedWrites: 0 },
    watchCount: 5,
    globalSessionCount: 2,
    localSessionCount: 0,
    connectionCount: 3,
    connections: () => [first, stranger, second],
    localSessionExpirySets: () => undefined,
    globalSessions: () => [],
    sessionExpirySets: () => [[Date.UTC(2026, 10, 21, 1, 26, 19), [0x100001103dd0000n, 0x100001103dd0001n]]],
    connectionExpirySets: () => [[Date.UTC(2026, 10, 21, 1, 26, 23), [stranger, first, second]]],
    ephemeralsBySession: () => [[0x100001103dd0000n, ["/a/e2", "/a/e"]]],
    dataWatchCounts: () => ({ connections: 2, paths: 3, watches: 4 }),
    dataWatchesBySession: () => [[0x100001103dd0000n, ["/a", "/zz"]], [0x100001103dd0001n, ["/a", "/a/b"]]],
    watchesByPath: (kind) =>
      kind === "child" ? [["/a", [0x100001103dd0001n]]] : [
        ["/a", [0x100001103dd0000n, 0x100001103dd0001n]],
        ["/a/b", [0x100001103dd0001n]],
        ["/zz", [0x100001103dd0000n]],
      ],
    quotas: () => [],
    digestDiffers: false,
    differingWorkers: [],
    digestHistory: () => [{ zxid: 0x80, digest: 14239301172n }, { zxid: 0x100, digest: 0xffffffffffffffffn }],
    snapshotDirBytes: () => 457,
    logDirBytes: () => 67109337,
    firstLoggedZxid: () => 0x100000001,
    traffic: () => [],
    keeperFeatures: () => [["filtered_list", true], ["check_stat", false]],
    ...more,
  };
}

/** @returns What a running server tells of itself. */
export function viewOf({ admin }: RunningServer): StatusView {
  let view!: StatusView;
  admin.status(undefined, (status) => view = status);
  return view;
}

/** A leader with a certificate, a quota and traffic, so that it exports every metric. */
export function statusWithAllMetrics(): StatusView {
  const leader = {
    learners: 2,
    syncedFollowers: 2,
    syncedNonVotingFollowers: 0,
    syncedObservers: 0,
    pendingSyncs: 0,
    uptimeMs: 5,
  };
  const metrics = new ServerMetrics();
  metrics.quotaExceeded.add("a", 1);
  const { reads, writes } = metrics.traffic.at(metrics.traffic.findOrAssignNumber("a"));
  reads.record(1);
  writes.record(1);
  return statusOf({
    metrics,
    digestDiffers: true,
    differingWorkers: [1],
    ensemble: {
      peerState: "leading - broadcast",
      quorumSize: 3,
      leader,
      refusedPeers: new Map([["tls", 0]]),
    },
    certificateDaysLeft: 90,
    highestCounter: { path: "/lock", numbersLeft: 5 },
    quotas: () => [{ namespace: "a", countLimit: 1, bytesLimit: 1, countUsage: 1, bytesUsage: 1 }],
  });
}
