/**
 * The vote on one page: is this server a candidate, whom may it back, and what should an operator do?
 *
 * ZAB elects the first server in the order of data (data_order.ts). That is safe while each voter has all
 * that it has acknowledged, and all share one history (history.ts). Otherwise a server keeps these rules:
 *
 * 1. It backs no server that lacks a txn which it has, and which it knows or hears to be committed.
 * 2. At its start it waits up to 1 s to hear all voters; without limit if it has lost its accepted epoch.
 * 3. If empty or damaged, it is no candidate. It backs the best one if (a) that has all that it may have
 *    acked, (b) no quorum can have acked more, or (c) all are there and none is known to have had more.
 * 4. An empty quorum begins anew when all voters are there, or after 5 s if none has heard of earlier data.
 * 5. It gives way to a voter that has all of its txns, and either more commits or fewer voters against it.
 * 6. It stays out if it and a present or recent leader each lack a committed txn of the other.
 * 7. If an ensemble that no longer lists it has gone on, it counts no vote for older data, not even its own.
 * 8. If sick, it backs only a candidate with all of its txns. It is a candidate only if the others cannot
 *    elect one without it, or have not within 5 s. While its log is behind its tree, it does not vote at all.
 *
 * A txn that an operator's decision covers counts as given up. With a file named `initialize`, a server waits
 * for absent voters only at its start, and gives up the txns that it cannot read.
 */
import { assert } from "../base/assert.ts";
import type { DataSummary } from "../protocol/data_summary.ts";
import type { Notification, SenderData } from "../protocol/notification.ts";
import { epochOf, type Zxid } from "../protocol/zxid.ts";
import type { ServerId } from "../quorum/quorum.ts";
import { type Advice, advise } from "./advice.ts";
import { type Ballots, ballotsOf, hadOf, isNew, type Votes } from "./ballots.ts";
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
import { abstains, untrustedZxid, type Vote } from "./vote.ts";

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
  /** Rule 7: it votes as its data allows, and cannot win. A leader steps down. */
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
  advice(): Advice;
  /** If it is empty: the newest txn that it has heard of, which it must remember and tell others. Else 0. */
  readonly heardOf: Zxid;
}

export interface OwnVote extends InitialVote {
  /** What it tells of its data instead of a zxid. */
  readonly sender?: SenderData;
}

/** The one function. It changes nothing, and reads no clock. */
export function standingOf(view: View, last: Progress): Standing {
  const first = stanceOf(view);
  const accepted = acceptedVotes(view, first);
  const ballots = ballotsOf(view, accepted);
  const { stance, waitsSinceMs, standsAtMs } = afterWaiting(view, first, accepted, ballots, last);
  const own = ownVoteOf(view, stance);
  const choice = own.isCandidate ? null : choiceOf(view, stance, own, ballots);
  const backs = choice !== null && view.nowMs >= choice.fromMs ? choice.vote : null;
  const dueMs = Math.min(standsAtMs, choice === null || backs !== null ? Infinity : choice.fromMs);
  const votes = forElection(accepted, own);
  // Most inputs of an election need no advice.
  const advice = () =>
    advise(view, {
      refuses: (vote) => refuses(view, stance, vote),
      areAllNew: (present) => stance === "lacks data" && areAllNew(view, ballotsOf(view, present)),
    });
  const standing = { stance, waitsSinceMs, own, votes, backs, dueMs, advice, heardOf: heardOf(view) };
  assertInvariants(view, standing);
  return standing;
}

function assertInvariants(view: View, { stance, own, votes, backs, dueMs }: Standing): void {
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
  const demand = demandOf(data, stance);
  assert(
    backs === null || !lacksCommitted(historyOf(view.heard.get(backs.leader)?.vote, backs.zxid), demand),
    "it backs no server that lacks a committed txn",
  );
  assert(backs === null || view.hindrance !== "log behind", "it backs nobody while its log is behind");
  const leaders = [...votes.values()].filter(({ state, zxid }) => state === "LEADING" && zxid >= 0);
  assert(
    leaders.every((vote) => vote.leader === self || !lacksCommitted(historyOf(vote), demand)),
    "no leader counts that lacks a committed txn",
  );
  assert(dueMs > nowMs, "a wait ends in the future");
}

// Is it a candidate?

