import { assert } from "../base/assert.ts";
import { Deque } from "../base/deque.ts";
import type { DataSummary } from "../protocol/data_summary.ts";
import { decodeLeaderInfo, packetName, PacketType, type QuorumPacket } from "../protocol/quorum_packet.ts";
import { txnHeaderBytes, txnZxidOf } from "../protocol/txn.ts";
import { findTxnProblem } from "../protocol/txn_check.ts";
import { counterOf, epochMax, epochOf, makeZxid, type Zxid, zxidToHex } from "../protocol/zxid.ts";
import type { LoggedEntry } from "./committed_log.ts";
import { compareHistories } from "./history.ts";

export interface LearnerProtocolOptions {
  readonly isObserver: boolean;
  /** The contents of the files `acceptedEpoch` and `currentEpoch`. */
  readonly acceptedEpoch: number;
  readonly currentEpoch: number;
  /** Newest zxid in the log. All txns up to it are applied. */
  readonly lastZxid: Zxid;
  /**
   * Asks for a snapshot by claiming to have no data, for example because the disk could not truncate its log
   * as a leader ordered.
   */
  readonly wantsSnapshot: boolean;
  /**
   * True if this server confirmed, by its vote, that the leader holds every txn that this server may have
   * acked. If false, its ACKEPOCH does not count: a server that claims to have no data could in truth have
   * had newer data than the leader. Default: `!wantsSnapshot`.
   */
  readonly hasVouched?: boolean;
  /** This server's data. The leader must have all of its committed txns. Default: accept any leader. */
  readonly data?: DataSummary;
}

/** Why a learner leaves its leader. */
export type LeaveCause =
  /** The leader sent what the protocol forbids. */
  | "violation"
  /**
   * Only a snapshot can bring this server up to date. The leader cannot know that: it does not see this disk.
   */
  | "needs snapshot"
  /**
   * This server has accepted a later epoch than the leader's, and that epoch never began. An established
   * leader steps down once this server's vote shows that this server would lose an election against it.
   */
  | "later epoch"
  /** The leader lacks a txn that this server knows was committed. */
  | "other history"
  /**
   * The leader orders this server to truncate txns that this server knows were committed. Either the leader
   * lacks these txns, or it is an Apache leader that holds them only in a snapshot, and does not notice the
   * gap in its own log.
   */
  | "refused truncation";

/** With this JVM flag an Apache leader sends a snapshot, and never its txn log, which may have a gap. */
export const snapshotOnlyFlag = "-Dzookeeper.snapshotSizeFactor=-1";

/** What a leader has reported about its data, and whether a decision lets it replace all data here. */
export interface ToldData {
  readonly data: DataSummary | undefined;
  readonly replaces: boolean;
}

/**
 * The work on the disk and the tree that {@link LearnerProtocol} orders until the learner serves. The _host_
 * is the object that implements this interface. Its methods never call the protocol, except through a
 * callback parameter named `then`.
 *
 * The host writes epochs and txns in the order of the calls, and a method may return before its write is
 * durable. But if the leader may count an ack towards a quorum, the host holds that ack back until all
 * earlier writes are durable.
 */
export interface LearnerSyncEffects {
  /** Writes the accepted epoch. @throws {DiskError} */
  acceptEpoch(epoch: number): void;
  /**
   * @param hasData If true, the packet also carries the newest zxid that is durable when the packet is sent.
   */
  sendAckEpoch(zxid: Zxid, currentEpoch: number, hasData: boolean): void;
  /**
   * Truncates the log after `zxid`, and reloads the tree. The host passes on no packet until it has called
   * `then`. `isCut` is false if the files on disk cannot restore the state at `zxid`.
   */
  truncate(zxid: Zxid, leader: ToldData, then: (isCut: boolean) => void): void;
  /** Empties the tree: the leader sends all txns from the first one on. */
  startEmpty(): void;
  /**
   * The leader's tree follows on the connection. The host calls {@link LearnerProtocol.onSnapshot} when it is
   * complete.
   */
  receiveSnapshot(zxid: Zxid): void;
  /**
   * Replaces the data on disk by the received tree and the txns after it, durably. The host passes on no
   * packet until it has called `then`.
   */
  persistSnapshot(leader: ToldData, then: () => void): void;
  /** Applies a txn without logging it: {@link persistSnapshot} makes it durable. */
  applyUnlogged(entry: LoggedEntry): void;
  /** Logs and applies txns of the leader's history. */
  logAndApply(entries: readonly LoggedEntry[]): void;
  /** Writes the current epoch. */
  beginEpoch(epoch: number, leader: ToldData): void;
  sendAck(zxid: Zxid): void;
}

