/**
 * Where a member stands among the others: it asks the question of `history.ts` about all that it hears, before the election does.
 *
 * - It votes for no candidate, and follows no leader, that lacks a txn which it knows was committed.
 * - It **yields** if the order of votes puts it first, although another voter has committed txns that it lacks, and has all of its own.
 *   Then it is no candidate, and takes a snapshot. A leader steps down for that.
 * - It yields, too, if the best candidate lacks such txns of a voter, even of a damaged one. Then a person may have to decide.
 * - It **stays out** if others serve another history. Then it is no candidate either, and keeps its files.
 * - If the ensemble has **gone on elsewhere** without it, as after `zoon recover-quorum`, it helps no older data to a quorum.
 */
import type { DataState, DataSummary } from "../protocol/data_summary.ts";
import type { Notification, SenderData } from "../protocol/notification.ts";
import { epochMax, epochOf, makeZxid, type Zxid } from "../protocol/zxid.ts";
import { type ServerId, votesInAny } from "../quorum/quorum.ts";
import type { ElectionMembership, InitialVote } from "./election_host.ts";
import { allCommitted, answerOf, type HistoryUpTo, lacksDecision } from "./history.ts";
import { lacksData, untrustedZxid } from "./vote.ts";

/** How long it counts that others serve without this server, ms. They are asked each minute, and may restart. */
const rememberedMs = 120_000;

/** A member as it is now. */
export interface Self {
  readonly data: DataSummary;
  readonly membership: ElectionMembership;
  readonly isLeading: boolean;
  readonly nowMs: number;
}

export type Stance = "takes part" | "yields" | "stays out" | "is left behind";

/** What a member said last. */
export interface Heard {
  readonly vote: Notification;
  readonly isLinked: boolean;
  /** When it said that, and when it first did, monotonic ms. */
  readonly atMs: number;
  readonly changedMs: number;
  /** It has served a history that excludes the one here. */
  readonly isRival: boolean;
}

export class Standing {
  /** Bound: one entry for each member. */
  readonly heard = new Map<ServerId, Heard>();
  /** A member of the ensemble that has gone on without this server. */
  #elsewhere: { readonly member: ServerId; readonly vote: Notification; readonly untilMs: number } | null =
    null;

