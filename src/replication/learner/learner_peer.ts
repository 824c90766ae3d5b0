import { assert } from "../../base/assert.ts";
import { DiskError } from "../../base/disk.ts";
import type { Socket } from "../../base/network.ts";
import { timeouts } from "../../base/timeouts.ts";
import type { DataSummary } from "../../protocol/data_summary.ts";
import { leaderHasFeature, LearnerFeature } from "../../protocol/peer_features.ts";
import {
  decodeLeaderInfo,
  learnerProtocolVersion,
  PacketType,
  type QuorumPacket,
  writeLearnerInfo,
} from "../../protocol/quorum_packet.ts";
import { makeZxid, type Zxid } from "../../protocol/zxid.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import type { HoldOrReason } from "../../serving/held_connections.ts";
import { CorruptLogError, RecoveryError } from "../../storage/errors.ts";
import type { LoggedEntry } from "../../consensus/committed_log.ts";
import { noTimeout } from "../../consensus/heartbeat.ts";
import {
  LearnerProtocol,
  type LearnerProtocolEffects,
  type LeaveCause,
} from "../../consensus/learner_protocol.ts";
import { QuorumLink, type QuorumLinkEffects } from "../quorum_link.ts";
import type { RequestNumbers } from "../request_numbers.ts";
import { FollowerSync, type FollowerSyncOptions } from "./follower_sync.ts";
import { LeaderConnector, type LeaderConnectorOptions } from "./leader_connector.ts";
import { LearnerRole } from "./learner_role.ts";

/** What a {@link LearnerPeer} asks of the server around it. */
export interface LearnerPeerHost {
  /** Called when the other server answers with LEADERINFO. The leader's data follows. */
  onLeaderInfo?(): void;
  /** This server is up to date: clients are served from now on. */
  onUpToDate(role: LearnerRole, epoch: number): void;
  /** This server has left its leader. It cleans up at the end of the event-loop turn. */
  onFollowingEnded(reason: string, cause?: LeaveCause): void;
  /** The timeout that this server's heartbeats carry. */
  readonly heartbeatTimeoutMs?: number;
  /** The leader has been silent for too long. {@link onFollowingEnded} follows. */
  onLeaderSilent?(leader: ServerId): void;
  /** The leader has handed its leadership over to this server or another one. */
  onHandedOver?(successor: ServerId): void;
  /** The disk failed to write an epoch, a txn, or the leader's snapshot. */
  onDiskFailed(wasSnapshot: boolean): void;
  /** @returns True if there is an election connection to `server`. */
  isLinked(server: ServerId): boolean;
  /** The data directory cannot be read: the server must stop. */
  onFatal(error: Error): void;
}

export interface FollowerMembership {
  /** The tree was replaced. No txn creates /zookeeper/config, so it has to be written again. */
  onTreeLoaded(): void;
  /** NEWLEADER brought the leader's configuration. It is in force from UPTODATE on. */
  onLeaderConfig(text: string): void;
  /**
   * Called for each proposed txn. If it has a new membership, the old and the new are both in force from now
   * on.
   */
  onProposal(entry: LoggedEntry): void;
  /** A new membership is committed, and `designatedLeader` leads from now on. */
  onActivate(zxid: Zxid, designatedLeader: ServerId, entry: LoggedEntry | null): void;
}

export interface LearnerPeerOptions extends LeaderConnectorOptions, FollowerSyncOptions {
  /**
   * Asks for a snapshot instead of the txns that are missing here, because the data of this server cannot be
   * used.
   */
  readonly wantsSnapshot: boolean;
  /** Extra `LearnerFeature` bits to announce to the leader. */
  readonly features?: number;
  /** See LearnerProtocolOptions. */
  readonly hasVouched?: boolean;
  readonly data?: DataSummary;
  readonly requestNumbers: RequestNumbers;
  readonly host: LearnerPeerHost;
  readonly membership: FollowerMembership;
}

/**
 * A follower or observer and its leader: connects, lets a {@link FollowerSync} take over the leader's state,
 * and then passes packets to its {@link LearnerRole}. The rules of the quorum protocol are in
 * {@link LearnerProtocol}.
 */
