import { Deque } from "../../base/deque.ts";
import type { LeaderProtocol } from "../../consensus/leader_protocol.ts";
import type { LearnerProgress } from "../../consensus/learner_progress.ts";
import { LearnerFeature } from "../../protocol/peer_features.ts";
import { isProbe } from "../../protocol/port_probe.ts";
import {
  decodeLearnerInfo,
  isLearnerInfo,
  packetName,
  PacketType,
  type QuorumPacket,
} from "../../protocol/quorum_packet.ts";
import type { SessionId } from "../../protocol/session_id.ts";
import { counterOf, epochOf, type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import type { LearnerId } from "../../session/session_owner.ts";
import { onActiveSessions } from "../learner/learner_sessions.ts";
import type { QuorumLink, QuorumLinkEffects } from "../quorum_link.ts";
import type { LeaderPeer } from "./leader_peer.ts";
import type { LeaderPeerOptions } from "./leader_peer_options.ts";

/**
 * The leader's end of a learner's connection: decodes the learner's packets, and closes the connection if a
 * packet is not allowed in the current phase.
 */
export class LearnerLink implements QuorumLinkEffects {
  readonly link: QuorumLink;
  readonly progress: LearnerProgress;
  /** The learner's unanswered REVALIDATE packets, oldest first. Used only for Apache's learners. */
  readonly revalidations = new Deque<{ readonly id: SessionId; isValid: boolean | null }>();
  /** Bits of `LearnerFeature`. */
  features = 0;
  /**
   * The newest committed txn when the learner synchronized. The ack of NEWLEADER covers all txns up to this
   * one.
   */
  syncedUpTo: Zxid = -1;
  /** When the learner was sent UPTODATE, in monotonic ms. */
  upToDateMs = Infinity;
  /**
   * The highest zxid acked in the current socket read; -1 for none. An ack covers all earlier proposals, so
   * only the highest one is processed.
   */
  #ackedUpTo: Zxid = -1;
  readonly #options: LeaderPeerOptions;
  readonly #leader: LeaderPeer;
  readonly #protocol: LeaderProtocol;

  constructor(
    options: LeaderPeerOptions,
    leader: LeaderPeer,
    protocol: LeaderProtocol,
    link: QuorumLink,
    progress: LearnerProgress,
  ) {
    this.#options = options;
    this.#leader = leader;
    this.#protocol = protocol;
    this.link = link;
    this.progress = progress;
  }

  /**
   * The owner recorded for the sessions of the learner's clients. It is the server id, if the learner has
   * one, and not this link: the learner may reconnect and still hold its clients.
   */
  get sessionOwner(): LearnerId {
    return this.progress.serverId >= 0 ? this.progress.serverId : this;
  }

  /** True if the learner is up to date and has this bit of `LearnerFeature`. */
  has(feature: number): boolean {
    return this.progress.phase === "broadcast" && (this.features & feature) !== 0;
  }

  onPacket(packet: QuorumPacket): void {
    if (this.#leader.hasEnded) return;
    this.#protocol.onHeard(this.progress, this.#options.hub.turn.nowMs);
    try {
      if (this.progress.phase === "hello") this.#onFirstPacket(packet);
      else this.#onPacketAfterInfo(packet);
    } catch (error) {
      this.#leader.onThrown(error);
    }
  }

  onInputEnd(): void {
    const zxid = this.#ackedUpTo;
    if (zxid < 0 || this.#leader.hasEnded) return;
    this.#ackedUpTo = -1;
    this.progress.onAck(zxid, this.#options.hub.turn.nowMs);
    this.#leader.role!.onLearnerAck(this.progress.serverId, zxid);
    this.#leader.broadcast.checkBacklog();
  }

  onPartOfPacket(): void {
    if (this.progress.phase !== "broadcast") return;
    const { nowMs } = this.#options.hub.turn;
    this.#protocol.onHeard(this.progress, nowMs);
    this.progress.onProgress(nowMs);
  }

  onLinkClosed(reason: string): void {
    this.#leader.onLinkClosed(this, reason);
  }

  #onFirstPacket(packet: QuorumPacket): void {
    const { link } = this;
    if (!isLearnerInfo(packet)) {
      return link.close(`its first packet is ${packetName(packet.type)}, not FOLLOWERINFO or OBSERVERINFO`);
    }
    const isObserver = packet.type === PacketType.observerInfo;
    const { serverId, configVersion, fieldBytesMax, features = 0 } = decodeLearnerInfo(packet);
    // A port probe sends its name in the field where a learner sends its features.
    this.features = isProbe(packet.bytes.subarray(packet.dataStart, packet.dataEnd)) ? 0 : features;
    link.peer = serverId;
    // From 3.5 on, the version of the configuration follows the id and the version of the protocol.
    link.isApache34 = packet.dataLength === 12;
    if (fieldBytesMax !== undefined) link.peerFieldBytesMax = fieldBytesMax;
    const acceptedEpoch = Math.max(0, epochOf(packet.zxid));
    const isApache = fieldBytesMax === undefined;
    const takesLeaderAcks = (this.features & LearnerFeature.leaderAcks) !== 0;
    const info = { serverId, isObserver, isApache, takesLeaderAcks, acceptedEpoch, configVersion };
    this.#leader.onLearnerInfo(this, info);
  }

  #onPacketAfterInfo(packet: QuorumPacket): void {
    const { progress, link } = this;
    switch (packet.type) {
      case PacketType.ackEpoch: {
        const { zxid } = packet;
        const data = packet.data();
        const epoch = data.int();
        const durableZxid = data.remaining >= 8 ? data.longNumber() : null;
        this.#options.trace?.({ kind: "ackEpoch", peer: progress.serverId, zxid, epoch });
        this.#protocol.onAckEpoch(progress, zxid, epoch, this.#options.hub.turn.nowMs, durableZxid);
        return this.#leader.countQueuedAcks();
      }
      case PacketType.ack:
        return this.#onAck(packet.zxid);
    }
    if (progress.phase !== "broadcast") {
      return link.close(`it sent ${packetName(packet.type)} before it was up to date`);
    }
    switch (packet.type) {
      case PacketType.ping:
        onActiveSessions(packet, this.#options.hub);
        return this.#protocol.onPong(progress);
      case PacketType.heartbeat:
        progress.heartbeatTimeoutMs = packet.zxid > 0 ? packet.zxid : Infinity;
        return;
      case PacketType.sick:
        progress.isSick = packet.zxid === 1;
        return;
      case PacketType.handOver:
        return this.#options.host.onLeadershipAsked?.(progress.serverId);
      case PacketType.renew:
        return this.#leader.requests.onRenew(this, packet);
      case PacketType.revalidate:
        return this.#leader.requests.onRevalidate(this, packet, this.#leader.role!);
      case PacketType.request:
        return this.#leader.requests.onRequest(this, packet, this.#leader.role!);
      default:
        link.close(`it sent ${packetName(packet.type)}, which no learner sends`);
    }
  }

  #onAck(zxid: Zxid): void {
    const { progress, link } = this;
    if (progress.phase === "syncing") {
      return this.#protocol.onNewLeaderAck(progress, zxid, this.#options.hub.turn.nowMs);
    }
    if (progress.phase !== "broadcast") {
      return link.close(`it acked 0x${zxidToHex(zxid)} before it was up to date`);
    }
    if (zxid > this.#leader.role!.lastSent) {
      return link.close(`it acked 0x${zxidToHex(zxid)}, which was never proposed`);
    }
    // This is the ack of UPTODATE, or of a part of a large proposal.
    if (counterOf(zxid) === 0) return progress.onProgress(this.#options.hub.turn.nowMs);
    if (!progress.isObserver) this.#ackedUpTo = Math.max(this.#ackedUpTo, zxid);
  }
}
