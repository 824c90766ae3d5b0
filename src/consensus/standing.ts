/**
 * The vote on one page: is this server a candidate, whom may it back, and what should an operator do?
 *
 * ZAB elects the first server in the order of data (data_order.ts). That is safe while each voter has all that it
 * has acknowledged, and all share one history (history.ts). These rules hold where that is not so:
 *
 * 1. It backs no server that lacks a txn which it knows was committed.
 * 2. After its start it waits a moment for all voters, and backs no server that it has not heard itself.
 *    If it has forgotten its accepted epoch, it waits for all voters for good.
 * 3. Without whole data it is no candidate. It backs the best candidate if that has all that it can have
 *    acknowledged, or if those who may have had more are no quorum, or if all are there and none had more.
 * 4. A quorum of empty servers begins anew after 5 s, unless one has heard of data from a client or a member.
 * 5. It gives way if the order of data would erase committed txns of a voter that has all of its own txns.
 * 6. It stays out if a server has led another history: each of the two lacks a committed txn of the other.
 * 7. If the ensemble has gone on without it, it helps no older data to a quorum.
 * 8. If it cannot lead, it stands back, and backs only a candidate that has all of its txns. It is a candidate
 *    again if the others cannot elect one without it, or have not done so within 5 s.
 *
 * With a file named `initialize` an operator says that absent voters do not count in rules 2 to 4.
 */
import { assert } from "../base/assert.ts";
import type { DataSummary } from "../protocol/data_summary.ts";
import type { Notification, SenderData } from "../protocol/notification.ts";
import { epochOf, type Zxid } from "../protocol/zxid.ts";
import type { ServerId } from "../quorum/quorum.ts";
import { type Advice, advise } from "./advice.ts";
import { compare, hasMoreThan, rankOf } from "./data_order.ts";
import type { InitialVote } from "./election_host.ts";
import { allCommitted, hasAllTxns, lacksCommitted, replaces } from "./history.ts";
import {
  dataOfVoters,
  hasQuorum,
  historyOf,
  isLeftBehind,
  isOtherHistory,
  otherVoters,
  rememberedMs,
  type View,
} from "./view.ts";
import { abstains, beats, isLaterRound, untrustedZxid, type Vote, voteOf } from "./vote.ts";
import { finalizeMs } from "./voter_links.ts";

/** How long a quorum of empty servers waits for the other voters, ms. */
export const newEnsembleWaitMs = 5000;
/** How long a server that cannot lead leaves the election to others that could hold it, ms. */
const standBackMs = 5000;
/** How long it waits if those that it has heard cannot, ms: for absent voters, and for less hindered ones. */
const graceMs = 500;

export type Stance =
  | "candidate"
  /** Rule 3. */
  | "lacks data"
  /** Rule 4: a candidate with an empty disk. */
  | "begins anew"
  /** Rule 5: it takes a snapshot of the next leader. A leader steps down for that. */
  | "gives way"
  /** Rule 6: it keeps its files. */
  | "stays out"
  /** Rule 7. */
  | "is left behind"
  /** Rule 8. */
  | "stands back"
  /** Rule 8: a candidate although it cannot lead well. */
  | "is needed";

/** The part of an answer that the next one in the same search for a leader builds on. */
export interface Progress {
  readonly stance: Stance;
  /** When the wait of rule 4 or 8 began; Infinity before. Connections that come and go do not change it. */
  readonly waitsSinceMs: number;
}

export const noProgress: Progress = { stance: "candidate", waitsSinceMs: Infinity };

export interface Standing extends Progress {
  /** What this server votes with, and whether it is a candidate. */
  readonly own: OwnVote;
  /** The current votes of the others, as the election may count them. A candidate may back each of them. */
  readonly votes: Votes;
  /** If it is no candidate: the one vote that it may back now, or null. */
  readonly backs: Vote | null;
  /** When a wait ends, so that the answer changes without news; Infinity for never. */
  readonly dueMs: number;
  readonly advice: Advice;
  /** If it is empty: the newest txn that it has heard of, which it must remember and tell others. Else 0. */
  readonly heardOf: Zxid;
}

export interface OwnVote extends InitialVote {
  /** What it tells of its data instead of a zxid. */
  readonly sender?: SenderData;
}

type Votes = ReadonlyMap<ServerId, Notification>;

