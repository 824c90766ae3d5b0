import { assert } from "../../base/assert.ts";
import type { EnsembleStatus, LeadershipActions } from "../../admin/status_view.ts";
import { hostAndPort } from "../../base/host.ts";
import type { LogFields } from "../../base/log.ts";
import { Heartbeat, workMsOf } from "../../consensus/heartbeat.ts";
import type { Vote } from "../../consensus/vote.ts";
import type { PeerState } from "../../protocol/notification.ts";
import { LearnerFeature } from "../../protocol/quorum_packet.ts";
import { makeZxid, zxidOrNone, zxidToHex } from "../../protocol/zxid.ts";
import { membershipText, votersOf } from "../../quorum/membership.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import { ElectionBackoff } from "./election_backoff.ts";
import { FollowerPeer } from "../../replication/learner/follower_peer.ts";
import { LeaderPeer } from "../../replication/leader/leader_peer.ts";
import type { LeaderPeerHost } from "../../replication/leader/leader_peer_parts.ts";
import type { LeaderRole } from "../../replication/leader/leader_role.ts";
import type { LearnerRole } from "../../replication/learner/learner_role.ts";
import type { QuorumLink } from "../../replication/quorum_link.ts";
import { QuorumPort } from "../../replication/leader/quorum_port.ts";
import { Availability } from "../../serving/availability.ts";
import type { Recovered } from "../../storage/database.ts";
import { orphansOf } from "../../storage/recovery/recovery.ts";
import { FollowerPorts } from "./follower_ports.ts";
import { HandOver } from "./hand_over.ts";
import { MemberElection, type MemberElectionHost } from "./member_election.ts";
import { MemberPorts } from "./member_ports.ts";
import { type Participation, Phases, type PhasesParts } from "./replica.ts";
import type { DesignatedLeader } from "./reconfiguration.ts";
import { SickMember } from "./sick_member.ts";
import { Waiting } from "./waiting.ts";

/**
 * Takes a member of an ensemble through its phases (QuorumPeer.run), again and again:
 *
 *     election → discovery → synchronization → broadcast: clients are served → the end → election
 */
export class MemberPhases extends Phases implements MemberElectionHost, LeaderPeerHost, LeadershipActions {
  readonly ports: MemberPorts;
  readonly #quorumPort: QuorumPort;
  readonly #handOver: HandOver;
  readonly #followerPorts: FollowerPorts;
  readonly #election: MemberElection;
  readonly #backoff: ElectionBackoff;
  readonly #heartbeat: Heartbeat;
  readonly #availability: Availability;
  readonly #waiting: Waiting;
  readonly #sick: SickMember;
  /**
   * Why the last role ended before clients were served; null if they were. The same again is logged at the
   * level `debug`.
   */
  #lastFailure: string | null = null;
  /** When {@link timer} is due, monotonic ms. */
  #timerMs = Infinity;

