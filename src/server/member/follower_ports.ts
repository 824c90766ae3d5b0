/**
 * A leader probes the quorum ports of its followers. Nobody else uses such a port, so a firewall in front of
 * it would show only at the next election. It also shows why an earlier leader has lost its followers.
 *
 * A failure is only reported, as the fault may be on the leader's side. A success shows a follower that was
 * unreachable that its port works again.
 */
import { getSicknessRemedy } from "../../admin/sickness_text.ts";
import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/log.ts";
import type { Network } from "../../base/network.ts";
import { timeouts } from "../../base/timeouts.ts";
import type { EnsembleMember } from "../../quorum/membership.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import type { Follower } from "../../replication/leader/leader_followers.ts";
import { findOpenAddress, formatQuorumAddresses, listQuorumAddresses } from "./port_probes.ts";

export interface FollowerPortsOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  /** `network` dials without TLS and logins; `peerNetwork` dials with them. */
  readonly network: Pick<Network, "dial">;
  readonly peerNetwork: Pick<Network, "dial">;
  readonly logger: Logger;
  find(server: ServerId): EnsembleMember | undefined;
  /** @returns The followers that could become leader; empty unless this server is the leader. */
  followers(): readonly Pick<Follower, "id" | "sinceMs" | "heardMs">[];
}

interface Port {
  /** Distinguishes one connection of the follower from the next. */
  readonly sinceMs: number;
  /** When the next probe is due; Infinity during a probe. */
  dueMs: number;
  /** The result of the last probe. */
  isOpen?: boolean;
  /** The port's addresses, if none of them accepted a connection. */
  blocked?: string;
}

export class FollowerPorts {
  readonly #options: FollowerPortsOptions;
  /** Has at most one entry for each server that has been a voter. */
  readonly #ports = new Map<ServerId, Port>();

  constructor(options: FollowerPortsOptions) {
    this.#options = options;
  }

  /** The followers' quorum addresses that do not accept connections, by server id. */
  get blocked(): ReadonlyMap<ServerId, string> {
    return new Map(
      this.#options.followers().flatMap(({ id, sinceMs }) => {
        const port = this.#ports.get(id);
        return port?.sinceMs === sinceMs && port.blocked !== undefined ? [[id, port.blocked]] : [];
      }),
    );
  }

  /** Begins the probes that are due. */
  check(nowMs: number): void {
    for (const { id, sinceMs } of this.#options.followers()) {
      let port = this.#ports.get(id);
      if (port?.sinceMs !== sinceMs) this.#ports.set(id, port = { sinceMs, dueMs: nowMs });
      if (port.dueMs <= nowMs) void this.#probe(id, port, nowMs);
    }
  }

  async #probe(server: ServerId, port: Port, beganMs: number): Promise<void> {
    const { clock, network, peerNetwork, logger, find, followers } = this.#options;
    port.dueMs = Infinity;
    const member = find(server);
    // Try twice, so that one lost packet or a pause of this process is not mistaken for a firewall.
    const attempt = () =>
      findOpenAddress(network, listQuorumAddresses(member), timeouts.report.followerDialMs);
    const isOpen = (await attempt() ?? await attempt()) !== null;
    port.dueMs = beganMs + (isOpen ? timeouts.report.openPortMs : timeouts.report.blockedPortMs);
    // Connect again with TLS and login: the follower notices a connection only after both succeed.
    if (isOpen && !port.isOpen && peerNetwork !== network) {
      void findOpenAddress(peerNetwork, listQuorumAddresses(member), timeouts.handOver.probeMs);
    }
    port.isOpen = isOpen;
    // If the follower was silent during the last attempt, its whole network may be down, not just the port.
    const isHeard = followers().some(({ id, sinceMs, heardMs }) =>
      id === server && sinceMs === port.sinceMs &&
      clock.monotonicMs() - heardMs < timeouts.report.followerDialMs
    );
    if (isOpen ? port.blocked === undefined : port.blocked !== undefined || !isHeard) return;
    const address = formatQuorumAddresses(member);
    port.blocked = isOpen ? undefined : address;
    if (isOpen) return logger.info("A follower's quorum port is open again", { server, address });
    const remedy = getSicknessRemedy({ cause: "port" });
    logger.warn("A follower could not lead: its quorum port is blocked", { server, address, remedy });
  }
}
