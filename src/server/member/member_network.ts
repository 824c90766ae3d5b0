import type { Network } from "../../base/network.ts";
import type { EnsembleConfig } from "../../config/server_config.ts";
import { PeerLogins } from "../../replication/peer_logins.ts";
import type { ServingEnvironment } from "../environment.ts";

/** The network between the servers of an ensemble, with TLS and SASL logins if they are configured. */
export class MemberNetwork {
  /** The network for the election port, which sends its own handshake before the login. */
  readonly withoutLogins: Network;
  /** Undefined if servers do not log in to each other. */
  readonly logins: PeerLogins | undefined;
  readonly #hasTls: boolean;

  /** @throws {GssError} If Kerberos logins are configured, but their key cannot be read. */
  constructor(world: ServingEnvironment, ensemble: EnsembleConfig, memberHosts: () => readonly string[]) {
    const network = this.withoutLogins = world.peerNetwork?.(memberHosts) ?? world.network;
    this.#hasTls = world.peerNetwork !== undefined;
    this.logins = ensemble.sasl &&
      new PeerLogins(
        { ...world, network, log: world.logger },
        { sasl: ensemble.sasl, limitMs: ensemble.electionHandshakeMs, memberHosts },
      );
  }

  /** The network for the quorum port. It hands over a connection only after the login has succeeded. */
  get withLogins(): Network {
    return this.logins ?? this.withoutLogins;
  }

  /** Refused connections of other servers since the start, by cause. Undefined without TLS and logins. */
  get refused(): ReadonlyMap<string, number> | undefined {
    const handshakes = this.#hasTls ? this.withoutLogins.handshakes : undefined;
    if (handshakes === undefined && this.logins === undefined) return undefined;
    return new Map([
      ["tls", handshakes?.failed ?? 0],
      ["tls_limit", handshakes?.exceeded ?? 0],
      ["login", this.logins?.refusedCount ?? 0],
    ]);
  }
}
