import { assert } from "../base/assert.ts";
import { backoffMs } from "../base/backoff.ts";
import { timeouts } from "../base/timeouts.ts";
import { longMin, type Notification, notificationVersion, type PeerState } from "../protocol/notification.ts";
import { type ServerId, votesInAny } from "../quorum/quorum.ts";
import { ElectedLeader } from "./elected_leader.ts";
import type { ElectionEffects, ElectionMembership, ElectionTimes, InitialVote } from "./election_host.ts";
import { LookingServers } from "./looking_servers.ts";
import { claimsLeadership, isQuorum, type Tally } from "./tally.ts";
import {
  abstainingZxid,
  beats,
  copyVote,
  type HeardVote,
  isLaterRound,
  nextRound,
  nobody,
  sameVote,
  type Vote,
} from "./vote.ts";
import { VoterLinks } from "./voter_links.ts";

/**
 * One server's part in fast leader election, from the server's start to its stop. The server looks for a
 * leader and decides on one. While it has a leader, it answers the servers that are still looking.
 *
 * The messages, the order of votes and the conditions for a result are Apache's
 * (FastLeaderElection.lookForLeader). Three things differ:
 *
 * - Once a quorum agrees, this server waits only for reachable voters that have not agreed yet ({@link
 *   VoterLinks}). If there are none, it decides at once. Apache always waits 200 ms.
 * - When a connection breaks, this server forgets the vote that came over it, so that a dead server's vote
 *   does not count. A live sender repeats its vote over the next connection.
 * - A server joins an existing leader when a quorum names that leader. After looking for 1 s, this server
 *   counts itself towards that quorum. Otherwise a server that reaches the leader but not the other followers
 *   could never join.
 *
 * This class does not check whether a candidate is safe to elect. `eligibility.ts` does that first, and also
 * decides whether this server is a candidate. Only the votes that pass those rules reach this class.
 */
export class Election {
  readonly #effects: ElectionEffects;
  readonly #times: ElectionTimes;
  #membership: ElectionMembership;
  /** `voters = the union of the voters of membership.quorums`. */
  #voters: ReadonlySet<ServerId>;

  #state: PeerState = "LOOKING";
  /** The current election round (Apache's logical clock). */
  #round = 0;
  /**
   * The result of the last election.
   * `state != LOOKING => elected is set, and (state = LEADING <=> elected.leader = self)`.
   */
  #elected: ElectedLeader | undefined;

  /**
   * This server's own data while it takes part in a round, else undefined.
   * `initial is set => state = LOOKING`. Without `initial`, the votes are empty and no timer is set.
   */
  #initial: InitialVote | undefined;
  /**
   * True if this server does not vote, and only waits for the result.
   * In a round, `observes => membership.selfObserves`.
   */
  #observes = false;
  /**
   * From this time on (monotonic ms), this server assumes that the others need it:
   * - An observer takes part. A reconfiguration that only the others know of may have given it a vote.
   *   (Apache's observers always take part.)
   * - A voter counts itself towards the quorum of an existing leader, and follows that leader if the quorum
   *   is then complete.
   */
  #neededFromMs = Infinity;
  /**
   * This server is not a candidate and votes for nobody yet, so its vote does not count.
   * In a round, `abstains => !initial.isCandidate`.
   */
  #abstains = false;
  #hasVouched = true;
  /** This server's own data when the last election was decided. */
  #decidedWith: InitialVote | undefined;
  /**
   * Set if the leader changed its vote in the round that elected it: {@link look} continues that round.
   * `unfinishedWith is set => unfinishedWith = decidedWith, and initial is not set`.
   */
  #unfinishedWith: InitialVote | undefined;
  /**
   * The vote of this server. In a round:
   * - `proposal.electionEpoch = round`
   * - `proposal.leader = self => proposal <= ownVote`, in the order of {@link beats}
   */
  #proposal: Vote = { leader: nobody, zxid: longMin, electionEpoch: 0, peerEpoch: longMin };
  /**
   * The votes of this round. A server that is not a candidate has no round of its own, so it keeps each
   * voter's latest vote, from any round.
   * - In a round, `received[self] = proposal`, unless this server observes or abstains.
   * - At a candidate, `vote.electionEpoch = round` for each vote, and `vote <= proposal` if it is LOOKING.
   */
  #received: Tally = new Map();
  /**
   * Votes of servers that have a leader, from any round, since this server started to look.
   * `settled.keys ⊆ voters`.
   */
  #settled: Tally = new Map();
  /**
   * Voters that abstain, in this round and all later ones. The election does not wait for them: they vote
   * only after other servers have voted, if at all. They are sent the result.
   * `abstaining has voter => received has no LOOKING vote of voter`.
   */
  #abstaining = new Set<ServerId>();

