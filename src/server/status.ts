/** Reads the status of this process, for four-letter words and HTTP commands. */
import { type LimitName, limitNames, type LimitUse } from "../admin/limit_table.ts";
import type {
  ConnectionStatus,
  EnsembleStatus,
  ExpirySet,
  QuotaStatus,
  StatusView,
} from "../admin/status_view.ts";
import type { Access } from "../auth/access.ts";
import type { Clock } from "../base/clock.ts";
import type { ServerConfig } from "../config/server_config.ts";
import { Perms } from "../protocol/acl.ts";
import type { ClientHub } from "../serving/client_hub.ts";
import type { Connection } from "../serving/connection.ts";
import type { DataDirs } from "../storage/data_dirs.ts";
import type { Database } from "../storage/database.ts";
import { noZnode } from "../tree/znode_store.ts";
import type { Sickness } from "./periodic/sickness.ts";
import type { TreeSize } from "./tree_size.ts";
import type { ServingEnvironment } from "./environment.ts";

type StatusHub = Pick<
  ClientHub,
  | "budget"
  | "clients"
  | "connections"
  | "flow"
  | "isReadOnly"
  | "keeperZnodes"
  | "memory"
  | "metrics"
  | "role"
  | "traffic"
  | "tree"
  | "watches"
>;

export interface StatusOptions {
  readonly config: ServerConfig;
  readonly world: ServingEnvironment;
  readonly dirs: DataDirs;
  readonly hub: StatusHub;
  readonly access: Access;
  readonly treeSize: TreeSize;
  readonly sickness: Pick<Sickness, "status">;
  readonly database: Pick<Database, "diskError" | "snapshots" | "survey" | "log">;
  /** The port that clients connect to, once it is open. */
  readonly ports: { readonly port: number | undefined };
  /** When the server started, monotonic ms. */
  readonly startedMs: number;
}

/** Connection deadlines are shown rounded up to a multiple of this many ms, as in NIOServerCnxnFactory. */
const connectionExpiryStepMs = 10_000;
const dayMs = 86_400_000;

/** @param ensemble Undefined for a standalone server. */
export function readStatus(options: StatusOptions, ensemble: EnsembleStatus | undefined): StatusView {
  const { config, world, dirs, hub, database } = options;
  const { clock } = world;
  const { tree, watches, metrics, clients } = hub;
  const { pending = 0, failed = 0, exceeded = 0 } = world.network.handshakes ?? {};
  metrics.pendingHandshakes.value = pending;
  metrics.unsuccessfulHandshakes.value = failed;
  metrics.handshakesExceeded.value = exceeded;
  metrics.digestMismatches.value = tree.digestMismatches;
  const expiresMs = world.certificates?.firstEndMs;
  const sessionOf = (watcher: unknown) => (watcher as Connection).sessionId;
  return {
    serving: hub.role !== null,
    mode: hub.role?.mode ?? "standalone",
    metrics,
    config,
    clientPort: options.ports.port ?? config.client?.port ?? -1,
    snapshotDir: world.absolutePath(dirs.snapshots),
    logDir: world.absolutePath(dirs.logs),
    process: world.process,
    ensemble,
    uptimeMs: clock.monotonicMs() - options.startedMs,
    lastZxid: tree.lastProcessedZxid,
    lastSnapshot: database.snapshots.last,
    outstandingRequests: hub.flow.pendingCount,
    diskError: database.diskError ?? undefined,
    snapshotError: database.snapshots.error ?? undefined,
    sickness: options.sickness.status,
    recentFsyncMs: database.log.recentFsyncs.medianMs(clock.monotonicMs()),
    certificateDaysLeft: expiresMs && Math.floor((expiresMs - clock.wallMs()) / dayMs),
    znodeCount: tree.store.size,
    ephemeralCount: tree.ephemerals.count,
    approximateDataBytes: tree.store.approximateBytes,
    treeSize: options.treeSize.status,
    limits: readLimits(hub, config),
    highestCounter: tree.highestCounter,
    watchCount: watches.watchCount,
    globalSessionCount: tree.sessions.size,
    localSessionCount: clients.local.size,
    connectionCount: hub.connections.size,
    *connections() {
      for (const connection of hub.connections.all()) yield readConnectionStatus(connection);
    },
    connectionExpirySets: () => groupConnectionsByExpiry(options),
    globalSessions: () => tree.sessions,
    sessionExpirySets: () => sortByWallTime(clients.global.groupIdsByDeadline(), clock),
    localSessionExpirySets: () =>
      clients.opensLocal || hub.isReadOnly
        ? sortByWallTime(clients.local.groupIdsByDeadline(), clock)
        : undefined,
    *ephemeralsBySession() {
      for (const session of tree.ephemerals.sessions()) yield [session, tree.ephemerals.of(session)];
    },
    dataWatchCounts: () => ({
      connections: watches.dataWatcherCount,
      paths: watches.dataPathCount,
      watches: watches.dataWatchCount,
    }),
    *dataWatchesBySession() {
      for (const [watcher, paths] of watches.byWatcher()) yield [sessionOf(watcher), paths];
    },
    *watchesByPath(kind) {
      for (const [path, watchers] of watches.byPath(kind)) yield [path, Array.from(watchers, sessionOf)];
    },
    traffic: () => [hub.traffic.read(world.random)],
    isPublic: (path) => isPublic(path, options),
    quotas: () => readQuotas(hub),
    digestDiffers: tree.digestAudit.contradiction !== null,
    differingWorkers: [],
    digestHistory: () => tree.digestAudit.history,
    snapshotDirBytes: () => database.survey.snapshotDirBytes,
    logDirBytes: () => database.survey.logDirBytes,
    firstLoggedZxid: () => database.survey.firstLoggedZxid,
    keeperFeatures: () => hub.keeperZnodes.features(),
  };
}

