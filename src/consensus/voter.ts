import type { Notification, PeerState } from "../protocol/notification.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { type ServerId, votesInAny } from "../quorum/quorum.ts";
import { Election } from "./election.ts";
import type { ElectionEffects, ElectionMembership, ElectionTimes } from "./election_host.ts";
import {
  noProgress,
  type OwnVote,
  type Progress,
  type Stance,
  type Standing,
  standingOf,
} from "./standing.ts";
import { Hearing, type Self, type View } from "./view.ts";
import { untrustedZxid, type Vote } from "./vote.ts";

/** What a {@link Voter} asks of the server around it. Calls only queue work and never call the voter back. */
export interface VoterHost extends ElectionEffects {
  /** The server as it is now. */
  self(): Self;
  /** This empty server has heard of a txn. {@link self} has it as `hadAtLeast` from now on. */
  hearOf(zxid: Zxid): void;
  isMember(server: ServerId): boolean;
  /** This server leads, and must not go on. */
  stepDown(stance: "gives way" | "is left behind"): void;
}

export interface VoterTimes extends ElectionTimes {
  /** How long a server waits for all voters after its start. */
  readonly startWaitMs: number;
}

/**
 * A member's part in elections, as a pure machine. It has no rules of its own. After each input it asks
 * {@link standingOf}, and gives the {@link Election} the votes that may count.
 */
export class Voter {
  readonly #host: VoterHost;
  readonly #election: Election;
  readonly #hearing = new Hearing();
  readonly #startWaitMs: number;
  #membership: ElectionMembership;
  /** "between": its role has ended or is about to, and {@link look} follows. Votes are kept for that. */
  #phase: "between" | "looking" | "settled" = "between";
  #progress: Progress = noProgress;
  /** What this server votes with, until a leader is established. */
  #own: OwnVote | undefined;
  /** How the election has counted the current vote of each voter. Missing: not at all yet. */
  readonly #counted = new Map<ServerId, "abstention" | "vote">();
  #dueMs = Infinity;
  #startEndsMs = Infinity;
  #idleSinceMs = Infinity;

