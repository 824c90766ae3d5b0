import type { EnsembleConfig } from "../../config/server_config.ts";
import {
  type ClientAddress,
  findPlaintextMembers,
  formatPlaintextPortWarning,
} from "../../quorum/membership.ts";
import type { ElectionPort } from "../../replication/election/election_port.ts";
import type { MembershipTracker } from "../../replication/membership_tracker.ts";
import type { QuorumPort } from "../../replication/leader/quorum_port.ts";
import type { ServerCore } from "../server_core.ts";

export interface MemberPortsOptions {
  readonly core: ServerCore;
  readonly ensemble: EnsembleConfig;
  readonly members: MembershipTracker;
  readonly election: ElectionPort;
  readonly quorum: QuorumPort;
}

/** The three ports of a member. A reconfiguration can move them while the server runs. */
export class MemberPorts {
  readonly #options: MemberPortsOptions;
  /** The client address in the last membership that had one. */
  #client: ClientAddress | undefined;
  #isClosed = false;

  constructor(options: MemberPortsOptions) {
    this.#options = options;
    this.#client = options.members.ownLast?.client;
  }

  /** Opens the election port and the quorum port. @throws {ListenError} */
  async listen(): Promise<void> {
    const { ensemble, members, election, quorum } = this.#options;
    const own = members.ownLast;
    if (own === undefined || this.#isClosed) return;
    const all = ensemble.listenOnAllAddresses || members.listensOnAllAddresses;
    const hosts = own.addresses.map((address) => ({ ...address, host: all ? "" : address.host }));
    await election.listen(hosts.map(({ host, electionPort }) => ({ host, port: electionPort })));
    await quorum.listen(hosts.map(({ host, quorumPort }) => ({ host, port: quorumPort })));
  }

  /**
   * Opens the ports of a changed membership. The client port moves only if the membership has a new address
   * for it.
   */
  onMembershipChanged(): void {
    const { logger } = this.#options.core.world;
    const report = (error: Error) =>
      logger.error("A port of the new membership cannot be opened", { error: error.message });
    // Clients follow the new membership, even if a port for the other servers is taken.
    void this.listen().catch(report).then(() => this.#moveClientPort()).catch(report);
  }

  close(): void {
    this.#isClosed = true;
    this.#options.election.close();
    this.#options.quorum.close();
  }

  async #moveClientPort(): Promise<void> {
    const { core, members } = this.#options;
    if (this.#isClosed) return;
    const { logger } = core.world;
    const secure = core.config.tls?.port;
    const { client, secureClient } = members.own ?? {};
    for (const member of secure === undefined ? [] : findPlaintextMembers(members.committed)) {
      logger.warn("A port is open to everybody", { reason: formatPlaintextPortWarning(member) });
    }
    if (secureClient !== undefined && secureClient.port !== secure?.port) {
      logger.warn("The new TLS port will be opened after a restart", { port: secureClient.port });
    }
    // A `server.N` line without a client port leaves the client ports as they are.
    if (client === undefined && secureClient === undefined) return;
    const before = this.#client;
    this.#client = client;
    if (client?.host === before?.host && client?.port === before?.port) return;
    await core.ports.listen(client);
    if (client === undefined) logger.info("Closed the plaintext client port", { port: before!.port });
    else logger.info("The client port has moved", { address: client.host, port: client.port });
  }
}