export class LearnerPeer implements QuorumLinkEffects, LearnerProtocolEffects {
  readonly #options: LearnerPeerOptions;
  readonly #protocol: LearnerProtocol;
  readonly #connector: LeaderConnector;
  readonly #sync: FollowerSync;
  /** "needs disk" means that a TRUNC or SNAP ended the role, because the disk was busy. */
  #status: "running" | "ended" | "needs disk" = "running";
  /** The connection to the leader. It does not change after LEADERINFO. */
  #link: QuorumLink | null = null;
  /** The learner's role; null until UPTODATE, and never replaced. */
  #role: LearnerRole | null = null;
  /** The timeout in the leader's last heartbeat; null before the first heartbeat. */
  #heartbeatTimeoutMs: number | null = null;
  #hasSentHeartbeat = false;
  #isToldSick = false;
  #leaderZxid: Zxid = 0;
  /** When the leader was last heard from, in monotonic ms. */
  #heardMs: number;

  constructor(options: LearnerPeerOptions) {
    this.#options = options;
    const { database, hub } = options;
    this.#heardMs = hub.turn.nowMs;
    this.#sync = new FollowerSync(options, {
      getLink: () => this.#link!,
      hasEnded: () => this.#hasEnded,
      onProgress: () => this.#markLeaderHeard(),
      onSnapshot: () => this.#protocol.onSnapshot(),
      onError: (error) => this.#onThrown(error),
    });
    this.#connector = new LeaderConnector(options, {
      isLeaderRunning: () => options.host.isLinked(options.leader),
      onConnected: (socket) => this.#onConnected(socket),
      onFailed: (reason) => this.#end(reason),
    });
    const { acceptedEpoch, currentEpoch, tree } = database;
    const protocolOptions = { ...options, acceptedEpoch, currentEpoch, lastZxid: tree.lastProcessedZxid };
    this.#protocol = new LearnerProtocol(protocolOptions, this, this.#sync);
  }

  get #hasEnded(): boolean {
    return this.#status !== "running";
  }

  /** True if another attempt is useless until the disk is idle. */
  get needsDisk(): boolean {
    return this.#status === "needs disk";
  }

  /** Null before UPTODATE. */
  get role(): LearnerRole | null {
    return this.#role;
  }

  get epoch(): number {
    return this.#protocol.epoch;
  }

  /** The connection to the leader; null before there is one. */
  get link(): QuorumLink | null {
    return this.#link;
  }

  /**
   * How long an ack of the epoch or of NEWLEADER has been waiting for the disk, in ms; 0 if no ack is
   * waiting.
   */
  get ackWaitMs(): number {
    return this.#sync.ackWaitMs;
  }

  get isUpToDate(): boolean {
    return this.#protocol.isUpToDate;
  }

  /** True if the leader has answered, and its data is arriving or being written. */
  get isReceiving(): boolean {
    const { database, clock } = this.#options;
    return this.epoch > 0 &&
      (database.isChanging || clock.monotonicMs() - this.#heardMs < timeouts.report.waitingMs);
  }

  get phaseName(): string {
    return this.#protocol.phaseName;
  }

  /** The newest zxid that the leader had proposed at its last PING. */
  get leaderZxid(): Zxid {
    return this.#leaderZxid;
  }

  /**
   * Whether clients can be held through a leader change. They cannot if the last leader wrote no move marks.
   */
  get hold(): HoldOrReason {
    if (leaderHasFeature(this.#link?.leaderInfo, "handOver")) return { heardMs: this.#heardMs };
    return { reason: "the last leader was Apache's" };
  }

  /** Number of unanswered client syncs, for `mntr`. */
  get pendingSyncs(): number {
    return this.#role?.pendingSyncs ?? 0;
  }

  /** When {@link onTimer} is due. */
  get deadlineMs(): number {
    return this.#hasEnded ? Infinity : this.#heardMs + this.#silenceMsMax;
  }

  /** Begins to connect to the leader. */
  start(): void {
    this.#sync.start();
    this.#connector.start();
  }

  /**
   * Acks the epoch and NEWLEADER without waiting for the disk. The leader must already be established,
   * because it then counts neither ack. Acks of proposals still wait for the disk, and the log writes the
   * proposals only after the epoch.
   */
  joinWithoutDisk(): void {
    if (!this.#protocol.wantsSnapshot) this.#sync.stopWaitingForDisk();
  }

  /** Leaves the leader if it has been silent for too long. */
  onTimer(nowMs: number): void {
    if (this.#options.database.isChanging) this.#heardMs = nowMs;
    if (this.#hasEnded || nowMs < this.deadlineMs) return;
    this.#options.host.onLeaderSilent?.(this.#options.leader);
    this.#end(`the leader was silent for ${this.#silenceMsMax} ms`);
  }

  /**
   * Discounts a pause of this process from the leader's silence: the leader's packets may be waiting in the
   * socket.
   */
  onPause(ms: number): void {
    this.#heardMs = Math.min(this.#heardMs + ms, this.#options.clock.monotonicMs());
  }

  /** Sends a heartbeat at once, if the leader sends heartbeats too. */
  sendHeartbeat(): void {
    if (this.#heartbeatTimeoutMs === null || this.#hasEnded || !this.isUpToDate) return;
    this.#hasSentHeartbeat = true;
    this.#link!.sendNow(PacketType.heartbeat, this.#options.host.heartbeatTimeoutMs ?? noTimeout);
  }

  /** Tells the leader when this server's sickness changes, if the leader understands SICK. */
  reportSickness(isSick: boolean): void {
    if (
      isSick === this.#isToldSick || !this.isUpToDate || !leaderHasFeature(this.#link!.leaderInfo, "leases")
    ) {
      return;
    }
    this.#isToldSick = isSick;
    this.#link!.send(PacketType.sick, Number(isSick), null);
  }

  /** Asks the leader to hand over. @returns False if the leader does not understand HANDOVER. */
  askForLeadership(): boolean {
    if (!leaderHasFeature(this.#link?.leaderInfo, "handOver")) return false;
    this.#link!.send(PacketType.handOver, this.#options.self, null);
    return true;
  }

  /** Disconnects from the leader. */
  close(reason: string): void {
    if (!this.#hasEnded) this.#status = "ended";
    this.#connector.close();
    this.#link?.close(reason);
  }

  /** Makes the tree equal to the log. See {@link LearnerRole.finish}. */
  finish(): void {
    assert(this.#hasEnded, "the rest of the log is applied only after the follower has disconnected");
    this.#sync.finish(this.#role);
  }

  onPacket(packet: QuorumPacket): void {
    if (this.#hasEnded) return;
    this.#heardMs = this.#options.hub.turn.nowMs;
    if (packet.type === PacketType.leaderInfo) {
      const link = this.#link!;
      link.leaderInfo = decodeLeaderInfo(packet);
      link.peerFieldBytesMax = link.leaderInfo?.fieldBytesMax ?? link.peerFieldBytesMax;
      this.#options.host.onLeaderInfo?.();
    }
    if (packet.type === PacketType.newLeader) this.#link!.isApache34 = this.#isOfApache34(packet);
    const changesFiles = packet.type === PacketType.trunc || packet.type === PacketType.snap ||
      (packet.type === PacketType.diff && this.#protocol.wantsSnapshot);
    if (changesFiles && this.#options.database.log.isBusy) {
      this.#end("the leader must replace this server's data, but the disk has not finished its last writes");
      this.#status = "needs disk";
      return;
    }
    try {
      this.#protocol.onPacket(packet);
    } catch (error) {
      this.#onThrown(error);
    }
  }

  /**
   * Apache sends its configuration in NEWLEADER from 3.5 on. A worker learns the leader's version from a
   * feature bit that its main process sends.
   */
  #isOfApache34(newLeader: QuorumPacket): boolean {
    const { leaderInfo } = this.#link!;
    return leaderInfo === null ? newLeader.dataLength <= 0 : leaderHasFeature(leaderInfo, "followsApache34");
  }

  onPartOfPacket(): void {
    this.#heardMs = this.#options.hub.turn.nowMs;
    this.#role?.onPartOfPacket(makeZxid(this.epoch, 0));
  }

  onLinkClosed(reason: string): void {
    const isUnanswered = !this.#hasEnded && this.epoch === 0;
    if (isUnanswered && this.#connector.retryAfterEarlyClose(reason)) this.#link = null;
    else this.#end(reason);
  }

  // LearnerProtocolEffects: the actions that the quorum protocol requests.

  sendInfo(acceptedEpoch: number): void {
    const { self, isObserver, configVersion, hub } = this.#options;
    const features = LearnerFeature.backlog | LearnerFeature.earlyMoves | LearnerFeature.leaderAcks |
      (this.#options.features ?? 0) | (hub.held.isHolding ? LearnerFeature.holdsClients : 0);
    const { fieldBytesMax } = this.#link!;
    this.#link!.write((out) =>
      writeLearnerInfo(
        out,
        isObserver ? PacketType.observerInfo : PacketType.followerInfo,
        makeZxid(acceptedEpoch, 0),
        { serverId: self, protocolVersion: learnerProtocolVersion, configVersion, fieldBytesMax, features },
      )
    );
  }

  onLeaderConfig(text: string): void {
    this.#options.membership.onLeaderConfig(text);
  }

  serve(epoch: number, committedZxid: Zxid): void {
    const { database, host, trace, isObserver, leader } = this.#options;
    this.#sync.beginServing(epoch, committedZxid);
    this.#role = new LearnerRole({
      ...this.#options,
      mode: isObserver ? "observer" : "follower",
      tree: database.tree,
      link: this.#link!,
      lastZxid: database.tree.lastProcessedZxid,
      onAcked: (zxid) => this.#hasEnded || this.#protocol.onAcked(zxid),
    });
    trace?.({ kind: "upToDate", epoch, peer: leader });
    host.onUpToDate(this.#role, epoch);
  }

  onProposal(entry: LoggedEntry): void {
    this.#options.membership.onProposal(entry);
    this.#role!.onProposal(entry);
  }

  onCommit(zxid: Zxid): void {
    this.#role!.onCommit(zxid);
  }

  onInform(entry: LoggedEntry): void {
    this.#role!.onInform(entry);
  }

  onActivate(zxid: Zxid, designatedLeader: number, entry: LoggedEntry | null): void {
    this.#options.membership.onActivate(zxid, designatedLeader, entry);
  }

  onPing(zxid: Zxid): void {
    this.#leaderZxid = zxid;
    this.#role!.sessions.onPing(zxid);
  }

  onRevalidated(sessionId: bigint, isValid: boolean, moveZxid: Zxid): void {
    this.#role!.onRevalidated(sessionId, isValid, moveZxid);
  }

  onRenewed(ending: ReadonlySet<bigint>): void {
    this.#role!.onRenewed(ending);
  }

  onSynced(zxid: Zxid): void {
    this.#role!.onSynced(zxid);
  }

  onBacklog(isFull: boolean): void {
    this.#options.hub.onBacklog(isFull);
  }

  onHeartbeat(heartbeatTimeoutMs: number): void {
    this.#heartbeatTimeoutMs = heartbeatTimeoutMs;
    if (!this.#hasSentHeartbeat) this.sendHeartbeat();
  }

  onHandOver(successor: ServerId): void {
    this.#options.host.onHandedOver?.(successor);
    this.#end(`the leadership is handed over to server ${successor}`);
  }

  leave(reason: string, cause: LeaveCause): void {
    if (cause === "violation") {
      this.#options.trace?.({ kind: "violation", peer: this.#options.leader, reason });
    }
    this.#end(reason, cause);
  }

  #markLeaderHeard(): void {
    const { turn } = this.#options.hub;
    turn.begin();
    this.#heardMs = turn.nowMs;
  }

  get #silenceMsMax(): number {
    const { tickMs, initLimitTicks, syncLimitTicks, joinTimeoutMs = Infinity } = this.#options;
    const limitMs = tickMs * (this.#protocol.isSynced ? syncLimitTicks : initLimitTicks);
    if (this.isUpToDate) return Math.min(limitMs, this.#heartbeatTimeoutMs || Infinity);
    // Apache's leaders send no heartbeat before LEADERINFO.
    const isFirstPacketDue = this.#link !== null && this.epoch === 0 && this.#heartbeatTimeoutMs === null;
    const heartbeatTimeoutMs = isFirstPacketDue ? 0 : this.#heartbeatTimeoutMs || Infinity;
    return Math.min(limitMs, Math.max(heartbeatTimeoutMs, joinTimeoutMs));
  }

  #onConnected(socket: Socket): QuorumLink {
    const { hub, trace, leader } = this.#options;
    assert(
      this.#link === null && !this.#hasEnded,
      "a follower connects only once, and never after its role has ended",
    );
    const link = this.#link = new QuorumLink(hub, socket, trace);
    link.peer = leader;
    link.setOwner(this);
    this.#markLeaderHeard();
    this.#protocol.start();
    return link;
  }

  #end(reason: string, cause?: LeaveCause): void {
    if (this.#hasEnded) return;
    this.#status = "ended";
    this.#connector.close();
    this.#options.host.onFollowingEnded(reason, cause);
  }

  /** An epoch or txn that cannot be written ends the role; data that cannot be read ends the server. */
  #onThrown(error: unknown): void {
    if (error instanceof DiskError) {
      this.#options.database.onEpochOrLeaderDataWriteFailed(error);
      this.#options.host.onDiskFailed(this.#sync.takesSnapshot);
      return this.#end(`the disk failed: ${error.message}`);
    }
    if (!(error instanceof RecoveryError) && !(error instanceof CorruptLogError)) throw error;
    this.#end(error.message);
    this.#options.host.onFatal(error);
  }

  /** Checks the protocol and the role, until this server leaves its leader. Only tests call it. */
  checkInvariants(): void {
    if (this.#hasEnded) return;
    this.#protocol.checkInvariants();
    this.#role?.checkInvariants();
  }
}