/** Callbacks from a learner to its host, other than data changes. They never re-enter the protocol. */
export interface LearnerProtocolEffects {
  /** Sends FOLLOWERINFO or OBSERVERINFO. */
  sendInfo(acceptedEpoch: number): void;
  /** Called with the configuration that came with NEWLEADER. */
  onLeaderConfig(text: string): void;
  /**
   * The leader has its quorum: clients may be served.
   *
   * @param committedZxid The newest txn that was committed between NEWLEADER and UPTODATE; 0 if none was.
   *   These txns are passed on next. An Apache leader's snapshot may have parts of them.
   */
  serve(epoch: number, committedZxid: Zxid): void;
  /** Called for each proposal. The host logs it, and acks it once it is durable. */
  onProposal(entry: LoggedEntry): void;
  /** The oldest uncommitted proposal is committed. */
  onCommit(zxid: Zxid): void;
  /** Called on an observer for each committed txn. */
  onInform(entry: LoggedEntry): void;
  /**
   * A reconfiguration is committed. The {@link onCommit} or {@link onInform} of its txn follows.
   *
   * @param entry The txn, if the host has not seen it yet, as for observers and during synchronization. Valid
   *   during the call.
   */
  onActivate(zxid: Zxid, designatedLeader: number, entry: LoggedEntry | null): void;
  /** Called for each PING. The host replies with the sessions that have been active. */
  onPing(zxid: Zxid): void;
  /**
   * Called when the leader reports whether the session of a client that connected to this server is valid.
   */
  onRevalidated(sessionId: bigint, isValid: boolean, moveZxid: Zxid): void;
  /**
   * Called when the leader answers the oldest RENEW. `ending` holds the sessions that the leader is ending.
   */
  onRenewed(ending: ReadonlySet<bigint>): void;
  /** The oldest pending `sync` is done once the tree has `zxid`, and all txns that are committed by now. */
  onSynced(zxid: Zxid): void;
  /** Called when bulk writes have to wait for a slow follower, and when they may resume. */
  onBacklog(isFull: boolean): void;
  /** HEARTBEAT: the leader will not be silent for longer than this. */
  onHeartbeat(heartbeatTimeoutMs: number): void;
  /** The leader steps down and names its successor. */
  onHandOver(successor: number): void;
  /** Disconnects from a leader whose packets conflict with this server's data or with the protocol. */
  leave(reason: string, cause: LeaveCause): void;
}

/** The packet that commits a reconfiguration begins with the id of the server that leads from now on. */
const leaderIdBytes = 8;

/**
 * The learner's side of ZAB: what a follower or observer does with each packet of its leader, in discovery,
 * synchronization and broadcast (Learner.syncWithLeader, Follower.processPacket, Observer.processPacket).
 *
 * A learner ends its synchronization in this order (ZOOKEEPER-3911, -4643, -4646, -4685, -4785):
 *
 * 1. It makes the leader's txns durable.
 * 2. It makes the new current epoch durable. If the epoch came first, a crash could leave a server that wins
 *    the next election with the new epoch, but lacks committed txns.
 * 3. It acks NEWLEADER. If the ack came earlier, the leader could serve txns that no quorum has on disk.
 * 4. It acks proposals. A leader expects the ack of NEWLEADER before any other ack.
 */
