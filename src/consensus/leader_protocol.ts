import { assert } from "../base/assert.ts";
import { counterOf, epochMax, makeZxid, type Zxid, zxidToHex } from "../protocol/zxid.ts";
import { type Quorum, type ServerId, votesInAny } from "../quorum/quorum.ts";
import type {
  LeaderProtocolEffects,
  LeaderProtocolOptions,
  LearnerIntroduction,
} from "./leader_protocol_host.ts";
import { EpochChoice } from "./epoch_choice.ts";
import { LeaderAcks } from "./leader_acks.ts";
import { LearnerConnections } from "./learner_connections.ts";
import { LearnerProgress, type LinkId } from "./learner_progress.ts";
import { QuorumCheck } from "./quorum_check.ts";

export type { LeaderProtocolEffects } from "./leader_protocol_host.ts";

type Phase = "epoch" | "history" | "newLeader" | "broadcast";

/** For each phase of a learner: the phases in which its leader can be. */
const leaderPhases: Readonly<Record<LearnerProgress["phase"], readonly Phase[]>> = {
  hello: ["epoch", "history", "newLeader", "broadcast"],
  waitEpoch: ["epoch", "history"],
  ackEpoch: ["history", "newLeader", "broadcast"],
  waitReplace: ["broadcast"],
  waitSync: ["history"],
  queued: ["newLeader", "broadcast"],
  syncing: ["newLeader", "broadcast"],
  synced: ["newLeader"],
  broadcast: ["broadcast"],
};

/**
 * The leader's side of ZAB, from winning the election to stepping down. The leader chooses the new epoch,
 * synchronizes the learners, and checks that a quorum still follows (Leader.lead, LearnerHandler.run).
 * `CommitTracker` handles proposals and their acks.
 *
 * Before it serves, the leader waits for a quorum three times. The comments below call these waits W1 to W3:
 *
 * 1. W1: a quorum of voters has reported its accepted epochs. The leader chooses an epoch above them all, so
 *    that no two leaders serve in the same epoch.
 * 2. W2: a quorum has written the new epoch to disk as accepted, so no earlier leader can commit any more.
 *    Each ack also carries the voter's newest zxid. If a voter has newer data than the leader, its ack does
 *    not count, and the leader steps down if that voter could lead. So after W2 the leader has every
 *    committed txn.
 * 3. W3: a quorum has all txns of the leader and the new current epoch on disk. So every later leader will
 *    have the txns that clients are about to see.
 *
 * The leader is part of each quorum. It writes its own accepted epoch during W2, and its own current epoch
 * during W3, in parallel with its followers. It counts itself only when that write is durable. If a wait
 * takes longer than `initLimit`, the leader steps down.
 */
export class LeaderProtocol {
  /**
   * Checks that a quorum still follows, and reports success through {@link LeaderProtocolEffects.confirmed}.
   */
  readonly check: QuorumCheck;
  readonly #options: LeaderProtocolOptions;
  readonly #effects: LeaderProtocolEffects;
  readonly #learners: LearnerConnections;
  readonly #acks: LeaderAcks;
  /**
   * The followers that each form a quorum together with the leader. Cached, since each fsync and sync needs
   * them.
   * `sufficient = the followers f with isQuorum({ f })`; empty once `isOver`.
   */
  #sufficient: readonly LearnerProgress[] = [];
  /** Chooses the new epoch while the leader waits for learners to connect (W1). */
  readonly #choice: EpochChoice;
  /**
   * The voters that have acked the epoch (W2) and NEWLEADER (W3).
   * `accepted` is empty before W2, and `synced` before W3.
   */
  readonly #accepted = new Set<ServerId>();
  readonly #synced = new Set<ServerId>();
  #quorums: readonly Quorum[];
  #configVersion: Zxid;
  /**
   * W1, W2, W3, and serving. A wait ends as soon as it can. So unless `isWriting`:
   * - `phase = epoch => !isQuorum(choice.voters)`
   * - `phase = history => !mayBeginEpochWith(accepted)`
   * - `phase = newLeader => mayBeginEpochWith(accepted) && !isQuorum(synced)`
   * {@link leaderPhases} relates this phase to the phase of each learner.
   */
  #phase: Phase = "epoch";
  /**
   * The leader counts itself in W2 and W3 only once its epoch file is written.
   * `isWriting => phase is history or newLeader`.
   */
  #isWriting = false;
  /**
   * The epoch is sent only after its temporary file is written, so that a leader with a full disk does not
   * use up an epoch.
   * `isEpochStaged => phase != epoch`. A learner is in `waitEpoch` only before that, and past it only after.
   */
  #isEpochStaged = false;
  /** Deadline of the current step. In broadcast: when the quorum is checked next. */
  #dueMs: number;
  #pingMs: number;
  /** The newest zxid on this server's own disk at the last PING, and when it was first seen there. */
  #ownZxid: Zxid = -1;
  #ownZxidMs = 0;
  /** When each disconnected follower was last heard from. At most one entry per voter. */
  readonly #leftMs = new Map<ServerId, number>();
  /** `isOver <=> deadlineMs = Infinity`. */
  #isOver = false;