/** The one function. It changes nothing, and reads no clock. */
export function standingOf(view: View, last: Progress): Standing {
  const first = stanceOf(view);
  const accepted = acceptedVotes(view, first);
  const { stance, waitsSinceMs, standsAtMs } = afterWaiting(view, first, accepted, last);
  const own = ownVoteOf(view, stance);
  const choice = own.isCandidate ? null : choiceOf(view, stance, own, ballotsOf(view, accepted));
  const backs = choice !== null && view.nowMs >= choice.fromMs ? choice.vote : null;
  const dueMs = Math.min(standsAtMs, choice === null || backs !== null ? Infinity : choice.fromMs);
  const advice = advise(view, {
    refuses: (vote) => refuses(view, stance, vote),
    areAllNew: (present) => stance === "lacks data" && areAllNew(view, ballotsOf(view, present)),
  });
  const votes = forElection(accepted, own);
  const standing = { stance, waitsSinceMs, own, votes, backs, dueMs, advice, heardOf: heardOf(view) };
  assertInvariants(view, standing);
  return standing;
}

function assertInvariants(view: View, { stance, own, votes, backs, dueMs, advice }: Standing): void {
  const { data, membership: { self }, nowMs } = view;
  assert(
    !own.isCandidate || data.state === "whole" || own.sender?.isNew === true,
    "a candidate is whole or new",
  );
  assert(own.isCandidate || abstains(own), "others can tell that a server is no candidate");
  assert(backs === null || !own.isCandidate, "a candidate follows the order of data");
  assert(backs === null || (backs.leader !== self && backs.zxid >= 0), "it backs another server, with data");
  assert(
    backs === null || stance !== "stands back" || compare(backs, rankOf(data)) >= 0,
    "the vote of a whole server says that the candidate has all of its txns",
  );
  const leaders = [...votes.values()].filter(({ state, zxid }) => state === "LEADING" && zxid >= 0);
  assert(
    leaders.every((vote) => vote.leader === self || !lacksCommitted(historyOf(vote), data)),
    "no leader counts that lacks a committed txn",
  );
  assert(dueMs > nowMs, "a wait ends in the future");
  assert(advice.next.action === "wait" || advice.next.servers.length > 0, "advice names its servers");
}

// Is it a candidate?

function stanceOf(view: View): Stance {
  const { data, state } = view;
  // Only a decision deposes a leader: its own followers would show it a later epoch.
  if (isLeftBehind(view, state === "LEADING" ? Infinity : data.currentEpoch, data)) return "is left behind";
  if (data.state !== "whole") return "lacks data";
  if (state !== "LEADING" && staysOut(view)) return "stays out";
  if (wouldErase(view) || (state !== "LEADING" && wouldHelpToErase(view))) return "gives way";
  return view.hindrance === null ? "candidate" : "stands back";
}

/** Rules 4 and 8: a server that is no candidate becomes one after a wait. It stays one until the search ends. */
function afterWaiting(view: View, stance: Stance, votes: Votes, last: Progress) {
  const { data, hindrance, membership, nowMs } = view;
  const unchanged = { stance, waitsSinceMs: last.waitsSinceMs, standsAtMs: Infinity };
  const isEmpty = stance === "lacks data" && data.state === "empty";
  if (!isEmpty && stance !== "stands back") return unchanged;
  const next: Stance = hindrance === null ? "begins anew" : "is needed";
  const ballots = ballotsOf(view, votes);
  if (last.stance === next && !waitsForData(view, ballots)) return { ...unchanged, stance: next };

  const couldWin = isEmpty
    ? areAllNew(view, ballots)
    : hasQuorum(membership, [membership.self, ...votes.keys()]);
  if (!couldWin) return unchanged;
  const waitsSinceMs = Math.min(last.waitsSinceMs, nowMs);
  const readyMs = isEmpty ? beginsAnewAtMs(view, ballots, waitsSinceMs) : 0;
  const standsAtMs = Math.max(readyMs, waitsSinceMs) + standsBackForMs(view, votes);
  return nowMs < standsAtMs
    ? { stance, waitsSinceMs, standsAtMs }
    : { ...unchanged, stance: next, waitsSinceMs };
}