  constructor(membership: ElectionMembership, times: VoterTimes, host: VoterHost) {
    this.#host = host;
    this.#membership = membership;
    this.#startWaitMs = times.startWaitMs;
    this.#election = new Election(membership, times, {
      ...host,
      send: (to, vote) => host.send(to, { ...vote, sender: this.#own?.sender, data: host.self().data }),
      decided: (vote, state) => {
        this.#onSettled();
        host.decided(vote, state);
      },
      configSeen: (from, text) => {
        const isNewer = host.configSeen(from, text);
        if (isNewer) this.#hearing.outdate(from);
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

  /** The stance of the present search for a leader, or of the last one until its leader is established. */
  get stance(): Stance {
    return this.#progress.stance;
  }

  /** See {@link Hearing.newestAcceptedEpoch}. */
  get newestAcceptedEpoch(): number {
    return this.#hearing.newestAcceptedEpoch;
  }

  /** True if the last vote of that server was one of Zoon 0.2 or later. */
  runsZoon(server: ServerId): boolean {
    return this.#hearing.heard.get(server)?.vote.data !== undefined;
  }

  /** When to call {@link onTimer}; Infinity for never. */
  get deadlineMs(): number {
    return Math.min(this.#election.deadlineMs, this.#dueMs);
  }

  standing(nowMs: number): Standing {
    return standingOf(this.#view(nowMs), this.#progress);
  }

  /** Begins to search for a leader. */
  look(nowMs: number): void {
    this.leave(nowMs);
    this.#startEndsMs = Math.min(this.#startEndsMs, nowMs + this.#startWaitMs);
    if (!this.#election.isRoundUnfinished) this.#progress = noProgress;
    this.#phase = "looking";
    this.#beginWith(this.standing(nowMs), nowMs);
    this.review(nowMs);
  }

  /** The role has ended. */
  leave(nowMs: number): void {
    this.#election.leave();
    this.#phase = "between";
    this.#dueMs = Infinity;
    this.#idleSinceMs = Math.min(this.#idleSinceMs, nowMs);
  }

  /** Takes the leader that a reconfiguration designated, without an election. */
  settle(state: Exclude<PeerState, "LOOKING">, vote: Vote): void {
    this.#progress = noProgress;
    this.#onSettled();
    this.#election.settle(state, vote);
  }

  /** The leader's epoch is established. */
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
    if (this.#phase === "looking") this.review(nowMs);
  }

  /** There is a new connection. The server sends its vote again. */
  onLinkUp(server: ServerId, nowMs: number): void {
    this.#hearing.outdate(server);
    this.#election.onLinkUp(server, nowMs);
  }

  onLinkDown(server: ServerId, nowMs: number): void {
    this.#hearing.onLinkDown(server);
    this.#election.onLinkDown(server, nowMs);
    this.review(nowMs);
  }

  onTimer(nowMs: number): void {
    this.#election.onTimer(nowMs);
    this.review(nowMs);
  }

  onNotification(from: ServerId, vote: Notification, nowMs: number): void {
    if (!this.#host.isMember(from)) return this.#election.onNotification(from, vote, nowMs);
    this.#hearing.onVote(from, vote, this.#view(nowMs));
    this.#counted.delete(from);
    this.review(nowMs, from);
    // A server that finds its leader tells nobody. So a vote from before a search says nothing in it.
    if (this.#phase === "settled") this.#hearing.outdate(from);
  }

  /** A client that was refused has seen this txn. */
  onClient(seenZxid: Zxid, nowMs: number): void {
    if (this.#hearOf(Math.min(seenZxid, Number.MAX_SAFE_INTEGER), nowMs)) this.review(nowMs);
  }

  /** Acts on the standing. Call it if {@link VoterHost.self} has changed. @param from Has just voted. */
  review(nowMs: number, from?: ServerId): void {
    const standing = this.standing(nowMs);
    const { stance, votes, backs, heardOf } = standing;
    this.#hearOf(heardOf, nowMs);
    if (this.#phase === "looking") this.#follow(standing, nowMs);
    else if (this.#election.state === "LEADING" && (stance === "gives way" || stance === "is left behind")) {
      this.#host.stepDown(stance);
    }
    for (const [server, vote] of votes) {
      const isAwaited = this.#phase === "looking" && votesInAny(this.#membership.quorums, server);
      if (isAwaited || server === from) this.#count(server, vote, nowMs);
    }
    if (this.#phase === "looking" && backs !== null) this.#election.back(backs, nowMs);
  }

  /** @returns True if this server is empty, and had not heard of any txn. */
  #hearOf(zxid: Zxid, nowMs: number): boolean {
    if (zxid <= 0) return false;
    const { state, hadAtLeast } = this.#host.self().data;
    if (state !== "empty" || hadAtLeast > 0) return false;
    this.#host.hearOf(zxid);
    this.#election.repeat(nowMs);
    return true;
  }

  #follow(standing: Standing, nowMs: number): void {
    const [{ stance, own }, last] = [standing, this.#own!];
    // Apache's servers have counted the vote of a new server already, so it stays in its round.
    const stands = stance === "begins anew" && !last.isCandidate;
    if (own.zxid !== last.zxid || (stance !== this.stance && !stands)) {
      return this.#beginWith(standing, nowMs);
    }
    this.#take(standing);
    if (!stands) return;
    this.#counted.clear();
    this.#election.stand(nowMs);
  }

  #beginWith(standing: Standing, nowMs: number): void {
    this.#take(standing);
    this.#counted.clear();
    this.#election.look(standing.own, nowMs);
  }

  #take({ stance, waitsSinceMs, own, dueMs }: Standing): void {
    this.#own = own;
    this.#progress = { stance, waitsSinceMs };
    this.#dueMs = dueMs;
  }

  /** A vote that was refused may count later. One that counts is final. */
  #count(from: ServerId, vote: Notification, nowMs: number): void {
    const last = this.#counted.get(from);
    const now = vote.zxid === untrustedZxid ? "abstention" : "vote";
    if (last === now || last === "vote") return;
    this.#counted.set(from, now);
    this.#election.onNotification(from, vote, nowMs);
  }

  #onSettled(): void {
    this.#phase = "settled";
    this.#dueMs = Infinity;
    for (const server of this.#hearing.heard.keys()) this.#hearing.outdate(server);
  }

  #view(nowMs: number): View {
    const { heard, elsewhere } = this.#hearing;
    return {
      ...this.#host.self(),
      membership: this.#membership,
      state: this.#election.state,
      heard,
      elsewhere,
      nowMs,
      startEndsMs: this.#startEndsMs,
      idleSinceMs: this.#idleSinceMs,
    };
  }
}
