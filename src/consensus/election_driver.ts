import { assert } from "../base/assert.ts";
import type { Notification, PeerState } from "../protocol/notification.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { type ServerId, votesInAny } from "../quorum/quorum.ts";
import { Election } from "./election.ts";
import type { ElectionEffects, ElectionMembership, ElectionTimes } from "./election_host.ts";
import { type ElectionResult, explainElectionResult } from "./election_result.ts";
import {
  type Candidacy,
  decideEligibility,
  type Eligibility,
  noProgress,
  type OwnVote,
  type Progress,
} from "./eligibility.ts";
import { type ElectionInput, ReceivedVotes, type Self } from "./election_input.ts";
import { abstainingZxid, type Vote } from "./vote.ts";

/** Callbacks from an {@link ElectionDriver} to its server. They only queue work, and never re-enter it. */
export interface ElectionDriverHost extends ElectionEffects {
  /** @returns This server's current state, as input to the election. */
  self(): Self;
  /** Records a txn that this empty server has heard of. {@link self} then reports it as `hadAtLeast`. */
  noteZxidSeen(zxid: Zxid): void;
  isMember(server: ServerId): boolean;
  /** Makes this server give up its leadership. */
  stepDown(candidacy: "forfeits" | "left behind"): void;
}

export interface ElectionDriverTimes extends ElectionTimes {
  /** How long a server waits for all voters after its start. */
  readonly startWaitMs: number;
  /** The duration of `initLimit`. */
  readonly initLimitMs: number;
}

/**
 * Connects a member's {@link Election} to the rules of `eligibility.ts`. It is a pure state machine, and has
 * no rules of its own. After each input it calls {@link decideEligibility}, and passes the votes that may
 * count on to the election.
 */
export class ElectionDriver {
  /**
   * Why this server won its election. Set until that leadership ends.
   * `victory is set => election.state = LEADING`.
   */
  victory: ElectionResult | undefined;
  readonly #host: ElectionDriverHost;
  readonly #election: Election;
  readonly #received = new ReceivedVotes();
  readonly #times: ElectionDriverTimes;
  #membership: ElectionMembership;
  /**
   * "between": the role has ended or is about to, and {@link look} follows. Votes are kept until then.
   * `phase = looking <=> the election is in a round`, and `phase = settled => election.state != LOOKING`.
   */
  #phase: "between" | "looking" | "settled" = "between";
  #progress: Progress = noProgress;
  /**
   * This server's initial vote. Set until a leader is established.
   * While looking, `own` and `election.initialVote` agree in `isCandidate` and `zxid`.
   */
  #own: OwnVote | undefined;
  /**
   * How the election has counted each voter's current vote. No entry means not counted yet.
   * `counted.size <= received.heard.size`.
   */
  readonly #counted = new Map<ServerId, "abstention" | "vote">();
  /** When a wait of `eligibility.ts` ends. `phase != looking => dueMs = Infinity`. */
  #dueMs = Infinity;
  /** While looking, `startEndsMs < Infinity` and `idleSinceMs < Infinity`. */
  #startEndsMs = Infinity;
  #idleSinceMs = Infinity;

  constructor(membership: ElectionMembership, times: ElectionDriverTimes, host: ElectionDriverHost) {
    this.#host = host;
    this.#membership = membership;
    this.#times = times;
    this.#election = new Election(membership, times, {
      ...host,
      send: (to, vote) => host.send(to, { ...vote, sender: this.#own?.sender, data: host.self().data }),
      decided: (vote, state) => {
        this.victory = state === "LEADING"
          ? explainElectionResult({
            ...host.self(),
            membership: this.#membership,
            heard: this.#received.heard,
          })
          : undefined;
        this.#onSettled();
        host.decided(vote, state);
      },
      configSeen: (from, text) => {
        const isNewer = host.configSeen(from, text);
        if (isNewer) this.#received.markOutdated(from);
        return isNewer;
      },
      leaderLeft: () => {
        this.#phase = "between";
        host.leaderLeft();
      },
    });
  }

  get election(): Pick<
    Election,
    "state" | "round" | "currentVote" | "hasVouched" | "wasCandidate" | "announce" | "onSilent"
  > {
    return this.#election;
  }