  constructor(parts: PhasesParts) {
    const { self, core, ensemble } = parts;
    const { configFile, tickMs } = core.config;
    super(parts, configFile && core.world.absolutePath(configFile));
    const { members, network } = this;
    const { clock, logger, random, trace } = core.world;
    this.#backoff = new ElectionBackoff(random, ensemble.observerElectionMs + ensemble.observerReconnectMs);
    this.#heartbeat = new Heartbeat(ensemble.silentLeaderMs, clock.monotonicMs(), this.#cpuMs);
    core.tree.ephemerals.beforeRemoval = (count) => this.announceWork(count * workMsOf.ephemeral);
    core.hub.watches.onManyEvents = (count) => this.announceWork(count * workMsOf.watchEvent);
    const isPreferred = ensemble.preferredLeaders.includes(self);
    this.#handOver = new HandOver({
      clock,
      logger,
      network: network.withLogins,
      members,
      host: this,
      isPreferred,
    });
    this.#followerPorts = new FollowerPorts({
      clock,
      network: core.world.network,
      logger,
      find: (id) => members.find(id),
      followers: () => this.leader?.followers?.successors ?? [],
    });
    this.#sick = new SickMember(core);
    core.sickness.onChecked = () => this.#onSicknessChecked();
    this.#availability = new Availability(core.metrics, clock.monotonicMs());
    this.#waiting = new Waiting(
      core,
      { self, find: (id) => members.find(id) },
      () => this.#election.advice,
      () => this.participation?.peer.phaseName === "discovery" ? members.find(this.leaderId) : undefined,
    );
    core.hub.onClientRefused = (seenZxid) => this.#election.onClient(seenZxid);
    core.hub.words.settings.actions.leadership = this;
    const world = { network: network.withoutLogins, clock, log: logger, logins: network.logins };
    this.#election = new MemberElection(self, { ...ensemble, tickMs }, members, world, core.database, this);
    this.#quorumPort = new QuorumPort({
      network: network.withLogins,
      clock,
      links: core.hub,
      trace,
      onLearner: (link) => this.#onLearner(link),
      isMember: (id) => members.find(id) !== undefined,
    });
    this.ports = new MemberPorts({
      core,
      ensemble,
      members,
      election: this.#election.port,
      quorum: this.#quorumPort,
    });
  }

  get status(): EnsembleStatus {
    const peer = this.participation?.peer;
    const membership = this.members.committed;
    return {
      peerState: peer === undefined ? "looking" : `${this.#election.state.toLowerCase()} - ${peer.phaseName}`,
      quorumSize: votersOf(membership).length,
      member: { membership, leaderId: peer && this.leaderId },
      leader: this.leader?.status,
      blockedPorts: this.#followerPorts.blocked,
      lateAcks: this.leader?.followers?.lateAcks(this.core.world.clock.monotonicMs()),
      refusedPeers: this.network.refused,
      healed: this.#waiting.healed,
      waiting: this.#waiting.status,
    };
  }

  override load(): Recovered {
    const recovered = super.load();
    this.reconfiguration.takeFromTree();
    this.reconfiguration.showInTree();
    this.#election.onMembershipChanged();
    // If zoo.cfg names a dynamic file, it was copied before a reconfiguration rewrote it.
    if (this.members.isChangeable && this.parts.ensemble.dynamicFile === undefined) this.members.backUp();
    return recovered;
  }

  override finishWrites(done: () => void): void {
    this.#handOver.finishWrites(done);
  }

  override stop(reason: string): void {
    this.ports.close();
    this.#election.close();
    super.stop(reason);
  }

  override onMembershipChanged(): void {
    const { committed, quorums } = this.members;
    this.core.world.trace?.({ kind: "config", version: committed.version, text: membershipText(committed) });
    this.#election.onMembershipChanged();
    this.leader?.setMembership(quorums, committed.version);
    super.onMembershipChanged();
    this.ports.onMembershipChanged();
  }

  // Phase: election.

  look(): void {
    const { tree, database, world } = this.core;
    world.trace?.({ kind: "state", state: "LOOKING" });
    this.#availability.onLooking(world.clock.monotonicMs());
    this.#logStep("Now looking for a leader", {
      zxid: zxidOrNone(tree.lastProcessedZxid),
      epoch: database.currentEpoch,
    });
    this.readOnly.onLooking();
    this.#waiting.onLooking();
    this.#election.look(this.#sick.ineligibleReason);
  }

  onElectionStep(): void {
    this.#waiting.onStep();
    this.#setTimer();
  }

  takeMembership(from: ServerId, text: string): boolean {
    return this.reconfiguration.takeNewer(from, text);
  }

  onPeerLooking(from: ServerId, vote: Vote): void {
    this.core.hub.turn.begin();
    this.leader?.onPeerLooking(from, vote);
  }

  isFollowing(voter: ServerId): boolean {
    return this.leader?.isSynced(voter) === true;
  }

  // Phases: discovery and synchronization.

  onElected(vote: Vote, elected: PeerState, runsZoon = this.#election.runsZoon(vote.leader)): void {
    const { hub, database, world: { clock, trace } } = this.core;
    assert(this.#isLooking, "a role begins only after the last one has ended");
    assert(
      elected !== "LEADING" || !database.log.isBusy,
      "a leader begins with exactly the txns on its disk",
    );
    const hasVoted = vote.electionEpoch >= 0 && this.#election.hasVouched;
    const mayObserve = elected === "FOLLOWING" && !hasVoted && runsZoon;
    const state = this.#sick.onElected(clock.monotonicMs(), mayObserve) ? "OBSERVING" : elected;
    hub.turn.begin();
    this.readOnly.end();
    trace?.({ kind: "state", state, leader: vote.leader });
    this.#logStep("A leader is elected", { leader: vote.leader, state, round: vote.electionEpoch });
    this.#availability.onElected(clock.monotonicMs());
    const peer = state === "LEADING" ? this.#makeLeader() : this.#makeFollower(vote.leader, state, runsZoon);
    this.reconfiguration.onElected();
    this.#waiting.onElected();
    this.participation = { peer };
    if (peer instanceof LeaderPeer) { for (const link of this.#quorumPort.takeEarly()) peer.accept(link); }
    else this.#quorumPort.refuseEarly();
    peer.start();
    this.#setTimer();
  }

  #makeLeader(): LeaderPeer {
    const { core, members, reconfiguration, parts: { ensemble } } = this;
    const leader: LeaderPeer = new LeaderPeer({
      ...this.peerParts,
      quorums: members.quorums,
      localSessions: ensemble.localSessions,
      epochWaitMs: ensemble.epochWaitMs,
      concurrentSnapshotSyncsMax: ensemble.concurrentSnapshotSyncsMax,
      concurrentDiffSyncsMax: ensemble.concurrentDiffSyncsMax,
      zxidCounterMax: ensemble.zxidCounterMax,
      isMember: (id) => members.find(id) !== undefined,
      mayLead: (id) => members.mayLead(id),
      makePreparation: (zxid) => {
        const preparation = core.makePreparation(zxid);
        preparation.reconfigContext = reconfiguration.contextFor(leader);
        return preparation;
      },
      onEpochAccepted: (epoch) => reconfiguration.setFirstVersion(epoch),
    });
    return leader;
  }

  #makeFollower(leader: ServerId, state: PeerState, runsZoon: boolean): FollowerPeer {
    const { learnerParts, parts: { self, ensemble } } = this;
    const { hasVouched, withholdsData, demand } = this.#election;
    const isObserver = state === "OBSERVING";
    const beats = ensemble.silentLeaderMs > 0;
    return new FollowerPeer({
      ...learnerParts,
      leader,
      isObserver,
      isLogged: !this.#isObserver || !isObserver || ensemble.observerSync,
      data: demand,
      features: LearnerFeature.handsOver | (beats ? LearnerFeature.beats | LearnerFeature.beatsEarly : 0) |
        (ensemble.preferredLeaders.includes(self) ? LearnerFeature.isPreferred : 0),
      wantsSnapshot: learnerParts.wantsSnapshot || withholdsData,
      hasVouched,
      addresses: this.members.find(leader)?.addresses ?? [],
      connectLimitTicks: ensemble.connectLimitTicks,
      joinTimeoutMs: beats && runsZoon ? this.#sick.joinTimeoutMs : undefined,
      redialMs: ensemble.leaderRedialMs,
    });
  }

  /** A learner connected. "early": this server may be about to lead. */
  #onLearner(link: QuorumLink): "taken" | "early" | "refused" {
    if (this.isStopped) return "refused";
    if (this.#election.isLooking || this.#mayBeDesignated) return "early";
    if (this.leader === null || this.participation!.isEnding) return "refused";
    this.leader.accept(link);
    return "taken";
  }

  /**
   * True if a reconfiguration makes this server the leader, or may do so. The other servers may learn that
   * first and connect early.
   */
  get #mayBeDesignated(): boolean {
    const { designated } = this;
    if (designated !== undefined) return designated.leader === this.parts.self;
    return this.participation?.peer instanceof FollowerPeer && this.members.isChanging;
  }

  onLeaderSilent(leader: ServerId): void {
    this.#election.onLeaderSilent(leader);
  }

  isLinked(server: ServerId): boolean {
    return this.#election.port.linked.includes(server);
  }

  onDiskFailed(wasSnapshot = false): void {
    this.#backoff.onDiskFailed(this.core.world.clock.monotonicMs(), wasSnapshot);
  }

  // Phase: broadcast.

  onEstablished(role: LeaderRole, epoch: number): void {
    const { core: { hub, tree, world }, ensemble } = this.parts;
    this.participation!.role = role;
    this.wantsSnapshot = false;
    this.#election.setPeerEpoch(epoch);
    this.reconfiguration.onEstablished();
    this.#handOver.onLeading();
    this.core.sickness.onReached();
    hub.clients.load();
    this.#serve(role, ensemble.leaderServes);
    world.logger.info("Now leading", { epoch, zxid: `0x${zxidToHex(tree.lastProcessedZxid)}` });
    hub.clients.closeOrphans(orphansOf(tree));
    this.reconfiguration.handOverWithoutVote(makeZxid(epoch, 0));
  }

  onUpToDate(role: LearnerRole, epoch: number): void {
    const { core } = this.parts;
    this.participation!.role = role;
    this.wantsSnapshot = false;
    this.#election.setPeerEpoch(epoch);
    this.reconfiguration.onUpToDate();
    if (core.findsDigestMismatch() && this.replaceData()) return;
    if (role.mode === "follower" && this.#isObserver) return this.#observeAgain();
    core.hub.clients.clear();
    this.#serve(role, true);
    core.world.logger.info("Now following", { leader: this.#election.leader, epoch, mode: role.mode });
  }

  /** This server took part in the election in case a reconfiguration had given it a vote. It had not. */
  #observeAgain(): void {
    this.#keepLeader();
    this.scheduleEnd("this server is an observer, and a leader was found without its vote");
  }

  #serve(role: LeaderRole | LearnerRole, servesClients: boolean): void {
    const { core: { hub, database, world: { clock } }, onServing } = this.parts;
    const nowMs = clock.monotonicMs();
    database.beginServing();
    this.#waiting.onServing(this.#election.leader);
    hub.becomeServing(role, servesClients);
    onServing(role.mode);
    this.#backoff.onServing(nowMs);
    this.#sick.onServing();
    this.#availability.onServing(role.mode === "leader", nowMs);
    this.#setTimer();
  }

  override replaceData(): boolean {
    if (!super.replaceData()) return false;
    this.#keepLeader();
    this.#waiting.onReplaced("the data differed from the leader's");
    return true;
  }

  get leaderId(): ServerId {
    return this.#election.leader;
  }

  get leader(): LeaderPeer | null {
    const peer = this.participation?.peer;
    return peer instanceof LeaderPeer ? peer : null;
  }

  yieldLeadership(): string | null {
    const reason = this.#handOver.order(undefined, "an operator asks for it (ydld)");
    if (reason !== null) this.core.world.logger.warn("ydld begins no hand-over", { reason });
    return reason;
  }

  askForLeadership(): string | null {
    const peer = this.participation?.peer;
    if (!(peer instanceof FollowerPeer)) return null;
    const { status } = this.core.sickness;
    if (status?.cause === "disk") return `this server is sick: ${status.reason}`;
    if (this.isObserving || !this.members.mayLead(this.parts.self)) return "this server may not lead";
    return peer.askForLeadership() ? null : "the leader does not run Zoon 0.2 or later";
  }

  onLeadershipAsked(follower: ServerId): void {
    const reason = this.#handOver.order(follower, "it asks for it (rqld)");
    if (reason === null) return;
    this.core.world.logger.warn("A follower asks for the leadership in vain", {
      server: follower,
      reason,
    });
  }

  onHandedOver(leader: ServerId): void {
    this.designated = { leader, zxid: this.core.tree.lastProcessedZxid, runsZoon: true };
  }

  /** The next role is under the same leader, without an election. */
  #keepLeader(): void {
    this.designated ??= { leader: this.leaderId, zxid: this.core.tree.lastProcessedZxid };
  }

  // The end, and the way back to an election.

  onLeadershipEnded(reason: string): void {
    // At the end of a hand-over the followers leave, which is no loss of the quorum.
    const successor = this.designated?.leader ?? this.parts.self;
    this.scheduleEnd(
      successor === this.parts.self ? reason : `the leadership is handed over to server ${successor}`,
    );
  }

  protected leave(participation: Participation<LeaderPeer | FollowerPeer>, reason: string): void {
    const { peer, role, hasLostTxns } = participation;
    const { hub, database, world: { logger, clock } } = this.core;
    const state = this.#election.state.toLowerCase();
    const failure = role === undefined ? reason : null;
    const isRepeated = failure !== null && failure === this.#lastFailure;
    this.#lastFailure = failure;
    logger[isRepeated ? "debug" : "warn"](`No longer ${state}`, { phase: peer.phaseName, reason });
    this.#availability.onRoleEnded(clock.monotonicMs());
    const addresses = this.members.own?.addresses.map(({ host, quorumPort }) =>
      hostAndPort(host, quorumPort)
    );
    this.#sick.onEnded(participation, clock.monotonicMs(), addresses?.join(", ") ?? "");
    database.endServing();
    if (role !== undefined) database.expectEpoch(database.acceptedEpoch + 1);
    const isDiskLost = hasLostTxns || this.#sick.isOverBound;
    hub.becomeIdle(isDiskLost ? { reason: "the disk does not take writes" } : peer.hold);
    this.#waiting.onLooking();
    peer.close(reason);
    this.#election.leave();
  }

  protected get goesOnWithoutDisk(): boolean {
    return this.#sick.goesOnWithoutDisk && this.designated?.leader !== this.parts.self;
  }

  override onLogProgress(): void {
    super.onLogProgress();
    if (this.participation === null) this.core.world.clock.endOfTurn(() => this.#onSicknessChecked());
  }

  #onSicknessChecked(): void {
    if (this.isStopped) return;
    const { participation, core: { hub, sickness } } = this;
    if (participation === null) return this.#election.setIneligible(this.#sick.ineligibleReason);
    if (participation.isEnding) return this.onLogProgress();
    hub.turn.readClock();
    const { peer } = participation;
    if (peer instanceof FollowerPeer) peer.tellSickness(sickness.status !== undefined);
    else this.#handOver.check(hub.turn.nowMs, this.#sick.reasonToHandOver);
    this.#followerPorts.check(hub.turn.nowMs);
    const verdict = this.#sick.judge(participation, hub.turn.nowMs);
    if (verdict?.keepsLeader) this.#keepLeader();
    if (verdict !== null) this.scheduleEnd(verdict.reason);
  }

  protected onEnded(): void {
    const { designated, core: { world: { clock } } } = this;
    this.designated = undefined;
    if (designated !== undefined) return this.#followDesignated(designated);
    const waitMs = this.#backoff.onRoleEnded(clock.monotonicMs(), this.#isObserver);
    if (waitMs <= 0) return this.look();
    clock.setTimer(waitMs, () => {
      if (this.#isLooking) this.look();
    });
  }

  get #isLooking(): boolean {
    return this.participation === null && !this.isStopped;
  }

  /** A server that cannot join repeats these steps every second, perhaps for days. */
  #logStep(message: string, fields: LogFields): void {
    this.core.world.logger[this.#lastFailure === null ? "info" : "debug"](message, fields);
  }

  get isObserving(): boolean {
    return this.participation?.role?.mode === "observer";
  }

  get #isObserver(): boolean {
    return this.members.own?.observer === true;
  }

  /** The leader is known without an election (QuorumPeer.updateVote). */
  #followDesignated({ leader, zxid, runsZoon }: DesignatedLeader): void {
    const state = leader === this.parts.self ? "LEADING" : this.#isObserver ? "OBSERVING" : "FOLLOWING";
    const vote: Vote = { leader, zxid, electionEpoch: -1, peerEpoch: -1 };
    this.#election.settle(state, vote);
    this.onElected(vote, state, runsZoon);
  }

  // The timer of the election, the peer and the heartbeat.

  get heartbeatTimeoutMs(): number {
    return this.#heartbeat.heartbeatTimeoutMs;
  }

  announceWork(ms: number): void {
    if (this.#heartbeat.announce(ms)) this.participation?.peer.sendHeartbeat();
  }

  get #cpuMs(): number {
    return this.core.world.process.cpuSeconds() * 1000;
  }

  #setTimer(): void {
    const { clock } = this.core.world;
    const dueMs = Math.min(
      this.#election.deadlineMs,
      this.participation?.peer.deadlineMs ?? Infinity,
      this.#heartbeat.dueMs,
    );
    if (this.isStopped || dueMs === Infinity) return;
    if (this.timer !== null && this.#timerMs <= dueMs) return;
    this.timer?.cancel();
    const nowMs = clock.monotonicMs();
    this.#timerMs = Math.max(nowMs, dueMs);
    this.timer = clock.setTimer(this.#timerMs - nowMs, () => this.#onTimer());
  }

  #onTimer(): void {
    this.timer = null;
    if (this.isStopped) return;
    const { hub, world: { clock } } = this.core;
    const nowMs = clock.monotonicMs();
    if (nowMs > this.#timerMs) this.participation?.peer.onPause(nowMs - this.#timerMs);
    if (this.#election.deadlineMs <= nowMs) this.#election.onTimer();
    const peer = this.participation?.isEnding ? undefined : this.participation?.peer;
    hub.turn.readClock();
    if (this.#heartbeat.dueMs <= nowMs) {
      this.#heartbeat.beat(nowMs, this.#cpuMs, hub.role !== null);
      peer?.sendHeartbeat();
      this.leader?.checkQuorum(nowMs);
    }
    if (peer !== undefined && peer.deadlineMs <= nowMs) {
      hub.turn.begin();
      peer.onTimer(nowMs);
    }
    this.#setTimer();
  }
}
