import { assert } from "../../base/assert.ts";
import type { LeaderStatus } from "../../admin/status_view.ts";
import { DiskError } from "../../base/disk.ts";
import { limits } from "../../base/limits.ts";
import { CommitTracker } from "../../consensus/commit_tracker.ts";
import { noTimeout } from "../../consensus/heartbeat.ts";
import { LeaderProtocol, type LeaderProtocolEffects } from "../../consensus/leader_protocol.ts";
import type { LearnerIntroduction } from "../../consensus/leader_protocol_host.ts";
import type { LearnerProgress, LinkId } from "../../consensus/learner_progress.ts";
import type { QuorumCheck } from "../../consensus/quorum_check.ts";
import { abstains, type Vote } from "../../consensus/vote.ts";
import { LeaderFeature, LearnerFeature } from "../../protocol/peer_features.ts";
import { encodeLeaderInfo, PacketType } from "../../protocol/quorum_packet.ts";
import { counterOf, epochOf, makeZxid, type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import { type Quorum, type ServerId, votesInAny } from "../../quorum/quorum.ts";
import type { HoldOrReason } from "../../serving/held_connections.ts";
import type { Database } from "../../storage/database.ts";
import type { EpochName } from "../../storage/recovery/epoch_files.ts";
import { LeaderFollowers } from "./leader_followers.ts";
import type { LeaderPeerOptions } from "./leader_peer_options.ts";
import { LeaderRole } from "./leader_role.ts";
import type { Learners } from "./leader_role_options.ts";
import { LearnerBroadcast } from "./learner_broadcast.ts";
import { LearnerLink } from "./learner_link.ts";
import { LearnerRequests } from "./learner_requests.ts";
import { sendMissingTxns } from "./learner_sync.ts";
import { dropSlowNonMembers } from "./non_member_limits.ts";
import type { QuorumLink } from "../quorum_link.ts";

/** Maximum number of refused servers to remember. */
const refusedMax = 64;

/**
 * A leader among its peers: accepts learners, brings them to its own state, and once a quorum follows it
 * carries proposals, acks and commits between them and its {@link LeaderRole}. The rules of the quorum
 * protocol are in {@link LeaderProtocol}.
 */
export class LeaderPeer implements LeaderProtocolEffects, Learners {
  readonly broadcast: LearnerBroadcast;
  readonly committedLog: Database["committedLog"];
  readonly requests: LearnerRequests;
  /** The leader's role; null until a quorum follows this leader. */
  role: LeaderRole | null = null;
  followers: LeaderFollowers | null = null;
  hasEnded = false;
  readonly #options: LeaderPeerOptions;
  readonly #protocol: LeaderProtocol;
  readonly #learners = new Map<LinkId, LearnerLink>();
  /**
   * The votes of LOOKING servers that propose themselves. Each vote shows the epoch and zxid of its sender's
   * data.
   */
  readonly #ownVotes = new Map<ServerId, Vote>();
  /** Newest zxid in the log when this leadership began. */
  readonly #lastZxid: Zxid;
  readonly #beganMs: number;
  /**
   * Servers whose last connection ended before they were synchronized. They may retry every second, so their
   * later attempts are logged only at debug level.
   */
  readonly #refused = new Set<ServerId>();
  /** The time after which followers may leave unless they get another heartbeat, in monotonic ms. */
  #heartbeatExpiresMs = Infinity;
  #nextLink = 1;
  #quorums: readonly Quorum[];

  constructor(options: LeaderPeerOptions) {
    this.#options = options;
    this.#quorums = options.quorums;
    const { database, hub } = options;
    this.committedLog = database.committedLog;
    this.#lastZxid = database.tree.lastProcessedZxid;
    this.#beganMs = hub.turn.nowMs;
    this.requests = new LearnerRequests(options, this);
    this.broadcast = new LearnerBroadcast(options, this.requests);
    this.#protocol = new LeaderProtocol({
      ...options,
      acceptedEpoch: database.acceptedEpoch,
      currentEpoch: database.currentEpoch,
      lastZxid: this.#lastZxid,
      isUnapplied: (zxid) => this.#isUnapplied(zxid),
      nowMs: hub.turn.nowMs,
    }, this);
  }

  /** When {@link onTimer} is due. */
  get deadlineMs(): number {
    return this.hasEnded ? Infinity : this.#protocol.deadlineMs;
  }

  get epoch(): number {
    return this.#protocol.epoch;
  }

  get phaseName(): string {
    return this.#protocol.phaseName;
  }

  get hold(): HoldOrReason {
    return { heardMs: this.#protocol.quorumHeardMs(this.#options.hub.turn.nowMs) };
  }

  /** See {@link LeaderProtocol.wasReached}. */
  get wasReached(): boolean {
    return this.#protocol.wasReached;
  }

  /** True if this leader has not heard from a quorum for half of `syncLimit`. */
  get hasQuorumTimedOut(): boolean {
    const { tickMs, syncLimitTicks, hub: { turn: { nowMs } } } = this.#options;
    return nowMs - this.#protocol.quorumHeardMs(nowMs) > tickMs * syncLimitTicks / 2;
  }

  /** The leader's status, for `mntr`. */
  get status(): LeaderStatus {
    const synced = [...this.#protocol.learners()].filter(({ phase }) => phase === "broadcast");
    const votes = ({ serverId }: LearnerProgress) => votesInAny(this.#quorums, serverId);
    return {
      learners: this.#learners.size,
      syncedFollowers: synced.filter((learner) => !learner.isObserver).length,
      syncedNonVotingFollowers: synced.filter((learner) => !learner.isObserver && !votes(learner)).length,
      syncedObservers: synced.filter((learner) => learner.isObserver).length,
      pendingSyncs: this.requests.pendingSyncs,
      uptimeMs: this.#options.hub.turn.nowMs - this.#beganMs,
    };
  }

  start(): void {
    this.#catchDiskErrors(() => this.#protocol.start(this.#options.hub.turn.nowMs));
  }

  /** Accepts a connection from the quorum port. */
  accept(link: QuorumLink): void {
    const progress = this.#protocol.onConnected(this.#nextLink++, this.#options.hub.turn.nowMs);
    const learner = new LearnerLink(this.#options, this, this.#protocol, link, progress);
    link.packetBytesMax = limits.learnerGreetingBytesMax;
    this.#learners.set(progress.link, learner);
    link.setOwner(learner);
  }

  onTimer(nowMs: number): void {
    if (this.hasEnded) return;
    dropSlowNonMembers(this.#learners.values(), this.#options.hub.budget.linkQueueBytesMax);
    const role = this.role;
    const ownZxid = role === null ? 0 : Math.max(role.lastCommitted, role.ackedBy(this.#options.self));
    this.#catchDiskErrors(() => this.#protocol.onTimer(nowMs, ownZxid));
    this.countQueuedAcks();
  }

  /** See {@link LeaderProtocol.onPause}. */
  onPause(ms: number): void {
    this.#protocol.onPause(ms);
  }

  /**
   * Called when a voter is LOOKING instead of following this leader. The voter may be in a later election
   * round, and cannot join this leader while no quorum names this leader. So a leader without followers steps
   * down after a while (`leader.maxTimeToWaitForEpoch`, which is off in Apache).
   */
  onPeerLooking(server: ServerId, vote: Vote): void {
    if (vote.leader === server) this.#ownVotes.set(server, vote);
    const { hub, epochWaitMs } = this.#options;
    if (!this.#protocol.isWithoutFollowers || hub.turn.nowMs - this.#beganMs < epochWaitMs) return;
    this.stepDown(
      `server ${server} is looking for a leader, and no follower has joined for ${epochWaitMs} ms`,
    );
  }

  /** @returns True if the server will ack what is proposed: a synchronized follower, or this server. */
  isSynced(server: ServerId): boolean {
    if (server === this.#options.self) return true;
    for (const { serverId, isObserver, phase } of this.#protocol.learners()) {
      if (serverId === server && !isObserver && phase === "broadcast") return true;
    }
    return false;
  }

  /** Sends a heartbeat at once. */
  sendHeartbeat(): void {
    if (this.hasEnded) return;
    const { host: { heartbeatTimeoutMs = noTimeout }, clock } = this.#options;
    // Read the clock first, since the process may be paused while it sends.
    const nowMs = clock.monotonicMs();
    for (const learner of this.#learners.values()) this.#sendEarlyHeartbeat(learner);
    this.confirmAfterPause();
    const hasTimeout = this.followers?.sendHeartbeat(heartbeatTimeoutMs) === true;
    this.#heartbeatExpiresMs = hasTimeout ? nowMs + heartbeatTimeoutMs : Infinity;
  }

  /**
   * Sends a heartbeat to a learner that is still joining, so that it need not wait for initLimit if this
   * leader freezes.
   */
  #sendEarlyHeartbeat({ link, features, progress }: LearnerLink): void {
    if (progress.phase === "broadcast" || (features & LearnerFeature.earlyHeartbeats) === 0) return;
    link.sendNow(PacketType.heartbeat, this.#options.host.heartbeatTimeoutMs ?? noTimeout);
  }

  /**
   * If this leader was silent for longer than its heartbeat timeout, holds back new proposals until a quorum
   * confirms that it still leads. The followers may have elected another leader by now. A txn logged here
   * would then have to be truncated, and a truncation disconnects this server's clients.
   */
  confirmAfterPause(): void {
    if (this.#options.clock.monotonicMs() <= this.#heartbeatExpiresMs) return;
    this.#heartbeatExpiresMs = Infinity;
    const resume = this.role!.pause();
    if (!this.check.whenConfirmed(resume)) resume();
  }

  /** See {@link LeaderProtocol.checkQuorum}. */
  checkQuorum(nowMs: number): void {
    if (!this.hasEnded) this.#protocol.checkQuorum(nowMs);
  }

  /** Called when a membership is proposed or committed. */
  setMembership(quorums: readonly Quorum[], configVersion: Zxid): void {
    this.#quorums = quorums;
    this.#protocol.setMembership(quorums, configVersion);
    this.requests.onMembershipChanged();
  }

  /** Disconnects every learner. Nothing more is proposed or committed. */
  close(reason: string): void {
    this.hasEnded = true;
    for (const { link } of [...this.#learners.values()]) link.close(reason);
  }

  /** Applies all txns in the log, once the log is idle. See {@link LeaderRole.finish}. */
  finish(): void {
    const { database } = this.#options;
    const { tree } = database;
    assert(this.hasEnded, "the rest of the log is applied only after leadership has ended");
    this.role?.finish(database);
    // A zxid with counter 0 marks the beginning of an epoch, and is not a txn. The log does not contain that
    // zxid, and this server's vote must carry the newest zxid of its log.
    if (counterOf(tree.lastProcessedZxid) === 0 && epochOf(tree.lastProcessedZxid) === this.epoch) {
      tree.lastProcessedZxid = this.#lastZxid;
    }
  }

  onLearnerInfo(learner: LearnerLink, info: Omit<LearnerIntroduction, "isBehind">): void {
    const { link, progress } = learner;
    this.#sendEarlyHeartbeat(learner);
    const { serverId, isObserver, acceptedEpoch } = info;
    const { logger, trace, hub } = this.#options;
    logger[this.#chooseLogLevel(serverId)]("Learner connected", {
      server: serverId,
      role: isObserver ? "observer" : "follower",
      address: link.address,
    });
    trace?.({ kind: "learnerInfo", peer: serverId, link: progress.link, epoch: acceptedEpoch });
    this.#protocol.onInfo(progress, { ...info, isBehind: this.#isBehind(serverId) }, hub.turn.nowMs);
  }

  /** Counts the acks of {@link LeaderProtocol.findQueuedAck}, and synchronizes the learners that waited. */
  countQueuedAcks(): void {
    for (const learner of this.#protocol.learners()) {
      const zxid = this.#protocol.findQueuedAck(learner);
      if (!this.hasEnded && this.#isUnapplied(zxid)) this.role!.onLearnerAck(learner.serverId, zxid);
    }
    if (!this.hasEnded) this.#protocol.synchronizeQueued();
  }

  #isUnapplied(zxid: Zxid): boolean {
    return zxid > this.#options.database.tree.lastProcessedZxid && zxid <= (this.role?.lastSent ?? -1);
  }

  onLinkClosed(learner: LearnerLink, reason: string): void {
    const { progress } = learner;
    if (!this.#learners.delete(progress.link)) return;
    this.broadcast.remove(learner);
    this.requests.onClosed(learner);
    this.#options.trace?.({ kind: "learnerLeft", peer: progress.serverId, link: progress.link });
    if (!this.hasEnded) this.#protocol.onClosed(progress);
    const { serverId, phase } = progress;
    const level = this.#chooseLogLevel(serverId);
    if (phase === "synced" || phase === "broadcast") this.#refused.delete(serverId);
    else if (this.#refused.size < refusedMax) this.#refused.add(serverId);
    this.#options.logger[level]("Learner disconnected", { server: serverId, reason });
  }

  // LeaderProtocolEffects: the actions that the quorum protocol requests.

  acceptEpoch(epoch: number, onStaged: () => void, then: (nowMs: number) => void): void {
    this.#options.database.stageAcceptedEpoch(epoch, () => this.hasEnded || onStaged());
    this.#saveEpoch("acceptedEpoch", epoch, (nowMs) => {
      this.#options.onEpochAccepted(epoch);
      then(nowMs);
    });
  }

  skipToEpoch(epoch: number): void {
    this.#saveEpoch("acceptedEpoch", epoch, () => {});
  }

  beginEpoch(epoch: number, then: (nowMs: number) => void): void {
    this.#saveEpoch("currentEpoch", epoch, then);
  }

  #saveEpoch(name: EpochName, epoch: number, then: (nowMs: number) => void): void {
    const { database, hub: { turn } } = this.#options;
    database.saveEpochLater(name, epoch, (error) => {
      turn.begin();
      if (error !== null) this.onThrown(error);
      else if (!this.hasEnded) this.#catchDiskErrors(() => then(turn.nowMs));
    });
  }

  sendLeaderInfo(progress: LearnerProgress, epoch: number): void {
    const link = this.#linkOf(progress);
    if (link === undefined) return;
    const info = encodeLeaderInfo({
      fieldBytesMax: link.fieldBytesMax,
      features: LeaderFeature.keeperWrites | LeaderFeature.handOver | LeaderFeature.leases,
      data: this.#options.database.summarizeAsLeader(epoch),
    });
    link.send(PacketType.leaderInfo, makeZxid(epoch, 0), info);
  }

  synchronize(progress: LearnerProgress): void {
    const learner = this.#learners.get(progress.link);
    if (learner === undefined) return;
    const onProgress = () => this.#protocol.onHeard(progress, this.#options.hub.turn.nowMs);
    sendMissingTxns(this.#options, learner, this.role, makeZxid(this.epoch, 0), onProgress);
    learner.syncedUpTo = this.role?.lastCommitted ?? makeZxid(this.epoch, 0);
    this.broadcast.add(learner);
  }

  establish(epoch: number): void {
    const { self, database, host, trace } = this.#options;
    const start = makeZxid(epoch, 0);
    assert(this.role === null, "a leader establishes one epoch");
    assert(
      database.currentEpoch === epoch && database.tree.lastProcessedZxid <= start,
      "a leader's epoch is durable, and newer than all of its txns",
    );
    database.tree.lastProcessedZxid = start;
    const preparation = this.#options.makePreparation(start);
    this.broadcast.begin(preparation);
    this.role = new LeaderRole({
      ...this.#options,
      serverId: self,
      tree: database.tree,
      preparation,
      // Use the newest membership: a quorum of its voters has synchronized, too.
      commits: new CommitTracker(this.#quorums[this.#quorums.length - 1], start),
      log: database.log,
      learners: this,
    });
    this.followers = new LeaderFollowers({
      ...this.#options,
      role: this.role,
      learners: () => this.#learners.values(),
      quorums: () => this.#quorums,
    });
    trace?.({ kind: "established", epoch });
    host.onEstablished(this.role, epoch);
  }

  sendUpToDate(progress: LearnerProgress): void {
    const learner = this.#learners.get(progress.link);
    if (learner === undefined) return;
    assert(this.role !== null, "a learner serves only when its leader has a quorum");
    learner.upToDateMs = this.#options.hub.turn.nowMs;
    learner.link.packetBytesMax = Infinity;
    learner.link.send(PacketType.upToDate, -1, null);
    this.sendHeartbeat();
  }

  ping(progress: LearnerProgress): void {
    this.#linkOf(progress)?.send(PacketType.ping, this.role?.lastProposed ?? this.#lastZxid, null);
  }

  sendLeaderAck(progress: LearnerProgress, zxid: Zxid): void {
    this.#linkOf(progress)?.send(PacketType.leaderAck, zxid, null);
  }

  explainWait({ serverId }: LearnerProgress, zxid: Zxid): void {
    this.#options.logger.warn(
      "A learner has to wait until another follower acks a txn, as its clients may have seen that txn. If this lasts, check the other followers and their disks",
      { server: serverId, zxid: `0x${zxidToHex(zxid)}` },
    );
  }

  confirmed(round: number): void {
    const role = this.role!;
    this.requests.onConfirmed(round, role.lastCommitted);
    role.onConfirmed(round);
  }

  drop(progress: LearnerProgress, reason: string): void {
    this.#options.logger[this.#refused.has(progress.serverId) ? "debug" : "warn"]("Disconnecting a learner", {
      server: progress.serverId,
      reason,
    });
    this.#linkOf(progress)?.close(reason);
  }

  stepDown(reason: string): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    this.#options.host.onLeadershipEnded(reason);
  }

  // The `Learners` interface, which the role calls.

  get highestTold(): Zxid {
    return this.#protocol.highestTold;
  }

  onDurable(zxid: Zxid): void {
    if (!this.hasEnded) this.#protocol.onDurable(zxid);
  }

  get check(): QuorumCheck {
    return this.#protocol.check;
  }

  /**
   * @returns True if the server would lose an election: it is not a candidate, or its epoch and zxid are no
   *   newer than this leader's.
   */
  #isBehind(server: ServerId): boolean {
    const vote = this.#ownVotes.get(server);
    if (vote === undefined) return false;
    return abstains(vote) || vote.peerEpoch < this.epoch ||
      (vote.peerEpoch === this.epoch && vote.zxid <= (this.role?.lastProposed ?? this.#lastZxid));
  }

  #chooseLogLevel(server: ServerId): "info" | "debug" {
    return this.#refused.has(server) ? "debug" : "info";
  }

  #linkOf({ link }: LearnerProgress): QuorumLink | undefined {
    return this.#learners.get(link)?.link;
  }

  #catchDiskErrors(run: () => void): void {
    try {
      run();
    } catch (error) {
      this.onThrown(error);
    }
  }

  /** Steps down after a disk error, such as a failed write of the epoch. Rethrows any other error. */
  onThrown(error: unknown): void {
    if (!(error instanceof DiskError)) throw error;
    this.#options.database.onEpochOrLeaderDataWriteFailed(error);
    this.#options.host.onDiskFailed();
    this.stepDown(`the disk failed: ${error.message}`);
  }

  /** Checks the protocol and the role, until this leadership ends. Only tests call it. */
  checkInvariants(): void {
    if (this.hasEnded) return;
    this.#protocol.checkInvariants();
    if (this.role === null) return;
    this.role.checkInvariants();
    this.requests.checkInvariants(this.role.lastCommitted);
  }
}
