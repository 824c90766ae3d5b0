import type { AdminServiceParts } from "../admin/http/admin_service.ts";
import type { EnsembleConfigStatus, EnsembleStatus } from "../admin/status_view.ts";
import type { EnsembleConfig, ServerConfig } from "../config/server_config.ts";
import { membershipText } from "../quorum/membership.ts";
import { MembershipKeeper } from "../replication/membership_keeper.ts";
import type { DataDirs } from "../storage/data_dirs.ts";
import type { Recovered } from "../storage/database.ts";
import { adminPartsOf } from "./admin_parts.ts";
import { EnsembleServer } from "./ensemble_server.ts";
import type { ServerEnvironment } from "./environment.ts";
import { MemberNetwork } from "./member_network.ts";
import { MemberPhases } from "./member_phases.ts";
import { MemberPorts } from "./member_ports.ts";
import { MembershipChanges } from "./membership_changes.ts";

/**
 * One server of an ensemble (QuorumPeer): what it is made of, its start and its end. {@link MemberPhases} elects, leads and
 * follows.
 */
export class EnsembleMember extends EnsembleServer {
  protected readonly phases: MemberPhases;
  protected readonly recovered: Recovered;
  readonly #ensemble: EnsembleConfig;
  readonly #members: MembershipKeeper;
  readonly #changes: MembershipChanges;
  readonly #network: MemberNetwork;
  readonly #ports: MemberPorts;

  /** @throws {RecoveryError | CorruptLogError | DiskError} */
  constructor(config: ServerConfig, ensemble: EnsembleConfig, world: ServerEnvironment, dirs: DataDirs) {
    const self = config.serverId!;
    super({
      config,
      world,
      dirs,
      serverId: self,
      ensembleStatus: () => this.#status(),
      ensembleConfig: () => this.#configStatus(),
      leadership: {
        yieldLeadership: () => this.phases.handOver.begin(undefined, "an operator asks for it (ydld)"),
        askForLeadership: () => this.phases.askForLeadership(),
      },
    });
    const { core } = this;
    this.#ensemble = ensemble;
    const members = this.#members = new MembershipKeeper({
      self,
      config: ensemble,
      zooCfg: config.configFile === undefined ? undefined : world.absolutePath(config.configFile),
      disk: world.disk,
      logger: world.logger,
    });
    const changes = this.#changes = new MembershipChanges(
      core,
      ensemble,
      members,
      () => this.#onMembershipChanged(),
    );
    const network = this.#network = new MemberNetwork(world, ensemble, () => members.hosts);
    const phases = this.phases = new MemberPhases({
      self,
      core,
      ensemble,
      members,
      changes,
      network,
      onServing: (mode) => this.onServing(mode),
      onFatal: (error) => this.onFatal(error),
    });
    this.#ports = new MemberPorts({
      core,
      ensemble,
      members,
      election: phases.electionPort,
      quorum: phases.quorumPort,
    });
    // The first snapshot contains /zookeeper/config: Apache's servers show what their snapshot has.
    this.recovered = core.load(() => changes.showInTree());
    changes.takeFromTree(self);
    changes.showInTree();
    phases.onMembershipChanged();
  }

  get admin(): AdminServiceParts {
    return adminPartsOf(this.core, () => ({
      membership: this.#members.committed,
      leader: this.phases.electedLeader,
    }));
  }

  protected override async listenForServers(): Promise<void> {
    // If zoo.cfg names a dynamic file, it was copied before a reconfiguration rewrote it.
    if (this.#members.isChangeable && this.#ensemble.dynamicFile === undefined) this.#members.backUp();
    await this.#ports.listenForServers();
  }

  protected override finishWrites(done: () => void): void {
    this.phases.handOver.finishWrites(done);
  }

  protected override closeForServers(): void {
    this.#ports.close();
  }

  #onMembershipChanged(): void {
    const { committed } = this.#members;
    this.core.world.trace?.({ kind: "config", version: committed.version, text: membershipText(committed) });
    this.phases.onMembershipChanged();
    this.#changes.showInTree();
    this.#ports.onMembershipChanged();
  }

  #status(): EnsembleStatus {
    return {
      peerState: this.phases.name,
      quorumSize: this.#members.committed.servers.length,
      leader: this.phases.leader?.status,
      refusedPeers: this.#network.refused,
      healed: this.phases.healed,
      waiting: this.phases.waiting,
    };
  }

  #configStatus(): EnsembleConfigStatus {
    const { own, committed } = this.#members;
    return {
      initLimitTicks: this.#ensemble.initLimitTicks,
      syncLimitTicks: this.#ensemble.syncLimitTicks,
      electionPort: own?.addresses[0].electionPort ?? -1,
      quorumPort: own?.addresses[0].quorumPort ?? -1,
      observer: own?.observer === true,
      membership: membershipText(committed),
    };
  }
}