/** Rule 8. */
function standsBackForMs(view: View, votes: Votes): number {
  const { data, hindrance, membership } = view;
  if (hindrance === null) return 0;
  // Empty servers are candidates beside each other.
  const able = [...votes].filter(([, vote]) => data.state === "empty" ? vote.zxid >= 0 : !abstains(vote));
  if (hasQuorum(membership, able.map(([voter]) => voter))) return standBackMs;
  const best = bestVote(view, ballotsOf(view, votes));
  if (best !== null && compare(best, rankOf(data)) >= 0) return standBackMs;
  const isAnyUnheard = otherVoters(membership).some((voter) => !votes.has(voter));
  // A leader with a slow disk is better than one that nobody can reach.
  return (isAnyUnheard ? graceMs : 0) + (hindrance === "no followers" ? graceMs : 0);
}

/** Rule 6. */
function staysOut({ data, heard, nowMs }: View): boolean {
  return heard.values().some(({ vote, hasLedOtherHistory, isLinked, atMs }) =>
    hasLedOtherHistory && (isLinked || nowMs < atMs + rememberedMs) && isOtherHistory(data, vote)
  );
}

/** Rule 5: this server would lead a voter that has all of its txns, and committed ones beyond them. */
function wouldErase(view: View): boolean {
  const { data, state } = view;
  return dataOfVoters(view).some(({ vote, data: other }) =>
    other.state === "whole" && (state === "LEADING" || compare(rankOf(data), rankOf(other)) >= 0) &&
    // Servers that were restored from one backup may have got different epochs.
    (hasMoreThan(other, data) || (vote.state === "LEADING" && replaces(other, data)))
  );
}

/** Rule 5: the best candidate would do that to a voter, even to a damaged one. A person may have to decide. */
function wouldHelpToErase(view: View): boolean {
  const { data } = view;
  const others = dataOfVoters(view).map(({ data }) => data);
  const best = others.filter((other) => other.state === "whole" && !lacksCommitted(other, data))
    .reduce((best, other) => compare(rankOf(other), rankOf(best)) > 0 ? other : best, data);
  return others.some((other) => {
    const had = { history: other.history, zxid: other.hadAtLeast };
    return hasAllTxns(had, data) && !replaces(had, data) && lacksCommitted(best, other);
  });
}

/** Rule 4: this server and the voters that are there are empty, and a quorum. */
function areAllNew(view: View, ballots: Votes): boolean {
  const { data, zxid, membership } = view;
  const others = [...ballots].filter(([voter]) => membership.weightOf(voter) > 0).map(([, vote]) => vote);
  if (data.state !== "empty" || zxid === untrustedZxid || !others.every(isNew)) return false;
  return !waitsForData(view, ballots) && hasQuorum(membership, [membership.self, ...ballots.keys()]);
}

/** Rule 4: there was data, and an absent voter may have it. */
function waitsForData(view: View, ballots: Votes): boolean {
  return heardOf(view) > 0 && waitsForAbsent(view, ballots);
}

function heardOf({ data, heard }: View): Zxid {
  if (data.state !== "empty") return 0;
  const told = heard.values().map(({ vote }) =>
    // Damaged data may not show which txns it had.
    vote.data === undefined
      ? vote.zxid
      : Math.max(vote.data.hadAtLeast, vote.data.state === "damaged" ? 1 : 0)
  );
  return Math.min(Math.max(data.hadAtLeast, ...told), Number.MAX_SAFE_INTEGER);
}

function beginsAnewAtMs(view: View, ballots: Votes, waitsSinceMs: number): number {
  const isApacheThere = ballots.values().some(({ sender }) => sender === undefined);
  const certainMs = isApacheThere ? quietFromMs(view, ballots) : 0;
  if (!isAnyAbsent(view, ballots)) return certainMs;
  return Math.max(certainMs, view.data.isDeclaredNew ? view.startEndsMs : waitsSinceMs + newEnsembleWaitMs);
}

function ownVoteOf({ data, zxid, acknowledgedMax, hindrance, startEndsMs }: View, stance: Stance): OwnVote {
  const { state, currentEpoch, isDeclaredNew, isAcceptedKnown } = data;
  // Rule 2. A leader that it has followed may still be at work, and a second one could get the same epoch.
  const awaitsAllUntilMs = isAcceptedKnown || isDeclaredNew ? startEndsMs : Infinity;
  if (isAside(stance)) {
    const sender = { acknowledgedMax: 0, isNew: false };
    return { isCandidate: false, zxid: untrustedZxid, peerEpoch: 0, sender, awaitsAllUntilMs };
  }
  if (stance === "stands back") {
    const sender = { acknowledgedMax: data.zxid, isNew: false };
    return { isCandidate: false, zxid: untrustedZxid, peerEpoch: currentEpoch, sender, awaitsAllUntilMs };
  }
  if (state === "whole") return { isCandidate: true, zxid, peerEpoch: currentEpoch, awaitsAllUntilMs };
  const isCandidate = stance === "begins anew" || stance === "is needed";
  const isNew = state === "empty" && zxid !== untrustedZxid;
  return {
    isCandidate,
    zxid: isCandidate || (isNew && hindrance === null) ? 0 : untrustedZxid,
    // With `initialize` only what can be read counts.
    peerEpoch: isDeclaredNew ? epochOf(data.zxid) : currentEpoch,
    sender: {
      acknowledgedMax: isDeclaredNew ? data.zxid : acknowledgedMax,
      isNew,
    },
    awaitsAllUntilMs,
  };
}

