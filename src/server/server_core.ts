import { type MemoryBudget, memoryBudget } from "../base/memory_budget.ts";
import { ServerMetrics } from "../metrics/server_metrics.ts";
import { FourLetterSettings, parseFourLetterWhitelist } from "../admin/four_letter_words.ts";
import type { EnsembleStatus, LeadershipActions } from "../admin/status_view.ts";
import { formatTlsLines } from "../admin/words/tls_lines.ts";
import { LimitedLog } from "../base/limited_log.ts";
import type { Logger } from "../base/log.ts";
import type { PortSharing } from "../base/network.ts";
import type { ServerConfig } from "../config/server_config.ts";
import { Access } from "../auth/access.ts";
import { Preparation } from "../pipeline/preparation.ts";
import { allowsTtlCreation } from "../pipeline/ttl_creation.ts";
import type { OwnerRules } from "../protocol/create_mode.ts";
import { formatZxidOrNone, type Zxid } from "../protocol/zxid.ts";
import { SessionIds, type SessionIdShare } from "../session/session_ids.ts";
import type { DataDirs } from "../storage/data_dirs.ts";
import { FsyncTimer } from "../storage/fsync_timer.ts";
import { DataTree } from "../tree/data_tree.ts";
import { WatchManager } from "../watch/watch_manager.ts";
import { Database, type DatabaseEffects, type DatabaseOptions, type Recovered } from "../storage/database.ts";
import { makeAuthProviders } from "./auth_providers.ts";
import { ClientPorts } from "./client_ports.ts";
import { PauseDetector } from "./periodic/pause_detector.ts";
import { makeServerTasks } from "./periodic/server_tasks.ts";
import { Sickness } from "./periodic/sickness.ts";
import { readStatus } from "./status.ts";
import { TreeSize } from "./tree_size.ts";
import { type PeriodicTask, PeriodicTasks } from "./periodic/periodic_tasks.ts";
import { ClientHub } from "../serving/client_hub.ts";
import type { ServerEnvironment, ServingEnvironment } from "./environment.ts";
import { RequestNumbers } from "../replication/request_numbers.ts";
import { assert } from "../base/assert.ts";
import { type DiskWork, runNow } from "../storage/disk_work.ts";
import { workMsOf } from "../consensus/heartbeat.ts";
import type { BeforeRemoval } from "../tree/ephemerals.ts";

/** The options that differ between a standalone server, an ensemble member and a worker. */
export interface ServerCoreOptions {
  readonly config: ServerConfig;
  readonly world: ServerEnvironment;
  readonly dirs: DataDirs;
  /** The server's id, which is the top byte of the session ids that it issues. */
  readonly serverId: number;
  /** The session ids that this process may issue. Set only if the server has several processes. */
  readonly sessionIdShare?: SessionIdShare;
  /** Set if other processes of this server listen on the same ports. */
  readonly portSharing?: PortSharing;
  /** Creates the database. Default: a {@link Database} on the environment's disk. */
  makeDatabase?(options: DatabaseOptions, effects: DatabaseEffects): Database;
  /** The object that is told which txns are durable. Default: the hub. */
  readonly databaseUser?: DatabaseEffects;
  /** Absent for a standalone server. */
  ensembleStatus?(): EnsembleStatus;
  /** Absent for a standalone server, a mirror and a worker. */
  readonly member?: MemberCalls;
  /** Called when all input of this event-loop turn has been handled. */
  onTurnEnd?(): void;
  /** Called on an error that the process cannot survive. */
  onFatal(error: Error): void;
}

/** What the parts of a server tell a member of an ensemble, and ask of it. */
export interface MemberCalls extends LeadershipActions {
  /** Work begins that may keep this server from sending heartbeats for this long. */
  announceWork(ms: number): void;
  /** A client was refused, because the server has no role. */
  onClientRefused(seenZxid: Zxid): void;
}

const digestCheckMs = 1000;

/**
 * Creates and connects the parts that every server has: the tree, its database, the hub of the clients and
 * their ports.
 */
export class ServerCore {
  readonly config: ServerConfig;
  readonly world: ServingEnvironment;
  readonly dirs: DataDirs;
  readonly metrics = new ServerMetrics();
  readonly tree: DataTree;
  readonly budget: MemoryBudget;
  readonly treeSize: TreeSize;
  readonly access: Access;
  readonly database: Database;
  readonly hub: ClientHub;
  readonly sickness: Sickness;
  readonly pauses: PauseDetector;
  readonly requestNumbers: RequestNumbers;
  readonly ports: ClientPorts;
  /** When the server started, monotonic ms. */
  readonly startedMs: number;
  readonly #options: ServerCoreOptions;
  readonly #ownerRules: OwnerRules;
  readonly #refusals: LimitedLog;
  #periodicTasks: PeriodicTasks | null = null;
  #isAbandoned = false;