export class LearnerProtocol {
  readonly #options: LearnerProtocolOptions;
  readonly #effects: LearnerProtocolEffects;
  readonly #sync: LearnerSyncEffects;
  #phase: "info" | "sync" | "snapshot" | "catchUp" | "upToDate" | "broadcast" | "over" = "info";
  #epoch = 0;
  /** After LEADERINFO, `acceptedEpoch <= epoch` at a follower. `isSynced => acceptedEpoch >= epoch`. */
  #acceptedEpoch: number;
  #leader: ToldData = { data: undefined, replaces: false };
  /**
   * True if txns are applied without being logged, because the log restarts after the received snapshot.
   * `phase = snapshot => isUnlogged`, and `isUnlogged => phase is snapshot or catchUp, and committed = 0`.
   */
  #isUnlogged = false;
  /**
   * Proposals up to this zxid may be duplicates: a fuzzy snapshot already contains some of the txns that
   * follow it.
   */
  #repeatsUpTo: Zxid = -1;
  /** `lastProposed = the last zxid of proposed or of outstanding`, unless both are empty. */
  #lastProposed: Zxid;
  /**
   * Proposals of the synchronization that are not logged yet. The first `#committed` of them are committed.
   * `committed <= proposed.length`, and `proposed is not empty => phase is catchUp or upToDate`.
   */
  #proposed: LoggedEntry[] = [];
  #committed = 0;
  /**
   * In broadcast: zxids of the proposals without a COMMIT, oldest first.
   * Empty in other phases, and at an observer.
   */
  readonly #outstanding = new Deque<Zxid>(1024);
  /**
   * Number of the oldest `#outstanding` proposals that this server has committed by itself: see
   * leader_acks.ts.
   * `ownCommits = the number of outstanding zxids <= min(durable, leaderDurable)`.
   */
  #ownCommits = 0;
  /**
   * The newest durable zxid on this server, and on the leader according to its last LEADERACK.
   * `leaderDurable <= lastProposed`.
   */
  #durable: Zxid = -1;
  #leaderDurable: Zxid = -1;

  constructor(options: LearnerProtocolOptions, effects: LearnerProtocolEffects, sync: LearnerSyncEffects) {
    this.#options = options;
    this.#effects = effects;
    this.#sync = sync;
    this.#acceptedEpoch = options.acceptedEpoch;
    this.#lastProposed = options.lastZxid;
  }

  /** The leader's epoch; 0 while unknown. */
  get epoch(): number {
    return this.#epoch;
  }

  get wantsSnapshot(): boolean {
    return this.#options.wantsSnapshot || this.#leader.replaces;
  }

  get isUpToDate(): boolean {
    return this.#phase === "broadcast";
  }

  /** True once NEWLEADER is acked. The leader may then be silent for syncLimit instead of initLimit. */
  get isSynced(): boolean {
    return this.#phase === "upToDate" || this.#phase === "broadcast";
  }