/** True if a server has whole data that must not be spread: rules 5 and 6. */
export function isAside(stance: Stance): boolean {
  return stance === "gives way" || stance === "stays out";
}

/** @returns What a leader's history must contain. Against the order of data, a server gives up no txn at all. */
export function demandOf(data: DataSummary, stance: Stance): DataSummary {
  return isAside(stance) ? allCommitted(data) : data;
}

// Whom may it back?

/** @returns The current votes. A refused vote for a candidate is an abstention, and one for a leader is left out. */
function acceptedVotes(view: View, stance: Stance): Votes {
  const votes = new Map<ServerId, Notification>();
  for (const [server, { vote, isCurrent }] of view.heard) {
    if (!isCurrent || isHearsay(view, vote)) continue;
    if (!refuses(view, stance, vote)) votes.set(server, vote);
    else if (vote.state === "LOOKING") {
      const sender = { acknowledgedMax: null, isNew: false };
      votes.set(server, { ...vote, zxid: untrustedZxid, peerEpoch: 0, sender, data: undefined });
    }
  }
  return votes;
}

/** Rule 2. */
function isHearsay(
  { membership, heard, nowMs, startEndsMs }: View,
  { state, leader }: Notification,
): boolean {
  return state === "LOOKING" && nowMs < startEndsMs && otherVoters(membership).includes(leader) &&
    !heard.has(leader);
}

/** Rules 1 and 7. */
function refuses(view: View, stance: Stance, vote: Notification): boolean {
  const { data, membership, heard } = view;
  const isLooking = vote.state === "LOOKING";
  if (vote.zxid < 0 || (isLooking && abstains(vote))) return false;
  if (vote.leader === membership.self) return isLeftBehind(view, vote.peerEpoch, data);
  const told = vote.state === "LEADING" ? vote : heard.get(vote.leader)?.vote;
  const candidate = historyOf(told, isLooking ? vote.zxid : undefined);
  if (isLeftBehind(view, vote.peerEpoch, told && candidate)) return true;
  // A follower's vote elects nobody without that of its leader.
  if (!isLooking) return vote.state === "LEADING" && lacksCommitted(candidate, demandOf(data, stance));
  if (data.state === "whole" && !isAside(stance)) {
    // A candidate behind this server loses anyway.
    return compare(vote, rankOf(data)) >= 0 && lacksCommitted(candidate, data);
  }
  // Without data of its own it speaks for all voters that have not agreed, so it never picks one of two histories.
  const opposed = dataOfVoters(view).filter((other) =>
    other.data.state === "damaged" || (other.vote.leader !== vote.leader && !abstains(other.vote))
  );
  return [demandOf(data, stance), ...opposed.map(({ data }) => data)]
    .some((each) => lacksCommitted(candidate, each));
}

/** Rules 3 and 8. @returns The vote that a server which is no candidate may cast, and from when on. */
function choiceOf(
  view: View,
  stance: Stance,
  own: OwnVote,
  ballots: Votes,
): { vote: Vote; fromMs: number } | null {
  const { data, membership } = view;
  const best = bestVote(view, ballots);
  if (best === null || areAllNew(view, ballots)) return null;
  // A leader gives up if a follower that has voted for it turns out to have more.
  if (stance === "stands back") return compare(best, rankOf(data)) >= 0 ? { vote: best, fromMs: 0 } : null;
  const had = hadOf({ ...own, data });
  if (had.isExact && compare(best, had) >= 0 && !data.isDeclaredNew) return { vote: best, fromMs: 0 };

  // A voter in another round will vote in this one too, and may know a better candidate.
  if (ballots.values().some((vote) => !abstains(vote) && vote.electionEpoch !== best.electionEpoch)) {
    return null;
  }
  const others = [...ballots].filter(([, vote]) => abstains(vote)).map(([id, vote]) => ({
    id,
    ...hadOf(vote),
  }));
  const mayHaveHadMore = new Set([
    membership.self,
    ...absentVoters(view, ballots),
    ...others.filter((other) => !other.isExact || compare(other, best) > 0).map(({ id }) => id),
  ]);
  const isSafe = !membership.quorums.some((quorum) => quorum.contains(mayHaveHadMore));
  const isAllThereIs = !waitsForAbsent(view, ballots) &&
    [had, ...others].every((each) => compare(best, each) >= 0);
  return isSafe || isAllThereIs ? { vote: best, fromMs: quietFromMs(view, ballots) } : null;
}

