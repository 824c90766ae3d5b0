/**
 * Finds out whether voters that are silent in the election still run: then another of their ports takes a
 * connection. Advice to go on without them would give up data, when only a firewall is in the way.
 */
import type { Clock } from "../../base/clock.ts";
import { formatHostAndPort, isLoopback } from "../../base/host.ts";
import { ignoringEvents, type Network } from "../../base/network.ts";
import { timeouts } from "../../base/timeouts.ts";
import { type EnsembleMember, isWildcard } from "../../quorum/membership.ts";
import type { ServerId } from "../../quorum/quorum.ts";

export interface PortProbesOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  /** Dials without TLS and logins, because a wrong certificate or password may itself be the fault. */
  readonly network: Pick<Network, "dial">;
  readonly self: ServerId;
  find(server: ServerId): EnsembleMember | undefined;
  /** This server's client port. A member whose line names no client port probably uses the same number. */
  readonly clientPort: number | undefined;
  /** Called when a probe has finished. */
  onProbed(): void;
}

interface Probe {
  beganMs: number;
  /** An address that accepted a connection; null for none; undefined before the first probe ends. */
  address?: string | null;
}

export class PortProbes {
  readonly #options: PortProbesOptions;
  /** Has at most one entry for each member. */
  readonly #probes = new Map<ServerId, Probe>();

  constructor(options: PortProbesOptions) {
    this.#options = options;
  }

  /** Begins a probe if one is due. @returns The result of the last probe: see {@link Probe.address}. */
  pollAddress(server: ServerId): string | null | undefined {
    const nowMs = this.#options.clock.monotonicMs();
    const probe = this.#probes.get(server) ?? { beganMs: -Infinity };
    this.#probes.set(server, probe);
    if (nowMs - probe.beganMs >= timeouts.report.silentVoterMs) {
      probe.beganMs = nowMs;
      void this.#probe(server).then((address) => {
        probe.address = address;
        this.#options.onProbed();
      });
    }
    return probe.address;
  }

  /** True while the first probe of any server is still running. */
  get isFirstProbeRunning(): boolean {
    return [...this.#probes.values()].some(({ address }) => address === undefined);
  }

  forget(): void {
    this.#probes.clear();
  }

  #probe(server: ServerId): Promise<string | null> {
    const { network, self, find, clientPort } = this.#options;
    const { addresses = [], client, secureClient } = find(server) ?? {};
    const ports = addresses.filter(({ host }) => !isWildcard(host)).flatMap(({ host, quorumPort }) => {
      // Do not guess the client port of a member on this machine: the guess would be this server's own port.
      const isHere = isLoopback(host) || find(self)?.addresses.some((own) => own.host === host);
      const port = (client ?? secureClient)?.port ?? (isHere ? undefined : clientPort);
      return [{ host, port: quorumPort }, ...port ? [{ host, port }] : []];
    });
    return findOpenAddress(network, ports, timeouts.report.voterDialMs);
  }
}

export function listQuorumAddresses(member: EnsembleMember | undefined): { host: string; port: number }[] {
  return (member?.addresses ?? []).map(({ host, quorumPort }) => ({ host, port: quorumPort }));
}

export function formatQuorumAddresses(member: EnsembleMember | undefined): string {
  return listQuorumAddresses(member).map(({ host, port }) => formatHostAndPort(host, port)).join(" or ");
}

/**
 * Connects, sends nothing, and closes. It does not reset the connection: with TLS the other server would log
 * that as a failed handshake.
 *
 * @returns The first address that takes the connection; null for none.
 */
export function findOpenAddress(
  network: Pick<Network, "dial">,
  addresses: readonly { readonly host: string; readonly port: number }[],
  timeoutMs: number,
): Promise<string | null> {
  const dials = addresses.map(({ host, port }) =>
    network.dial(host, port, timeoutMs, () => ignoringEvents).then((socket) => {
      socket.end();
      return formatHostAndPort(host, port);
    })
  );
  return Promise.any(dials).catch(() => null);
}