  constructor(options: ServerCoreOptions) {
    this.#options = options;
    const { config, world, dirs, member } = options;
    const { clock, disk, logger, random, trace } = world;
    this.config = config;
    this.world = world;
    this.dirs = dirs;
    this.startedMs = clock.monotonicMs();
    this.#refusals = new LimitedLog(logger, clock);
    this.#ownerRules = {
      extendedTypes: config.tree.extendedTypes,
      emulate353Ttl: config.tree.emulate353Ttl,
    };
    this.tree = this.makeTree(this.metrics, (count) => member?.announceWork(count * workMsOf.ephemeral));
    world.onTree?.(this.tree);
    const usualBudget = memoryBudget(world.memoryBytes, config);
    const budget = this.budget = world.changeBudget?.(usualBudget) ?? usualBudget;
    world.limitGarbage?.(budget);
    this.treeSize = new TreeSize(this.tree, budget.treeBytesMax, logger);
    this.access = new Access(makeAuthProviders(config, world, this.metrics), config.auth.skipAcl);
    const sessionIdShare = options.sessionIdShare ?? world.workers?.sessionIds;
    this.requestNumbers = new RequestNumbers(options.serverId, sessionIdShare?.index ?? 0, clock.wallMs());
    this.hub = new ClientHub({
      config,
      budget,
      clock,
      logger,
      tree: this.tree,
      watches: new WatchManager(this.metrics, (count) => member?.announceWork(count * workMsOf.watchEvent)),
      sessionIds: new SessionIds(options.serverId, clock.wallMs(), sessionIdShare),
      access: this.access,
      metrics: this.metrics,
      trace,
      isNetworkFull: () => world.network.isFull === true,
      flushLog: () => {
        this.database.log.onTurnEnd();
        options.onTurnEnd?.();
      },
      onClientRefused: (seenZxid) => member?.onClientRefused(seenZxid),
      onRole: world.onRole,
      onFatal: options.onFatal,
    });
    const makeDatabase = options.makeDatabase ?? ((options, effects) => new Database(options, effects));
    const { tree, metrics, hub } = this;
    const { packerFor } = world;
    const fsyncs = new FsyncTimer(disk);
    this.database = makeDatabase(
      {
        config,
        budget,
        disk: fsyncs.disk,
        isDiskStalled: () => fsyncs.isStalled,
        dirs,
        tree,
        logger,
        clock,
        random,
        metrics,
        trace,
        packerFor,
      },
      options.databaseUser ?? hub,
    );
    const { silentLeaderMs } = config;
    this.sickness = new Sickness({ world, fsyncs, database: this.database, silentLeaderMs });
    this.pauses = new PauseDetector(clock, () => world.process.cpuSeconds() * 1000);
    this.pauses.onPause((pause) => {
      hub.onPause(pause.ms);
      this.sickness.onPause(pause);
    });
    hub.words.status = () => readStatus(this, options.ensembleStatus?.());
    const resetConnectionStats = () => {
      for (const connection of hub.connections.all()) connection.stats.reset();
    };
    const words = parseFourLetterWhitelist(config.fourLetterWhitelist, config.readOnlyMode);
    hub.words.settings = new FourLetterSettings(
      words,
      { resetConnectionStats, leadership: member },
      formatTlsLines(config),
    );
    const workers = world.workers?.connect({
      hub,
      tree,
      database: this.database,
      clock,
      logger,
      tickMs: config.tickMs,
    });
    hub.workers = workers;
    hub.words.relay = workers?.words;
    this.ports = new ClientPorts({
      network: world.network,
      tls: config.tls,
      accept: (socket) => hub.accept(socket),
      portSharing: options.portSharing,
      workers,
    });
  }

  /**
   * @param metrics Only for the tree that serves clients: two trees cannot share them.
   * @returns An empty tree with the server's settings.
   */
  makeTree(metrics?: ServerMetrics, beforeRemoval?: BeforeRemoval): DataTree {
    const { config, world } = this;
    return new DataTree({
      store: world.makeStore(this.#ownerRules),
      digestEnabled: config.tree.digest,
      logger: world.logger,
      traffic: metrics?.traffic,
      ttlCounts: metrics?.ttlZnodes,
      beforeRemoval,
      halt: world.halt,
    });
  }

  /** Runs blocking disk work. Allowed only during startup. @throws {DiskError} */
  writeAtStart(work: DiskWork): void {
    assert(this.ports.port === undefined, "blocking file calls are made only before the client port is open");
    runNow(this.#options.world.disk, work);
  }

  /** Loads the state from the disk. @throws {RecoveryError | CorruptLogError | DiskError} */
  load(beforeFirstSnapshot?: () => void): Recovered {
    return this.#onLoaded(this.database.load(this.#options.world.disk, beforeFirstSnapshot));
  }

  /** See {@link Database.loadLater}. */
  loadLater(): Recovered {
    return this.#onLoaded(this.database.loadLater());
  }

  #onLoaded(recovered: Recovered): Recovered {
    recordStart(recovered, this.metrics, this.world.logger);
    const { ttlCreation } = this.config.tree;
    if (this.tree.hasTtlZnodes && (ttlCreation === "without zoo.cfg" || ttlCreation === "where some exist")) {
      this.world.logger.warn(
        "The database has TTL znodes, which Apache ZooKeeper deletes at startup unless extendedTypesEnabled=true is set: add that line to zoo.cfg",
      );
    }
    return recovered;
  }

  /**
   * @returns The part of a leader that turns requests into txns. The first txn is the one after `lastZxid`.
   */
  makePreparation(lastZxid: Zxid): Preparation {
    const { tree } = this.config;
    return new Preparation(this.tree, this.access, {
      ownerRules: this.#ownerRules,
      createsTtl: allowsTtlCreation(tree, this.tree),
      enforceQuota: tree.enforceQuota,
      closeSessionTxn: tree.closeSessionTxn,
      containerNeverUsedMs: tree.containers.neverUsedMs,
      entryBytesMax: this.config.limits.fieldBytesMax,
      log: this.#refusals,
      treeBytesMax: this.treeSize.bytesMax,
      onTreeFull: (path, session) => this.treeSize.onRefused(path, session),
    }, lastZxid);
  }

  /** Starts the tasks that run at intervals. */
  startPeriodicTasks(ownTasks: readonly PeriodicTask[] = []): void {
    const { config, world: { clock }, database, hub, tree } = this;
    const tasks = makeServerTasks({ config, clock, hub, tree, database });
    this.#periodicTasks = new PeriodicTasks(this.pauses, [
      ...tasks,
      ...this.sickness.tasks(),
      this.treeSize,
      ...this.commonTasks(),
      ...ownTasks,
    ]);
  }

  /** @returns The tasks of all processes that have a tree, workers included. */
  commonTasks(): PeriodicTask[] {
    return [{ everyMs: digestCheckMs, run: () => this.tree.digestAudit.compareNewest() }];
  }

  /** Closes the client ports and stops the periodic tasks before the process exits. */
  closePorts(): void {
    this.ports.close();
    this.#periodicTasks?.stop();
  }

  /** Fsyncs the log, and drops the clients. */
  stop(done = () => {}): void {
    // After abandon(), the files no longer belong to this object.
    if (this.#isAbandoned) return done();
    this.closePorts();
    this.database.close(() => {
      this.hub.stop();
      done();
    });
  }

  /** Stops the server like {@link stop}, but abandons its files because they are about to be replaced. */
  abandon(): Promise<void> {
    this.#isAbandoned = true;
    this.closePorts();
    this.hub.stop();
    return new Promise((resolve) => this.database.abandon(resolve));
  }

  /** See `RunningServer.checkInvariants`. */
  checkInvariants(): void {
    const { clients, leases } = this.hub;
    clients.global.checkInvariants();
    clients.local.checkInvariants();
    leases.checkInvariants();
    this.database.committedLog.checkInvariants();
  }
}

function recordStart(recovered: Recovered, metrics: ServerMetrics, logger: Logger): void {
  metrics.databaseInitTime.record(recovered.snapshotMs + recovered.replayMs);
  metrics.startupSnapshotLoadTime.record(recovered.snapshotMs);
  metrics.startupTxnsLoadTime.record(recovered.replayMs);
  metrics.startupTxnsLoaded.record(recovered.txnsReplayed);
  logger.info("The database is loaded", {
    zxid: formatZxidOrNone(recovered.lastZxid),
    snapshot: formatZxidOrNone(recovered.snapshot?.zxid ?? null),
    txnsReplayed: recovered.txnsReplayed,
    ms: Math.round(recovered.snapshotMs + recovered.replayMs),
  });
}