  /** This server's candidacy in the current or last election. It is reset once a leader is established. */
  get candidacy(): Candidacy {
    return this.#progress.candidacy;
  }

  /** See {@link ReceivedVotes.newestAcceptedEpoch}. */
  get newestAcceptedEpoch(): number {
    return this.#received.newestAcceptedEpoch;
  }

  /** True if the last vote of `server` shows that it runs Zoon. */
  runsZoon(server: ServerId): boolean {
    return this.#received.heard.get(server)?.vote.data !== undefined;
  }

  /** True if `leader` reports that it leads `epoch`. A leader reports that only once a quorum follows it. */
  isEstablished(leader: ServerId, epoch: number): boolean {
    const vote = this.#received.heard.get(leader)?.vote;
    return vote?.state === "LEADING" && vote.peerEpoch === epoch;
  }

  /** When to call {@link onTimer}; Infinity for never. */
  get deadlineMs(): number {
    return Math.min(this.#election.deadlineMs, this.#dueMs);
  }

  eligibility(nowMs: number): Eligibility {
    return decideEligibility(this.#makeElectionInput(nowMs), this.#progress);
  }

  /** Begins to search for a leader. */
  look(nowMs: number): void {
    this.leave(nowMs);
    this.#startEndsMs = Math.min(this.#startEndsMs, nowMs + this.#times.startWaitMs);
    if (!this.#election.isRoundUnfinished) this.#progress = noProgress;
    this.#phase = "looking";
    this.#beginElection(this.eligibility(nowMs), nowMs);
    this.reviewEligibility(nowMs);
  }

  /** Called when this server's role has ended. */
  leave(nowMs: number): void {
    this.victory = undefined;
    this.#election.leave();
    this.#phase = "between";
    this.#dueMs = Infinity;
    this.#idleSinceMs = Math.min(this.#idleSinceMs, nowMs);
  }

  /** Adopts the leader that a reconfiguration designated, without an election. */
  settle(state: Exclude<PeerState, "LOOKING">, vote: Vote): void {
    this.#progress = noProgress;
    this.#onSettled();
    this.#election.settle(state, vote);
  }

  /** Called when the leader's epoch is established. */
  setPeerEpoch(epoch: number): void {
    this.#progress = noProgress;
    this.#own = undefined;
    this.#startEndsMs = -Infinity;
    this.#idleSinceMs = Infinity;
    this.#election.setPeerEpoch(epoch);
  }

  setMembership(membership: ElectionMembership, nowMs: number): void {
    this.#membership = membership;
    this.#election.setMembership(membership, nowMs);
    if (this.#phase === "looking") this.reviewEligibility(nowMs);
  }

  /** Called when a connection to `server` opens. That server will send its vote again. */
  onLinkUp(server: ServerId, nowMs: number): void {
    this.#received.markOutdated(server);
    this.#election.onLinkUp(server, nowMs);
  }

  onLinkDown(server: ServerId, nowMs: number): void {
    this.#received.onLinkDown(server);
    this.#election.onLinkDown(server, nowMs);
    this.reviewEligibility(nowMs);
  }

  onTimer(nowMs: number): void {
    this.#election.onTimer(nowMs);
    this.reviewEligibility(nowMs);
  }

  onNotification(from: ServerId, vote: Notification, nowMs: number): void {
    if (!this.#host.isMember(from)) return this.#election.onNotification(from, vote, nowMs);
    this.#received.onVote(from, vote, this.#makeElectionInput(nowMs));
    this.#counted.delete(from);
    this.reviewEligibility(nowMs, from);
    // Servers do not announce that they found a leader, so this vote is stale in the next election.
    if (this.#phase === "settled") this.#received.markOutdated(from);
  }

  /** Records the last zxid seen by a client that this server refused. */
  onClient(seenZxid: Zxid, nowMs: number): void {
    if (this.#recordZxidSeen(Math.min(seenZxid, Number.MAX_SAFE_INTEGER), nowMs)) {
      this.reviewEligibility(nowMs);
    }
  }

  /**
   * Re-evaluates eligibility and acts on the result. Call it when
   * {@link ElectionDriverHost.self} has changed.
   *
   * @param from The server whose vote has just arrived.
   */
  reviewEligibility(nowMs: number, from?: ServerId): void {
    const eligibility = this.eligibility(nowMs);
    const { candidacy, votes, votesFor, highestZxidSeen } = eligibility;
    this.#recordZxidSeen(highestZxidSeen, nowMs);
    if (this.#phase === "looking") this.#updateElection(eligibility, nowMs);
    else if (
      this.#election.state === "LEADING" && (candidacy === "forfeits" || candidacy === "left behind")
    ) {
      this.#host.stepDown(candidacy);
    }
    for (const [server, vote] of votes) {
      const isAwaited = this.#phase === "looking" && votesInAny(this.#membership.quorums, server);
      if (isAwaited || server === from) this.#countVote(server, vote, nowMs);
    }
    if (this.#phase === "looking" && votesFor !== null) this.#election.voteFor(votesFor, nowMs);
  }

  /** @returns True if this server is empty, and had not heard of any txn. */
  #recordZxidSeen(zxid: Zxid, nowMs: number): boolean {
    if (zxid <= 0) return false;
    const { state, hadAtLeast } = this.#host.self().data;
    if (state !== "empty" || hadAtLeast > 0) return false;
    this.#host.noteZxidSeen(zxid);
    this.#election.resendVote(nowMs);
    return true;
  }

  #updateElection(eligibility: Eligibility, nowMs: number): void {
    const [{ candidacy, own }, last] = [eligibility, this.#own!];
    // Apache's servers have already counted a new server's vote, so a new server stays in its round.
    const bootstraps = candidacy === "bootstraps" && !last.isCandidate;
    if (own.zxid !== last.zxid || (candidacy !== this.candidacy && !bootstraps)) {
      return this.#beginElection(eligibility, nowMs);
    }
    this.#applyEligibility(eligibility);
    if (!bootstraps) return;
    this.#counted.clear();
    this.#election.becomeCandidate(nowMs);
  }

  #beginElection(eligibility: Eligibility, nowMs: number): void {
    this.#applyEligibility(eligibility);
    this.#counted.clear();
    this.#election.look(eligibility.own, nowMs);
  }

  #applyEligibility({ candidacy, waitsSinceMs, own, dueMs }: Eligibility): void {
    this.#own = own;
    this.#progress = { candidacy, waitsSinceMs };
    this.#dueMs = dueMs;
  }

  /** Counts a vote. A refused vote may still be counted later; a counted vote is final. */
  #countVote(from: ServerId, vote: Notification, nowMs: number): void {
    const last = this.#counted.get(from);
    const now = vote.zxid === abstainingZxid ? "abstention" : "vote";
    if (last === now || last === "vote") return;
    this.#counted.set(from, now);
    this.#election.onNotification(from, vote, nowMs);
  }

  #onSettled(): void {
    this.#phase = "settled";
    this.#dueMs = Infinity;
    for (const server of this.#received.heard.keys()) this.#received.markOutdated(server);
  }

  #makeElectionInput(nowMs: number): ElectionInput {
    const { heard, elsewhere } = this.#received;
    return {
      ...this.#host.self(),
      membership: this.#membership,
      state: this.#election.state,
      heard,
      elsewhere,
      silentLeader: this.#election.silentLeader,
      nowMs,
      startEndsMs: this.#startEndsMs,
      idleSinceMs: this.#idleSinceMs,
      initLimitMs: this.#times.initLimitMs,
    };
  }

  /** Checks the formulas beside the fields, also those of the election. Only tests call it. */
  checkInvariants(): void {
    this.#election.checkInvariants();
    this.#received.checkInvariants();
    const { state, initialVote } = this.#election;
    assert(this.victory === undefined || state === "LEADING", "a victory ends with its leadership");
    assert((this.#phase === "looking") === (initialVote !== undefined), "the driver looks during a round");
    assert(this.#phase !== "settled" || state !== "LOOKING", "a settled driver has a leader");
    assert(this.#counted.size <= this.#received.heard.size, "only received votes are counted");
    if (initialVote === undefined) return assert(this.#dueMs === Infinity, "a wait ends with its election");
    assert(
      this.#own?.isCandidate === initialVote.isCandidate && this.#own.zxid === initialVote.zxid,
      "the election runs with the vote that the rules of eligibility allow",
    );
    assert(this.#startEndsMs < Infinity && this.#idleSinceMs < Infinity, "the waits of a search have begun");
  }
}
