import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/log.ts";
import { timeouts } from "../../base/timeouts.ts";
import type { EnsembleConfig } from "../../config/server_config.ts";
import type { Advice } from "../../consensus/advice.ts";
import { requiredHistory, withholdsData } from "../../consensus/eligibility.ts";
import type { IneligibleReason, Self } from "../../consensus/election_input.ts";
import type { Vote } from "../../consensus/vote.ts";
import { ElectionDriver, type ElectionDriverHost } from "../../consensus/election_driver.ts";
import type { DataSummary } from "../../protocol/data_summary.ts";
import {
  decodeNotification,
  encodeNotification,
  type Notification,
  type PeerState,
} from "../../protocol/notification.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import { ElectionPort, type ElectionPortHost } from "../../replication/election/election_port.ts";
import type { MembershipTracker } from "../../replication/membership_tracker.ts";
import type { Database } from "../../storage/database.ts";

type Data = Pick<
  Database,
  "summary" | "damage" | "tree" | "recordPeerAcceptedEpoch" | "highestZxidSeen" | "recordZxidSeen"
>;

export interface MemberElectionHost {
  /** True if this server's tree is unusable, so it asks its next leader for a snapshot. */
  readonly wantsSnapshot: boolean;
  /** True if this server asks for a snapshot because its log has a gap. */
  readonly hasUnloggedTxns: boolean;
  /** True if this server leads, and has not heard from a quorum for half of `syncLimit`. */
  readonly hasQuorumTimedOut: boolean;
  /** A leader was elected, which may be this server. */
  onElected(leader: ServerId): void;
  /** {@link MemberElection.deadlineMs} may have changed. */
  onElectionStep(): void;
  /** Called when another server is LOOKING and proposes `vote` while this server is the leader. */
  onPeerLooking(from: ServerId, vote: Vote): void;
  /** This server gives up its role: the elected leader will not lead, or must not. */
  scheduleEnd(reason: string): void;
  /** @returns True if this server is the leader and `voter` follows it. */
  isFollowing(voter: ServerId): boolean;
  /**
   * Another server sent its membership, as text.
   * @returns True if that membership is newer, and was adopted.
   */
  takeMembership(from: ServerId, text: string): boolean;
}

/**
 * A server's part in elections: connects the pure {@link ElectionDriver} with the election port and the
 * membership.
 */
export class MemberElection {
  readonly port: ElectionPort;
  readonly #driver: ElectionDriver;
  readonly #members: MembershipTracker;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #host: MemberElectionHost;
  /** The winning vote, if the last input decided the election; otherwise null. */
  #result: Vote | null = null;
  #hasNewMembership = false;
  /** The leader that {@link #warnOfMissingLeader} has logged in this election, so that it is logged once. */
  #missingLeader: ServerId | undefined;
  readonly #database: Data;
  #ineligibleReason: IneligibleReason | null = null;
  #announceAtMs = Infinity;
  #isClosed = false;

