import { DiskError } from "../../base/disk.ts";
import type { Socket } from "../../base/network.ts";
import type { DataSummary } from "../../protocol/data_summary.ts";
import { leaderHas, LearnerFeature } from "../../protocol/peer_features.ts";
import {
  decodeLeaderInfo,
  learnerProtocolVersion,
  PacketType,
  type QuorumPacket,
  writeLearnerInfo,
} from "../../protocol/quorum_packet.ts";
import { counterOf, makeZxid, type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import type { HoldOrReason } from "../../serving/held_connections.ts";
import type { WorkDone } from "../../storage/disk_work.ts";
import { CorruptLogError, RecoveryError } from "../../storage/errors.ts";
import { TreeSnapshotLoader } from "../../tree/tree_snapshot.ts";
import type { LoggedEntry } from "../../consensus/committed_log.ts";
import { noTimeout } from "../../consensus/heartbeat.ts";
import {
  LearnerProtocol,
  type LearnerProtocolEffects,
  type LeaveCause,
} from "../../consensus/learner_protocol.ts";
import type { EpochName } from "../../storage/recovery/epoch_files.ts";
import type { ReceivedSnapshot } from "../../storage/snapshots/received_snapshot.ts";
import { QuorumLink, type QuorumLinkOwner } from "../quorum_link.ts";
import type { RequestNumbers } from "../request_numbers.ts";
import { LeaderConnector, type LeaderConnectorParts } from "./leader_connector.ts";
import { LearnerRole } from "./learner_role.ts";
import { SnapshotReceiver } from "./snapshot_receiver.ts";
import { TxnDelivery } from "./txn_delivery.ts";

/** What a {@link FollowerPeer} asks of the server around it. */
export interface FollowerPeerHost {
  /** The other server answered as a leader. Its data follow. */
  onLeaderInfo?(): void;
  /** This server is up to date: clients are served from now on. */
  onUpToDate(role: LearnerRole, epoch: number): void;
  /** This server has left its leader. It cleans up at the end of the event-loop turn. */
  onFollowingEnded(reason: string, cause?: LeaveCause): void;
  /** What this server's heartbeats carry. */
  readonly heartbeatTimeoutMs?: number;
  /** The leader has been silent for too long. {@link onFollowingEnded} follows. */
  onLeaderSilent?(leader: ServerId): void;
  /** The leader has handed its leadership over to this server or another one. */
  onHandedOver?(successor: ServerId): void;
  /** The disk did not take an epoch, a txn, or the leader's snapshot. */
  onDiskFailed(wasSnapshot: boolean): void;
  /** @returns True if there is a connection to this server on the election port. */
  isLinked(server: ServerId): boolean;
  /** The data directory cannot be read: the server must stop. */
  onFatal(error: Error): void;
}

export interface FollowerMembership {
  /** The tree was replaced. No txn creates /zookeeper/config, so it has to be written again. */
  onTreeLoaded(): void;
  /** NEWLEADER brought the leader's configuration. It is in force from UPTODATE on. */
  onLeaderConfig(text: string): void;
  /** A txn was proposed. If it brings a new membership, that counts from now on, beside the old one. */
  onProposal(entry: LoggedEntry): void;
  /** A new membership is committed, and `designatedLeader` leads from now on. */
  onActivate(zxid: Zxid, designatedLeader: ServerId, entry: LoggedEntry | null): void;
}

export interface FollowerPeerParts extends LeaderConnectorParts {
  readonly isObserver: boolean;
  /** False for an observer that keeps no log (`syncEnabled=false`). */
  readonly isLogged: boolean;
  /**
   * Asks for a snapshot instead of the txns that are missing here, because the data of this server cannot be
   * used.
   */
  readonly wantsSnapshot: boolean;
  /** Further bits of `LearnerFeature`. */
  readonly features?: number;
  /** See LearnerProtocolOptions. */
  readonly hasVouched?: boolean;
  readonly data?: DataSummary;
  readonly requestNumbers: RequestNumbers;
  readonly peer: FollowerPeerHost;
  readonly membership: FollowerMembership;
}

interface WaitingStep {
  run(): void;
  readonly sinceMs: number;
}

/**
 * A follower or observer and its leader: connects, takes over the leader's state, and then passes packets to
 * its {@link LearnerRole}. The rules of the quorum protocol are in {@link LearnerProtocol}.
 */
export class FollowerPeer implements QuorumLinkOwner, LearnerProtocolEffects {
  /** It has left because of a TRUNC or SNAP. Another attempt is useless until the disk is idle. */
  needsDisk = false;
  readonly #parts: FollowerPeerParts;
  readonly #protocol: LearnerProtocol;
  readonly #connector: LeaderConnector;
  /** For txns that come during synchronization. Held clients may wait for them. */
  readonly #delivery: TxnDelivery;
  /** From the leader's last heartbeat; null before the first. */
  #heartbeatTimeoutMs: number | null = null;
  #hasSentHeartbeat = false;
  #isToldSick = false;
  #link: QuorumLink | null = null;
  #role: LearnerRole | null = null;
  /** The leader's tree on this server's disk; null if the leader sent none. */
  #received: ReceivedSnapshot | null = null;
  /** Txns of the synchronization that the log has, and the tree has not. */
  #unapplied: readonly LoggedEntry[] = [];
  #leaderZxid: Zxid = 0;
  /** When the leader was last heard, monotonic ms. */
  #heardMs: number;
  /** When this server accepted the leader's epoch, monotonic ms. Synchronization begins then. */
  #acceptedMs = 0;
  /** Newest zxid in the log when this server began to serve. */
  #zxidBefore: Zxid = 0;
  /** Steps of the synchronization that wait for the disk, oldest first. */
  readonly #afterFsync = new Set<WaitingStep>();
  #waitsForDisk = true;
  #hasEnded = false;

  constructor(parts: FollowerPeerParts) {
    this.#parts = parts;
    const { database, host } = parts;
    this.#heardMs = host.turn.nowMs;
    this.#delivery = new TxnDelivery(host, null);
    this.#connector = new LeaderConnector(parts, {
      isLeaderRunning: () => parts.peer.isLinked(parts.leader),
      onConnected: (socket) => this.#onConnected(socket),
      onFailed: (reason) => this.#end(reason),
    });
    this.#protocol = new LearnerProtocol({
      ...parts,
      acceptedEpoch: database.acceptedEpoch,
      currentEpoch: database.currentEpoch,
      lastZxid: database.tree.lastProcessedZxid,
    }, this);
  }

  get epoch(): number {
    return this.#protocol.epoch;
  }

  /** The connection to the leader; null before there is one. */
  get link(): QuorumLink | null {
    return this.#link;
  }

  /** For how long an ack of the epoch or of NEWLEADER has waited for the disk; 0 if none waits. */
  get ackWaitMs(): number {
    const [oldest] = this.#afterFsync;
    return oldest === undefined ? 0 : this.#parts.clock.monotonicMs() - oldest.sinceMs;
  }

  get isUpToDate(): boolean {
    return this.#protocol.isUpToDate;
  }

  get phaseName(): string {
    return this.#protocol.phaseName;
  }

  /** The newest zxid that the leader had proposed at its last PING. */
  get leaderZxid(): Zxid {
    return this.#leaderZxid;
  }

  /** Clients cannot be held after a leader that does not mark the moves of sessions. */
  get hold(): HoldOrReason {
    if (leaderHas(this.#link?.leaderInfo, "handOver")) return { heardMs: this.#heardMs };
    return { reason: "the last leader was Apache's, or a release of Zoon before 0.2" };
  }

  /** Syncs of clients that are not answered, for `mntr`. */
  get pendingSyncs(): number {
    return this.#role?.pendingSyncs ?? 0;
  }

  /** When {@link onTimer} is due. */
  get deadlineMs(): number {
    return this.#hasEnded ? Infinity : this.#heardMs + this.#silenceMsMax;
  }

  /** Begins to connect to the leader. */
  start(): void {
    const { log } = this.#parts.database;
    // The protocol begins with the epochs and txns of the last role, which may still wait for the disk.
    if (log.isBusy) log.add({ onEnd: (error) => this.#onWritten(error) });
    this.#connector.start();
  }

  /**
   * Acks the epoch and NEWLEADER without waiting for the disk. The leader must have its quorum already: then
   * it counts neither ack. Acks of proposals still wait, and the log writes those after the epoch.
   */
  joinWithoutDisk(): void {
    if (this.#protocol.wantsSnapshot) return;
    this.#waitsForDisk = false;
    for (const step of this.#afterFsync) this.#runStep(step);
  }

  /** Leaves a leader that has been silent for too long. */
  onTimer(nowMs: number): void {
    if (this.#parts.database.isChanging) this.#heardMs = nowMs;
    if (this.#hasEnded || nowMs < this.deadlineMs) return;
    this.#parts.peer.onLeaderSilent?.(this.#parts.leader);
    this.#end(`the leader was silent for ${this.#silenceMsMax} ms`);
  }

  /** This process did not run for `ms`: the leader's packets wait in the socket, so it was not silent. */
  onPause(ms: number): void {
    this.#heardMs = Math.min(this.#heardMs + ms, this.#parts.clock.monotonicMs());
  }

  /** Sends a heartbeat at once, if the leader sends some. */
  sendHeartbeat(): void {
    if (this.#heartbeatTimeoutMs === null || this.#hasEnded || !this.isUpToDate) return;
    this.#hasSentHeartbeat = true;
    this.#link!.sendNow(PacketType.heartbeat, this.#parts.peer.heartbeatTimeoutMs ?? noTimeout);
  }

  /** Tells the leader if that is news to it, and if it would understand. */
  tellSickness(isSick: boolean): void {
    if (isSick === this.#isToldSick || !this.isUpToDate || !leaderHas(this.#link!.leaderInfo, "leases")) {
      return;
    }
    this.#isToldSick = isSick;
    this.#link!.send(PacketType.sick, Number(isSick), null);
  }

  /** Asks the leader for its leadership. @returns False if it would not understand. */
  askForLeadership(): boolean {
    if (!leaderHas(this.#link?.leaderInfo, "handOver")) return false;
    this.#link!.send(PacketType.handOver, this.#parts.self, null);
    return true;
  }

  /** Disconnects from the leader. */
  close(reason: string): void {
    this.#hasEnded = true;
    this.#connector.close();
    this.#link?.close(reason);
  }

  /** Makes the tree equal to the log. See {@link LearnerRole.finish}. */
  finish(): void {
    if (this.#protocol.isTreeAhead) {
      this.#parts.database.reload();
      this.#parts.membership.onTreeLoaded();
      return;
    }
    this.#applyLogged();
    this.#role?.finish();
    const { tree } = this.#parts.database;
    // Counter 0 marks the beginning of an epoch and is no txn. The log does not have it, and this server
    // votes with its log.
    if (counterOf(tree.lastProcessedZxid) === 0 && this.#role !== null) {
      tree.lastProcessedZxid = this.#zxidBefore;
    }
  }

  onPacket(packet: QuorumPacket): void {
    if (this.#hasEnded) return;
    this.#heardMs = this.#parts.host.turn.nowMs;
    if (packet.type === PacketType.leaderInfo) {
      const link = this.#link!;
      link.leaderInfo = decodeLeaderInfo(packet);
      link.peerFieldBytesMax = link.leaderInfo?.fieldBytesMax ?? link.peerFieldBytesMax;
      this.#parts.peer.onLeaderInfo?.();
    }
    const changesFiles = packet.type === PacketType.trunc || packet.type === PacketType.snap ||
      (packet.type === PacketType.diff && this.#protocol.wantsSnapshot);
    if (changesFiles && this.#parts.database.log.isBusy) {
      this.needsDisk = true;
      return this.#end("the leader replaces data here, and the disk has not finished its last writes");
    }
    try {
      this.#protocol.onPacket(packet);
    } catch (error) {
      this.#onThrown(error);
    }
  }

  onPartOfPacket(): void {
    this.#heardMs = this.#parts.host.turn.nowMs;
    this.#role?.onPartOfPacket(makeZxid(this.epoch, 0));
  }

  onLinkClosed(reason: string): void {
    this.#end(reason);
  }

  // LearnerProtocolEffects: what the quorum protocol demands.

  sendInfo(acceptedEpoch: number): void {
    const { self, isObserver, configVersion, host } = this.#parts;
    const features = LearnerFeature.backlog | LearnerFeature.earlyMoves | (this.#parts.features ?? 0) |
      (host.held.isHolding ? LearnerFeature.holdsClients : 0);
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

  acceptEpoch(epoch: number): void {
    this.#saveEpoch("acceptedEpoch", epoch);
  }

  sendAckEpoch(zxid: Zxid, currentEpoch: number): void {
    const { clock, leader, trace } = this.#parts;
    this.#beforeAck(() => {
      // -1 marks an ack that must not count.
      const epoch = this.#waitsForDisk ? currentEpoch : -1;
      const data = new Uint8Array(4);
      new DataView(data.buffer).setInt32(0, epoch);
      this.#acceptedMs = clock.monotonicMs();
      trace?.({ kind: "ackEpoch", peer: leader, zxid, epoch });
      this.#link!.send(PacketType.ackEpoch, zxid, data);
    });
  }

  truncate(zxid: Zxid, then: (isCut: boolean) => void): void {
    const { host, database, membership } = this.#parts;
    host.held.closeAll("this server must truncate its log");
    this.#awaitDisk<boolean>((done) => database.truncate(zxid, this.#protocol.leader.data, done), (isCut) => {
      if (isCut) membership.onTreeLoaded();
      then(isCut);
    });
  }

  startEmpty(): void {
    const { database: { tree }, membership, trace } = this.#parts;
    this.#beginReceiving();
    tree.clear();
    tree.lastProcessedZxid = 0;
    trace?.({ kind: "load", zxid: 0, from: "leader", digest: tree.digest });
    membership.onTreeLoaded();
  }

  receiveSnapshot(zxid: Zxid): void {
    const { database, trace, logger, leader, host } = this.#parts;
    this.#beginReceiving();
    const received = this.#received = database.receiveTree(zxid);
    trace?.({ kind: "sync", how: "SNAP", zxid, peer: leader });
    this.#link!.expectTree(
      new SnapshotReceiver(
        new TreeSnapshotLoader(database.tree, host.fieldBytesMax),
        (bytes, start, end) => {
          received?.push(bytes, start, end);
          this.#hear();
        },
        () => {
          database.tree.lastProcessedZxid = zxid;
          database.tree.digestAudit.awaitMatch();
          trace?.({ kind: "load", zxid, from: "leader", digest: database.tree.digest });
          logger.info("Received the leader's snapshot", { zxid: `0x${zxidToHex(zxid)}` });
          this.#parts.membership.onTreeLoaded();
          this.#protocol.onSnapshot();
        },
      ),
    );
  }

  persistSnapshot(then: () => void): void {
    this.#awaitDisk((done) => this.#parts.database.replaceByTree(this.#protocol.leader, done), then);
  }

  /** Changes the data on the disk. The leader's next packets wait until that is done. */
  #awaitDisk<Result = void>(change: (done: WorkDone<Result>) => void, then: (result: Result) => void): void {
    change((error, result) => {
      this.#hear();
      if (error === null) then(result!);
      else this.#onThrown(error);
      this.#link!.release();
    });
    if (this.#parts.database.isChanging) this.#link!.hold();
  }

  applyUnlogged(entry: LoggedEntry): void {
    this.#apply(entry);
    this.#received?.addTxn(entry);
  }

  logAndApply(entries: readonly LoggedEntry[]): void {
    const { database: { log }, isLogged } = this.#parts;
    if (isLogged) { for (const { bytes, start, end, zxid } of entries) log.append(bytes, start, end, zxid); }
    this.#unapplied = entries;
    // If a full disk refuses them, as it may at each attempt, the tree need not be loaded again.
    this.#beforeAck(() => this.#applyLogged());
  }

  #applyLogged(): void {
    const { database: { log, committedLog }, isLogged } = this.#parts;
    for (const entry of this.#unapplied) {
      if (isLogged && entry.zxid > log.lastZxid) break;
      this.#apply(entry);
      committedLog.append(entry.zxid, entry.bytes, entry.start, entry.end);
    }
    this.#unapplied = [];
    this.#hear();
  }

  onLeaderConfig(text: string): void {
    this.#parts.membership.onLeaderConfig(text);
  }

  beginEpoch(epoch: number): void {
    const { data } = this.#protocol.leader;
    if (data !== undefined) this.#parts.database.adoptHistory(data);
    this.#saveEpoch("currentEpoch", epoch);
  }

  sendAck(zxid: Zxid): void {
    this.#beforeAck(() => this.#link!.send(PacketType.ack, zxid, null));
  }

  serve(epoch: number): void {
    const { database, peer, trace, isObserver, leader, metrics, clock } = this.#parts;
    this.#applyLogged();
    const syncTime = isObserver ? metrics.observerSyncTime : metrics.followerSyncTime;
    syncTime.record(clock.monotonicMs() - this.#acceptedMs);
    // The leader's clients have seen the zxid with which its epoch begins. A server that is behind it would
    // refuse them.
    this.#zxidBefore = database.tree.lastProcessedZxid;
    database.tree.lastProcessedZxid = Math.max(this.#zxidBefore, makeZxid(epoch, 0));
    this.#role = new LearnerRole({
      ...this.#parts,
      mode: isObserver ? "observer" : "follower",
      tree: database.tree,
      link: this.#link!,
      lastZxid: database.tree.lastProcessedZxid,
    });
    trace?.({ kind: "upToDate", epoch, peer: leader });
    peer.onUpToDate(this.#role, epoch);
  }

  onProposal(entry: LoggedEntry): void {
    this.#parts.membership.onProposal(entry);
    this.#role!.onProposal(entry);
  }

  onCommit(zxid: Zxid): void {
    this.#role!.onCommit(zxid);
  }

  onInform(entry: LoggedEntry): void {
    this.#role!.onInform(entry);
  }

  onActivate(zxid: Zxid, designatedLeader: number, entry: LoggedEntry | null): void {
    this.#parts.membership.onActivate(zxid, designatedLeader, entry);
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

  onSynced(): void {
    this.#role!.onSynced();
  }

  onBacklog(isFull: boolean): void {
    this.#parts.host.onBacklog(isFull);
  }

  onHeartbeat(heartbeatTimeoutMs: number): void {
    this.#heartbeatTimeoutMs = heartbeatTimeoutMs;
    if (!this.#hasSentHeartbeat) this.sendHeartbeat();
  }

  onHandOver(successor: ServerId): void {
    this.#parts.peer.onHandedOver?.(successor);
    this.#end(`the leadership is handed over to server ${successor}`);
  }

  leave(reason: string, cause: LeaveCause): void {
    if (cause === "violation") this.#parts.trace?.({ kind: "violation", peer: this.#parts.leader, reason });
    this.#end(reason, cause);
  }

  #saveEpoch(name: EpochName, epoch: number): void {
    this.#parts.database.saveEpochLater(name, epoch, (error) => this.#onWritten(error));
  }

  /**
   * Calls `run` when the disk has all that it was given. Zoon's leaders count no ack of an observer, so that
   * need not wait. Apache's go by the server's id, and may take it for a voter.
   */
  #beforeAck(run: () => void): void {
    const { isObserver, database: { log }, clock } = this.#parts;
    const counts = this.#waitsForDisk && !(isObserver && this.#link!.leaderInfo !== null);
    if (!log.isBusy || !counts) return run();
    const step = { run, sinceMs: clock.monotonicMs() };
    this.#afterFsync.add(step);
    log.add({
      onEnd: (error) => {
        this.#onWritten(error);
        this.#runStep(step);
      },
    });
  }

  #runStep(step: WaitingStep): void {
    if (!this.#afterFsync.delete(step) || this.#hasEnded) return;
    this.#hear();
    step.run();
  }

  #onWritten(error: DiskError | null): void {
    if (error !== null && !this.#hasEnded) this.#onThrown(error);
  }

  #beginReceiving(): void {
    this.#parts.host.held.closeAll("this server takes all data from the leader");
    this.#parts.database.beginReceiving();
  }

  /** The leader is not silent while it sends a snapshot, nor while this server is busy with its disk. */
  #hear(): void {
    const { turn } = this.#parts.host;
    turn.begin();
    this.#heardMs = turn.nowMs;
  }

  #apply(entry: LoggedEntry): void {
    const { zxid, bytes, start, end } = entry;
    const { database: { tree }, trace } = this.#parts;
    this.#delivery.apply(entry);
    trace?.({ kind: "apply", zxid, entry: bytes.subarray(start, end), digest: tree.digest });
  }

  get #silenceMsMax(): number {
    const { tickMs, initLimitTicks, syncLimitTicks, joinTimeoutMs = Infinity } = this.#parts;
    const limitMs = tickMs * (this.#protocol.isSynced ? syncLimitTicks : initLimitTicks);
    if (this.isUpToDate) return Math.min(limitMs, this.#heartbeatTimeoutMs || Infinity);
    // Only leaders from release 0.3 on send a heartbeat before LEADERINFO.
    const isFirstPacketDue = this.#link !== null && this.epoch === 0 && this.#heartbeatTimeoutMs === null;
    const heartbeatTimeoutMs = isFirstPacketDue ? 0 : this.#heartbeatTimeoutMs || Infinity;
    return Math.min(limitMs, Math.max(heartbeatTimeoutMs, joinTimeoutMs));
  }

  #onConnected(socket: Socket): QuorumLink {
    const { host, trace, leader } = this.#parts;
    const link = this.#link = new QuorumLink(host, socket, trace);
    link.peer = leader;
    link.setOwner(this);
    this.#hear();
    this.#protocol.start();
    return link;
  }

  #end(reason: string, cause?: LeaveCause): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#connector.close();
    this.#parts.peer.onFollowingEnded(reason, cause);
  }

  /** An epoch or txn that cannot be written ends the role; data that cannot be read ends the server. */
  #onThrown(error: unknown): void {
    if (error instanceof DiskError) {
      this.#parts.database.onSyncFailed(error);
      this.#parts.peer.onDiskFailed(this.#protocol.isTreeAhead);
      return this.#end(`the disk failed: ${error.message}`);
    }
    if (!(error instanceof RecoveryError) && !(error instanceof CorruptLogError)) throw error;
    this.#end(error.message);
    this.#parts.peer.onFatal(error);
  }
}