  onVote(from: ServerId, vote: Notification, self: Self): void {
    const isSettled = vote.state !== "LOOKING";
    const isListed = listsServer(vote.configText, self.membership.self);
    if (isListed && from === this.#elsewhere?.member) this.#elsewhere = null;
    if (!isListed && isSettled && vote.peerEpoch >= (this.#elsewhere?.vote.peerEpoch ?? 0)) {
      this.#elsewhere = { member: from, vote, untilMs: self.nowMs + rememberedMs };
    }
    const last = this.heard.get(from);
    const hasServed = last?.isRival === true || (vote.state === "LEADING" && isListed && !self.isLeading);
    const isSame = last?.vote.state === vote.state && last.vote.leader === vote.leader &&
      last.vote.zxid === vote.zxid;
    this.heard.set(from, {
      vote,
      isLinked: true,
      atMs: self.nowMs,
      changedMs: isSame ? last.changedMs : self.nowMs,
      isRival: hasServed && exclude(self.data, vote),
    });
  }

  onLinkDown(server: ServerId): void {
    const heard = this.heard.get(server);
    if (heard !== undefined) this.heard.set(server, { ...heard, isLinked: false });
  }

  /** @returns A member of the ensemble that has gone on without this server; null if there is none. */
  goneOnAt({ data, nowMs }: Self): ServerId | null {
    return this.#isLeftBehind(data.currentEpoch, data, nowMs) ? this.#elsewhere!.member : null;
  }

  /** The newest epoch that a member without a leader has accepted. One that stays out counts for another history. */
  get newestPromise(): number {
    const promises = this.heard.values().map(({ vote }) =>
      vote.state !== "LOOKING" || (vote.data?.state === "whole" && lacksData(vote))
        ? 0
        : vote.data?.acceptedEpoch ?? 0
    );
    return Math.max(0, ...promises.filter((epoch) => epoch < epochMax));
  }

  stance(self: Self): Stance {
    const { data, membership, isLeading } = self;
    // A leader is deposed by a decision only: a later epoch shows in its own followers.
    if (this.#isLeftBehind(isLeading ? Infinity : data.currentEpoch, data, self.nowMs)) {
      return "is left behind";
    }
    if (data.state !== "whole") return "takes part";
    const excludes = ({ vote, isRival, isLinked, atMs }: Heard) =>
      isRival && (isLinked || self.nowMs < atMs + rememberedMs) && exclude(data, vote);
    if (!isLeading && this.heard.values().some(excludes)) {
      return "stays out";
    }
    if (!isLeading && this.#wouldPassOver(self)) return "yields";
    for (const [vote, other] of this.#voters(membership, "whole")) {
      if (!isLeading && !ranksFirst(data.currentEpoch, data.zxid, other)) continue;
      const answer = answerOf(allCommitted(data), other);
      if (answer === "lacks") continue;
      if (answerOf(other, data) === "lacks" || (answer === "replaces" && vote.state === "LEADING")) {
        return "yields";
      }
    }
    return "takes part";
  }

  /** True if this server must not help the candidate or leader of that vote. */
  refuses(vote: Notification, self: Self): boolean {
    const { data, membership, nowMs } = self;
    const isLooking = vote.state === "LOOKING";
    if ((isLooking && lacksData(vote)) || vote.zxid < 0) return false;
    const isOwn = vote.leader === membership.self;
    const told = vote.state === "LEADING" ? vote : this.heard.get(vote.leader)?.vote;
    const candidate = isOwn ? data : historyOf(told, isLooking ? vote.zxid : undefined);
    if (this.#isLeftBehind(vote.peerEpoch, isOwn || told ? candidate : undefined, nowMs)) return true;
    if (isOwn || (!isLooking && vote.state !== "LEADING")) return false;
    const stance = this.stance(self);
    const hasOwnVote = data.state === "whole" && !isAside(stance);
    // It would lose against this server anyway.
    if (isLooking && hasOwnVote && !ranksFirst(vote.peerEpoch, vote.zxid, data)) return false;
    if (answerOf(demandOf(data, stance), candidate) === "lacks") return true;
    // A server without data does not choose between two histories.
    const standsAgainst = ([heard, other]: [Notification, DataSummary]) =>
      (other.state === "damaged" || (heard.leader !== vote.leader && !lacksData(heard))) &&
      answerOf(other, candidate) === "lacks";
    return isLooking && !hasOwnVote && this.#voters(membership, "whole", "damaged").some(standsAgainst);
  }

  /** True if an ensemble that does not list this server has reached a later epoch, or has a decision that `data` lacks. */
  #isLeftBehind(epoch: number, data: HistoryUpTo | undefined, nowMs: number): boolean {
    if (this.#elsewhere === null || nowMs >= this.#elsewhere.untilMs) return false;
    const { peerEpoch, data: there } = this.#elsewhere.vote;
    return epoch < peerEpoch ||
      (data !== undefined && there !== undefined && lacksDecision(data.history, there.history));
  }

  /** True if a voter had all txns of this server, and committed ones that the best candidate for this server lacks. */
  #wouldPassOver({ data, membership }: Self): boolean {
    let best = data;
    for (const [, other] of this.#voters(membership, "whole")) {
      if (!ranksFirst(best.currentEpoch, best.zxid, other) && answerOf(data, other) !== "lacks") best = other;
    }
    return this.#voters(membership, "whole", "damaged").some(([, other]) =>
      answerOf(allCommitted(data), { ...other, zxid: other.hadAtLeast }) === "contains" &&
      answerOf(other, best) === "lacks"
    );
  }

  /** The connected voters that have weight, and data in one of these states. */
  *#voters(
    { quorums, weightOf }: ElectionMembership,
    ...states: DataState[]
  ): Generator<[Notification, DataSummary]> {
    for (const [server, { vote, isLinked }] of this.heard) {
      const mayLead = votesInAny(quorums, server) && weightOf(server) > 0;
      if (isLinked && mayLead && vote.data && states.includes(vote.data.state)) yield [vote, vote.data];
    }
  }
}

/** True if a server has usable data, and is no candidate all the same. */
export function isAside(stance: Stance): boolean {
  return stance === "yields" || stance === "stays out";
}

/** @returns What a server asks a leader's history for. Against the order of votes, it gives up no txn at all. */
export function demandOf(data: DataSummary, stance: Stance): DataSummary {
  return isAside(stance) ? allCommitted(data) : data;
}

/**
 * @param zxid That of its tree.
 * @param acknowledgedMax For damaged data: the newest txn that it can have acknowledged, if that is known.
 * @returns What a server votes with: its data, or what it knows of data that it has lost.
 */
export function initialVoteOf(
  data: DataSummary,
  stance: Stance,
  zxid: Zxid,
  acknowledgedMax: Zxid | null,
): InitialVote {
  const { state, currentEpoch, isDeclaredNew } = data;
  if (isAside(stance)) {
    return { zxid: untrustedZxid, peerEpoch: 0, sender: { acknowledgedMax: 0, isNew: false } };
  }
  if (state === "whole") return { zxid, peerEpoch: currentEpoch };
  // An empty disk may be that of a new server, unless db.autocreate=false.
  const sender = senderOf({ acknowledgedMax, isNew: state === "empty" && zxid === 0 }, data);
  return { zxid, peerEpoch: isDeclaredNew ? epochOf(data.zxid) : currentEpoch, sender, isDeclaredNew };
}

/** @returns A vote as the election counts it. One that is refused counts as an abstention, or not at all. */
export function asCounted(vote: Notification, isRefused: boolean): Notification | null {
  if (!isRefused) {
    return vote.sender && vote.data ? { ...vote, sender: senderOf(vote.sender, vote.data) } : vote;
  }
  if (vote.state !== "LOOKING") return null;
  return { ...vote, zxid: untrustedZxid, peerEpoch: 0, sender: { acknowledgedMax: null, isNew: false } };
}

/** True if this server and the sender of a vote each have a committed txn that the other one lacks. */
function exclude(own: DataSummary, vote: Notification): boolean {
  if (answerOf(own, historyOf(vote)) !== "lacks") return false;
  return vote.data === undefined || (vote.data.state === "whole" && answerOf(vote.data, own) === "lacks");
}

/**
 * @param vote The latest vote of a server. Earlier releases tell only the marks of their epochs, and Apache's servers nothing.
 * @param zxid That of a vote for this server.
 */
function historyOf(vote: Notification | undefined, zxid?: Zxid): HistoryUpTo {
  if (vote?.data !== undefined) {
    return { history: vote.data.history, zxid: Math.max(vote.data.zxid, zxid ?? 0) };
  }
  const history = (vote?.marks ?? []).filter(({ epoch }) => epoch > 0 && epoch <= epochMax).map((
    { epoch, mark },
  ) => ({ epoch, mark, follows: makeZxid(epoch, 0) }));
  return { history, zxid: zxid ?? Infinity };
}

/** @returns What a server without usable data may have acknowledged. With `initialize` only that counts which it can read. */
function senderOf(sender: SenderData, { state, zxid, hadAtLeast, isDeclaredNew }: DataSummary): SenderData {
  if (state === "whole") return sender;
  return isDeclaredNew ? { ...sender, acknowledgedMax: zxid } : { ...sender, hadAtLeast };
}

/** True if data of this epoch and zxid does not come after `other` in the order of votes. */
function ranksFirst(epoch: number, zxid: Zxid, other: DataSummary): boolean {
  return epoch === other.currentEpoch ? zxid >= other.zxid : epoch > other.currentEpoch;
}

/** True unless the text is a list of members without this server. */
function listsServer(configText: string | null, server: ServerId): boolean {
  return !configText?.includes("server.") || `\n${configText}`.includes(`\nserver.${server}=`);
}
