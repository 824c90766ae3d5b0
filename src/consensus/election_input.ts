/**
 * The input of `eligibility.ts`: this server's own data, and the latest vote that it has received from each
 * other member.
 */
import { assert } from "../base/assert.ts";
import { timeouts } from "../base/timeouts.ts";
import type { DataSummary } from "../protocol/data_summary.ts";
import type { Notification, PeerState } from "../protocol/notification.ts";
import { epochMax, type Zxid } from "../protocol/zxid.ts";
import { type ServerId, votesInAny } from "../quorum/quorum.ts";
import type { ElectionMembership } from "./election_host.ts";
import { type HistoryUpTo, lacksCommitted, lacksDecision } from "./history.ts";
import { abstains } from "./vote.ts";

/** Why a server cannot lead now. */
export type IneligibleReason =
  /** The server's disk is slow, or its process was paused a moment ago. */
  | "sick"
  /** The server's disk has not finished its work, so the server has no data to vote with. */
  | "disk busy"
  /** No quorum could reach the server when it last led. */
  | "unreachable"
  /** The server's tree differs from its last leader's or from its own files, so it needs a snapshot. */
  | "wrong tree";

/** A server's own state, as input to an election. */
export interface Self {
  /** The server's data. If the server is empty, `hadAtLeast` is a txn that it has only heard of. */
  readonly data: DataSummary;
  /** Zxid of the server's tree; -1 if its data is damaged, or is missing with `db.autocreate=false`. */
  readonly zxid: Zxid;
  /** If the data is damaged: the newest txn that the server may have acknowledged; null if unknown. */
  readonly acknowledgedMax: Zxid | null;
  readonly ineligibleReason: IneligibleReason | null;
}

/** Everything that an eligibility decision depends on. All times are monotonic ms. */
export interface ElectionInput extends Self {
  readonly membership: ElectionMembership;
  readonly state: PeerState;
  readonly heard: ReadonlyMap<ServerId, Heard>;
  readonly elsewhere: Elsewhere | null;
  /** The last leader, if it has fallen silent. The election does not wait for its vote. */
  readonly silentLeader?: ServerId;
  readonly nowMs: number;
  /** End of the grace period after this server's start, during which other voters may still be starting. */
  readonly startEndsMs: number;
  /** When this server started, or stopped serving. */
  readonly idleSinceMs: number;
  /** The duration of `initLimit`. */
  readonly initLimitMs: number;
}

/** The latest vote of a member, and when it arrived. */
export interface Heard {
  readonly vote: Notification;
  /** The member's last vote for itself in this election. Only this vote shows an Apache server's data. */
  readonly ownVote?: Notification;
  readonly isLinked: boolean;
  /** True if the vote came over the present connection, and after this server last had a leader. */
  readonly isCurrent: boolean;
  /** When the vote arrived. */
  readonly atMs: number;
  /** When this vote first arrived as a current vote. A repeat of the same vote does not change it. */
  readonly castMs: number;
  /** When the member entered this state and began to vote for this data, in any round. */
  readonly changedMs: number;
  /** True if the member has been a leader, and its history has differed from this server's ever since. */
  readonly hasLedOtherHistory: boolean;
}

/** A member that has a leader, and whose member list does not include this server. */
export interface Elsewhere {
  readonly member: ServerId;
  readonly vote: Notification;
  readonly atMs: number;
}

/** Stores the votes received from other members. It makes no decisions. */
export class ReceivedVotes {
  /**
   * Bound: one entry for each member.
   * In each entry, `isCurrent => isLinked`, `changedMs <= atMs` and `castMs <= atMs`.
   */
  readonly heard = new Map<ServerId, Heard>();
  elsewhere: Elsewhere | null = null;

  onVote(
    from: ServerId,
    vote: Notification,
    { data, membership, state, nowMs }: Pick<ElectionInput, "data" | "membership" | "state" | "nowMs">,
  ): void {
    const isListed = listsServer(vote.configText, membership.self);
    if (isListed && from === this.elsewhere?.member) this.elsewhere = null;
    if (!isListed && vote.state !== "LOOKING" && vote.peerEpoch >= (this.elsewhere?.vote.peerEpoch ?? 0)) {
      this.elsewhere = { member: from, vote, atMs: nowMs };
    }
    const last = this.heard.get(from);
    const hasLed = last?.hasLedOtherHistory === true ||
      (vote.state === "LEADING" && isListed && state !== "LEADING");
    const keeps = (...fields: (keyof Notification)[]) =>
      fields.every((field) => last?.vote[field] === vote[field]);
    this.heard.set(from, {
      vote,
      ownVote: vote.leader === from ? vote : last?.isCurrent ? last.ownVote : undefined,
      isLinked: true,
      isCurrent: true,
      atMs: nowMs,
      castMs: last?.isCurrent && keeps("leader", "zxid", "peerEpoch", "electionEpoch") ? last.castMs : nowMs,
      changedMs: keeps("state", "leader", "zxid") ? last!.changedMs : nowMs,
      hasLedOtherHistory: hasLed && isOtherHistory(data, vote),
    });
  }

