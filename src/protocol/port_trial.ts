/**
 * The first bytes by which Zoon's commands try whether a port lets them in, and how to know the answer. None
 * of them changes anything on a server, Zoon's or Apache's: the sender is no member, and leaves after the
 * first answer.
 */
import { JuteWriter } from "../jute/writer.ts";
import { encodeHandshake, encodeNotification } from "./notification.ts";
import { learnerProtocolVersion, PacketType, writePacket } from "./quorum_packet.ts";
import { decodeQuorumAuth, encodeQuorumAuth, QuorumAuthStatus } from "./sasl/quorum_auth_packet.ts";

/**
 * Each trial has this name in its first bytes; with TLS it is the server's name. If Zoon's server refuses a
 * trial for want of TLS or of a certificate, it neither logs nor counts that.
 */
export const trialName = "trial.zoon.invalid";

/** Above the id of every member, so that no server connects back. */
const trialId = 2 ** 52;

export interface PortTrial {
  request(): Uint8Array;
  /** True if the bytes received so far are the answer to somebody who is let in. */
  isAnswer(bytes: Uint8Array): boolean;
}

const encode = (text: string) => new TextEncoder().encode(text);
const decode = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
const handshake = () => encodeHandshake(trialId, [{ host: trialName, port: 1 }]);
const login = () => encodeQuorumAuth(QuorumAuthStatus.inProgress, new Uint8Array());
const isLoginAnswer = (bytes: Uint8Array) => decodeQuorumAuth(bytes).kind === "packet";

/** A trial for each kind of port. */
export const portTrials = {
  client: {
    request: () => encode(`srvr${trialName}`),
    isAnswer: (bytes) => /^(?:Zookeeper version|This ZooKeeper instance)/.test(decode(bytes)),
  },
  /** A server answers each vote of a non-member with its own. */
  election: {
    request() {
      const vote = { leader: trialId, zxid: 0, electionEpoch: 0, peerEpoch: 0, version: 1, configText: null };
      const out = new JuteWriter(128);
      out.buffer(encodeNotification({ state: "LOOKING", ...vote }));
      return Uint8Array.of(...handshake(), ...out.view());
    },
    isAnswer: (bytes) => bytes.length >= 32 && bytes[0] === 0 && bytes[7] <= 3,
  },
  /** Only a leader answers. Its next packets would be all of its data. */
  quorum: {
    request() {
      const info = new JuteWriter(64), out = new JuteWriter(128);
      info.longNumber(trialId);
      info.int(learnerProtocolVersion);
      info.longNumber(0);
      info.int(0x7fffffff);
      writePacket(out, PacketType.observerInfo, 0, Uint8Array.of(...info.view(), ...encode(trialName)));
      return out.view();
    },
    isAnswer: (bytes) => bytes[0] === 0 && bytes[3] === PacketType.leaderInfo,
  },
  HTTP: {
    request: () => encode(`GET /commands/ruok HTTP/1.1\r\nHost: ${trialName}\r\nConnection: close\r\n\r\n`),
    // Zoon gives the second answer if `admin.commandURL` has moved the commands.
    isAnswer: (bytes) => /"command" *: *"ruok"|There is nothing at \/commands/.test(decode(bytes)),
  },
} as const satisfies Record<string, PortTrial>;

/**
 * A server that demands a password of other servers ends the trial above. It answers the start of a login on
 * its election port.
 */
export const loginTrial: PortTrial = {
  request: () => Uint8Array.of(...handshake(), ...login()),
  isAnswer: isLoginAnswer,
};

/** True if the first bytes of a connection belong to a trial. */
export function isTrial(bytes: Uint8Array): boolean {
  return decode(bytes.subarray(0, 1024)).includes(trialName);
}
