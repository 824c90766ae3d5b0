/**
 * The first bytes by which Zoon's commands test whether a port lets them in, and how to know the answer. None
 * of them changes anything on a server, Zoon's or Apache's: the sender is a non-member, and leaves after the
 * first answer.
 */
import { JuteWriter } from "../jute/writer.ts";
import { encodeHandshake, encodeNotification } from "./notification.ts";
import { learnerProtocolVersion, PacketType, writePacket } from "./quorum_packet.ts";
import { decodeQuorumAuth, encodeQuorumAuth, QuorumAuthStatus } from "./sasl/quorum_auth_packet.ts";

/**
 * Each probe has this name in its first bytes; with TLS it is the server's name. If Zoon's server refuses a
 * probe for want of TLS or of a certificate, it neither logs nor counts that.
 */
export const probeName = "trial.zoon.invalid";

/** A probe's server id. It is above every member's id, so that no server connects back. */
const probeId = 2 ** 52;

export interface PortProbe {
  encodeRequest(): Uint8Array;
  /** True if the bytes received so far show that the port has accepted the probe and answered it. */
  isAnswer(bytes: Uint8Array): boolean;
}

const encode = (text: string) => new TextEncoder().encode(text);
const decode = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
const handshake = () => encodeHandshake(probeId, [{ host: probeName, port: 1 }]);
const login = () => encodeQuorumAuth(QuorumAuthStatus.inProgress, new Uint8Array());
const isLoginAnswer = (bytes: Uint8Array) => decodeQuorumAuth(bytes).kind === "packet";

/** A probe for each kind of port. */
export const portProbes = {
  client: {
    encodeRequest: () => encode(`srvr${probeName}`),
    isAnswer: (bytes) => /^(?:Zookeeper version|This ZooKeeper instance)/.test(decode(bytes)),
  },
  /** A server answers each vote from a non-member with its own vote. */
  election: {
    encodeRequest() {
      const vote = { leader: probeId, zxid: 0, electionEpoch: 0, peerEpoch: 0, version: 1, configText: null };
      const out = new JuteWriter(128);
      out.buffer(encodeNotification({ state: "LOOKING", ...vote }));
      return Uint8Array.of(...handshake(), ...out.view());
    },
    isAnswer: (bytes) => bytes.length >= 32 && bytes[0] === 0 && bytes[7] <= 3,
  },
  /** Only a leader answers. The probe stops after the first packet, before the leader sends all its data. */
  quorum: {
    encodeRequest() {
      const info = new JuteWriter(64), out = new JuteWriter(128);
      info.longNumber(probeId);
      info.int(learnerProtocolVersion);
      info.longNumber(0);
      info.int(0x7fffffff);
      writePacket(out, PacketType.observerInfo, 0, Uint8Array.of(...info.view(), ...encode(probeName)));
      return out.view();
    },
    isAnswer: (bytes) => bytes[0] === 0 && bytes[3] === PacketType.leaderInfo,
  },
  HTTP: {
    encodeRequest: () =>
      encode(`GET /commands/ruok HTTP/1.1\r\nHost: ${probeName}\r\nConnection: close\r\n\r\n`),
    // The second pattern is Zoon's reply if `admin.commandURL` has moved the commands to another path.
    isAnswer: (bytes) => /"command" *: *"ruok"|There is nothing at \/commands/.test(decode(bytes)),
  },
} as const satisfies Record<string, PortProbe>;

/**
 * A server that demands a password of other servers ends the probe above. It answers the start of a login on
 * its election port.
 */
export const loginProbe: PortProbe = {
  encodeRequest: () => Uint8Array.of(...handshake(), ...login()),
  isAnswer: isLoginAnswer,
};

/** True if the first bytes of a connection belong to a probe. */
export function isProbe(bytes: Uint8Array): boolean {
  return decode(bytes.subarray(0, 1024)).includes(probeName);
}