  onLinkDown(server: ServerId): void {
    this.#updateLastVote(server, { isLinked: false, isCurrent: false });
  }

  /** Stops counting the last vote of `server`. */
  markOutdated(server: ServerId): void {
    this.#updateLastVote(server, { isCurrent: false });
  }

  /**
   * The highest accepted epoch among the members that are LOOKING. Members that have diverged or forfeited
   * are ignored, since their epochs may belong to another history.
   */
  get newestAcceptedEpoch(): number {
    const epochs = this.heard.values().map(({ vote }) =>
      vote.state !== "LOOKING" || (vote.data?.state === "whole" && abstains(vote) && vote.peerEpoch === 0)
        ? 0
        : vote.data?.acceptedEpoch ?? 0
    );
    return Math.max(0, ...epochs.filter((epoch) => epoch < epochMax));
  }

  #updateLastVote(server: ServerId, changes: Partial<Heard>): void {
    const heard = this.heard.get(server);
    if (heard !== undefined) this.heard.set(server, { ...heard, ...changes });
  }

  /** Checks the formulas beside the field. Only tests call it. */
  checkInvariants(): void {
    for (const { isCurrent, isLinked, changedMs, castMs, atMs } of this.heard.values()) {
      assert(!isCurrent || isLinked, "a vote is current only while its connection lasts");
      assert(changedMs <= atMs && castMs <= atMs, "a vote is cast before it is repeated");
    }
  }
}

export function otherVoters({ self, quorums }: ElectionMembership): ServerId[] {
  return [...new Set(quorums.flatMap((quorum) => quorum.voters))].filter((voter) => voter !== self);
}

/** True if these servers suffice to elect a leader. */
export function hasQuorum({ quorums }: ElectionMembership, servers: readonly ServerId[]): boolean {
  return quorums.every((quorum) => quorum.contains(new Set(servers)));
}

/** @returns The connected voters that have weight and report whole or damaged data. */
export function collectVoterData(
  { heard, membership }: ElectionInput,
): { vote: Notification; data: DataSummary }[] {
  return [...heard].flatMap(([server, { vote, isLinked }]) => {
    const mayLead = votesInAny(membership.quorums, server) && membership.weightOf(server) > 0;
    return isLinked && mayLead && vote.data && vote.data.state !== "empty" ? [{ vote, data: vote.data }] : [];
  });
}

/**
 * True if an ensemble that does not list this server has reached a later epoch, or a decision that `data`
 * lacks.
 */
export function isLeftBehind(
  { elsewhere, nowMs }: ElectionInput,
  epoch: number,
  data: HistoryUpTo | undefined,
): boolean {
  if (elsewhere === null || nowMs >= elsewhere.atMs + timeouts.election.rememberedMs) return false;
  const { peerEpoch, data: there } = elsewhere.vote;
  return epoch < peerEpoch ||
    (data !== undefined && there !== undefined && lacksDecision(data.history, there.history));
}

/** True if this server and the sender of a vote each have a committed txn that the other one lacks. */
export function isOtherHistory(own: DataSummary, vote: Notification): boolean {
  if (!lacksCommitted(historyFromVote(vote), own)) return false;
  return vote.data === undefined || (vote.data.state === "whole" && lacksCommitted(own, vote.data));
}

/**
 * @param vote The latest vote of a server. The vote of an Apache server carries no history.
 * @param zxid The zxid in a vote that proposes that server as the leader, if there is such a vote.
 */
export function historyFromVote(vote: Notification | undefined, zxid?: Zxid): HistoryUpTo {
  if (vote?.data !== undefined) {
    return { history: vote.data.history, zxid: Math.max(vote.data.zxid, zxid ?? 0) };
  }
  return { history: [], zxid: zxid ?? Infinity };
}

/** False only if the text is a member list that does not include this server. */
function listsServer(configText: string | null, server: ServerId): boolean {
  return !configText?.includes("server.") || `\n${configText}`.includes(`\nserver.${server}=`);
}