function stanceOf(view: View): Stance {
  const { data, state } = view;
  // Only a decision deposes a leader: its own followers would show it a later epoch.
  if (isLeftBehind(view, state === "LEADING" ? Infinity : data.currentEpoch, data)) return "is left behind";
  if (data.state !== "whole") return "lacks data";
  if (state !== "LEADING" && staysOut(view)) return "stays out";
  if (hasBetterVoter(view) || (state !== "LEADING" && wouldHelpToErase(view))) return "gives way";
  return view.hindrance === null ? "candidate" : "stands back";
}

/**
 * Rule 5, for a whole voter that this server leads or would beat in the order of data. That voter is better
 * if (a) it has committed txns that this server lacks, (b) it leads with the same restored backup, or (c)
 * fewer voters refuse it.
 */
function hasBetterVoter(view: View): boolean {
  const { data, state } = view;
  const voters = dataOfVoters(view);
  const refusals = (candidate: DataSummary) =>
    voters.filter((voter) => lacksCommitted(candidate, voter.data)).length;
  return voters.some(({ vote, data: other }) => {
    if (other.state !== "whole") return false;
    if (state !== "LEADING" && compare(rankOf(data), rankOf(other)) < 0) return false;
    if (hasMoreThan(other, data)) return true;
    // Each restore of one backup may get its own epoch, and covers only the txns that its machine had.
    if (vote.state === "LEADING" && replaces(other, data)) return true;
    return hasAllTxns(other, data) && refusals(other) < refusals(data);
  });
}

/** Rule 5a, if the best candidate lacks those txns. Here a damaged voter counts, too. */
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

/** Rule 6. */
function staysOut({ data, heard, nowMs }: View): boolean {
  return heard.values().some(({ vote, hasLedOtherHistory, isLinked, atMs }) =>
    hasLedOtherHistory && (isLinked || nowMs < atMs + rememberedMs) && isOtherHistory(data, vote)
  );
}

/** Rules 4 and 8: it becomes a candidate after a wait, and stays one until the search ends. */
function afterWaiting(view: View, stance: Stance, votes: Votes, ballots: Ballots, last: Progress) {
  const { data, hindrance, membership, nowMs } = view;
  const unchanged = { stance, waitsSinceMs: last.waitsSinceMs, standsAtMs: Infinity };
  const isEmpty = stance === "lacks data" && data.state === "empty";
  if ((!isEmpty && stance !== "stands back") || hindrance === "log behind") return unchanged;
  const next: Stance = hindrance === null ? "begins anew" : "is needed";
  if (last.stance === next && !waitsForData(view, ballots)) return { ...unchanged, stance: next };

  const couldWin = isEmpty
    ? areAllNew(view, ballots)
    : hasQuorum(membership, [membership.self, ...votes.keys()]);
  if (!couldWin) return unchanged;
  const waitsSinceMs = Math.min(last.waitsSinceMs, nowMs);
  const readyMs = isEmpty ? beginsAnewAtMs(view, ballots, waitsSinceMs) : 0;
  const standsAtMs = Math.max(readyMs, waitsSinceMs) + standsBackForMs(view, votes, ballots);
  return nowMs < standsAtMs
    ? { stance, waitsSinceMs, standsAtMs }
    : { ...unchanged, stance: next, waitsSinceMs };
}

/** Rule 4: this server and the voters that are there are empty, and a quorum. */
function areAllNew(view: View, ballots: Ballots): boolean {
  const { data, zxid, membership } = view;
  const others = [...ballots.cast].filter(([voter]) => membership.weightOf(voter) > 0).map(([, vote]) =>
    vote
  );
  if (data.state !== "empty" || zxid === untrustedZxid || !others.every(isNew)) return false;
  return !waitsForData(view, ballots) && hasQuorum(membership, [membership.self, ...ballots.cast.keys()]);
}

