import { assert } from "../base/assert.ts";
import type { HealedStatus, ServerMode, WaitingStatus } from "../admin/status_view.ts";
import type { Timer } from "../base/clock.ts";
import type { LogFields } from "../base/log.ts";
import type { DiskError } from "../base/disk.ts";
import type { EnsembleConfig } from "../config/server_config.ts";
import { Heartbeat, workMsOf } from "../consensus/heartbeat.ts";
import type { LeaveCause } from "../consensus/learner_protocol.ts";
import type { Vote } from "../consensus/vote.ts";
import type { PeerState } from "../protocol/notification.ts";
import { makeZxid, type Zxid, zxidOrNone, zxidToHex } from "../protocol/zxid.ts";
import type { ServerId } from "../quorum/quorum.ts";
import { ElectionBackoff } from "../replication/election/election_backoff.ts";
import type { ElectionPort } from "../replication/election/election_port.ts";
import { FollowerPeer, type FollowerPeerHost } from "../replication/learner/follower_peer.ts";
import { LeaderPeer, type LeaderPeerHost } from "../replication/leader/leader_peer.ts";
import type { LeaderRole } from "../replication/leader/leader_role.ts";
import type { LearnerRole } from "../replication/learner/learner_role.ts";
import type { MembershipKeeper } from "../replication/membership_keeper.ts";
import type { QuorumLink } from "../replication/quorum_link.ts";
import { QuorumPort } from "../replication/leader/quorum_port.ts";
import { Availability } from "../serving/availability.ts";
import { orphansOf } from "../storage/recovery/recovery.ts";
import { DataReplacement } from "./data_replacement.ts";
import { HandOver } from "./hand_over.ts";
import { MemberElection, type MemberElectionHost } from "./member_election.ts";
import type { MemberNetwork } from "./member_network.ts";
import { MemberPeers } from "./member_peers.ts";
import type { MembershipChanges } from "./membership_changes.ts";
import { ReadOnlyFallback } from "./read_only_fallback.ts";
import { type DesignatedLeader, Reconfiguration, type ReconfigurationHost } from "./reconfiguration.ts";
import type { ServerCore } from "./server_core.ts";
import { Waiting } from "./waiting.ts";

export interface MemberPhasesParts {
  readonly self: ServerId;
  readonly core: ServerCore;
  readonly ensemble: EnsembleConfig;
  readonly members: MembershipKeeper;
  readonly changes: MembershipChanges;
  readonly network: MemberNetwork;
  /** Clients are served from now on. */
  onServing(mode: ServerMode): void;
  /** The data directory cannot be read: the server must stop. */
  onFatal(error: Error): void;
}

/** Between two elections: this server leads or follows, or is on its way there. */
interface Participation {
  /** Its `phaseName` is discovery, synchronization or broadcast. */
  readonly peer: LeaderPeer | FollowerPeer;
  /** Null before broadcast. */
  role: LeaderRole | LearnerRole | null;
  /** True from its end until the log has written everything and all of it is applied. */
  isEnding: boolean;
  /** The disk has refused txns that other servers may have. Their fate is unknown here, so no client can be held. */
  hasLostTxns: boolean;
}

/** A {@link Participation} covers discovery, synchronization and broadcast. */
type Phase = "election" | Participation | "stopped";

/** How the next phase begins, if not with an ordinary election. */
interface NextPhase {
  /** The leader, if a reconfiguration named it. */
  readonly designated?: DesignatedLeader;
  /** As follower, this server asks for a snapshot. */
  readonly wantsSnapshot?: boolean;
}

/**
 * Takes a member of an ensemble through its phases (QuorumPeer.run), again and again:
 *
 *     election → discovery → synchronization → broadcast: clients are served → the end → election
 *
 * Before each election, this server waits until the log has written everything, and applies all of it. So it votes with
 * exactly the txns on its disk (ZOOKEEPER-2845, -4712).
 */