  /** The phase, as `mntr` names it. */
  get phaseName(): "discovery" | "synchronization" | "broadcast" {
    if (this.#phase === "info") return "discovery";
    return this.#phase === "broadcast" ? "broadcast" : "synchronization";
  }

  /** Starts the handshake. Call it once the connection to the leader is open. */
  start(): void {
    this.#effects.sendInfo(this.#acceptedEpoch);
  }

  /** Called when the leader's snapshot has been received in full. */
  onSnapshot(): void {
    if (this.#phase !== "snapshot") return;
    this.#phase = "catchUp";
  }

  /** The txns up to `zxid` are durable on this server, and their ack has been sent. */
  onAcked(zxid: Zxid): void {
    this.#durable = zxid;
    if (this.#phase === "broadcast") this.#commitOnBothDisks();
  }

  /** The leader sent a packet. @throws {JuteError} If its data cannot be decoded. */
  onPacket(packet: QuorumPacket): void {
    if (packet.type === PacketType.heartbeat && this.#phase !== "over") {
      return this.#effects.onHeartbeat(packet.zxid);
    }
    switch (this.#phase) {
      case "info":
        return this.#onLeaderInfo(packet);
      case "sync":
        return this.#onFirstSyncPacket(packet);
      case "catchUp":
      case "upToDate":
        return this.#onHistory(packet);
      case "broadcast":
        return this.#onBroadcast(packet);
      default:
        return;
    }
  }

  #onLeaderInfo(packet: QuorumPacket): void {
    if (packet.type !== PacketType.leaderInfo) return this.#leaveOnUnexpectedPacket(packet);
    const epoch = epochOf(packet.zxid);
    const { isObserver, lastZxid, currentEpoch, data, hasVouched = !this.#options.wantsSnapshot } =
      this.#options;
    const leaderData = decodeLeaderInfo(packet)?.data;
    const answer = data && leaderData && compareHistories(data, leaderData);
    if (answer === "lacks") return this.#leaveDiverged();
    this.#leader = { data: leaderData, replaces: answer === "replaces" };
    const wantsSnapshot = this.wantsSnapshot;
    // An observer is part of no quorum, so it writes an accepted epoch only when that epoch begins. An
    // accepted epoch that an Apache server left in the files earlier is ignored: if that epoch never began,
    // the observer could follow no leader until the ensemble reaches that epoch.
    const oldest = !isObserver ? this.#acceptedEpoch : this.#leader.replaces ? 0 : currentEpoch;
    if (epoch < oldest) {
      if (epoch < currentEpoch && !wantsSnapshot) return this.#leave(describeStaleEpoch(epoch, currentEpoch));
      return this.#leave(
        `its epoch ${epoch} is lower than epoch ${oldest}, which this server has accepted from another leader`,
        "later epoch",
      );
    }
    // Check the epoch first: once accepted, it stays on disk for good.
    if (epoch > epochMax) return this.#leave(`its epoch ${epoch} is impossible`);
    this.#epoch = epoch;
    let isAck = hasVouched;
    if (epoch > this.#acceptedEpoch) {
      // Write the accepted epoch now only if this server's ack counts towards the quorum. Otherwise
      // `#onNewLeader` writes it.
      if (!isObserver && hasVouched) this.#acceptEpoch();
    } else {
      // This epoch was accepted earlier, and a second ack must not count (ZOOKEEPER-1343).
      isAck = false;
    }
    this.#phase = "sync";
    // Apache's leader does not count an ack with zxid -1.
    const noZxid = hasVouched ? 0 : -1;
    // A server that wants a snapshot reports epoch 0. Its current epoch refers to data that it has lost or
    // will replace, and may be later than the leader's.
    const dataEpoch = wantsSnapshot ? 0 : currentEpoch;
    // A server with an empty disk cannot know which txns it once had, and may have committed.
    const hasData = dataEpoch > 0;
    this.#sync.sendAckEpoch(wantsSnapshot ? noZxid : lastZxid, isAck ? dataEpoch : -1, hasData);
  }

  #acceptEpoch(): void {
    this.#sync.acceptEpoch(this.#epoch);
    this.#acceptedEpoch = this.#epoch;
  }

  #leaveDiverged(): void {
    const { committed, zxid } = this.#options.data!;
    const last = zxidToHex(Math.max(committed, zxid));
    this.#leave(
      `its history does not contain this server's data, which goes up to txn 0x${last}. ` +
        "The files here are kept",
      "other history",
    );
  }

  #onFirstSyncPacket(packet: QuorumPacket): void {
    // DIFF, TRUNC and SNAP each carry a zxid of the leader. If the leader sent no history, that zxid is all
    // that can be checked.
    const isKind = packet.type === PacketType.diff || packet.type === PacketType.trunc ||
      packet.type === PacketType.snap;
    const committed = this.#options.data?.committed ?? -Infinity;
    if (isKind && this.#leader.data === undefined && packet.zxid < committed) {
      if (packet.type !== PacketType.trunc) return this.#leaveDiverged();
      const [from, to] = [packet.zxid, committed].map(zxidToHex);
      const reason =
        `it ordered this server to truncate the log to 0x${from}, but the txns up to 0x${to} are committed`;
      return this.#leave(`${reason}. The files here are kept`, "refused truncation");
    }
    if (isKind && packet.type !== PacketType.diff && packet.zxid < 0) {
      return this.#leave(`it sent ${packetName(packet.type)} with a negative zxid`);
    }
    switch (packet.type) {
      case PacketType.diff:
        if (this.wantsSnapshot) {
          this.#isUnlogged = true;
          this.#lastProposed = 0;
          this.#sync.startEmpty();
        }
        this.#phase = "catchUp";
        return;
      case PacketType.trunc:
        return this.#truncate(packet.zxid);
      case PacketType.snap:
        this.#isUnlogged = true;
        this.#lastProposed = packet.zxid;
        this.#repeatsUpTo = packet.zxid;
        this.#phase = "snapshot";
        return this.#sync.receiveSnapshot(packet.zxid);
      default:
        return this.#leaveOnUnexpectedPacket(packet);
    }
  }

  #truncate(zxid: Zxid): void {
    this.#sync.truncate(zxid, this.#leader, (isCut) => {
      if (!isCut) {
        const reason = `it ordered this server to truncate the log to 0x${zxidToHex(zxid)}, ` +
          "which is not on this disk";
        return this.#leave(reason, "needs snapshot");
      }
      this.#lastProposed = zxid;
      this.#phase = "catchUp";
    });
  }

  /** Handles a packet that arrives after DIFF, TRUNC or SNAP, and before UPTODATE. */
  #onHistory(packet: QuorumPacket): void {
    switch (packet.type) {
      case PacketType.proposal:
        this.#onProposalDuringSync(packet);
        return;
      case PacketType.commit:
        return this.#onCommitDuringSync(packet.zxid);
      case PacketType.inform:
        return this.#onInformDuringSync(packet, 0);
      case PacketType.commitAndActivate: {
        const entry = this.#proposed[this.#committed];
        if (entry?.zxid !== packet.zxid) return this.#leaveOnUnexpectedCommit(packet.zxid, entry?.zxid);
        this.#effects.onActivate(packet.zxid, packet.data().longNumber(), entry);
        return this.#onCommitDuringSync(packet.zxid);
      }
      case PacketType.informAndActivate:
        return this.#onInformDuringSync(packet, leaderIdBytes);
      case PacketType.newLeader:
        return this.#onNewLeader(packet);
      case PacketType.upToDate:
        return this.#onUpToDate(packet);
      case PacketType.ping:
        // The leader expects no answer before UPTODATE (LearnerHandler.ping).
        return;
      default:
        return this.#leaveOnUnexpectedPacket(packet);
    }
  }

  /** @returns False if the learner left its leader. */
  #onProposalDuringSync(packet: QuorumPacket, offset = 0): boolean {
    if (!this.#isNext(packet, offset)) return false;
    const bytes = packet.bytes.slice(packet.dataStart + offset, packet.dataEnd);
    this.#proposed.push({ zxid: packet.zxid, bytes, start: 0, end: bytes.length });
    return true;
  }

  #onInformDuringSync(packet: QuorumPacket, offset: number): void {
    if (!this.#onProposalDuringSync(packet, offset)) return;
    if (offset > 0) {
      this.#effects.onActivate(packet.zxid, packet.data().longNumber(), this.#proposed.at(-1)!);
    }
    this.#onCommitDuringSync(packet.zxid);
  }

  #onCommitDuringSync(zxid: Zxid): void {
    const entry = this.#proposed[this.#committed];
    if (entry?.zxid !== zxid) return this.#leaveOnUnexpectedCommit(zxid, entry?.zxid);
    if (this.#isUnlogged) {
      this.#proposed.shift();
      this.#sync.applyUnlogged(entry);
    } else {
      this.#committed++;
    }
  }

  #onNewLeader(packet: QuorumPacket): void {
    if (this.#phase !== "catchUp" || packet.zxid !== makeZxid(this.#epoch, 0)) {
      return this.#leaveOnUnexpectedPacket(packet);
    }
    if (packet.dataLength > 0) {
      this.#effects.onLeaderConfig(
        new TextDecoder().decode(packet.bytes.subarray(packet.dataStart, packet.dataEnd)),
      );
    }
    // The epoch must be accepted on disk before any txn of that epoch is logged, or the next start would
    // refuse the log.
    if (this.#epoch > this.#acceptedEpoch) this.#acceptEpoch();
    if (this.#isUnlogged) {
      return this.#sync.persistSnapshot(this.#leader, () => {
        this.#isUnlogged = false;
        this.#ackNewLeader();
      });
    }
    const committed = this.#proposed.splice(0, this.#committed);
    this.#committed = 0;
    if (committed.length > 0) this.#sync.logAndApply(committed);
    this.#ackNewLeader();
  }

  #ackNewLeader(): void {
    assert(this.#committed === 0 && !this.#isUnlogged, "the leader's history is written before its epoch");
    this.#sync.beginEpoch(this.#epoch, this.#leader);
    this.#phase = "upToDate";
    this.#sync.sendAck(makeZxid(this.#epoch, 0));
  }

  #onUpToDate(packet: QuorumPacket): void {
    if (this.#phase !== "upToDate") return this.#leaveOnUnexpectedPacket(packet);
    this.#phase = "broadcast";
    const proposed = this.#proposed.splice(0);
    const committed = this.#committed;
    this.#committed = 0;
    this.#effects.serve(this.#epoch, proposed[committed - 1]?.zxid ?? 0);
    this.#sync.sendAck(makeZxid(this.#epoch, 0));
    for (const [index, entry] of proposed.entries()) {
      if (this.#options.isObserver) {
        if (index < committed) this.#effects.onInform(entry);
        continue;
      }
      this.#outstanding.push(entry.zxid);
      this.#effects.onProposal(entry);
    }
    if (this.#options.isObserver) return;
    for (const entry of proposed.slice(0, committed)) this.#commit(entry.zxid);
  }

  #onBroadcast(packet: QuorumPacket): void {
    const { type, zxid } = packet;
    if (this.#options.isObserver ? forFollowers.has(type) : forObservers.has(type)) {
      return this.#leaveOnUnexpectedPacket(packet);
    }
    switch (type) {
      case PacketType.proposal:
        return this.#onProposal(packet);
      case PacketType.commit:
        return this.#commit(zxid);
      case PacketType.leaderAck:
        if (zxid > this.#lastProposed) {
          return this.#leave(`it acked 0x${zxidToHex(zxid)}, which it has not proposed`);
        }
        this.#leaderDurable = zxid;
        return this.#commitOnBothDisks();
      case PacketType.commitAndActivate: {
        const due = this.#outstanding.peek();
        if (due !== zxid) return this.#leaveOnUnexpectedCommit(zxid, due);
        this.#effects.onActivate(zxid, packet.data().longNumber(), null);
        return this.#commit(zxid);
      }
      case PacketType.inform:
        return this.#onInform(packet, 0);
      case PacketType.informAndActivate:
        return this.#onInform(packet, leaderIdBytes);
      case PacketType.ping:
        return this.#effects.onPing(zxid);
      case PacketType.revalidate: {
        const reader = packet.data();
        const session = reader.long();
        return this.#effects.onRevalidated(session, reader.bool(), zxid);
      }
      case PacketType.renew: {
        const ending = new Set<bigint>();
        for (const reader = packet.data(); reader.remaining > 0;) ending.add(reader.long());
        return this.#effects.onRenewed(ending);
      }
      case PacketType.sync:
        return this.#effects.onSynced(zxid);
      case PacketType.backlog:
        return this.#effects.onBacklog(zxid === 1);
      case PacketType.handOver:
        return this.#effects.onHandOver(zxid);
      case PacketType.upToDate:
        // Ignore a repeated UPTODATE, as Apache's learners do.
        return;
      default:
        return this.#leaveOnUnexpectedPacket(packet);
    }
  }

  #onProposal(packet: QuorumPacket): void {
    if (!this.#isNext(packet, 0)) return;
    const { zxid, bytes, dataStart: start, dataEnd: end } = packet;
    this.#outstanding.push(zxid);
    this.#effects.onProposal({ zxid, bytes, start, end });
  }

  #onInform(packet: QuorumPacket, offset: number): void {
    if (!this.#isNext(packet, offset)) return;
    const { zxid, bytes, dataStart, dataEnd } = packet;
    const entry = { zxid, bytes, start: dataStart + offset, end: dataEnd };
    if (offset > 0) this.#effects.onActivate(zxid, packet.data().longNumber(), entry);
    this.#effects.onInform(entry);
  }

  #commit(zxid: Zxid): void {
    const due = this.#outstanding.peek();
    if (due !== zxid) return this.#leaveOnUnexpectedCommit(zxid, due);
    this.#outstanding.shift();
    if (this.#ownCommits > 0) this.#ownCommits--;
    else this.#effects.onCommit(zxid);
  }

  /**
   * Commits the proposals that are durable on both this server and the leader. That is safe, since a leader
   * sends LEADERACK only to a follower with which it forms a quorum.
   */
  #commitOnBothDisks(): void {
    const upTo = Math.min(this.#durable, this.#leaderDurable);
    while (this.#ownCommits < this.#outstanding.length && this.#outstanding.at(this.#ownCommits)! <= upTo) {
      this.#effects.onCommit(this.#outstanding.at(this.#ownCommits++)!);
    }
  }

  /**
   * Checks that a packet contains the txn that comes next: a wrong one must not get into the log.
   *
   * @param offset Bytes of the packet's data before the txn.
   * @returns False if the learner left its leader.
   */
  #isNext({ zxid, bytes, dataStart, dataEnd }: QuorumPacket, offset: number): boolean {
    const start = dataStart + offset;
    if (dataEnd - start < txnHeaderBytes || txnZxidOf(bytes, start) !== zxid) {
      this.#leave(`its packet for 0x${zxidToHex(zxid)} does not contain a txn with that zxid`);
      return false;
    }
    const problem = findTxnProblem(bytes, start, dataEnd);
    if (problem !== null) {
      this.#leave(`0x${zxidToHex(zxid)} cannot be applied: ${problem}`);
      return false;
    }
    if (!this.#followsWithoutGap(zxid)) {
      // During synchronization, ask for a snapshot: on a retry the leader would send the same txns with the
      // same gap.
      const cause = this.#phase === "broadcast" ? "violation" : "needs snapshot";
      this.#leave(`it proposed 0x${zxidToHex(zxid)} after 0x${zxidToHex(this.#lastProposed)}`, cause);
      return false;
    }
    this.#lastProposed = zxid;
    return true;
  }

  /** True if no txn can be missing between the newest proposal and `zxid`. */
  #followsWithoutGap(zxid: Zxid): boolean {
    const before = this.#lastProposed;
    if (zxid === before + 1) return true;
    if (before === this.#repeatsUpTo && zxid <= before) return true;
    return epochOf(zxid) > epochOf(before) && counterOf(zxid) === 1;
  }

  #leaveOnUnexpectedCommit(zxid: Zxid, due: Zxid | undefined): void {
    const expected = due === undefined ? "nothing was outstanding" : `0x${zxidToHex(due)} is next`;
    this.#leave(`it committed 0x${zxidToHex(zxid)}, but ${expected}`);
  }

  #leaveOnUnexpectedPacket(packet: QuorumPacket): void {
    this.#leave(`it sent ${packetName(packet.type)}, which is not allowed in this phase`);
  }

  #leave(reason: string, cause: LeaveCause = "violation"): void {
    this.#phase = "over";
    this.#effects.leave(reason, cause);
  }

  /** Checks the formulas beside the fields. They hold until the learner leaves. Only tests call it. */
  checkInvariants(): void {
    const [phase, proposed, outstanding] = [this.#phase, this.#proposed, this.#outstanding];
    const { isObserver } = this.#options;
    if (phase === "over") return;
    assert(
      phase === "info" || isObserver || this.#acceptedEpoch <= this.#epoch,
      "no older epoch is followed",
    );
    assert(!this.isSynced || this.#acceptedEpoch >= this.#epoch, "an epoch is accepted before it begins");
    assert(
      this.#isUnlogged ? phase === "snapshot" || phase === "catchUp" : phase !== "snapshot",
      "txns are unlogged from a snapshot until NEWLEADER",
    );
    assert(
      this.#committed <= (this.#isUnlogged ? 0 : proposed.length),
      "committed txns wait only for the log",
    );
    assert(
      proposed.length === 0 || phase === "catchUp" || phase === "upToDate",
      "proposals are held back only during synchronization",
    );
    assert(
      outstanding.length === 0 || (phase === "broadcast" && !isObserver),
      "only a follower that serves awaits commits",
    );
    const newest = outstanding.length > 0 ? outstanding.at(outstanding.length - 1) : proposed.at(-1)?.zxid;
    assert(newest === undefined || newest === this.#lastProposed, "the newest proposal is queued last");
    assert(this.#leaderDurable <= this.#lastProposed, "a leader acks only its proposals");
    const [own, upTo] = [this.#ownCommits, Math.min(this.#durable, this.#leaderDurable)];
    assert(
      own === 0 || (own <= outstanding.length && outstanding.at(own - 1)! <= upTo),
      "a follower commits by itself only what is on both disks",
    );
    assert(own === outstanding.length || outstanding.at(own)! > upTo, "what is on both disks is committed");
  }
}

function describeStaleEpoch(epoch: number, currentEpoch: number): string {
  return `its epoch ${epoch} is lower than epoch ${currentEpoch} of the data here. Either the other servers have lost ` +
    `their data, or this server belongs to another ensemble. The files here are kept`;
}

/** Packets that only followers get in broadcast. */
const forFollowers: ReadonlySet<number> = new Set([
  PacketType.proposal,
  PacketType.commit,
  PacketType.commitAndActivate,
  PacketType.leaderAck,
]);
/** Packets that only observers get in broadcast. */
const forObservers: ReadonlySet<number> = new Set([PacketType.inform, PacketType.informAndActivate]);
