import { RestoreError } from "../admin/http/restore_command.ts";
import type { AdminServiceOptions } from "../admin/http/admin_service.ts";
import { DiskError } from "../base/disk.ts";
import type { ServerConfig } from "../config/server_config.ts";
import type { ServerMode } from "../admin/status_view.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import { epochOf, type Zxid, zxidToHex } from "../protocol/zxid.ts";
import { Majority } from "../quorum/majority.ts";
import type { DataDirs } from "../storage/data_dirs.ts";
import type { Recovered } from "../storage/database.ts";
import { runAsync } from "../storage/disk_work.ts";
import { findOrphanedSessions } from "../storage/recovery/recovery.ts";
import { makeOldFilesDirName } from "../storage/recovery/moved_files.ts";
import { findOldData, type NewData, replaceDataInSteps } from "../storage/recovery/restore.ts";
import { CommitTracker } from "../consensus/commit_tracker.ts";
import { LeaderRole } from "../replication/leader/leader_role.ts";
import { makeAdminOptions } from "./admin_options.ts";
import type { RunningServer, ServerEnvironment } from "./environment.ts";
import { readUploadedSnapshot } from "./restore_online.ts";
import { ServerCore } from "./server_core.ts";

/** Id of a standalone server without `myid`. It is the top byte of its session ids. */
const standaloneId = 1;

/** A standalone server. It is the leader of an ensemble of one, and uses the same code. */
export class StandaloneServer implements RunningServer {
  readonly serving: Promise<ServerMode> = Promise.resolve("standalone" as const);
  readonly #config: ServerConfig;
  readonly #world: ServerEnvironment;
  readonly #dirs: DataDirs;
  readonly #failed = Promise.withResolvers<Error>();
  /** The running server core. A restore replaces it with a new one. */
  #core: ServerCore;
  #stopped: Promise<void> | null = null;
  #isRestoring = false;
  /** Set while a restore replaces the files and starts the server again. Never rejects. */
  #replacement: Promise<unknown> | null = null;

  /** @throws {RecoveryError | CorruptLogError | DiskError} */
  constructor(config: ServerConfig, world: ServerEnvironment, dirs: DataDirs) {
    this.#config = config;
    this.#world = world;
    this.#dirs = dirs;
    this.#core = this.#lead((core) => core.load());
  }

  get failed(): Promise<Error> {
    return this.#failed.promise;
  }

  get admin(): AdminServiceOptions {
    const canRestore = this.#world.workers === undefined;
    return makeAdminOptions(this.#core, canRestore ? (snapshot) => this.#restore(snapshot) : undefined);
  }

  get isWritingStartSnapshot(): boolean {
    return this.#core.database.snapshots.isWritingAfterReplay;
  }

  get address(): string | undefined {
    return this.#core.ports.address;
  }

  get port(): number | undefined {
    return this.#core.ports.port;
  }

  /** Opens the client port. @throws {ListenError} */
  listen(): Promise<void> {
    return this.#core.ports.listen(this.#config.client);
  }

  async stop(): Promise<void> {
    if (this.#replacement !== null) await Promise.race([this.#replacement, this.failed]);
    await (this.#stopped ??= new Promise((resolve) => this.#core.stop(resolve)));
  }

  /** Loads the state from disk and begins to lead. */
  #lead(load: (core: ServerCore) => Recovered): ServerCore {
    const config = this.#config, world = this.#world;
    const serverId = config.serverId ?? standaloneId;
    const core: ServerCore = new ServerCore({
      config,
      world,
      dirs: this.#dirs,
      serverId,
      onFatal: (error) => {
        core.closePorts();
        this.#failed.resolve(error);
      },
    });
    const recovered = load(core);
    core.database.beginServing();
    const { hub, tree } = core;
    hub.clients.load();
    const preparation = core.makePreparation(recovered.lastZxid);
    if (config.reconfigEnabled) preparation.reconfigRefusal = ErrorCode.unimplemented;
    hub.startServing(
      new LeaderRole({
        serverId,
        tree,
        preparation,
        commits: new CommitTracker(new Majority([serverId]), recovered.lastZxid),
        log: core.database.log,
        metrics: core.metrics,
        logger: world.logger,
        hub,
        learners: null,
        // After 2^32 txns the counter continues in the next epoch, as in Apache. No other server has to
        // agree.
        zxidCounterMax: Infinity,
        localSessions: false,
        trace: world.trace,
      }),
    );
    world.trace?.({ kind: "state", state: "LEADING" });
    world.trace?.({ kind: "established", epoch: epochOf(recovered.lastZxid) });
    hub.clients.closeOrphans(findOrphanedSessions(tree));
    core.startPeriodicTasks();
    return core;
  }

  /**
   * Replaces all data by a snapshot, as `zoon backup restore` does for a stopped server. Clients are
   * disconnected. When they connect again, their sessions have expired.
   *
   * @throws {RestoreError} If it failed. The server continues with its old data.
   */
  async #restore(snapshot: AsyncIterable<Uint8Array>): Promise<Zxid> {
    if (this.#isRestoring) throw new RestoreError("another restore has not finished");
    this.#isRestoring = true;
    try {
      const { clock, disk } = this.#world;
      const [dirs, tree, wallMs] = [this.#dirs, this.#core.makeTree(), clock.wallMs()];
      const history = await readUploadedSnapshot({ disk, dirs, tree, wallMs }, snapshot);
      if (this.#stopped !== null) throw new RestoreError("the server is stopping");
      const replacement = this.#replace({
        dirs,
        tree,
        history,
        aside: makeOldFilesDirName("before", wallMs),
      });
      this.#replacement = replacement.catch(() => {});
      await replacement;
      return tree.lastProcessedZxid;
    } finally {
      this.#isRestoring = false;
      this.#replacement = null;
    }
  }

  /** Replaces the data files without blocking, so the HTTP ports keep answering. @throws {RestoreError} */
  async #replace(data: Omit<NewData, "old">): Promise<void> {
    const { disk, logger } = this.#world;
    const { port } = this;
    await this.#core.abandon();
    try {
      await runAsync(disk, replaceDataInSteps({ ...data, old: findOldData(disk, data.dirs) }));
      logger.warn("All data was replaced by a snapshot; the old files were moved to a directory beside it", {
        zxid: `0x${zxidToHex(data.tree.lastProcessedZxid)}`,
        znodes: data.tree.store.size,
      });
    } catch (error) {
      throw error instanceof DiskError
        ? new RestoreError(`cannot use ${error.path}: ${error.reason}`)
        : error;
    } finally {
      await this.#reopen(port);
    }
  }

  /** Loads the data on the disk and serves again, on the same port as before. */
  async #reopen(port: number | undefined): Promise<void> {
    const { client } = this.#config;
    try {
      this.#core = this.#lead((core) => core.loadLater());
      await this.#core.ports.listen(client && { ...client, port: port ?? client.port });
    } catch (error) {
      this.#failed.resolve(error as Error);
      throw new RestoreError(`the server could not start again: ${(error as Error).message}`);
    }
  }

  checkInvariants(): void {
    this.#core.checkInvariants();
    const { role } = this.#core.hub;
    if (role instanceof LeaderRole) role.checkInvariants();
  }
}