function readLimits(hub: StatusHub, config: ServerConfig): LimitUse[] {
  const { memory, budget } = hub;
  const levels: Record<LimitName, [used: number, max: number]> = {
    connections: [
      hub.connections.sessionCount,
      Math.min(
        memory.connectionsMax,
        config.limits.connectionsMax > 0 ? config.limits.connectionsMax : Infinity,
      ),
    ],
    sessions: [hub.clients.count, budget.sessionsMax],
    watches: [hub.watches.bytes, memory.watchBytesMax],
    requests: [memory.requests, memory.largeRequestsMax],
    replies: memory.replyLevel,
    long_reads: [memory.longReads, memory.bytesMaxOf("longReads")],
  };
  return limitNames.map((name) => {
    const [used, max] = levels[name];
    return { name, used, max, refusals: memory.refusals[name] };
  });
}

function groupConnectionsByExpiry({ hub, config, world }: StatusOptions): ExpirySet<ConnectionStatus>[] {
  const sets = Map.groupBy(hub.connections.all(), ({ openedMs, stats, session }) => {
    const heardMs = Math.max(openedMs, stats.lastResponseAtMs);
    const dueMs = heardMs + (session?.timeoutMs ?? config.limits.sessionlessConnectionMs);
    return (Math.floor(dueMs / connectionExpiryStepMs) + 1) * connectionExpiryStepMs;
  });
  return sortByWallTime(sets, world.clock).map((
    [atMs, connections],
  ) => [atMs, connections.map(readConnectionStatus)]);
}

/** Sorts expiry sets by their monotonic time, and converts each time to wall time. */
function sortByWallTime<T>(sets: Iterable<ExpirySet<T>>, clock: Clock): ExpirySet<T>[] {
  const offsetMs = clock.wallMs() - clock.monotonicMs();
  return [...sets].sort(([one], [other]) => one - other).map(([ms, set]) => [ms + offsetMs, set]);
}

function readQuotas({ tree }: StatusHub): QuotaStatus[] {
  return Array.from(tree.quotas.list(), ({ path, limits, usage }) => ({
    namespace: path.split("/")[1],
    countLimit: Number(limits.countHardLimit > -1n ? limits.countHardLimit : limits.count),
    bytesLimit: Number(limits.byteHardLimit > -1n ? limits.byteHardLimit : limits.bytes),
    countUsage: Number(usage.count),
    bytesUsage: Number(usage.bytes),
  }));
}

function readConnectionStatus(connection: Connection): ConnectionStatus {
  const { stats, socket } = connection;
  return {
    remoteAddress: socket.remoteAddress,
    remotePort: socket.remotePort,
    reading: connection.reading,
    queued: connection.pendingCount,
    received: stats.received,
    sent: stats.sent,
    sessionId: connection.sessionId,
    sessionTimeoutMs: stats.timeoutMs,
    establishedAtMs: stats.establishedAtMs,
    lastOp: stats.lastOp,
    lastXid: stats.lastXid,
    lastZxid: stats.lastZxid,
    lastResponseAtMs: stats.lastResponseAtMs,
    lastLatencyMs: stats.lastLatencyMs,
    minLatencyMs: stats.minLatencyMs === Infinity ? 0 : stats.minLatencyMs,
    avgLatencyMs: stats.avgLatencyMs,
    maxLatencyMs: stats.maxLatencyMs,
  };
}

function isPublic(path: string, { hub: { tree: { store, acls } }, access }: StatusOptions): boolean {
  // From the root down: a client may watch a path of any length that does not exist.
  for (let end = 0; end >= 0; end = path.indexOf("/", end + 1)) {
    const ancestor = store.findPath(path.slice(0, end) || "/");
    if (ancestor === noZnode) break;
    if (!access.allows(acls.get(store.aclKeyOf(ancestor)), Perms.read, [])) return false;
  }
  return true;
}
