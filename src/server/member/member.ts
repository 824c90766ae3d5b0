import { describeElection } from "../../admin/election_text.ts";
import { assert } from "../../base/assert.ts";
import type { EnsembleStatus } from "../../admin/status_view.ts";
import { DiskError } from "../../base/disk.ts";
import type { LogFields } from "../../base/log.ts";
import { timeouts } from "../../base/timeouts.ts";
import { Heartbeat } from "../../consensus/heartbeat.ts";
import type { IneligibleReason } from "../../consensus/election_input.ts";
import type { LeaveCause } from "../../consensus/learner_protocol.ts";
import type { Vote } from "../../consensus/vote.ts";
import type { PeerState } from "../../protocol/notification.ts";
import { LearnerFeature } from "../../protocol/peer_features.ts";
import { formatZxidOrNone, type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import { formatMembership, votersOf } from "../../quorum/membership.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import { ElectionBackoff } from "./election_backoff.ts";
import { LearnerPeer } from "../../replication/learner/learner_peer.ts";
import { LeaderPeer } from "../../replication/leader/leader_peer.ts";
import type { LeaderPeerHost } from "../../replication/leader/leader_peer_options.ts";
import type { LeaderRole } from "../../replication/leader/leader_role.ts";
import type { LearnerRole } from "../../replication/learner/learner_role.ts";
import type { QuorumLink } from "../../replication/quorum_link.ts";
import { QuorumPort } from "../../replication/leader/quorum_port.ts";
import { Availability } from "../../serving/availability.ts";
import type { Recovered } from "../../storage/database.ts";
import { findOrphanedSessions } from "../../storage/recovery/recovery.ts";
import { FollowerPorts } from "./follower_ports.ts";
import { Lifecycle } from "./lifecycle.ts";
import type { DesignatedLeader, Effect, Event } from "./lifecycle_events.ts";
import { MemberElection, type MemberElectionHost } from "./member_election.ts";
import { collectFacts } from "./member_facts.ts";
import { MemberPorts } from "./member_ports.ts";
import { findOpenAddress, formatQuorumAddresses, listQuorumAddresses } from "./port_probes.ts";
import { Replica, type ReplicaOptions, type ScheduledEnd } from "./replica.ts";
import { Waiting } from "./waiting.ts";
import type { MemberCalls } from "../server_core.ts";

/**
 * Connects a member's state machine ({@link Lifecycle}) with the election, the peers, the disk and the
 * clients. It turns their calls into events, and carries out the effects.
 */
export class Member extends Replica implements MemberElectionHost, LeaderPeerHost, MemberCalls {
  readonly ports: MemberPorts;
  readonly periodicTasks = [{
    everyMs: timeouts.health.checkMs,
    run: (nowMs: number) => {
      this.#checkSoon();
      this.#followerPorts.check(nowMs);
    },
  }, ...this.ticketTasks];
  readonly #quorumPort: QuorumPort;
  readonly #lifecycle: Lifecycle;
  readonly #followerPorts: FollowerPorts;
  readonly #election: MemberElection;
  readonly #heartbeat: Heartbeat;
  readonly #availability: Availability;
  readonly #waiting: Waiting;
  /**
   * Why the last role ended before clients were served; null if they were. The same again is logged at the
   * level `debug`.
   */
  #lastFailure: string | null = null;
  /** When {@link timer} is due, monotonic ms. */
  #timerMs = Infinity;
  /** The callback passed to {@link finishWrites}, called when the server has stopped. */
  #onStopped = () => {};

  constructor(options: ReplicaOptions) {
    const { self, core, ensemble } = options;
    const { configFile, tickMs, silentLeaderMs } = core.config;
    super(options, configFile && core.world.absolutePath(configFile));
    const { members, network } = this;
    const { clock, logger, random, trace } = core.world;
    this.#heartbeat = new Heartbeat(silentLeaderMs, clock.monotonicMs());
    core.pauses.onPause(({ busyMs }) => this.#heartbeat.onBusy(busyMs, clock.monotonicMs()));
    this.#followerPorts = new FollowerPorts({
      clock,
      network: core.world.network,
      peerNetwork: network.withLogins,
      logger,
      find: (id) => members.find(id),
      followers: () => this.leader?.followers?.all.filter(({ canTakeOver }) => canTakeOver) ?? [],
    });
    this.#availability = new Availability(core.metrics, clock.monotonicMs());
    this.#waiting = new Waiting(
      core,
      { self, find: (id) => members.find(id) },
      network,
      () => this.#election.advice,
      () => this.peer?.phaseName === "discovery" ? members.find(this.leaderId) : undefined,
      () => this.learner?.isReceiving === true,
    );
    const world = { network: network.withoutLogins, clock, log: logger, logins: network.logins };
    this.#election = new MemberElection(self, { ...ensemble, tickMs }, members, world, core.database, this);
    this.#lifecycle = new Lifecycle(
      { self, isPreferred: ensemble.preferredLeaders.includes(self) },
      new ElectionBackoff(random, ensemble.observerElectionMs + ensemble.observerReconnectMs),
    );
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

  protected get isLeaving(): boolean {
    return this.#lifecycle.state.name === "leaving";
  }

  protected get isStopped(): boolean {
    return this.#lifecycle.state.name === "stopped";
  }

  get status(): EnsembleStatus {
    const peer = this.peer ?? undefined;
    const membership = this.members.committed;
    return {
      peerState: peer === undefined ? "looking" : `${this.#election.state.toLowerCase()} - ${peer.phaseName}`,
      quorumSize: votersOf(membership).length,
      member: { membership, leaderId: peer && this.leaderId },
      leader: this.leader?.status,
      election: this.#election.victory,
      blockedPorts: this.#followerPorts.blocked,
      lateAcks: this.leader?.followers?.findLateAcks(this.core.world.clock.monotonicMs()),
      refusedPeers: this.network.refused,
      failedHandshakes: this.network.withoutLogins.failedHandshakes,
      healed: this.#waiting.healed,
      waiting: this.#waiting.status,
    };
  }

  override load(): Recovered {
    const recovered = super.load();
    this.reconfiguration.loadFromTree();
    this.reconfiguration.writeConfigZnode();
    this.#election.onMembershipChanged();
    // If zoo.cfg names a dynamic file, it was already backed up before a reconfiguration rewrote it.
    if (this.members.isChangeable && this.options.ensemble.dynamicFile === undefined) this.members.backUp();
    return recovered;
  }

  override finishWrites(done: () => void): void {
    if (this.isStopped) return done();
    this.#onStopped = done;
    this.#handle({ kind: "stop", isGraceful: true });
  }

  override stop(reason: string): void {
    this.#handle({ kind: "stop", isGraceful: false });
    this.ports.close();
    this.#election.close();
    super.stop(reason);
  }

  override onMembershipChanged(): void {
    const { committed, quorums } = this.members;
    this.core.world.trace?.({
      kind: "config",
      version: committed.version,
      text: formatMembership(committed),
    });
    this.#election.onMembershipChanged();
    this.leader?.setMembership(quorums, committed.version);
    super.onMembershipChanged();
    this.ports.onMembershipChanged();
  }

  start(): void {
    this.#handle({ kind: "start" });
  }

  #handle(event: Event): Effect[] {
    const effects = this.#lifecycle.handle(event, collectFacts(this, this.#election));
    for (const effect of effects) this.#run(effect);
    this.#setTimer();
    return effects;
  }

  #run(effect: Effect): void {
    const { leader, learner, core: { sickness, world: { logger } } } = this;
    switch (effect.kind) {
      case "look":
        return this.#startElection(effect.ineligible);
      case "set eligibility":
        return this.#election.setIneligible(effect.ineligible);
      case "join elected":
        return this.#join();
      case "join designated":
        return this.#joinDesignated(effect.designated);
      case "stop waiting for disk":
        return learner!.joinWithoutDisk();
      case "tell health":
        return learner!.reportSickness(effect.isSick);
      case "report port":
        return effect.isReachable
          ? sickness.onQuorumPortReached()
          : sickness.onPortUnreachable(formatQuorumAddresses(this.members.own));
      case "leave":
        this.#leave(effect.reason, effect.dropsClients === true);
        return this.#check();
      case "apply log":
        this.applyLog();
        return this.#check();
      case "save tree":
        return this.#saveTree();
      case "probe port":
        logger.info("Handing over leadership", { to: effect.server, reason: effect.reason });
        return void this.#probePort(effect.server);
      case "propose no-op":
        return leader!.role!.proposeNoOp();
      case "pause writes":
        leader!.followers!.pauseWrites();
        return this.#checkSoon();
      case "name leader":
        leader!.followers!.announceNextLeader(effect.leader, effect.recipient);
        return this.#checkSoon();
      case "abort hand-over":
        logger.warn("The hand-over was aborted", { to: effect.to, reason: effect.reason });
        return leader!.followers!.resumeWrites();
      case "refuse hand-over":
        return logger.warn("No hand-over begins", { to: effect.to ?? "any follower", reason: effect.reason });
      case "stop":
        return this.#onStopped();
    }
  }

  #check(): void {
    // Skip this check: the state is about to change, and another check follows that change.
    if (this.scheduledEnd !== null) return;
    this.core.hub.turn.readClock();
    this.#handle({ kind: "check" });
  }

  /** A check may end the role, so it waits until no other call is in progress. */
  #checkSoon(): void {
    this.core.world.clock.endOfTurn(() => this.#check());
  }

  override onTurnEnd(): void {
    if (this.#lifecycle.awaitsLearners) this.#checkSoon();
  }

  onLogProgress(): void {
    if (this.peer === null || this.isLeaving) this.#checkSoon();
  }

  // Looking for a leader.

  #startElection(ineligible: IneligibleReason | null): void {
    const { tree, database, world } = this.core;
    world.trace?.({ kind: "state", state: "LOOKING" });
    this.#availability.onLooking(world.clock.monotonicMs());
    this.#logStep("Now looking for a leader", {
      zxid: formatZxidOrNone(tree.lastProcessedZxid),
      epoch: database.currentEpoch,
    });
    this.readOnly.onLooking();
    this.#waiting.onLooking();
    this.#election.look(ineligible);
  }

  onClientRefused(seenZxid: Zxid): void {
    this.#election.onClient(seenZxid);
  }

  onElectionStep(): void {
    this.#waiting.onStep();
    this.#setTimer();
  }

  takeMembership(from: ServerId, text: string): boolean {
    return this.reconfiguration.adoptIfNewer(from, text);
  }

  onPeerLooking(from: ServerId, vote: Vote): void {
    this.core.hub.turn.begin();
    this.leader?.onPeerLooking(from, vote);
  }

  get hasQuorumTimedOut(): boolean {
    return this.isServing && this.leader?.hasQuorumTimedOut === true;
  }

  isFollowing(voter: ServerId): boolean {
    return this.leader?.isSynced(voter) === true;
  }

  onElected(leader: ServerId): void {
    this.#handle({ kind: "elected", leader });
  }

  // Joining as leader or learner.

  /** The leader is known without an election (QuorumPeer.updateVote). */
  #joinDesignated({ leader, runsZoon }: DesignatedLeader): void {
    const state = leader === this.options.self ? "LEADING" : this.#isObserver ? "OBSERVING" : "FOLLOWING";
    const zxid = Math.max(0, this.core.tree.lastProcessedZxid);
    this.#election.adoptDesignatedLeader(state, { leader, zxid, electionEpoch: -1, peerEpoch: -1 });
    this.#join(runsZoon);
  }

  #join(runsZoon = this.#election.runsZoon(this.leaderId)): void {
    const { hub, database, world: { clock, trace } } = this.core;
    const [state, vote] = [this.#election.state, this.#election.vote!];
    assert(this.peer === null, "the last role has ended, and the whole log is applied");
    assert(state !== "LEADING" || !database.log.isBusy, "a new leader has no log writes pending");
    hub.turn.begin();
    this.readOnly.end();
    trace?.({ kind: "state", state, leader: vote.leader });
    this.#logStep("Leader elected", { leader: vote.leader, state, round: vote.electionEpoch });
    this.#availability.onElected(vote, clock.monotonicMs());
    const peer = state === "LEADING" ? this.#makeLeader() : this.#makeFollower(vote.leader, state, runsZoon);
    this.reconfiguration.onElected();
    this.#waiting.onElected(vote.leader);
    this.peer = peer;
    if (peer instanceof LeaderPeer) {
      for (const link of this.#quorumPort.takeEarlyLearners()) peer.accept(link);
    } else this.#quorumPort.refuseEarlyLearners();
    peer.start();
  }

  /** Gives the files the txns that only the tree has, in the same way as a leader's snapshot would. */
  #saveTree(): void {
    const { database, world: { logger } } = this.core;
    logger.info("This server was elected, but its txn log has a gap, so it writes a snapshot first");
    this.readOnly.end();
    database.replaceWithLeaderTree({ data: database.summary, replaces: false }, (error) => {
      if (error === null) return;
      if (!(error instanceof DiskError)) return this.onFatal(error);
      database.onEpochOrLeaderDataWriteFailed(error);
      this.onDiskFailed(true);
    });
  }

  #makeLeader(): LeaderPeer {
    const { core, members, reconfiguration, options: { ensemble } } = this;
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
        preparation.reconfigContext = reconfiguration.makeReconfigContext(leader);
        return preparation;
      },
      onEpochAccepted: (epoch) => reconfiguration.setFirstVersion(epoch),
    });
    return leader;
  }

  /** False for an observer with `syncEnabled=false`. */
  #isLoggedAs(isObserver: boolean): boolean {
    return !this.#isObserver || !isObserver || this.options.ensemble.observerSync;
  }

  #makeFollower(leader: ServerId, state: PeerState, runsZoon: boolean): LearnerPeer {
    const { learnerParts, options: { self, ensemble } } = this;
    const { hasVouched, withholdsData, demand } = this.#election;
    const isObserver = state === "OBSERVING";
    const isLogged = this.#isLoggedAs(isObserver);
    const hasHeartbeats = this.core.config.silentLeaderMs > 0;
    return new LearnerPeer({
      ...learnerParts,
      leader,
      isObserver,
      isLogged,
      data: demand,
      features: LearnerFeature.handOver |
        (hasHeartbeats ? LearnerFeature.heartbeats | LearnerFeature.earlyHeartbeats : 0) |
        (ensemble.preferredLeaders.includes(self) ? LearnerFeature.isPreferred : 0),
      wantsSnapshot: learnerParts.wantsSnapshot || withholdsData || (isLogged && this.hasUnloggedTxns),
      hasVouched,
      addresses: this.members.find(leader)?.addresses ?? [],
      connectLimitTicks: ensemble.connectLimitTicks,
      joinTimeoutMs: hasHeartbeats && runsZoon ? this.#lifecycle.joinTimeoutMs : undefined,
      opensPortLate: !runsZoon,
      redialMs: ensemble.leaderRedialMs,
    });
  }

  /** Handles a learner's connection. @returns "early" if this server is not yet leader, but may be soon. */
  #onLearner(link: QuorumLink): "taken" | "early" | "refused" {
    this.#handle({ kind: "port reached" });
    if (this.#mayLeadSoon) return "early";
    if (this.leader === null || this.isLeaving) return "refused";
    this.leader.accept(link);
    return "taken";
  }

  /** The other servers may learn first that this one is elected or designated, and connect early. */
  get #mayLeadSoon(): boolean {
    const { state } = this.#lifecycle;
    const next = state.name === "leaving" ? state.next : this.scheduledEnd?.next;
    if (next) return next.leader === this.options.self;
    return state.name === "looking" || (this.learner !== null && this.members.isChanging);
  }

  onLeaderSilent(leader: ServerId): void {
    this.#election.onLeaderSilent(leader);
  }

  isLinked(server: ServerId): boolean {
    return this.#election.port.linked.includes(server);
  }

  onDiskFailed(wasSnapshot = false): void {
    this.#handle({ kind: "disk failed", wasSnapshot });
  }

  override onRefused(firstZxid: Zxid, error: DiskError): void {
    this.#handle({ kind: "txns refused" });
    super.onRefused(firstZxid, error);
  }

  // Leading and following.

  onEstablished(role: LeaderRole, epoch: number): void {
    const { core: { hub, tree, world }, ensemble } = this.options;
    this.wantsSnapshot = false;
    this.#election.setPeerEpoch(epoch);
    this.reconfiguration.onEstablished();
    hub.clients.load();
    // The only member always serves. Otherwise no client could even add another member.
    this.#serve(role, ensemble.leaderServes || this.members.committed.servers.length === 1);
    const { victory } = this.#election;
    if (victory !== undefined) world.logger.info(describeElection(victory));
    world.logger.info("Now leading", { epoch, zxid: `0x${zxidToHex(tree.lastProcessedZxid)}` });
    hub.clients.closeOrphans(findOrphanedSessions(tree));
    this.reconfiguration.handOverWithoutVote();
  }

  onUpToDate(role: LearnerRole, epoch: number): void {
    const { core } = this.options;
    this.wantsSnapshot = false;
    this.#election.setPeerEpoch(epoch);
    this.reconfiguration.onUpToDate();
    if (role.mode === "follower" && this.#isObserver) return this.#returnToObserving();
    core.hub.clients.clear();
    this.#serve(role, true);
    core.world.logger.info("Now following", { leader: this.#election.leader, epoch, mode: role.mode });
  }

  /** This observer joined the election in case a reconfiguration had made it a voter, but none had. */
  #returnToObserving(): void {
    this.scheduleEnd("this server is an observer, and a leader was found without its vote", {
      leader: this.leaderId,
    });
  }

  #serve(role: LeaderRole | LearnerRole, servesClients: boolean): void {
    const { core: { hub, database, world: { clock } }, onServing } = this.options;
    const nowMs = clock.monotonicMs();
    database.beginServing(this.#isLoggedAs(role.mode === "observer"));
    this.#waiting.onServing(this.#election.leader);
    hub.startServing(role, servesClients);
    onServing(role.mode);
    this.#availability.onServing(role.mode === "leader", nowMs);
    this.#handle({ kind: "serving" });
  }

  get leaderId(): ServerId {
    return this.#election.leader;
  }

  get leader(): LeaderPeer | null {
    return this.peer instanceof LeaderPeer ? this.peer : null;
  }

  // Leadership hand-over.

  yieldLeadership(): string | null {
    const [effect] = this.#handle({ kind: "hand over", to: null, reason: "an operator requested it (ydld)" });
    return effect?.kind === "refuse hand-over" ? effect.reason : null;
  }

  askForLeadership(): string | null {
    const { learner } = this;
    if (learner === null) return null;
    const { status } = this.core.sickness;
    if (status?.cause === "disk") return `this server is sick: ${status.reason}`;
    if (this.isObserving || !this.members.mayLead(this.options.self)) {
      return "this server is not allowed to lead";
    }
    return learner.askForLeadership() ? null : "the leader does not run Zoon";
  }

  onLeadershipAsked(follower: ServerId): void {
    this.#handle({ kind: "hand over", to: follower, reason: "the follower requested it (rqld)" });
  }

  async #probePort(server: ServerId): Promise<void> {
    const member = this.members.find(server);
    const open = await findOpenAddress(
      this.network.withLogins,
      listQuorumAddresses(member),
      timeouts.handOver.probeMs,
    );
    const problem = open === null
      ? `its quorum port ${formatQuorumAddresses(member)} cannot be reached`
      : null;
    this.#handle({ kind: "port probed", server, problem });
  }

  onHandedOver(leader: ServerId): void {
    this.scheduleEnd(`the leadership is handed over to server ${leader}`, { leader, runsZoon: true });
  }

  // Leaving a role.

  onLeadershipEnded(reason: string): void {
    this.scheduleEnd(reason);
  }

  override onFollowingEnded(reason: string, cause?: LeaveCause): void {
    this.#waiting.onFollowingEnded(this.leaderId, reason, cause);
    super.onFollowingEnded(reason, cause);
  }

  protected onEnd(end: ScheduledEnd): void {
    this.#handle({ kind: "end", ...end });
  }

  #leave(reason: string, dropsClients: boolean): void {
    const { peer } = this;
    if (peer === null) return this.#election.leave();
    const { role } = peer;
    const { hub, database, world: { logger, clock } } = this.core;
    const state = this.#election.state.toLowerCase();
    const failure = role === null ? reason : null;
    const isRepeated = failure !== null && failure === this.#lastFailure;
    this.#lastFailure = failure;
    logger[isRepeated ? "debug" : "warn"](`No longer ${state}`, { phase: peer.phaseName, reason });
    this.#availability.onRoleEnded(clock.monotonicMs());
    database.endServing();
    if (role !== null) database.prepareEpoch();
    hub.becomeIdle(dropsClients ? { reason: "the disk does not take writes" } : peer.hold);
    this.#waiting.onLooking();
    peer.close(reason);
    this.#election.leave();
    database.log.flush();
  }

  /**
   * Logs a step of joining; at debug level after a failure, since retries may go on every second for days.
   */
  #logStep(message: string, fields: LogFields): void {
    this.core.world.logger[this.#lastFailure === null ? "info" : "debug"](message, fields);
  }

  get isObserving(): boolean {
    return this.peer?.role?.mode === "observer";
  }

  get #isObserver(): boolean {
    return this.members.own?.observer === true;
  }

  // One timer for the state machine, the election, the peer and the heartbeat.

  get heartbeatTimeoutMs(): number {
    return this.#heartbeat.timeoutMs;
  }

  announceWork(ms: number): void {
    if (this.#heartbeat.announce(ms)) this.peer?.sendHeartbeat();
  }

  #setTimer(): void {
    const { clock } = this.core.world;
    const dueMs = Math.min(
      // While an end of the role is scheduled, no check can run. Ending the role resets the timer.
      this.scheduledEnd === null ? this.#lifecycle.deadlineMs : Infinity,
      this.#election.deadlineMs,
      this.peer?.deadlineMs ?? Infinity,
      this.#heartbeat.dueMs,
    );
    if (this.isStopped || dueMs === Infinity) return;
    if (this.timer !== null && this.#timerMs <= dueMs) return;
    this.timer?.cancel();
    const nowMs = clock.monotonicMs();
    this.#timerMs = Math.max(nowMs, dueMs);
    this.timer = this.core.pauses.setTimer(this.#timerMs - nowMs, () => this.#onTimer());
  }

  #onTimer(): void {
    this.timer = null;
    if (this.isStopped) return;
    const { hub, world: { clock } } = this.core;
    const nowMs = clock.monotonicMs();
    if (this.#lifecycle.deadlineMs <= nowMs) this.#checkSoon();
    if (this.#election.deadlineMs <= nowMs) this.#election.onTimer();
    const peer = this.isLeaving ? null : this.peer;
    hub.turn.readClock();
    if (this.#heartbeat.dueMs <= nowMs) {
      this.#heartbeat.onDue(nowMs, hub.role !== null);
      peer?.sendHeartbeat();
      this.leader?.checkQuorum(nowMs);
    }
    if (peer !== null && peer.deadlineMs <= nowMs) {
      hub.turn.begin();
      peer.onTimer(nowMs);
    }
    this.#setTimer();
  }

  override checkInvariants(): void {
    super.checkInvariants();
    this.#election.checkInvariants();
    this.#heartbeat.checkInvariants();
  }
}
