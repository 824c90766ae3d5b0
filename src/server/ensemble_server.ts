import type { ServerMode } from "../admin/status_view.ts";
import type { AdminServiceParts } from "../admin/http/admin_service.ts";
import type { DiskError } from "../base/disk.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { DatabaseUser, Recovered } from "../storage/database.ts";
import type { RunningServer } from "./environment.ts";
import { ServerCore, type ServerCoreOptions } from "./server_core.ts";

/** Looks for a leader, and leads or follows. */
interface Phases {
  start(): void;
  stop(reason: string): void;
  /** The log has new durable txns. */
  onLogProgress(): void;
  onRefused(firstZxid: Zxid, error: DiskError): void;
  /** The data differ from those of the leader. */
  replaceData(): boolean;
}

/** What a member of an ensemble and a mirror of one have in common: how they start, serve and end. */
export abstract class EnsembleServer implements RunningServer, DatabaseUser {
  abstract readonly admin: AdminServiceParts;
  protected readonly core: ServerCore;
  protected abstract readonly phases: Phases;
  protected abstract readonly recovered: Recovered;
  readonly #serving = Promise.withResolvers<ServerMode>();
  readonly #failed = Promise.withResolvers<Error>();
  #stopped: Promise<void> | null = null;

  constructor(options: Omit<ServerCoreOptions, "databaseUser" | "onDigestMismatch" | "onFatal">) {
    this.core = new ServerCore({
      ...options,
      databaseUser: () => this,
      onDigestMismatch: () => this.phases.replaceData(),
      onFatal: (error) => this.onFatal(error),
    });
  }

  get serving(): Promise<ServerMode> {
    return this.#serving.promise;
  }

  get failed(): Promise<Error> {
    return this.#failed.promise;
  }

  get zxid(): Zxid {
    return this.recovered.lastZxid;
  }

  get mode(): ServerMode | "looking" {
    return this.core.hub.role?.mode ?? "looking";
  }

  get address(): string | undefined {
    return this.core.address;
  }

  get port(): number | undefined {
    return this.core.port;
  }

  /** Opens the ports and looks for a leader. @throws {ListenError} The server is stopped then. */
  async listen(): Promise<void> {
    try {
      await this.listenForServers();
      await this.core.listen(this.core.config.client);
    } catch (error) {
      await this.stop();
      throw error;
    }
    this.core.startHousekeeping(this.recovered);
    this.phases.start();
  }

  stop(): Promise<void> {
    return this.#stopped ??= new Promise((resolve) =>
      this.finishWrites(() => {
        this.closeForServers();
        this.phases.stop("the server stops");
        this.core.stop();
        resolve();
      })
    );
  }

  /** Calls `done` when the server may stop. */
  protected finishWrites(done: () => void): void {
    done();
  }

  /** Opens the ports for other servers, if there are any. */
  protected async listenForServers(): Promise<void> {}

  protected closeForServers(): void {}

  /** Clients are served from now on. */
  protected onServing(mode: ServerMode): void {
    this.#serving.resolve(mode);
  }

  // DatabaseUser: what became of appended txns.

  onDurable(lastZxid: Zxid): void {
    this.core.hub.onDurable(lastZxid);
    this.phases.onLogProgress();
  }

  onRefused(firstZxid: Zxid, error: DiskError): void {
    this.phases.onRefused(firstZxid, error);
  }

  onFatal(error: Error): void {
    this.closeForServers();
    this.core.closePorts();
    this.phases.stop("the server fails");
    this.#failed.resolve(error);
  }
}