  readonly #links = new VoterLinks();
  readonly #looking = new LookingServers();

  /** How many times the vote was resent in this round. */
  #repeats = 0;
  /** `notifyAtMs < Infinity <=> initial is set`. */
  #notifyAtMs = Infinity;
  /**
   * When a quorum first agreed with the proposal.
   * `agreedSinceMs is set <=> !abstains, and a quorum in received agrees with proposal`.
   */
  #agreedSinceMs: number | undefined;
  /** `agreedSinceMs <= decideAtMs`; Infinity without `agreedSinceMs`. */
  #decideAtMs = Infinity;
  /** When this server last started a new round because its candidate voted for a server that it refuses. */
  #withdrewAtMs = -Infinity;

  constructor(membership: ElectionMembership, times: ElectionTimes, effects: ElectionEffects) {
    this.#effects = effects;
    this.#times = times;
    this.#membership = membership;
    this.#voters = collectVoters(membership);
  }

  /** This server's state. It is also LOOKING before the first {@link look} and after {@link leave}. */
  get state(): PeerState {
    return this.#state;
  }

  /** The logical clock: the round that this server takes or took part in. */
  get round(): number {
    return this.#round;
  }

  /** This server's own data while it takes part in a round, else undefined. */
  get initialVote(): InitialVote | undefined {
    return this.#initial;
  }

  /** The result of the last election; undefined before the first. */
  get currentVote(): Vote | undefined {
    return this.#elected?.vote;
  }

  /** True if this server, by its vote, confirmed that the leader has every txn this server may have acked. */
  get hasVouched(): boolean {
    return this.#hasVouched;
  }

  /** False if this server was not a candidate when it elected its leader. */
  get wasCandidate(): boolean {
    return this.#decidedWith !== undefined || (this.#elected?.vote.electionEpoch ?? -1) < 0;
  }

  /** True if the last leader left during the round that elected it. {@link look} continues that round. */
  get isRoundUnfinished(): boolean {
    return this.#unfinishedWith !== undefined;
  }

