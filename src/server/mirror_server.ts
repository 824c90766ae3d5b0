import type { AdminServiceParts } from "../admin/http/admin_service.ts";
import { randomBelow } from "../base/random.ts";
import type { EnsembleConfig, ServerConfig } from "../config/server_config.ts";
import { MembershipKeeper } from "../replication/membership_keeper.ts";
import type { DataDirs } from "../storage/data_dirs.ts";
import type { Recovered } from "../storage/database.ts";
import { adminPartsOf } from "./admin_parts.ts";
import { EnsembleServer } from "./ensemble_server.ts";
import type { ServerEnvironment } from "./environment.ts";
import { MemberNetwork } from "./member_network.ts";
import { MembershipChanges } from "./membership_changes.ts";
import { MirrorPhases } from "./mirror_phases.ts";

/** Top byte of the ids of read-only sessions here. Members usually have higher ones. */
const sessionServerId = 0;
const idsMax = 2 ** 31;

/** A server that is no member of an ensemble, and keeps a live copy of its data (`zoon mirror`). */
export class MirrorServer extends EnsembleServer {
  protected readonly phases: MirrorPhases;
  protected readonly recovered: Recovered;

  /** @throws {RecoveryError | CorruptLogError | DiskError} */
  constructor(config: ServerConfig, ensemble: EnsembleConfig, world: ServerEnvironment, dirs: DataDirs) {
    super({
      config,
      world,
      dirs,
      serverId: sessionServerId,
      ensembleStatus: () => ({
        peerState: this.phases.name,
        quorumSize: members.committed.servers.length,
        mirror: this.phases.status,
      }),
      ensembleConfig: () => undefined,
    });
    const { core } = this;
    // No member has a negative id, and two mirrors hardly ever have the same.
    const self = -1 - randomBelow(world.random, idsMax);
    const members = new MembershipKeeper({
      self,
      config: ensemble,
      zooCfg: undefined,
      disk: world.disk,
      logger: world.logger,
    });
    const changes = new MembershipChanges(core, ensemble, members, () => changes.showInTree());
    this.phases = new MirrorPhases({
      self,
      core,
      ensemble,
      members,
      changes,
      network: new MemberNetwork(world, ensemble, () => members.hosts),
      onServing: (mode) => this.onServing(mode),
      onFatal: (error) => this.onFatal(error),
    });
    this.recovered = core.load(() => changes.showInTree());
  }

  get admin(): AdminServiceParts {
    return adminPartsOf(this.core, () => undefined);
  }
}