/** Rule 4: there was data, and an absent voter may have it. */
function waitsForData(view: View, ballots: Ballots): boolean {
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

function beginsAnewAtMs(view: View, ballots: Ballots, waitsSinceMs: number): number {
  const isApacheThere = ballots.cast.values().some(({ sender }) => sender === undefined);
  const certainMs = isApacheThere ? ballots.certainFromMs : 0;
  if (!ballots.isAnyAbsent) return certainMs;
  return Math.max(certainMs, view.data.isDeclaredNew ? view.startEndsMs : waitsSinceMs + newEnsembleWaitMs);
}

/** Rule 8. */
function standsBackForMs(view: View, votes: Votes, { best }: Ballots): number {
  const { data, hindrance, membership } = view;
  if (hindrance === null) return 0;
  // Empty servers are candidates beside each other.
  const able = [...votes].filter(([, vote]) => data.state === "empty" ? vote.zxid >= 0 : !abstains(vote));
  if (hasQuorum(membership, able.map(([voter]) => voter))) return standBackMs;
  if (best !== null && compare(best, rankOf(data)) >= 0) return standBackMs;
  // A standstill may not happen again, so it is not worth an outage.
  if (hindrance === "standstill") return 0;
  const isAnyUnheard = otherVoters(membership).some((voter) => !votes.has(voter));
  // A leader with a slow disk is better than one that nobody can reach.
  return (isAnyUnheard ? graceMs : 0) + (hindrance === "no followers" ? graceMs : 0);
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
  const mayBeNew = state === "empty" && zxid !== untrustedZxid;
  return {
    isCandidate,
    // A new server names itself from the start, as Apache's servers could not elect it otherwise.
    zxid: isCandidate || (mayBeNew && hindrance === null) ? 0 : untrustedZxid,
    // With `initialize` only what can be read counts.
    peerEpoch: isDeclaredNew ? epochOf(data.zxid) : currentEpoch,
    sender: { acknowledgedMax: isDeclaredNew ? data.zxid : acknowledgedMax, isNew: mayBeNew },
    awaitsAllUntilMs,
  };
}

/** True if a server has whole data that must not be spread: rules 5 and 6. */
export function isAside(stance: Stance): boolean {
  return stance === "gives way" || stance === "stays out";
}

/** @returns What a leader's history must contain. Under rules 5 and 6 a server gives up no txn at all. */
export function demandOf(data: DataSummary, stance: Stance): DataSummary {
  return isAside(stance) ? allCommitted(data) : data;
}

// Whom may it back?

/** A refused vote for a candidate becomes an abstention. One for a leader is left out. */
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

/** Rule 2: while it waits, it counts no vote for a server that it has not heard itself. */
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
    if (compare(vote, rankOf(data)) < 0) return false;
    // If this server has what another voter knows was committed, it must not give that up either.
    const backers = dataOfVoters(view).map(({ data }) => data).filter((each) => !lacksCommitted(data, each));
    return [data, ...backers].some((each) => lacksCommitted(candidate, each));
  }
  // A server without usable data must not choose between two histories. So it refuses a candidate that
  // another voter refuses, unless that voter abstains or has agreed.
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
  ballots: Ballots,
): { vote: Vote; fromMs: number } | null {
  const { data, membership } = view;
  const { best } = ballots;
  if (best === null || view.hindrance === "log behind" || areAllNew(view, ballots)) return null;
  // A leader gives up if a follower that has voted for it turns out to have more.
  if (stance === "stands back") {
    // A leader waits for the disks of those who have elected it, so the others get time to elect one alone.
    const fromMs = view.hindrance === "sick disk" ? ballots.certainFromMs + graceMs : 0;
    return compare(best, rankOf(data)) >= 0 ? { vote: best, fromMs } : null;
  }
  const had = hadOf({ ...own, data });
  // Rule 3a.
  if (had.isExact && compare(best, had) >= 0 && !data.isDeclaredNew) return { vote: best, fromMs: 0 };

  // A voter in another round will vote in this one too, and may know a better candidate.
  if (ballots.cast.values().some((vote) => !abstains(vote) && vote.electionEpoch !== best.electionEpoch)) {
    return null;
  }
  const abstaining = [...ballots.cast].filter(([, vote]) => abstains(vote));
  const others = abstaining.map(([id, vote]) => ({ id, ...hadOf(vote) }));
  const mayHaveHadMore = new Set([
    membership.self,
    ...ballots.absent,
    ...others.filter((other) => !other.isExact || compare(other, best) > 0).map(({ id }) => id),
  ]);
  // Rules 3b and 3c.
  const isSafe = !membership.quorums.some((quorum) => quorum.contains(mayHaveHadMore));
  const isAllThereIs = !waitsForAbsent(view, ballots) &&
    [had, ...others].every((each) => compare(best, each) >= 0);
  return isSafe || isAllThereIs ? { vote: best, fromMs: ballots.certainFromMs } : null;
}

function waitsForAbsent({ data }: View, { isAnyAbsent }: Ballots): boolean {
  return isAnyAbsent && !data.isDeclaredNew;
}

/** In Apache's terms only zxid -1 abstains. New servers vote as usual once all are new. */
function forElection(votes: Votes, own: OwnVote): Votes {
  if (own.isCandidate && own.sender?.isNew) return votes;
  return new Map([...votes].map(([server, vote]) => [
    server,
    vote.state === "LOOKING" && abstains(vote) ? { ...vote, zxid: untrustedZxid } : vote,
  ]));
}