  constructor(options: LeaderProtocolOptions, effects: LeaderProtocolEffects) {
    this.#options = options;
    this.#effects = effects;
    this.#quorums = options.quorums;
    this.#configVersion = options.configVersion;
    this.#choice = new EpochChoice(options.acceptedEpoch);
    this.#dueMs = options.nowMs + this.#initMs;
    this.#pingMs = options.nowMs + options.tickMs / 2;
    this.#learners = new LearnerConnections(options, (learner) => this.#isVoter(learner));
    this.#acks = new LeaderAcks(effects);
    this.check = new QuorumCheck({
      followers: () => this.#followers,
      ping: (follower) => this.#ping(follower),
      isQuorumWith: (followers) => !this.#isOver && this.#isQuorum(collectServerIds(followers)),
      sufficientFollowers: () => this.#sufficient,
      confirmed: (round) => effects.confirmed(round),
    });
  }

  /** The epoch of this leadership; final after W1. */
  get epoch(): number {
    return this.#choice.epoch;
  }

  /** The phase, as `mntr` names it. */
  get phaseName(): "discovery" | "synchronization" | "broadcast" {
    if (this.#phase === "epoch" || this.#phase === "history") return "discovery";
    return this.#phase === "newLeader" ? "synchronization" : "broadcast";
  }

  /** When to call {@link onTimer}. */
  get deadlineMs(): number {
    return Math.min(this.#dueMs, this.#pingMs);
  }

  /** True if the leader does not serve yet, and the connected voters are not a quorum. */
  get isWithoutFollowers(): boolean {
    if (this.#phase === "epoch" || this.#phase === "broadcast") return this.#phase === "epoch";
    return !this.#isQuorum(
      collectServerIds(this.#learners.all().filter((learner) => this.#isVoter(learner))),
    );
  }

  /** True once a quorum has connected, even if some of its servers have since disconnected. */
  get wasReached(): boolean {
    return this.#phase !== "epoch";
  }

  /** See {@link LeaderAcks.highestTold}. */
  get highestTold(): Zxid {
    return this.#acks.highestTold;
  }

  learners(): Iterable<LearnerProgress> {
    return this.#learners.all();
  }

  /** @returns When this leader last heard from a quorum. */
  quorumHeardMs(nowMs: number): number {
    const joined = this.#learners.all().filter((one) => !one.isIntroducing && this.#isVoter(one));
    const newestFirst = [
      ...this.#leftMs,
      ...joined.map(({ serverId, heardMs }) => [serverId, heardMs]),
    ]
      .sort(([, one], [, other]) => other - one);
    const heard = new Set([this.#options.self]);
    let sinceMs = nowMs;
    // All of these servers may still not be a quorum, if voters of a proposed membership have not connected.
    for (const [server, heardMs] of newestFirst) {
      if (this.#isQuorum(heard)) break;
      heard.add(server);
      sinceMs = Math.min(sinceMs, heardMs);
    }
    return sinceMs;
  }

  /** Starts the leadership. An ensemble of one member is its own quorum. */
  start(nowMs: number): void {
    this.#maybeChooseEpoch(nowMs);
  }

  /** A configuration was committed or proposed. */
  setMembership(quorums: readonly Quorum[], configVersion: Zxid): void {
    this.#quorums = quorums;
    this.#configVersion = configVersion;
    for (const learner of this.#learners.all()) {
      if (learner.phase !== "hello") learner.isMember = this.#options.isMember(learner.serverId);
    }
    this.#findSufficientFollowers();
  }

  onConnected(link: LinkId, nowMs: number): LearnerProgress {
    const learner = new LearnerProgress(link, nowMs, nowMs + this.#initMs + this.#syncMs);
    this.#learners.add(learner);
    const { superfluous } = this.#learners;
    if (superfluous !== undefined) {
      this.#drop(superfluous, "too many connections have not introduced themselves");
    }
    return learner;
  }

  onClosed(learner: LearnerProgress): void {
    if (this.#remove(learner)) this.#resumeWaitingLearners(learner);
  }

  /** Records that a learner is alive, for example because a packet has arrived from it. */
  onHeard(learner: LearnerProgress, nowMs: number): void {
    learner.heardMs = nowMs;
    learner.deadlineMs = Math.max(learner.deadlineMs, nowMs + this.#syncMs);
  }

  /** FOLLOWERINFO or OBSERVERINFO: a learner's first packet. */
  onInfo(learner: LearnerProgress, info: LearnerIntroduction, nowMs: number): void {
    if (this.#isOver) return;
    const { serverId, acceptedEpoch } = info;
    if (learner.phase !== "hello") return this.#drop(learner, "it introduced itself twice");
    if (serverId === this.#options.self) return this.#drop(learner, "it claims this server's own id");
    if (info.configVersion > this.#configVersion) {
      return this.#drop(learner, "it has a newer configuration than the leader");
    }
    if (acceptedEpoch >= epochMax) {
      return this.#drop(learner, `it claims to have accepted epoch ${acceptedEpoch}, which is impossible`);
    }
    const isMember = this.#options.isMember(serverId);
    if (!isMember && this.#learners.hasTooManyNonMembers) {
      return this.#drop(learner, "too many non-members are connected");
    }
    for (const other of this.#learners.findByServerId(serverId)) {
      if (other.isIntroducing) this.#drop(other, "the same server connected again");
    }
    learner.serverId = serverId;
    learner.isObserver = info.isObserver;
    learner.isApache = info.isApache;
    learner.takesLeaderAcks = info.takesLeaderAcks;
    learner.isMember = isMember;
    learner.phase = "waitEpoch";
    if (this.#phase === "epoch") return this.#onAcceptedEpoch(learner, acceptedEpoch, nowMs);
    if (this.#mustStepDownFor(learner, info, nowMs)) {
      this.#skipPastEpoch(acceptedEpoch);
      return this.#stepDown(`server ${serverId} has accepted the later epoch ${acceptedEpoch}`);
    }
    this.#sendEpoch(learner);
  }

  /**
   * True if the leader must step down because a voter has accepted a later epoch, from a leader that never
   * served. That voter may not follow this leader, and another election gives this leader a higher epoch. (An
   * Apache leader leaves the voter out.) Exception: an established leader also leaves the voter out if the
   * voter could win that election. Otherwise an ensemble that once lost its data could lose the txns that it
   * has written since.
   */
  #mustStepDownFor(learner: LearnerProgress, info: LearnerIntroduction, nowMs: number): boolean {
    if (!this.#isVoter(learner) || info.acceptedEpoch <= this.epoch) return false;
    if (this.#phase === "broadcast" && !info.isBehind) return false;
    return !this.#learners.isFollowing(info.serverId, nowMs);
  }

  /** Handles the accepted epoch that a learner reported (W1). */
  #onAcceptedEpoch(learner: LearnerProgress, acceptedEpoch: number, nowMs: number): void {
    if (!this.#isVoter(learner)) return;
    const { voters, votersAhead } = this.#choice;
    if (this.#choice.onVoter(learner.serverId, acceptedEpoch)) return this.#maybeChooseEpoch(nowMs);
    // A quorum may still form without this voter, but wait only one tick for that, not the whole initLimit.
    if (this.#isQuorum(voters.union(votersAhead))) {
      this.#dueMs = Math.min(this.#dueMs, nowMs + this.#options.tickMs);
    }
  }

  /**
   * ACKEPOCH. `currentEpoch` is -1 if the learner had accepted the epoch before; such an ack does not count.
   */
  onAckEpoch(
    learner: LearnerProgress,
    zxid: Zxid,
    currentEpoch: number,
    nowMs: number,
    durableZxid: Zxid | null = null,
  ): void {
    if (this.#isOver) return;
    if (learner.phase !== "ackEpoch") return this.#drop(learner, "it sent ACKEPOCH in the wrong phase");
    if (currentEpoch < -1) return this.#drop(learner, `it acked with the impossible epoch ${currentEpoch}`);
    learner.zxid = zxid;
    learner.durableZxid = durableZxid;
    if (this.#phase === "history" && currentEpoch !== -1) {
      if (this.#isAhead(zxid, currentEpoch)) return this.#onLearnerAhead(learner, currentEpoch);
      if (!learner.isObserver) this.#accepted.add(learner.serverId);
    }
    let waits = false;
    for (const other of this.#learners.findByServerId(learner.serverId)) {
      if (other === learner || other.isIntroducing) continue;
      if (this.#learners.isAlive(other, nowMs)) waits = true;
      else this.#drop(other, "the same server connected again");
    }
    learner.phase = waits ? "waitReplace" : "waitSync";
    if (this.#phase !== "history") return this.#maybeSynchronize(learner, nowMs);
    this.#maybeBeginEpoch(nowMs);
  }

  /** A zxid with counter 0 is not a txn: it marks the start of an epoch. */
  #isAhead(zxid: Zxid, currentEpoch: number): boolean {
    const { currentEpoch: own, lastZxid } = this.#options;
    return currentEpoch > own || (currentEpoch === own && zxid > lastZxid && counterOf(zxid) !== 0);
  }

  /**
   * Drops a learner whose data is newer than the leader's. If the learner may lead, the leader steps down,
   * and the next election finds the learner at once. Otherwise the leader stays, since an election would only
   * choose it again. No committed txn is lost then, because each one is durable on a quorum.
   */
  #onLearnerAhead(learner: LearnerProgress, currentEpoch: number): void {
    this.#drop(learner, "its data is newer than the leader's");
    if (learner.isObserver || !this.#options.mayLead(learner.serverId)) return;
    const zxid = `0x${zxidToHex(learner.zxid)}`;
    this.#stepDown(
      `server ${learner.serverId} has newer data, from epoch ${currentEpoch} up to zxid ${zxid}`,
    );
  }

  /** The first ACK of a learner that is being synchronized must be that of NEWLEADER (ZOOKEEPER-4685). */
  onNewLeaderAck(learner: LearnerProgress, zxid: Zxid, nowMs: number): void {
    if (this.#isOver) return;
    if (zxid !== makeZxid(this.epoch, 0)) {
      return this.#drop(learner, `it acked 0x${zxidToHex(zxid)} before NEWLEADER`);
    }
    learner.phase = "synced";
    if (!learner.isObserver) this.#synced.add(learner.serverId);
    if (this.#phase === "broadcast") this.#sendUpToDate(learner, nowMs);
    else this.#maybeEstablish(nowMs);
    this.#resumeWaitingLearners(learner);
  }

  /** The txns up to `zxid` are durable on the leader. `zxid` is not committed yet. */
  onDurable(zxid: Zxid): void {
    // A follower must not reply to a reconfiguration before the new membership is in force.
    if (this.#quorums.length === 1) this.#acks.tell(this.#sufficient, zxid);
  }

  /**
   * A queued follower waits for txns to be committed, and the quorum may need its own ack of them.
   *
   * @returns The newest zxid for which the learner's ACKEPOCH counts as an ack; -1 for none.
   */
  findQueuedAck(learner: LearnerProgress): Zxid {
    if (learner.phase !== "queued" || learner.isObserver) return -1;
    if (learner.isApache) return learner.zxid;
    return learner.durableZxid === null ? -1 : this.#acks.findOwnCommit(learner);
  }

  /** A learner answered a PING. */
  onPong(learner: LearnerProgress): void {
    learner.onPong();
    this.check.onAnswer();
  }

  #ping(learner: LearnerProgress): void {
    learner.onPingSent();
    this.#effects.ping(learner);
  }

  /**
   * This process was paused for `ms`. What learners sent meanwhile waits in the
   * sockets, so that time does not count as their silence.
   */
  onPause(ms: number): void {
    for (const learner of this.#learners.all()) learner.extendDeadlines(ms);
    if (this.#phase !== "broadcast") this.#dueMs += ms;
  }

  /**
   * Enforces the timeouts, sends pings, and checks that a quorum still follows.
   *
   * @param ownZxid The newest proposal that is committed, or durable on this server. A follower's ack of a
   *   newer proposal is never overdue. While newer proposals wait and `ownZxid` does not advance, the time
   *   does not count against a follower either: servers may share a disk, and one stall then stops them all.
   *   (An Apache leader disconnects its followers in such a stall.)
   */
  onTimer(nowMs: number, ownZxid: Zxid): void {
    if (this.#isOver) return;
    for (const learner of this.#learners.all()) this.#checkSilence(learner, nowMs);
    if (this.#needsAnotherEpoch) {
      return this.#giveUp(
        `too few valid acks of epoch ${this.epoch}: a follower may have accepted it before`,
      );
    }
    if (nowMs >= this.#pingMs) this.#pingAll(nowMs, ownZxid);
    if (nowMs < this.#dueMs) return;
    if (this.#phase === "broadcast") return this.checkQuorum(nowMs);
    const step = { epoch: "to connect", history: "to accept the epoch", newLeader: "to be synchronized" };
    this.#giveUp(
      `no quorum within initLimit (${this.#initMs} ms) while waiting for followers ${step[this.#phase]}`,
    );
  }

  /**
   * True if a quorum is connected, but W2 can never complete. That happens if a voter that counted in W1 has
   * disconnected, and the voter that took its place sent an ACKEPOCH that does not count. That voter's ack of
   * the next epoch will count.
   */
  get #needsAnotherEpoch(): boolean {
    if (this.#phase !== "history" || this.isWithoutFollowers) return false;
    const awaited = this.#learners.all().filter((one) => one.isIntroducing && this.#isVoter(one));
    return !this.#mayBeginEpochWith(this.#accepted.union(collectServerIds(awaited)));
  }

  #checkSilence(learner: LearnerProgress, nowMs: number): void {
    if (learner.phase === "queued") {
      // Do not time out a queued learner: it is sent nothing, so it has nothing to answer.
      learner.heardMs = nowMs;
      this.#maybeSynchronize(learner, nowMs);
    }
    if (learner.phase === "waitReplace") this.#maybeReplaceConnection(learner, nowMs);
    const limitMs = learner.phase === "broadcast" ? this.#syncMs : this.#initMs;
    if (nowMs - learner.heardMs > limitMs) this.#drop(learner, `it was silent for ${limitMs} ms`);
  }

  #pingAll(nowMs: number, ownZxid: Zxid): void {
    const unchangedMs = ownZxid === this.#ownZxid ? nowMs - this.#ownZxidMs : 0;
    this.#ownZxid = ownZxid;
    this.#ownZxidMs = nowMs;
    this.#pingMs = nowMs + this.#options.tickMs / 2;
    for (const learner of this.#learners.all()) {
      if (learner.phase !== "broadcast" && learner.phase !== "synced") continue;
      learner.excuseLagBeyond(ownZxid, nowMs, unchangedMs);
      if (this.#isAckOverdue(learner, nowMs)) {
        this.#drop(learner, `it did not ack a proposal for ${this.#syncMs} ms`);
      } else {
        this.#ping(learner);
      }
    }
  }

  /** A follower that reports being sick may lag as long as a quorum commits without it. */
  #isAckOverdue(learner: LearnerProgress, nowMs: number): boolean {
    const isInTime = (one: LearnerProgress) => one.ackLagMs(nowMs) <= this.#syncMs;
    if (learner.phase !== "broadcast" || isInTime(learner)) return false;
    return !learner.isSick || !this.#isQuorum(collectServerIds(this.#followers.filter(isInTime)));
  }

  /**
   * Steps down unless a quorum still follows. Called each tick, and with each heartbeat.
   *
   * A silent follower still counts towards the quorum for twice its heartbeat timeout, so that the leader is
   * not the first to give up. No session depends on this timer: see serving/session_leases.ts.
   */
  checkQuorum(nowMs: number): void {
    if (this.#isOver || this.#phase !== "broadcast") return;
    this.#dueMs = nowMs + this.#options.tickMs;
    // Also count learners that are still synchronizing: under a new leader they would have to start over.
    const present = collectServerIds(
      this.#learners.all().filter((one) =>
        !one.isIntroducing && !one.isObserver &&
        nowMs <= Math.min(one.deadlineMs, one.heardMs + 2 * one.heartbeatTimeoutMs)
      ),
    );
    if (this.#isQuorum(present)) return;
    const left = [this.#options.self, ...present].join(", ");
    this.#stepDown(`only servers ${left} are left, which is not a quorum`);
  }

  /**
   * Steps down because too few voters have followed. If some voters had accepted epochs too far ahead, first
   * raises this server's accepted epoch towards theirs.
   */
  #giveUp(reason: string): void {
    const { votersAhead, newestAhead } = this.#choice;
    if (votersAhead.size === 0) return this.#stepDown(reason);
    this.#skipPastEpoch(newestAhead);
    this.#stepDown(
      `servers ${[...votersAhead].join(", ")} have accepted later epochs, up to ${newestAhead}`,
    );
  }

  get #initMs(): number {
    return this.#options.tickMs * this.#options.initLimitTicks;
  }

  get #syncMs(): number {
    return this.#options.tickMs * this.#options.syncLimitTicks;
  }

  /**
   * True if these servers and the leader form a quorum in both the committed and any proposed configuration.
   */
  #isQuorum(servers: ReadonlySet<ServerId>): boolean {
    const all = new Set(servers).add(this.#options.self);
    return this.#quorums.every((quorum) => quorum.contains(all));
  }

  /**
   * True if these acks complete W2. The committed configuration needs a quorum of acks. In a proposed
   * configuration it is enough that the voters without an ack are not a quorum: then they cannot have
   * committed anything by themselves. A wait for a quorum of that configuration might never end, because a
   * voter that is being added may have newer data, and cannot lead.
   */
  #mayBeginEpochWith(accepted: ReadonlySet<ServerId>): boolean {
    const all = new Set(accepted).add(this.#options.self);
    const [committed, ...proposed] = this.#quorums;
    return committed.contains(all) &&
      proposed.every((quorum) => !quorum.contains(new Set(quorum.voters).difference(all)));
  }

  /** Voters that are up to date. */
  get #followers(): LearnerProgress[] {
    return this.#learners.all().filter((one) => one.phase === "broadcast" && this.#isVoter(one));
  }

  #findSufficientFollowers(): void {
    this.#sufficient = this.#followers.filter((one) =>
      !this.#isOver && this.#isQuorum(new Set([one.serverId]))
    );
  }

  #isVoter(learner: LearnerProgress): boolean {
    return !learner.isObserver && votesInAny(this.#quorums, learner.serverId);
  }

  #maybeChooseEpoch(nowMs: number): void {
    if (this.#phase !== "epoch" || !this.#isQuorum(this.#choice.voters)) return;
    if (this.epoch > epochMax) {
      return this.#stepDown(`the next epoch would exceed the maximum of ${epochMax}`);
    }
    assert(
      this.epoch > this.#options.acceptedEpoch,
      "a new epoch is above all that this server has accepted",
    );
    this.#choice.accept();
    this.#phase = "history";
    this.#dueMs = nowMs + this.#initMs;
    this.#isWriting = true;
    this.#effects.acceptEpoch(this.epoch, () => this.#onEpochStaged(), (nowMs) => {
      this.#isWriting = false;
      if (!this.#isOver) this.#maybeBeginEpoch(nowMs);
    });
  }

  #onEpochStaged(): void {
    if (this.#isOver) return;
    this.#isEpochStaged = true;
    for (const learner of this.#learners.all()) if (learner.phase === "waitEpoch") this.#sendEpoch(learner);
  }

  #sendEpoch(learner: LearnerProgress): void {
    if (!this.#isEpochStaged) return;
    learner.phase = "ackEpoch";
    assert(this.#phase !== "epoch", "the epoch is chosen before it is sent to a learner");
    this.#effects.sendLeaderInfo(learner, this.epoch);
  }

  #maybeBeginEpoch(nowMs: number): void {
    if (this.#phase !== "history" || this.#isWriting || !this.#mayBeginEpochWith(this.#accepted)) return;
    this.#dueMs = nowMs + this.#initMs;
    this.#isWriting = true;
    this.#phase = "newLeader";
    this.#effects.beginEpoch(this.epoch, (nowMs) => {
      this.#isWriting = false;
      if (this.#isOver) return;
      this.#maybeEstablish(nowMs);
      this.synchronizeQueued();
    });
    for (const learner of this.#learners.all()) this.#maybeSynchronize(learner, nowMs);
  }

  #maybeEstablish(nowMs: number): void {
    if (this.#phase !== "newLeader" || this.#isWriting || !this.#isQuorum(this.#synced)) return;
    this.#phase = "broadcast";
    this.#dueMs = nowMs + this.#options.tickMs;
    this.#effects.establish(this.epoch);
    for (const learner of this.#learners.all()) {
      if (learner.phase === "synced") this.#sendUpToDate(learner, nowMs);
    }
  }

  #sendUpToDate(learner: LearnerProgress, nowMs: number): void {
    assert(this.#phase === "broadcast", "a learner serves clients only once its leader does");
    // Reset the timeout: the learner was sent nothing to answer while it waited for the others.
    this.onHeard(learner, nowMs);
    learner.phase = "broadcast";
    this.#findSufficientFollowers();
    this.#effects.sendUpToDate(learner);
    this.check.onFollower(learner);
  }

  /**
   * Starts synchronizing the learner if it is its turn. Without `nowMs`, a non-member stays queued until the
   * next {@link onTimer}.
   */
  #maybeSynchronize(learner: LearnerProgress, nowMs = -Infinity): void {
    if (learner.phase !== "waitSync" && learner.phase !== "queued") return;
    // The learner may have committed a txn by itself, and its clients may have seen that txn. Until the
    // leader has applied the txn, TRUNC or SNAP would remove it from the learner.
    const ownCommit = this.#acks.findOwnCommit(learner);
    const mayBeAhead = this.#options.isUnapplied(ownCommit);
    if (mayBeAhead && learner.phase === "waitSync" && learner.durableZxid === null) {
      this.#effects.explainWait(learner, ownCommit);
    }
    const isItsTurn = !mayBeAhead && !this.#mustDelaySync(learner) &&
      this.#learners.tryReserveSyncSlot(learner, nowMs);
    learner.phase = isItsTurn ? "syncing" : "queued";
    assert(
      this.#phase === "newLeader" || this.#phase === "broadcast",
      "no learner is synchronized before a quorum has accepted the epoch",
    );
    if (isItsTurn) this.#effects.synchronize(learner);
  }

  /**
   * An Apache learner keeps its old logs and snapshots after SNAP, and at its next start it recovers to the
   * highest zxid in these files. So the zxid of the snapshot must be at least the learner's own. The learner
   * waits until the leader can send such a snapshot:
   *
   * - If the learner has logged proposals of this leader, it waits until the leader has applied them.
   * - If the learner has txns of an earlier epoch that are newer than the leader's, its snapshot gets the
   *   zxid that starts this epoch. Later leaders treat that zxid as proof that the epoch began. So the
   *   learner waits until a quorum has acked NEWLEADER, or until only such learners are missing from that
   *   quorum.
   */
  #mustDelaySync(learner: LearnerProgress): boolean {
    if (this.#phase === "broadcast") return learner.isApache && this.#options.isUnapplied(learner.zxid);
    const needsEpoch = (one: LearnerProgress) => one.isApache && one.zxid > this.#options.lastZxid;
    if (!needsEpoch(learner)) return false;
    if (this.#isWriting || !this.#isVoter(learner)) return true;
    const voters = this.#learners.all().filter((one) => needsEpoch(one) && this.#isVoter(one));
    return !this.#isQuorum(this.#synced.union(collectServerIds(voters)));
  }

  /** Synchronizes the members that need not wait any longer. */
  synchronizeQueued(): void {
    for (const learner of this.#learners.all()) {
      if (learner.phase === "queued" && learner.isMember && !this.#isOver) this.#maybeSynchronize(learner);
    }
  }

  /** Resumes the learners that waited for another learner to finish synchronizing or to disconnect. */
  #resumeWaitingLearners(free: LearnerProgress): void {
    if (this.#isOver) return;
    // Nobody waits to replace a connection that is still introducing itself.
    const isReplaceable = !free.isIntroducing && !this.#learners.has(free);
    for (const learner of this.#learners.findByServerId(free.serverId)) {
      if (learner.phase !== "waitReplace" || !isReplaceable) continue;
      learner.phase = "waitSync";
      if (this.#phase !== "history") this.#maybeSynchronize(learner);
    }
    this.synchronizeQueued();
  }

  /** Replaces the older connection of the same server once that connection is silent. */
  #maybeReplaceConnection(learner: LearnerProgress, nowMs: number): void {
    const older = this.#learners.findByServerId(learner.serverId).filter((one) =>
      one !== learner && !one.isIntroducing
    );
    if (older.some((one) => this.#learners.isAlive(one, nowMs))) return;
    for (const one of older) {
      this.#drop(one, "the same server connected again, and this connection is silent");
    }
  }

  /**
   * Raises this server's accepted epoch towards `epoch`, so that its next leadership has a higher epoch. One
   * step is limited: see {@link EpochChoice.epochToAcceptFor}.
   */
  #skipPastEpoch(epoch: number): void {
    const next = this.#choice.epochToAcceptFor(epoch);
    if (next !== undefined) this.#effects.skipToEpoch(next);
  }

  #drop(learner: LearnerProgress, reason: string): void {
    if (!this.#remove(learner)) return;
    this.#effects.drop(learner, reason);
    this.#resumeWaitingLearners(learner);
  }

  /** @returns False if the learner was already removed. */
  #remove(learner: LearnerProgress): boolean {
    if (learner.phase === "broadcast" && this.#isVoter(learner)) {
      this.#leftMs.set(learner.serverId, learner.heardMs);
    }
    const wasConnected = this.#learners.remove(learner);
    this.#findSufficientFollowers();
    return wasConnected;
  }

  #stepDown(reason: string): void {
    this.#isOver = true;
    this.#findSufficientFollowers();
    this.#dueMs = Infinity;
    this.#pingMs = Infinity;
    this.#effects.stepDown(reason);
  }

  /** Checks the formulas beside the fields, also those of its parts. Only tests call it. */
  checkInvariants(): void {
    const phase = this.#phase;
    this.check.checkInvariants();
    this.#choice.checkInvariants(phase !== "epoch");
    this.#acks.checkInvariants();
    assert(this.#isOver === (this.deadlineMs === Infinity), "a leader has a timer until it steps down");
    if (this.#isOver) return assert(this.#sufficient.length === 0, "a former leader has no quorum");
    this.#learners.checkInvariants();
    assert(
      !this.#isWriting || phase === "history" || phase === "newLeader",
      "epochs are written in W2 and W3",
    );
    if (phase === "epoch") {
      assert(!this.#isEpochStaged && this.#accepted.size === 0, "an epoch is chosen before it is accepted");
      assert(!this.#isQuorum(this.#choice.voters), "W1 ends once a quorum has connected");
    } else if (phase === "history") {
      assert(this.#synced.size === 0, "nobody is synchronized before W3");
      assert(this.#isWriting || !this.#mayBeginEpochWith(this.#accepted), "W2 ends once a quorum has acked");
    } else if (phase === "newLeader") {
      assert(this.#mayBeginEpochWith(this.#accepted), "W3 begins after a quorum has accepted the epoch");
      assert(this.#isWriting || !this.#isQuorum(this.#synced), "W3 ends once a quorum is synchronized");
    }
    let sufficient = 0;
    for (const learner of this.#learners.all()) {
      assert(leaderPhases[learner.phase].includes(phase), "a learner's phase fits the phase of its leader");
      assert(
        learner.phase === "hello" || (learner.phase !== "waitEpoch") === this.#isEpochStaged,
        "learners are sent the epoch exactly when it is staged",
      );
      if (learner.phase !== "broadcast" || !this.#isVoter(learner)) continue;
      if (!this.#isQuorum(new Set([learner.serverId]))) continue;
      assert(this.#sufficient[sufficient++] === learner, "each sufficient follower is cached");
    }
    assert(sufficient === this.#sufficient.length, "each cached follower is sufficient");
  }
}

function collectServerIds(learners: Iterable<LearnerProgress>): Set<ServerId> {
  return new Set([...learners].map(({ serverId }) => serverId));
}