  constructor(
    self: ServerId,
    ensemble: EnsembleConfig & { readonly tickMs: number },
    members: MembershipTracker,
    portHost: ElectionPortHost,
    database: Data,
    host: MemberElectionHost,
  ) {
    this.#database = database;
    this.#clock = portHost.clock;
    this.#logger = portHost.log;
    this.#members = members;
    this.#host = host;
    const startWaitMs = Math.min(timeouts.election.startWaitMs, 2 * ensemble.tickMs);
    // To vote, an observer without a log needs a snapshot. Only a reconfiguration can give it a vote.
    const staysOut = !ensemble.observerSync && !members.isChangeable;
    const observerWaitMs = staysOut ? Infinity : timeouts.election.neededAfterMs;
    this.#driver = new ElectionDriver(
      members.toElectionMembership(),
      { ...ensemble, startWaitMs, observerWaitMs, initLimitMs: ensemble.initLimitTicks * ensemble.tickMs },
      this.#makeDriverHost(),
    );
    this.port = new ElectionPort(portHost, {
      self,
      connectMs: ensemble.electionConnectMs,
      handshakeMs: ensemble.electionHandshakeMs,
      bindAttempts: ensemble.electionBindAttempts,
      addressesOf: (sid) => members.find(sid)?.addresses ?? [],
    }, {
      onMessage: (from, bytes) => {
        const notification = decodeNotification(bytes);
        if (notification === null) return;
        this.#feedElection((nowMs) => this.#driver.onNotification(from, notification, nowMs));
        this.#warnOfMissingLeader(from, notification);
      },
      onLinkUp: (sid) => this.#feedElection((nowMs) => this.#driver.onLinkUp(sid, nowMs)),
      onLinkDown: (sid) => this.#feedElection((nowMs) => this.#driver.onLinkDown(sid, nowMs)),
    });
  }

  get state(): PeerState {
    return this.#driver.election.state;
  }

  /** See {@link ElectionDriver.victory}. */
  get victory(): ElectionDriver["victory"] {
    return this.#driver.victory;
  }

  /** The result of the last election. */
  get vote(): Vote | undefined {
    return this.#driver.election.currentVote;
  }

  /** Id of the last leader, elected or designated; -1 before the first. */
  get leader(): ServerId {
    return this.vote?.leader ?? -1;
  }

  /** When {@link onTimer} is due; Infinity for never. */
  get deadlineMs(): number {
    return Math.min(this.#driver.deadlineMs, this.#announceAtMs);
  }

  get advice(): Advice {
    return this.#driver.eligibility(this.#clock.monotonicMs()).advice();
  }

  /** True if this server has usable data but is still not a candidate. */
  get withholdsData(): boolean {
    return withholdsData(this.#driver.candidacy);
  }

  /** The data that a leader must have: see {@link requiredHistory}. */
  get demand(): DataSummary {
    return requiredHistory(this.#database.summary, this.#driver.candidacy);
  }

  /**
   * A server that asks for a snapshot hides its zxid from the leader. So its vote must have compared the
   * data.
   */
  get hasVouched(): boolean {
    const { election } = this.#driver;
    const hidesZxid = this.#host.wantsSnapshot || this.#host.hasUnloggedTxns;
    return election.hasVouched && (!hidesZxid || !election.wasCandidate);
  }

  /** See {@link ElectionDriver.runsZoon}. */
  runsZoon(server: ServerId): boolean {
    return this.#driver.runsZoon(server);
  }

  /** See {@link ElectionDriver.isEstablished}. */
  isEstablished(epoch: number): boolean {
    return this.#driver.isEstablished(this.leader, epoch);
  }

  /** Begins an election. This server proposes itself, with the newest txn and the epoch on its disk. */
  look(ineligibleReason: IneligibleReason | null = null): void {
    this.#ineligibleReason = ineligibleReason;
    this.#missingLeader = undefined;
    this.#feedElection((nowMs) => this.#driver.look(nowMs));
  }

  /** Sets the reason why this server must not be elected; null if it is eligible. */
  setIneligible(ineligibleReason: IneligibleReason | null): void {
    if (ineligibleReason === this.#ineligibleReason) return;
    this.#ineligibleReason = ineligibleReason;
    this.#feedElection((nowMs) => this.#driver.reviewEligibility(nowMs));
  }

  /** A client was refused. If that client has seen data, empty servers must not start a new ensemble. */
  onClient(seenZxid: Zxid): void {
    if (seenZxid <= 0 || this.#database.highestZxidSeen > 0 || this.#database.summary.state !== "empty") {
      return;
    }
    this.#feedElection((nowMs) => this.#driver.onClient(seenZxid, nowMs));
  }

  /** Adopts the leader that a reconfiguration designated, without an election. */
  adoptDesignatedLeader(state: Exclude<PeerState, "LOOKING">, vote: Vote): void {
    this.port.stopRetries();
    this.#driver.settle(state, vote);
  }

  /** The leader's epoch is established. */
  setPeerEpoch(epoch: number): void {
    this.#driver.setPeerEpoch(epoch);
    // The first announcement is for voters that still wait for their disks.
    if (this.state === "LEADING") this.#announceAtMs = this.#clock.monotonicMs() + timeouts.join.ownDiskMs;
  }

  /** This server neither leads nor follows any more. */
  leave(): void {
    this.#driver.leave(this.#clock.monotonicMs());
    this.#announceAtMs = Infinity;
  }

  onLeaderSilent(leader: ServerId): void {
    this.#driver.election.onSilent(leader);
  }

  onMembershipChanged(): void {
    this.#driver.setMembership(this.#members.toElectionMembership(), this.#clock.monotonicMs());
  }

  onTimer(): void {
    this.#feedElection((nowMs) => {
      if (nowMs >= this.#announceAtMs) this.#announce(nowMs);
      this.#driver.onTimer(nowMs);
    });
  }

  /** Takes no more input. */
  close(): void {
    this.#isClosed = true;
  }

  #announce(nowMs: number): void {
    this.#announceAtMs = nowMs + timeouts.election.announceMs;
    const { self, quorums } = this.#members.toElectionMembership();
    for (const voter of quorums[0].voters) {
      if (voter !== self && !this.#host.isFollowing(voter)) this.#driver.election.announce(voter);
    }
  }

  #describeSelf(): Self {
    const { summary: data, damage, tree, highestZxidSeen } = this.#database;
    return {
      data: data.state === "empty" ? { ...data, hadAtLeast: highestZxidSeen } : data,
      zxid: tree.lastProcessedZxid,
      acknowledgedMax: damage?.isExact ? damage.had : null,
      ineligibleReason: this.#ineligibleReason,
    };
  }

  /**
   * Logs why this server finds no leader although there is one: the leader is missing in its `zoo.cfg`, so
   * its address is unknown.
   */
  #warnOfMissingLeader(from: ServerId, { state, leader, configText }: Notification): void {
    if (state !== "LEADING" && state !== "FOLLOWING") return;
    if (this.state !== "LOOKING" || this.#missingLeader === leader || this.#members.find(leader)) return;
    this.#missingLeader = leader;
    const line = configText?.split("\n").find((each) => each.startsWith(`server.${leader}=`));
    const missingLine = line ?? `the line server.${leader}=… of the other servers`;
    this.#logger.warn(
      "The leader is missing from this server's member list, so this server cannot connect to it",
      {
        leader,
        toldBy: from,
        remedy: `add this to zoo.cfg and restart: ${missingLine}`,
      },
    );
  }

  /** Passes an input to the election, then acts on the outcome. */
  #feedElection(input: (nowMs: number) => void): void {
    if (this.#isClosed) return;
    input(this.#clock.monotonicMs());
    while (this.#hasNewMembership) {
      this.#hasNewMembership = false;
      this.onMembershipChanged();
    }
    const result = this.#result;
    this.#result = null;
    if (result !== null) {
      if (this.#mayHaveForgottenEpoch(result)) {
        this.#database.recordPeerAcceptedEpoch(this.#driver.newestAcceptedEpoch);
      }
      this.#host.onElected(result.leader);
      // A voter that was ineligible may have committed txns that this server lacks.
      if (this.state === "LEADING") this.#driver.reviewEligibility(this.#clock.monotonicMs());
    }
    this.#host.onElectionStep();
  }

  /**
   * An empty server may have lost an accepted epoch with its files. That matters only if it has voted for a
   * leader with data: a new ensemble must not overtake the epochs of an old one.
   */
  #mayHaveForgottenEpoch(result: Vote): boolean {
    const { state, isAcceptedKnown } = this.#database.summary;
    return !isAcceptedKnown || (state === "empty" && result.zxid > 0 && this.hasVouched);
  }

  #makeDriverHost(): ElectionDriverHost {
    return {
      self: () => this.#describeSelf(),
      noteZxidSeen: (zxid) => this.#database.recordZxidSeen(zxid),
      isMember: (server) => this.#members.find(server) !== undefined,
      stepDown: (candidacy) =>
        this.#host.scheduleEnd(
          candidacy === "forfeits"
            ? "another voter has all of this server's txns, plus committed txns that this server lacks"
            : "an operator has told a member to continue without this server",
        ),
      send: (to, notification) => {
        // This leader's quorum port may be blocked. Send no vote, so that followers do not try it again.
        if (!this.#host.hasQuorumTimedOut) this.port.send(to, encodeNotification(notification));
      },
      connect: (peers) => this.port.connect(peers),
      decided: (vote) => {
        // This comes first, as it drops unsent messages: the election now replies to servers that wait for
        // the result.
        this.port.stopRetries();
        this.#result = vote;
      },
      configSeen: (from, text) => {
        const isNewer = this.#host.takeMembership(from, text);
        this.#hasNewMembership ||= isNewer;
        return isNewer;
      },
      peerLooking: (from, vote) => this.#host.onPeerLooking(from, vote),
      leaderLeft: () => this.#host.scheduleEnd("the elected leader has joined another election"),
    };
  }

  /** See {@link ElectionDriver.checkInvariants}. */
  checkInvariants(): void {
    this.#driver.checkInvariants();
  }
}