export class MemberPhases
  implements MemberElectionHost, LeaderPeerHost, FollowerPeerHost, ReconfigurationHost {
  readonly quorumPort: QuorumPort;
  readonly handOver: HandOver;
  readonly #parts: MemberPhasesParts;
  readonly #election: MemberElection;
  readonly #reconfiguration: Reconfiguration;
  readonly #peers: MemberPeers;
  readonly #backoff: ElectionBackoff;
  readonly #heartbeat: Heartbeat;
  readonly #availability: Availability;
  readonly #readOnly: ReadOnlyFallback;
  readonly #waiting: Waiting;
  #phase: Phase = "election";
  #next: NextPhase = {};
  #isEndScheduled = false;
  /** Why the last role ended before clients were served; null if they were. The same again is logged at the level `debug`. */
  #lastFailure: string | null = null;
  readonly #replacement = new DataReplacement();
  #timer: Timer | null = null;
  /** When {@link #timer} is due, monotonic ms. */
  #timerMs = Infinity;

  constructor(parts: MemberPhasesParts) {
    this.#parts = parts;
    const { self, core, ensemble, members, changes, network } = parts;
    const { clock, logger, random, trace } = core.world;
    const plain = network.withoutLogins;
    this.#backoff = new ElectionBackoff(random, ensemble.observerElectionMs + ensemble.observerReconnectMs);
    this.#heartbeat = new Heartbeat(ensemble.silentLeaderMs, clock.monotonicMs(), this.#cpuMs);
    core.tree.ephemerals.beforeRemoval = (count) => this.announceWork(count * workMsOf.ephemeral);
    core.hub.watches.onManyEvents = (count) => this.announceWork(count * workMsOf.watchEvent);
    const isPreferred = ensemble.preferredLeaders.includes(self);
    this.handOver = new HandOver({ clock, logger, host: this, isPreferred });
    this.#availability = new Availability(core.metrics, clock.monotonicMs());
    this.#readOnly = new ReadOnlyFallback(core);
    this.#waiting = new Waiting(core, (sinceMs) => this.#election.advise(sinceMs));
    core.hub.onClientRefused = (seenZxid) => this.#election.onClient(seenZxid);
    this.#election = new MemberElection(
      self,
      { ...ensemble, tickMs: core.config.tickMs },
      members,
      {
        network: plain,
        clock,
        log: logger,
        logins: network.logins,
      },
      core.database,
      this,
    );
    this.quorumPort = new QuorumPort({
      network: network.withLogins,
      clock,
      links: core.hub,
      trace,
      onLearner: (link) => this.#onLearner(link),
      isMember: (id) => members.find(id) !== undefined,
    });
    this.#reconfiguration = new Reconfiguration(self, members, changes, plain, this);
    this.#peers = new MemberPeers({
      ...parts,
      network: network.withLogins,
      reconfiguration: this.#reconfiguration,
      host: this,
    });
  }

  get electionPort(): ElectionPort {
    return this.#election.port;
  }

  /** The phase, as `mntr` names it. */
  get name(): string {
    const participation = this.#participation;
    if (participation === null) return "looking";
    return `${this.#election.state.toLowerCase()} - ${participation.peer.phaseName}`;
  }

  /** The leader, perhaps this server; undefined during an election. */
  get electedLeader(): ServerId | undefined {
    return this.#participation === null ? undefined : this.#election.leader;
  }

  get healed(): HealedStatus | undefined {
    return this.#waiting.healed;
  }

  get waiting(): WaitingStatus | undefined {
    return this.#waiting.status;
  }

  /** Begins with the first election. */
  start(): void {
    this.#look();
  }

  /** Neither votes, leads nor follows any more. */
  stop(reason: string): void {
    const peer = this.#participation?.peer;
    this.#phase = "stopped";
    this.#timer?.cancel();
    this.#timer = null;
    this.#readOnly.cancel();
    this.#election.close();
    peer?.close(reason);
  }

  /** The log has written everything, or has failed. */
  onLogProgress(): void {
    this.#maybeFinish();
  }

  /** The disk did not take `firstZxid` and what follows. */
  onRefused(firstZxid: Zxid, error: DiskError): void {
    this.onDiskFailed();
    const participation = this.#participation;
    if (participation !== null) participation.hasLostTxns = true;
    this.#parts.core.hub.held.closeAll("the disk does not take writes");
    if (participation?.isEnding === true) participation.role?.onRefused(firstZxid, error);
    else this.#parts.core.hub.onRefused(firstZxid, error);
    this.#maybeFinish();
  }

  /** A new membership was proposed or committed. */
  onMembershipChanged(): void {
    const { members } = this.#parts;
    this.#election.onMembershipChanged();
    this.leader?.setMembership(members.quorums, members.committed.version);
  }

  // Phase: election.

  #look(): void {
    const { core: { tree, database, world } } = this.#parts;
    assert(!database.isLogBusy, "a member votes with exactly the txns on its disk");
    world.trace?.({ kind: "state", state: "LOOKING" });
    this.#availability.onLooking(world.clock.monotonicMs());
    this.#logStep("Now looking for a leader", {
      zxid: zxidOrNone(tree.lastProcessedZxid),
      epoch: database.currentEpoch,
    });
    this.#readOnly.onLooking();
    this.#waiting.onLooking();
    this.#election.look();
  }

  onElectionStep(): void {
    this.#waiting.onStep();
    this.#setTimer();
  }

  takeMembership(from: ServerId, text: string): boolean {
    return this.#parts.changes.takeNewer(from, text);
  }

  onElected(vote: Vote, state: PeerState): void {
    this.#participate(vote, state);
  }

  onPeerLooking(from: ServerId, vote: Vote): void {
    this.#parts.core.hub.turn.begin();
    this.leader?.onPeerLooking(from, vote);
  }

  onLeaderLeft(): void {
    this.scheduleEnd("the elected leader takes part in another election");
  }

  isFollowing(voter: ServerId): boolean {
    return this.leader?.isSynced(voter) === true;
  }

  onDeposed(reason: string): void {
    this.scheduleEnd(reason);
  }

  // Phases: discovery and synchronization.

  get #participation(): Participation | null {
    return typeof this.#phase === "string" ? null : this.#phase;
  }

  #participate(vote: Vote, state: PeerState): void {
    const { hub, world: { clock, trace } } = this.#parts.core;
    assert(this.#phase === "election", "a role begins only after the last one has ended");
    hub.turn.begin();
    this.#readOnly.end();
    trace?.({ kind: "state", state, leader: vote.leader });
    this.#logStep("A leader is elected", { leader: vote.leader, state, round: vote.electionEpoch });
    this.#availability.onElected(clock.monotonicMs());
    const peer = state === "LEADING" ? this.#peers.makeLeader() : this.#makeFollower(vote.leader, state);
    this.#reconfiguration.onElected();
    this.#phase = { peer, role: null, isEnding: false, hasLostTxns: false };
    if (peer instanceof LeaderPeer) { for (const link of this.quorumPort.takeEarly()) peer.accept(link); }
    else this.quorumPort.refuseEarly();
    peer.start();
  }

  #makeFollower(leader: ServerId, state: PeerState): FollowerPeer {
    const { wantsSnapshot = false } = this.#next;
    this.#next = { ...this.#next, wantsSnapshot: false };
    return this.#peers.makeFollower(leader, state === "OBSERVING", wantsSnapshot, this.#election);
  }

  /** A learner connected. "early": this server may be about to lead. */
  #onLearner(link: QuorumLink): "taken" | "early" | "refused" {
    if (this.#phase === "stopped") return "refused";
    if (this.#phase === "election" || this.#mayBeDesignated) return "early";
    if (this.#phase.isEnding || this.leader === null) return "refused";
    this.leader.accept(link);
    return "taken";
  }

  /**
   * True if a reconfiguration makes this server the leader, or may do so. The other servers may learn that first and connect
   * early.
   */
  get #mayBeDesignated(): boolean {
    const { designated } = this.#next;
    if (designated !== undefined) return designated.leader === this.#parts.self;
    return this.#participation?.peer instanceof FollowerPeer && this.#parts.members.isChanging;
  }

  onLeaderSilent(leader: ServerId): void {
    this.#election.onLeaderSilent(leader);
  }

  isLinked(server: ServerId): boolean {
    return this.electionPort.linked.includes(server);
  }

  onDiskFailed(wasSnapshot = false): void {
    this.#backoff.onDiskFailed(this.#parts.core.world.clock.monotonicMs(), wasSnapshot);
  }

  onFatal(error: Error): void {
    this.#parts.onFatal(error);
  }

  // Phase: broadcast.

  onEstablished(role: LeaderRole, epoch: number): void {
    const { core: { hub, tree, world }, ensemble } = this.#parts;
    this.#participation!.role = role;
    this.#election.setPeerEpoch(epoch);
    this.#reconfiguration.onEstablished();
    this.handOver.onLeading();
    hub.clients.load();
    this.#serve(role, ensemble.leaderServes);
    world.logger.info("Now leading", { epoch, zxid: `0x${zxidToHex(tree.lastProcessedZxid)}` });
    hub.clients.closeOrphans(orphansOf(tree));
    this.#reconfiguration.handOverWithoutVote(makeZxid(epoch, 0));
  }

  onUpToDate(role: LearnerRole, epoch: number): void {
    const { core } = this.#parts;
    this.#participation!.role = role;
    this.#election.setPeerEpoch(epoch);
    this.#reconfiguration.onUpToDate();
    if (core.findsDigestMismatch() && this.replaceData()) return;
    if (role.mode === "follower" && this.#isObserver) return this.#observeAgain();
    core.hub.clients.clear();
    this.#serve(role, true);
    core.world.logger.info("Now following", { leader: this.#election.leader, epoch, mode: role.mode });
  }

  /** This server took part in the election in case a reconfiguration had given it a vote. It had not. */
  #observeAgain(): void {
    const zxid = this.#parts.core.tree.lastProcessedZxid;
    this.#next = { designated: { leader: this.#election.leader, zxid } };
    this.scheduleEnd("this server is an observer, and a leader was found without its vote");
  }

  #serve(role: LeaderRole | LearnerRole, servesClients: boolean): void {
    const { core: { hub, database, world: { clock } }, onServing } = this.#parts;
    const nowMs = clock.monotonicMs();
    database.beginServing();
    this.#waiting.onServing(this.#election.leader);
    hub.becomeServing(role, servesClients);
    onServing(role.mode);
    this.#backoff.onServing(nowMs);
    this.#availability.onServing(role.mode === "leader", nowMs);
    this.#setTimer();
  }

  /**
   * The data here differs from the leader's, although all txns are the same. Clients must not see it, so this server
   * connects to its leader again and takes a snapshot.
   *
   * @returns False if it keeps its data: without a leader there is no better one, and if the last snapshot did not help,
   *   another one will not either.
   */
  replaceData(): boolean {
    const peer = this.#participation?.peer;
    if (!(peer instanceof FollowerPeer) || !peer.isUpToDate) return false;
    if (!this.#replacement.begin(this.#parts.core.world, { leader: this.#election.leader })) return false;
    const zxid = this.#parts.core.tree.lastProcessedZxid;
    this.#next = { designated: { leader: this.#election.leader, zxid }, wantsSnapshot: true };
    this.#waiting.onReplaced("the data differed from the leader's");
    this.scheduleEnd("the data here differs from the leader's, so the leader's replaces it");
    return true;
  }

  get isServing(): boolean {
    return (this.#participation?.role ?? null) !== null;
  }

  get leaderId(): ServerId {
    return this.#election.leader;
  }

  get leader(): LeaderPeer | null {
    const peer = this.#participation?.peer;
    return peer instanceof LeaderPeer ? peer : null;
  }

  designate(designated: DesignatedLeader | undefined): void {
    this.#next = { ...this.#next, designated };
  }

  /** `rqld`. @returns Why the leadership cannot be asked for; null if that was done. */
  askForLeadership(): string | null {
    const peer = this.#participation?.peer;
    if (!(peer instanceof FollowerPeer)) return null;
    if (this.isObserving || !this.#parts.members.mayLead(this.#parts.self)) return "this server may not lead";
    return peer.askForLeadership() ? null : "the leader does not run Zoon 0.2 or later";
  }

  onLeadershipAsked(follower: ServerId): void {
    const reason = this.handOver.begin(follower, "it asks for it (rqld)");
    if (reason === null) return;
    this.#parts.core.world.logger.warn("A follower asks for the leadership in vain", {
      server: follower,
      reason,
    });
  }

  onHandedOver(leader: ServerId): void {
    this.designate({ leader, zxid: this.#parts.core.tree.lastProcessedZxid });
  }

  // The end, and the way back to an election.

  onLeadershipEnded(reason: string): void {
    this.scheduleEnd(reason);
  }

  onFollowingEnded(reason: string, cause?: LeaveCause): void {
    this.#next = { ...this.#next, wantsSnapshot: cause === "needs snapshot" };
    this.scheduleEnd(reason);
  }

  /** Ends the participation when this event-loop turn ends: the caller is in the middle of something. */
  scheduleEnd(reason: string): void {
    if (this.#isEndScheduled || this.#participation?.isEnding === true) return;
    this.#isEndScheduled = true;
    this.#parts.core.world.clock.endOfTurn(() => {
      this.#isEndScheduled = false;
      this.#end(reason);
    });
  }

  #end(reason: string): void {
    const { hub, database, world: { logger, clock } } = this.#parts.core;
    const participation = this.#participation;
    if (participation === null || participation.isEnding) return;
    const state = this.#election.state.toLowerCase();
    const failure = participation.role === null ? reason : null;
    const isRepeated = failure !== null && failure === this.#lastFailure;
    this.#lastFailure = failure;
    logger[isRepeated ? "debug" : "warn"](`No longer ${state}`, {
      phase: participation.peer.phaseName,
      reason,
    });
    participation.isEnding = true;
    this.#availability.onRoleEnded(clock.monotonicMs());
    database.endServing();
    hub.becomeIdle(participation.hasLostTxns ? null : participation.peer.holdsClientsFromMs);
    this.#waiting.onLooking();
    participation.peer.close(reason);
    this.#election.leave();
    database.flush();
    this.#maybeFinish();
  }

  /** Once the log has written everything: applies all of it, then begins the next phase. */
  #maybeFinish(): void {
    const { database, world: { clock } } = this.#parts.core;
    const participation = this.#participation;
    if (participation?.isEnding !== true || database.isLogBusy || database.hasFailed) return;
    try {
      participation.peer.finish();
    } catch (error) {
      return this.onFatal(error as Error);
    }
    this.#phase = "election";
    const { designated, wantsSnapshot } = this.#next;
    this.#next = { wantsSnapshot };
    if (designated !== undefined) return this.#followDesignated(designated.leader, designated.zxid);
    const waitMs = this.#backoff.onRoleEnded(clock.monotonicMs(), this.#isObserver);
    if (waitMs <= 0) return this.#look();
    clock.setTimer(waitMs, () => {
      if (this.#phase === "election") this.#look();
    });
  }

  /** A server that cannot join repeats these steps every second, perhaps for days. */
  #logStep(message: string, fields: LogFields): void {
    this.#parts.core.world.logger[this.#lastFailure === null ? "info" : "debug"](message, fields);
  }

  get isObserving(): boolean {
    return this.#participation?.role?.mode === "observer";
  }

  get #isObserver(): boolean {
    return this.#parts.members.own?.observer === true;
  }

  /** The leader is known without an election (QuorumPeer.updateVote). */
  #followDesignated(leader: ServerId, zxid: Zxid): void {
    const state = leader === this.#parts.self ? "LEADING" : this.#isObserver ? "OBSERVING" : "FOLLOWING";
    const vote: Vote = { leader, zxid, electionEpoch: -1, peerEpoch: -1 };
    this.#election.settle(state, vote);
    this.#participate(vote, state);
    this.#setTimer();
  }

  // The timer of the election, the peer and the heartbeat.

  get promisedMs(): number {
    return this.#heartbeat.promisedMs;
  }

  announceWork(ms: number): void {
    if (this.#heartbeat.announce(ms)) this.#participation?.peer.beat();
  }

  get #cpuMs(): number {
    return this.#parts.core.world.process.cpuSeconds() * 1000;
  }

  #setTimer(): void {
    const { clock } = this.#parts.core.world;
    const dueMs = Math.min(
      this.#election.deadlineMs,
      this.#participation?.peer.deadlineMs ?? Infinity,
      this.#heartbeat.dueMs,
    );
    if (this.#phase === "stopped" || dueMs === Infinity) return;
    if (this.#timer !== null && this.#timerMs <= dueMs) return;
    this.#timer?.cancel();
    const nowMs = clock.monotonicMs();
    this.#timerMs = Math.max(nowMs, dueMs);
    this.#timer = clock.setTimer(this.#timerMs - nowMs, () => this.#onTimer());
  }

  #onTimer(): void {
    this.#timer = null;
    if (this.#phase === "stopped") return;
    const { hub, world: { clock } } = this.#parts.core;
    const nowMs = clock.monotonicMs();
    if (nowMs > this.#timerMs) this.#participation?.peer.onStandstill(nowMs - this.#timerMs);
    if (this.#election.deadlineMs <= nowMs) this.#election.onTimer();
    const participation = this.#participation;
    const peer = participation?.isEnding === false ? participation.peer : null;
    hub.turn.readClock();
    if (this.#heartbeat.dueMs <= nowMs) {
      this.#heartbeat.beat(nowMs, this.#cpuMs, hub.role !== null);
      peer?.beat();
      this.leader?.checkQuorum(nowMs);
    }
    if (peer !== null && peer.deadlineMs <= nowMs) {
      hub.turn.begin();
      peer.onTimer(nowMs);
      this.handOver.onTimer(nowMs);
    }
    this.#setTimer();
  }
}