/** @returns The newest txn that an abstaining server had. `isExact`: it has acknowledged no later one. */
function hadOf({ peerEpoch, sender, data }: Pick<Notification, "peerEpoch" | "sender" | "data">) {
  const lost = data?.state === "whole" ? undefined : data;
  const max = lost?.isDeclaredNew ? lost.zxid : sender?.acknowledgedMax ?? null;
  // A new server has only heard of its `hadAtLeast`.
  return { peerEpoch, zxid: sender?.isNew ? 0 : max ?? lost?.hadAtLeast ?? 0, isExact: max !== null };
}

/** @returns The first vote of the latest round in the order of data. */
function bestVote(view: View, ballots: Votes): Vote | null {
  const weightOf = (server: ServerId) => view.membership.weightOf(server);
  let best: Vote | null = null;
  for (const vote of ballots.values()) {
    if (abstains(vote) || vote.leader === view.membership.self || isForLostData(view, ballots, vote)) {
      continue;
    }
    const isBetter: boolean = best === null || isLaterRound(vote.electionEpoch, best.electionEpoch) ||
      (vote.electionEpoch === best.electionEpoch && beats(vote, best, weightOf));
    if (isBetter) best = voteOf(vote);
  }
  return best;
}

/** @returns The votes of the voters that have no leader. A new server counts so until its leader is established. */
function ballotsOf({ membership }: View, votes: Votes): Votes {
  const voters = otherVoters(membership);
  return new Map(
    [...votes].filter(([server, vote]) =>
      voters.includes(server) && (vote.state === "LOOKING" || (vote.state !== "OBSERVING" && isNew(vote)))
    ),
  );
}

/** @returns The voters that have not told what data there is. */
function absentVoters(view: View, ballots: Votes): ServerId[] {
  return otherVoters(view.membership).filter((voter) => {
    const vote = ballots.get(voter);
    return vote === undefined || isForLostData(view, ballots, vote);
  });
}

/** Votes without weight elect nobody, so nobody waits for them. */
function isAnyAbsent(view: View, ballots: Votes): boolean {
  return absentVoters(view, ballots).some((voter) => view.membership.weightOf(voter) > 0);
}

function waitsForAbsent(view: View, ballots: Votes): boolean {
  return !view.data.isDeclaredNew && isAnyAbsent(view, ballots);
}

/** True for a vote for data that its server has lost since. It says nothing about the data of the voter. */
function isForLostData({ membership }: View, ballots: Votes, vote: Notification): boolean {
  if (abstains(vote) || isForEmptyServer(vote)) return false;
  const candidate = ballots.get(vote.leader);
  return vote.leader === membership.self || (candidate !== undefined && abstains(candidate));
}

/** Apache's servers repeat an old vote over a new connection. The present one follows at once. */
function quietFromMs({ heard }: View, ballots: Votes): number {
  return Math.max(0, ...ballots.keys().map((voter) => heard.get(voter)!.castMs)) + finalizeMs;
}

/** Apache's servers do not say that they are new. But with any data they would not vote for an empty server. */
function isNew(vote: Notification): boolean {
  return vote.sender?.isNew === true || isForEmptyServer(vote);
}

function isForEmptyServer({ zxid, peerEpoch }: Notification): boolean {
  return zxid === 0 && peerEpoch === 0;
}

/** @returns The votes in Apache's terms, where only zxid -1 abstains. New servers vote as usual once all are new. */
function forElection(votes: Votes, own: OwnVote): Votes {
  if (own.isCandidate && own.sender?.isNew) return votes;
  return new Map([...votes].map(([server, vote]) => [
    server,
    vote.state === "LOOKING" && abstains(vote) ? { ...vote, zxid: untrustedZxid } : vote,
  ]));
}
