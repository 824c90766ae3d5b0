import type { LogFields, Logger } from "../../../src/base/log.ts";
import { seededRandom } from "../../../src/base/random.ts";
import type { QuorumSaslConfig } from "../../../src/config/quorum_sasl.ts";
import { systemHasher } from "../../../src/io/system_hasher.ts";
import { type ElectionAddress, encodeHandshake } from "../../../src/protocol/notification.ts";
import type { ServerId } from "../../../src/quorum/quorum.ts";
import { ElectionPort } from "../../../src/replication/election/election_port.ts";
import { PeerLogins } from "../../../src/replication/peer_logins.ts";
import type { World } from "../memory/world.ts";

/** Where server N listens. */
export const portOf = (sid: ServerId) => 3000 + sid;
export const bytes = (text: string) => new TextEncoder().encode(text);
export const text = (data: Uint8Array) => new TextDecoder().decode(data);

/** An election port that records its events and log lines. */
export class Station {
  readonly port: ElectionPort;
  /** "up 1", "down 1", "1: message". */
  events: string[] = [];
  /** Warnings; and debug lines, which begin with a "-". */
  readonly lines: string[] = [];
  readonly addresses = new Map<ServerId, { host: string; electionPort: number }[]>();

  constructor(
    world: World,
    self: ServerId,
    options: { bindAttempts?: number; sasl?: QuorumSaslConfig } = {},
  ) {
    for (let sid = 1; sid <= 5; sid++) {
      this.addresses.set(sid, [{ host: `host${sid}`, electionPort: portOf(sid) }]);
    }
    const say = (mark: string) => (message: string, fields: LogFields = {}) => {
      this.lines.push(`${mark}${message} ${fields.server ?? ""}`.trim());
    };
    const log: Logger = { debug: say("-"), info: say(""), warn: say(""), error: say("") };
    this.port = new ElectionPort(
      {
        network: world.network,
        clock: world.clock,
        log,
        logins: options.sasl && new PeerLogins(
          { ...world, log, hasher: systemHasher, random: seededRandom(self) },
          { sasl: options.sasl, limitMs: 10_000, memberHosts: () => [] },
        ),
      },
      {
        self,
        connectMs: 5000,
        handshakeMs: 10_000,
        bindAttempts: options.bindAttempts ?? 3,
        addressesOf: (sid) => this.addresses.get(sid) ?? [],
      },
      {
        onMessage: (from, message) => this.events.push(`${from}: ${text(message)}`),
        onLinkUp: (sid) => this.events.push(`up ${sid}`),
        onLinkDown: (sid) => this.events.push(`down ${sid}`),
      },
    );
  }

  /** What happened since the last call. */
  seen(): string[] {
    const { events } = this;
    this.events = [];
    return events;
  }

  warnings(): string[] {
    return this.lines.filter((line) => !line.startsWith("-"));
  }
}

/** @returns The station of server `self`, listening on its port. */
export async function openStation(world: World, self: ServerId, sasl?: QuorumSaslConfig): Promise<Station> {
  const station = new Station(world, self, { sasl });
  await station.port.listen([{ host: `host${self}`, port: portOf(self) }]);
  return station;
}

/** The first bytes that server `sid` sends on a connection that it has dialled. */
export function handshake(
  sid: ServerId,
  address: ElectionAddress = { host: `host${sid}`, port: portOf(sid) },
): Uint8Array {
  return encodeHandshake(sid, [address]);
}

/** A length field and a body. The length may be wrong on purpose. */
export function frame(length: number, body = new Uint8Array(0)): Uint8Array {
  const framed = new Uint8Array(4 + body.length);
  new DataView(framed.buffer).setInt32(0, length);
  framed.set(body, 4);
  return framed;
}
