import type { AdminServiceOptions } from "../admin/http/admin_service.ts";
import type { ServerMode } from "../admin/status_view.ts";
import { randomBelow } from "../base/random.ts";
import type { EnsembleConfig, ServerConfig } from "../config/server_config.ts";
import { MemberNames } from "../replication/member_names.ts";
import type { DataDirs } from "../storage/data_dirs.ts";
import { makeAdminOptions } from "./admin_options.ts";
import type { RunningServer, ServerEnvironment } from "./environment.ts";
import { Member } from "./member/member.ts";
import { Mirror } from "./member/mirror.ts";
import type { Replica } from "./member/replica.ts";
import { ServerCore } from "./server_core.ts";

/** Top byte of the ids of read-only sessions on a mirror. Members usually use a higher byte. */
const mirrorSessionByte = 0;
const mirrorIdsMax = 2 ** 31;

/**
 * The start and the end of a member of an ensemble (QuorumPeer), or of a mirror: a server that is no member,
 * and keeps a live copy of the data (`zoon mirror`). What they do in between is in {@link Member} and
 * {@link Mirror}.
 */
export class EnsembleServer implements RunningServer {
  readonly #serving = Promise.withResolvers<ServerMode>();
  readonly #failed = Promise.withResolvers<Error>();
  readonly serving = this.#serving.promise;
  readonly failed = this.#failed.promise;
  readonly admin: AdminServiceOptions;
  readonly #core: ServerCore;
  readonly #replica: Replica;
  readonly #names: MemberNames | undefined;
  #stopped: Promise<void> | null = null;
  /** Callback that completes a stop; set only while the stop is waiting for the disk. */
  #endStop: (() => void) | null = null;

  /** @throws {RecoveryError | CorruptLogError | DiskError} */
  constructor(config: ServerConfig, ensemble: EnsembleConfig, world: ServerEnvironment, dirs: DataDirs) {
    const { isMirror } = ensemble;
    const onFatal = (error: Error) => this.#onFatal(error);
    const member = () => this.#replica as Member;
    const core: ServerCore = this.#core = new ServerCore({
      config,
      world,
      dirs,
      serverId: isMirror ? mirrorSessionByte : config.serverId!,
      databaseUser: {
        onDurable: (zxid) => this.#replica.onDurable(zxid),
        onRefused: (zxid, error) => this.#replica.onRefused(zxid, error),
        onStepEnd: () => this.#replica.onLogProgress(),
        onFatal,
      },
      member: isMirror ? undefined : {
        announceWork: (ms) => member().announceWork(ms),
        onClientRefused: (seenZxid) => member().onClientRefused(seenZxid),
        yieldLeadership: () => member().yieldLeadership(),
        askForLeadership: () => member().askForLeadership(),
      },
      ensembleStatus: () => ({ ...this.#replica.status, failedLookups: this.#names?.failed }),
      onTurnEnd: () => this.#replica.onTurnEnd(),
      onFatal,
    });
    this.admin = makeAdminOptions(core);
    // A mirror takes a random negative id: no member has one, and two mirrors hardly ever get the same.
    const self = isMirror ? -1 - randomBelow(world.random, mirrorIdsMax) : config.serverId!;
    const parts = { self, core, ensemble, onServing: this.#serving.resolve, onFatal };
    this.#replica = isMirror ? new Mirror(parts) : new Member(parts);
    const { names } = world.network;
    this.#names = names && new MemberNames(names, () => this.#replica.members.hosts, world);
    this.#replica.load();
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

  /** Opens the ports and looks for a leader. @throws {ListenError} */
  async listen(): Promise<void> {
    this.#names?.start();
    await this.#replica.ports?.listen();
    await this.#core.ports.listen(this.#core.config.client);
    this.#core.startPeriodicTasks(this.#replica.periodicTasks);
    this.#replica.start();
  }

  stop(): Promise<void> {
    this.#names?.stop();
    return this.#stopped ??= new Promise((resolve) =>
      this.#replica.finishWrites(() => {
        this.#replica.stop("the server is stopping");
        this.#core.closePorts();
        const end = this.#endStop = () => {
          if (this.#endStop === null) return;
          this.#endStop = null;
          this.#core.stop(resolve);
        };
        this.#core.database.whenFilesIdle(end);
      })
    );
  }

  #onFatal(error: Error): void {
    this.#core.closePorts();
    this.#replica.stop("the server has failed");
    this.#failed.resolve(error);
    if (this.#endStop !== null) this.#core.world.clock.endOfTurn(this.#endStop);
  }

  checkInvariants(): void {
    this.#replica.checkInvariants();
  }
}