  /** When to call {@link onTimer}; Infinity for never. */
  get deadlineMs(): number {
    return Math.min(this.#notifyAtMs, this.#decideAtMs);
  }

  /**
   * Starts to look for a leader, in a new round. If the last leader moved on to a better candidate within its
   * round, this server continues that round instead. A new round would make all other servers start over, and
   * could do so endlessly if their member lists differ.
   */
  look(own: InitialVote, nowMs: number): void {
    this.leave();
    const last = this.#unfinishedWith;
    this.#unfinishedWith = undefined;
    this.#initial = own;
    this.#observes = this.#membership.selfObserves;
    this.#neededFromMs = nowMs +
      (this.#observes ? this.#times.observerWaitMs : timeouts.election.neededAfterMs);
    if (own.isCandidate && last?.zxid === own.zxid && last.peerEpoch === own.peerEpoch) {
      // Within a round a server never returns to a worse vote.
      this.#startVoting(this.#elected!.vote, nowMs);
    } else {
      this.#beginRound(nowMs);
    }
  }

  /** Makes this server a candidate within the current round. The others' votes must be passed in again. */
  becomeCandidate(nowMs: number): void {
    assert(
      this.#initial?.isCandidate === false,
      "a server becomes a candidate only once, while it is LOOKING",
    );
    this.#initial = { ...this.#initial, isCandidate: true };
    this.#startVoting(this.#ownVote(), nowMs);
  }

  /**
   * Casts the vote of this server, which is not a candidate, for another server. Within a round, a vote that
   * is no better than the one already cast is ignored.
   */
  voteFor(vote: Vote, nowMs: number): void {
    assert(this.#initial?.isCandidate === false, "only a non-candidate is told how to vote");
    if (this.#observes) return;
    if (this.#abstains) this.#round = vote.electionEpoch;
    else if (!beats(vote, this.#proposal, (sid) => this.#membership.weightOf(sid))) return;
    this.#abstains = false;
    this.#propose(vote, nowMs);
    this.#decideIfQuorumAgrees(nowMs);
  }

  /**
   * Called when the role has ended. The log may still be writing, so this server does not yet know the zxid
   * for its vote. It stops naming its old leader to others, and ignores votes until {@link look}.
   */
  leave(): void {
    if (this.#state !== "LOOKING") this.#looking.clear();
    this.#state = "LOOKING";
    this.#endRound();
  }

  /**
   * Adopts a vote as the result: at the end of each election, or if a reconfiguration designates a leader.
   */
  settle(state: Exclude<PeerState, "LOOKING">, vote: Vote): void {
    this.#endRound();
    this.#unfinishedWith = undefined;
    this.#state = state;
    this.#elected = new ElectedLeader(vote);
    for (const sid of this.#looking.waiting) this.#sendResult(sid);
  }

  /**
   * The leader's new epoch is established. From now on every member's vote carries that epoch; otherwise a
   * server that joins later would find no quorum that agrees. (QuorumPeer.updateElectionVote)
   */
  setPeerEpoch(peerEpoch: number): void {
    assert(
      this.#state !== "LOOKING" && this.#elected !== undefined,
      "the peer epoch is set only after a leader is elected",
    );
    // This server now has the leader's data, so it can vouch for itself if the leader names a successor.
    this.#hasVouched = true;
    if (!this.#elected.establish(peerEpoch)) return;
    for (const sid of this.#looking.waiting) this.#sendResult(sid);
    this.#looking.clear();
  }

  /** Sends this server's vote again while it is LOOKING, because the data sent with the vote has changed. */
  resendVote(nowMs: number): void {
    if (this.#initial !== undefined) this.#sendToAll(nowMs);
  }

  /** Tells a voter that this server leads. The voter answers if it has moved on to another member list. */
  announce(to: ServerId): void {
    if (this.#state === "LEADING") this.#sendResult(to);
  }

  /** Sets a committed or proposed configuration. A LOOKING server starts a new round with it. */
  setMembership(membership: ElectionMembership, nowMs: number): void {
    this.#membership = membership;
    this.#voters = collectVoters(membership);
    this.#links.setVoters(this.#voters);
    if (this.#initial !== undefined) {
      this.#settled.clear();
      this.#observes = this.#membership.selfObserves && nowMs < this.#neededFromMs;
      this.#beginRound(nowMs);
    }
  }

  /** There is a new connection to `sid`. That server will send its vote again. */
  onLinkUp(sid: ServerId, nowMs: number): void {
    this.#links.onUp(sid);
    this.#looking.onLinkUp(sid);
    this.#forget(sid);
    this.#decideIfQuorumAgrees(nowMs);
  }

  /** The connection to `sid` broke or could not be made. */
  onLinkDown(sid: ServerId, nowMs: number): void {
    this.#links.onDown(sid, this.#voters.has(sid));
    this.#looking.onLinkDown(sid);
    this.#forget(sid);
    this.#decideIfQuorumAgrees(nowMs);
  }

  /** The leader that has fallen silent, if any: see {@link onSilent}. */
  get silentLeader(): ServerId | undefined {
    return this.#links.silent;
  }

  /** Called when the leader has fallen silent. The election will not wait for its vote. */
  onSilent(sid: ServerId): void {
    this.#links.silent = sid;
  }

  onTimer(nowMs: number): void {
    if (this.#initial === undefined) return;
    if (this.#observes && nowMs >= this.#neededFromMs) {
      this.#observes = false;
      this.#beginRound(nowMs);
    }
    if (nowMs >= this.#notifyAtMs) {
      this.#repeats++;
      this.#sendToAll(nowMs);
      this.#connect();
    }
    this.#decideIfQuorumAgrees(nowMs);
  }

  /** A server sent its vote. The sender may be unknown here, or may not be a voter. */
  onNotification(from: ServerId, notification: Notification, nowMs: number): void {
    if (from === this.#membership.self) return;
    if (from === this.#links.silent) this.#links.silent = undefined;
    const { configText } = notification;
    if (this.#state === "LOOKING" && configText !== null && configText !== this.#membership.configText) {
      if (this.#effects.configSeen(from, configText)) return;
    }
    if (!this.#voters.has(from)) return this.#answerNonVoter(from, notification, nowMs);
    if (this.#initial !== undefined) return this.#onVote(from, notification, nowMs);
    if (this.#state !== "LOOKING") this.#onVoteWhileSettled(from, notification);
  }

  #onVoteWhileSettled(from: ServerId, notification: Notification): void {
    const elected = this.#elected!;
    const isLooking = notification.state === "LOOKING";
    if (isLooking && elected.hasMovedOn(from, notification)) {
      if (notification.electionEpoch === this.#round) this.#unfinishedWith = this.#decidedWith;
      // Do not answer the leader: it might count this server as a follower and lead after all.
      return this.#effects.leaderLeft();
    }
    if (elected.hasLostQuorum(from, notification, this.#membership)) return this.#effects.leaderLeft();
    if (!isLooking) return;
    this.#looking.add(from);
    this.#sendResult(from);
    if (this.#state === "LEADING") this.#effects.peerLooking(from, copyVote(notification));
  }

  /**
   * Answers a server without a vote; its own vote does not count. Apache answers with its last result even
   * while it looks, which may name a dead leader. Here the answer is the proposal, as for voters.
   */
  #answerNonVoter(from: ServerId, notification: Notification, nowMs: number): void {
    // Another leader sends its vote to find out whether the ensemble has moved on without it.
    const isAsked = notification.state === "LEADING" && this.#state !== "LOOKING";
    if (isAsked && this.#looking.mayReply(from, this.#elected!.vote, nowMs)) this.#sendResult(from);
    if (notification.state !== "LOOKING") return;
    this.#looking.add(from);
    if (this.#state !== "LOOKING") this.#sendResult(from);
    else if (this.#initial !== undefined) this.#answerLookingServer(from, nowMs);
  }

  /** Handles a voter's vote while this server is LOOKING. */
  #onVote(from: ServerId, notification: Notification, nowMs: number): void {
    if (notification.state === "LOOKING") this.#onLookingVote(from, notification, nowMs);
    else if (notification.state !== "OBSERVING") this.#onSettledVote(from, notification, nowMs);
  }

  #onLookingVote(from: ServerId, notification: Notification, nowMs: number): void {
    const hadLeader = this.#settled.delete(from);
    // An observer only follows the voters' decision. A server that is not on its own member list does take
    // part: a reconfiguration that only the others know of may have made it a voter, and then they need its
    // vote.
    if (this.#observes) return;
    if (notification.zxid === abstainingZxid) return this.#onAbstention(from, notification, nowMs);
    const vote = toLookingVote(copyVote(notification));
    if (!this.#initial!.isCandidate) return this.#onVoteAsNonCandidate(from, vote, nowMs);
    const isLater = isLaterRound(vote.electionEpoch, this.#round);
    if (vote.electionEpoch !== this.#round && !isLater) return this.#answerLookingServer(from, nowMs);
    // A voter that proposes nobody may still be in a later round, which this server then has to join.
    if (!this.#voters.has(vote.leader) && !(isLater && vote.leader === nobody)) return;
    this.#abstaining.delete(from);

    const weightOf = (sid: ServerId) => this.#membership.weightOf(sid);
    const isBetter = isLater || beats(vote, this.#proposal, weightOf);
    if (isBetter && vote.leader === this.#membership.self && beats(vote, this.#ownVote(), weightOf)) {
      // The vote names this server, with a newer epoch or zxid than its data has now, as after a crash in
      // which it lost txns. This server must not win an election with txns that it no longer has. Votes are
      // final within a round, so this server begins the next round. (Apache's servers accept such an
      // election.)
      this.#round = vote.electionEpoch;
      return this.#beginRound(nowMs);
    }
    if (isLater) {
      this.#round = vote.electionEpoch;
      this.#received.clear();
      const own = this.#ownVote();
      this.#propose(beats(vote, own, weightOf) ? vote : own, nowMs);
    } else if (isBetter) {
      this.#propose(vote, nowMs);
    }
    this.#received.set(from, vote);
    // The sender ignored this server's vote while it had a leader, so send the vote again.
    if (hadLeader && !isLater && !isBetter && !sameVote(vote, this.#proposalToReceivedVote())) {
      this.#sendProposal(from);
    }
    this.#decideIfQuorumAgrees(nowMs);
  }

  /** Handles an abstention. The vote does not count, and the election does not wait for that voter. */
  #onAbstention(from: ServerId, { leader, electionEpoch }: Notification, nowMs: number): void {
    this.#received.delete(from);
    this.#abstaining.add(from);
    if (!this.#initial!.isCandidate) return this.#decideIfQuorumAgrees(nowMs);
    if (this.#proposal.leader === from) {
      if (leader !== from) {
        // This server's candidate votes for a third server, which this server refuses. An Apache candidate
        // does so in every round, so limit the rate of new rounds.
        if (nowMs < this.#withdrewAtMs + this.#times.notificationMsMin) {
          return this.#decideIfQuorumAgrees(nowMs);
        }
        this.#withdrewAtMs = nowMs;
      }
      // The server that this server votes for is no longer a candidate. Votes are final within a round, so
      // this server begins the next round.
      if (isLaterRound(electionEpoch, this.#round)) this.#round = electionEpoch;
      return this.#beginRound(nowMs);
    }
    if (electionEpoch !== this.#round) this.#answerLookingServer(from, nowMs);
    this.#decideIfQuorumAgrees(nowMs);
  }

  /** Counts a vote without adopting it. If the vote is from a later round, this server abstains again. */
  #onVoteAsNonCandidate(from: ServerId, vote: HeardVote, nowMs: number): void {
    this.#abstaining.delete(from);
    this.#received.set(from, vote);
    if (this.#abstains || !isLaterRound(vote.electionEpoch, this.#round)) {
      return this.#decideIfQuorumAgrees(nowMs);
    }
    this.#round = vote.electionEpoch;
    this.#startVoting(this.#ownVote(), nowMs);
  }

  #onSettledVote(from: ServerId, notification: Notification, nowMs: number): void {
    if (!this.#voters.has(notification.leader)) return;
    const vote: HeardVote = {
      ...copyVote(notification),
      state: notification.state,
      version: notification.version,
    };
    if (vote.electionEpoch === this.#round) {
      this.#received.set(from, { ...vote, version: 0 });
      if (nowMs >= this.#awaitsUntilMs && this.#isDecisive(this.#received, vote)) return this.#decide(vote);
    }
    if (vote.state === "LEADING" && this.#settled.get(from)?.peerEpoch !== vote.peerEpoch) {
      // The leader's followers may not have announced their decision. Resend the vote soon so that they
      // reply.
      this.#notifyAtMs = Math.min(this.#notifyAtMs, nowMs + this.#times.notificationMsMin);
    }
    this.#settled.set(from, vote);
    if (this.#isDecisive(this.#settledVotesWithOwn(vote, nowMs), vote)) {
      this.#round = vote.electionEpoch;
      return this.#decide(vote);
    }
    this.#decideIfQuorumAgrees(nowMs);
  }

  /** Only a server that knows every txn it has acknowledged may help a leader reach a quorum. */
  #settledVotesWithOwn(vote: HeardVote, nowMs: number): Tally {
    const { isCandidate, peerEpoch, awaitsAllUntilMs } = this.#initial!;
    const { self } = this.#membership;
    const mayJoin = isCandidate && 0 < peerEpoch && peerEpoch <= vote.peerEpoch && vote.leader !== self;
    const isNeeded = nowMs >= Math.max(this.#neededFromMs, awaitsAllUntilMs);
    return mayJoin && isNeeded ? new Map(this.#settled).set(self, vote) : this.#settled;
  }

  /** True if a quorum agrees on this vote's leader, and the leader says that it leads. */
  #isDecisive(votes: Tally, vote: HeardVote): boolean {
    const { self, quorums } = this.#membership;
    if (vote.leader !== self) {
      // Following an existing leader elects nobody, so a quorum of either membership suffices. This server
      // may know a proposed membership that the others have since abandoned. Apache requires a quorum of both
      // memberships, so an Apache server in that state never finds its leader again.
      return quorums.some((quorum) => isQuorum(votes, vote, [quorum])) &&
        claimsLeadership(votes, vote.leader);
    }
    if (!this.#initial!.isCandidate || !isQuorum(votes, vote, quorums)) return false;
    // The others elected this server. Apache compares only the round, but a restarted leader may reach the
    // same round number before its former followers notice the restart. So the vote's zxid and epoch must
    // also match this server's data.
    const own = this.#ownVote();
    return this.#membership.selfVotes && vote.electionEpoch === this.#round &&
      vote.zxid === own.zxid && vote.peerEpoch === own.peerEpoch;
  }

  /** If a quorum in this round agrees with the proposal, ends the election, either now or after a wait. */
  #decideIfQuorumAgrees(nowMs: number): void {
    if (this.#initial === undefined) return;
    if (
      this.#abstains || !isQuorum(this.#received, this.#proposalToReceivedVote(), this.#membership.quorums)
    ) {
      this.#agreedSinceMs = undefined;
      this.#decideAtMs = Infinity;
      return;
    }
    this.#agreedSinceMs ??= nowMs;
    // Wait, since the other voters may know a better candidate.
    const waitMs = this.#links.waitMs(this.#proposal.leader, this.#peers(), (voter) => this.#hasVoted(voter));
    this.#decideAtMs = Math.max(this.#agreedSinceMs + waitMs, this.#awaitsUntilMs);
    if (nowMs >= this.#decideAtMs) this.#decide(this.#proposal);
  }

  /** Until when the election waits for missing voters; see {@link InitialVote.awaitsAllUntilMs}. */
  get #awaitsUntilMs(): number {
    const isThere = (voter: ServerId) => this.#received.has(voter) || this.#abstaining.has(voter);
    return this.#peers().every(isThere) ? 0 : this.#initial!.awaitsAllUntilMs;
  }

  /** True if a voter's vote on the proposal is final for this round. */
  #hasVoted(voter: ServerId): boolean {
    if (this.#abstaining.has(voter)) return true;
    const vote = this.#received.get(voter);
    if (vote === undefined) return false;
    // A server with weight 0 may never stop voting for itself, so do not wait for it.
    return sameVote(vote, this.#proposalToReceivedVote()) || this.#membership.weightOf(voter) === 0;
  }

  #decide({ leader, zxid, electionEpoch, peerEpoch }: Vote): void {
    const vote: Vote = { leader, zxid, electionEpoch, peerEpoch };
    const { self } = this.#membership;
    const state = leader === self ? "LEADING" : this.#observes ? "OBSERVING" : "FOLLOWING";
    const { isCandidate } = this.#initial!;
    assert(leader !== self || isCandidate, "only a candidate leads");
    const result = toLookingVote(vote);
    // Voters that agree decide by themselves. Send the result to the others, so that they need not ask again.
    for (const sid of this.#abstaining) this.#looking.add(sid);
    for (const [sid, heard] of this.#received) {
      if (sid !== self && heard.state === "LOOKING" && !sameVote(heard, result)) this.#looking.add(sid);
    }
    this.#decidedWith = isCandidate ? this.#initial : undefined;
    this.#hasVouched = this.#awaitsUntilMs < Infinity &&
      (isCandidate || (!this.#abstains && this.#proposal.leader === leader));
    this.#effects.decided(vote, state);
    this.settle(state, vote);
  }

  #beginRound(nowMs: number): void {
    this.#round = nextRound(this.#round);
    this.#startVoting(this.#ownVote(), nowMs);
  }

  /** Joins the current round, starting with this vote. */
  #startVoting(vote: Vote, nowMs: number): void {
    this.#abstains = !this.#initial!.isCandidate;
    if (this.#abstains) this.#received.delete(this.#membership.self);
    else this.#received.clear();
    this.#repeats = 0;
    this.#propose(vote, nowMs);
    this.#connect();
    this.#decideIfQuorumAgrees(nowMs);
  }

  #endRound(): void {
    this.#initial = undefined;
    this.#received.clear();
    this.#settled.clear();
    this.#abstaining.clear();
    this.#agreedSinceMs = undefined;
    this.#notifyAtMs = Infinity;
    this.#decideAtMs = Infinity;
  }

  /** Adopts a vote and sends it to all. */
  #propose({ leader, zxid, peerEpoch }: Omit<Vote, "electionEpoch">, nowMs: number): void {
    this.#proposal = { leader, zxid, electionEpoch: this.#round, peerEpoch };
    this.#agreedSinceMs = undefined;
    const { self } = this.#membership;
    if (!this.#observes && !this.#abstains) {
      this.#received.set(self, this.#proposalToReceivedVote());
    }
    this.#sendToAll(nowMs);
  }

  #connect(): void {
    const peers = this.#peers();
    if (peers.length > 0) this.#effects.connect(peers);
  }

  #sendToAll(nowMs: number): void {
    const { notificationMsMin: firstMs, notificationMsMax } = this.#times;
    const maxMs = Math.min(
      notificationMsMax,
      this.#membership.selfVotes ? Infinity : timeouts.election.askMs,
    );
    this.#notifyAtMs = nowMs + backoffMs({ firstMs, maxMs }, this.#repeats);
    for (const sid of this.#peers()) this.#sendProposal(sid);
  }

  /** Replies to another LOOKING server, unless it was just sent the same reply. */
  #answerLookingServer(to: ServerId, nowMs: number): void {
    if (this.#looking.mayReply(to, this.#proposal, nowMs)) this.#sendProposal(to);
  }

  #sendProposal(to: ServerId): void {
    this.#send(to, this.#proposal, this.#round);
  }

  #sendResult(to: ServerId): void {
    const { vote } = this.#elected!;
    this.#send(to, vote, this.#voters.has(to) ? vote.electionEpoch : this.#round);
  }

  #send(to: ServerId, { leader, zxid, peerEpoch }: Vote, electionEpoch: number): void {
    this.#effects.send(to, {
      state: this.#state,
      leader,
      zxid,
      electionEpoch,
      peerEpoch,
      version: notificationVersion,
      configText: this.#membership.configText,
    });
  }

  #forget(sid: ServerId): void {
    this.#received.delete(sid);
    this.#settled.delete(sid);
    this.#abstaining.delete(sid);
  }

  /** This server's vote before it hears of a better candidate. */
  #ownVote(): Vote {
    const { self, selfVotes } = this.#membership;
    const { zxid, peerEpoch } = this.#initial!;
    return {
      leader: selfVotes ? self : nobody,
      zxid: this.#observes ? longMin : zxid,
      electionEpoch: this.#round,
      peerEpoch: this.#observes ? longMin : peerEpoch,
    };
  }

  #proposalToReceivedVote(): HeardVote {
    return toLookingVote(this.#proposal);
  }

  /** The voters except this server. */
  #peers(): ServerId[] {
    return [...this.#voters].filter((sid) => sid !== this.#membership.self);
  }

  /** Checks the formulas beside the fields. Only tests call it. */
  checkInvariants(): void {
    const { self, quorums, selfObserves } = this.#membership;
    const [initial, proposal, received] = [this.#initial, this.#proposal, this.#received];
    for (const { voters } of quorums) {
      for (const voter of voters) assert(this.#voters.has(voter), "each voter of a quorum is cached");
    }
    for (const voter of this.#voters) assert(votesInAny(quorums, voter), "each cached voter is in a quorum");
    this.#links.checkInvariants(this.#voters);
    this.#elected?.checkInvariants(self);
    if (this.#state !== "LOOKING") {
      assert(this.#elected !== undefined && initial === undefined, "a server with a leader is in no round");
      assert((this.#state === "LEADING") === (this.#elected.vote.leader === self), "only the winner leads");
    }
    assert(
      this.#unfinishedWith === undefined || (this.#unfinishedWith === this.#decidedWith && !initial),
      "only the round of the last result can be unfinished",
    );
    assert((this.#notifyAtMs < Infinity) === (initial !== undefined), "a vote is repeated during its round");
    assert((this.#agreedSinceMs ?? Infinity) <= this.#decideAtMs, "a decision follows an agreement");
    if (initial === undefined) {
      assert(
        received.size + this.#settled.size + this.#abstaining.size === 0 && this.#agreedSinceMs === undefined,
        "no vote outlasts its election",
      );
      return;
    }
    const weightOf = (sid: ServerId) => this.#membership.weightOf(sid);
    const [own, cast] = [received.get(self), this.#proposalToReceivedVote()];
    assert(!this.#observes || selfObserves, "only an observer stays out of an election");
    assert(!this.#abstains || !initial.isCandidate, "a candidate does not abstain");
    assert(proposal.electionEpoch === this.#round, "the proposal belongs to the current round");
    assert(
      proposal.leader !== self || !beats(proposal, this.#ownVote(), weightOf),
      "a server does not propose itself with txns that it lacks",
    );
    assert(
      this.#observes || this.#abstains ? own === undefined : own !== undefined && sameVote(own, cast),
      "a server counts its own vote exactly if it has cast one",
    );
    for (const [voter, vote] of received) {
      const isLooking = vote.state === "LOOKING";
      assert(!isLooking || !this.#abstaining.has(voter), "a voter does not both vote and abstain");
      if (!initial.isCandidate) continue;
      assert(vote.electionEpoch === this.#round, "a candidate counts only votes of its round");
      assert(!isLooking || !beats(vote, proposal, weightOf), "a candidate adopts the best vote");
    }
    for (const sid of this.#settled.keys()) assert(this.#voters.has(sid), "only voters confirm a leader");
    assert(
      (this.#agreedSinceMs !== undefined) === (!this.#abstains && isQuorum(received, cast, quorums)),
      "an agreement is recorded exactly while a quorum agrees",
    );
  }
}

/** @returns The vote as if it came from a LOOKING server in the same round. */
function toLookingVote(vote: Vote): HeardVote {
  return { ...vote, state: "LOOKING", version: 0 };
}

function collectVoters(membership: ElectionMembership): ReadonlySet<ServerId> {
  return new Set(membership.quorums.flatMap((quorum) => quorum.voters));
}
