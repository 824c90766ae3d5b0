/**
 * Decides whether this server is a candidate in an election, and which candidates it may vote for.
 *
 * ZAB elects the server with the latest epoch, then the highest zxid (`data_order.ts`). That is safe only if
 * every voter still has all txns that it has acknowledged, and all voters share one history (`history.ts`). A
 * lost disk, a restored backup or an old disk image breaks this, and the election could erase committed txns.
 * Rules 1 to 7 prevent that. Rule 8 keeps a server from leading while it could not do the job.
 *
 * docs/internals/eligibility.md states each rule, with what it prevents and an example. The comments below
 * use the numbers of that page:
 *
 * 1. Refuse a candidate that lacks a committed txn.
 * 2. Wait for all voters after a start.
 * 3. With empty or damaged data, vote only when that is safe.
 * 4. Bootstrap only if no earlier data is known.
 * 5. Forfeit to a voter with better data.
 * 6. Stay out after diverging.
 * 7. Stay out when left behind.
 * 8. While ineligible, lead only as the last resort.
 */
import { assert } from "../base/assert.ts";
import { timeouts } from "../base/timeouts.ts";
import type { DataSummary } from "../protocol/data_summary.ts";
import type { Notification, SenderData } from "../protocol/notification.ts";
import { epochOf, type Zxid } from "../protocol/zxid.ts";
import type { ServerId } from "../quorum/quorum.ts";
import { type Advice, advise } from "./advice.ts";
import { type Ballots, countBallots, isNew, summarizePastData, type Votes } from "./ballots.ts";
import { compare, hasStrictlyMoreTxns, rankOf } from "./data_order.ts";
import type { InitialVote } from "./election_host.ts";
import { asFullyCommitted, hasAllTxns, lacksCommitted, mayReplaceData } from "./history.ts";
import {
  collectVoterData,
  type ElectionInput,
  hasQuorum,
  historyFromVote,
  isLeftBehind,
  isOtherHistory,
  otherVoters,
} from "./election_input.ts";
import { abstainingZxid, abstains, untrustedZxid, type Vote } from "./vote.ts";

export type Candidacy =
  | "candidate"
  /** Rule 3: the server is not a candidate, because it may lack txns. */
  | "lacks data"
  /** Rule 4: the server is empty, and is a candidate to lead a new ensemble. */
  | "bootstraps"
  /** Rule 5: the server takes a snapshot from the next leader. A leader steps down to do so. */
  | "forfeits"
  /** Rule 6: the server's history differs from the ensemble's, so it stays out and keeps its files. */
  | "diverged"
  /**
   * Rule 7: an operator let the others continue without this server. It votes as its data allows, but cannot
   * win, and steps down if it is the leader.
   */
  | "left behind"
  /** Rule 8: the server is not a candidate, because it cannot lead now. */
  | "ineligible"
  /** Rule 8: the server is ineligible, but is a candidate as a last resort. */
  | "last resort";

/** The state that one eligibility decision passes to the next, within one search for a leader. */
export interface Progress {
  readonly candidacy: Candidacy;
  /** When the wait of rule 4 or 8 began; Infinity until then. Reconnections do not change it. */
  readonly waitsSinceMs: number;
}

export const noProgress: Progress = { candidacy: "candidate", waitsSinceMs: Infinity };

export interface Eligibility extends Progress {
  /** This server's initial vote, and whether it is a candidate. */
  readonly own: OwnVote;
  /** The current votes of the others, as the election may count them. A candidate may adopt each of them. */
  readonly votes: Votes;
  /** If this server is not a candidate: the one vote that it may cast now, or null. */
  readonly votesFor: Vote | null;
  /** When the next wait expires, so that the result may change without new input; Infinity for never. */
  readonly dueMs: number;
  advice(): Advice;
  /** The highest zxid of any other server, which an empty server must store and report. 0 if not empty. */
  readonly highestZxidSeen: Zxid;
}

export interface OwnVote extends InitialVote {
  /** What this server reports about its data instead of a zxid. */
  readonly sender?: SenderData;
}

/** Applies all the rules. This function changes nothing, and reads no clock. */
export function decideEligibility(input: ElectionInput, last: Progress): Eligibility {
  const first = decideCandidacy(input);
  const accepted = filterAcceptableVotes(input, first);
  const ballots = countBallots(input, accepted);
  const { candidacy, waitsSinceMs, candidateAtMs } = applyCandidacyWait(
    input,
    first,
    accepted,
    ballots,
    last,
  );
  const own = makeOwnVote(input, candidacy);
  const choice = own.isCandidate ? null : chooseVote(input, candidacy, own, ballots);
  const votesFor = choice !== null && input.nowMs >= choice.fromMs ? choice.vote : null;
  const dueMs = Math.min(candidateAtMs, choice === null || votesFor !== null ? Infinity : choice.fromMs);
  const votes = toElectionVotes(accepted, own);
  // The advice is computed on demand, since most inputs of an election need none.
  const advice = () =>
    advise(input, {
      refuses: (vote) => refusesVote(input, candidacy, vote),
      isBootstrapping: own.isCandidate && input.data.state === "empty" && highestZxidSeen(input) === 0,
      areAllNew: (present) => candidacy === "lacks data" && areAllNew(input, countBallots(input, present)),
    });
  const eligibility = {
    candidacy,
    waitsSinceMs,
    own,
    votes,
    votesFor,
    dueMs,
    advice,
    highestZxidSeen: highestZxidSeen(input),
  };
  assertInvariants(input, eligibility);
  return eligibility;
}

function assertInvariants(
  input: ElectionInput,
  { candidacy, own, votes, votesFor, dueMs }: Eligibility,
): void {
  const { data, membership: { self }, nowMs } = input;
  assert(
    !own.isCandidate || data.state === "whole" || own.sender?.isNew === true,
    "a candidate has intact data or is new",
  );
  assert(own.isCandidate || abstains(own), "others can tell that a server is not a candidate");
  assert(votesFor === null || !own.isCandidate, "only a non-candidate is told how to vote");
  assert(
    votesFor === null || (votesFor.leader !== self && votesFor.zxid >= 0),
    "a non-candidate votes only for another server that has data",
  );
  assert(
    votesFor === null || candidacy !== "ineligible" || compare(votesFor, rankOf(data)) >= 0,
    "a server with intact data votes only for a candidate that has all its txns",
  );
  const demand = requiredHistory(data, candidacy);
  assert(
    votesFor === null ||
      !lacksCommitted(historyFromVote(input.heard.get(votesFor.leader)?.vote, votesFor.zxid), demand),
    "a server never votes for one that lacks a committed txn",
  );
  assert(
    votesFor === null || input.ineligibleReason !== "disk busy",
    "a server does not vote while its disk is busy",
  );
  const leaders = [...votes.values()].filter(({ state, zxid }) => state === "LEADING" && zxid >= 0);
  assert(
    leaders.every((vote) => vote.leader === self || !lacksCommitted(historyFromVote(vote), demand)),
    "a leader that lacks a committed txn is never accepted",
  );
  assert(dueMs > nowMs, "the deadline is in the future");
}

// Is this server a candidate?

function decideCandidacy(input: ElectionInput): Candidacy {
  const { data, state } = input;
  // Only an operator's decision deposes a leader. A later epoch does not, because the leader's own followers
  // report a later epoch.
  if (isLeftBehind(input, state === "LEADING" ? Infinity : data.currentEpoch, data)) return "left behind";
  if (data.state !== "whole") return "lacks data";
  if (state !== "LEADING" && isDiverged(input)) return "diverged";
  if (hasBetterVoter(input) || (state !== "LEADING" && wouldHelpEraseData(input))) return "forfeits";
  return input.ineligibleReason === null ? "candidate" : "ineligible";
}

/** Rules 5a to 5c: true if another voter has better data, so that this server must forfeit. */
function hasBetterVoter(input: ElectionInput): boolean {
  const { data, state } = input;
  const voters = collectVoterData(input);
  const refusals = (candidate: DataSummary) =>
    voters.filter((voter) => lacksCommitted(candidate, voter.data)).length;
  return voters.some(({ vote, data: other }) => {
    if (other.state !== "whole") return false;
    if (state !== "LEADING" && compare(rankOf(data), rankOf(other)) < 0) return false;
    if (hasStrictlyMoreTxns(other, data)) return true;
    // Servers restored from the same backup may each get a different epoch, and each restore covers only the
    // txns that were on its own machine.
    if (vote.state === "LEADING" && mayReplaceData(other, data)) return true;
    return hasAllTxns(other, data) && refusals(other) < refusals(data);
  });
}

/** Rule 5d: true if this server could help elect a leader that lacks another voter's committed txns. */
function wouldHelpEraseData(input: ElectionInput): boolean {
  const { data } = input;
  const others = collectVoterData(input).map(({ data }) => data);
  const best = others.filter((other) => other.state === "whole" && !lacksCommitted(other, data))
    .reduce((best, other) => compare(rankOf(other), rankOf(best)) > 0 ? other : best, data);
  return others.some((other) => {
    const had = { history: other.history, zxid: other.hadAtLeast };
    return hasAllTxns(had, data) && !mayReplaceData(had, data) && lacksCommitted(best, other);
  });
}

/** Rule 6: true if a member that has been a leader has a history that conflicts with this server's. */
function isDiverged({ data, heard, nowMs }: ElectionInput): boolean {
  return heard.values().some(({ vote, hasLedOtherHistory, isLinked, atMs }) =>
    hasLedOtherHistory && (isLinked || nowMs < atMs + timeouts.election.rememberedMs) &&
    isOtherHistory(data, vote)
  );
}

/** Rules 4 and 8: this server becomes a candidate after a wait, and stays one until the search ends. */
function applyCandidacyWait(
  input: ElectionInput,
  candidacy: Candidacy,
  votes: Votes,
  ballots: Ballots,
  last: Progress,
) {
  const { data, ineligibleReason, membership, nowMs } = input;
  const unchanged = { candidacy, waitsSinceMs: last.waitsSinceMs, candidateAtMs: Infinity };
  const isEmpty = candidacy === "lacks data" && data.state === "empty";
  if ((!isEmpty && candidacy !== "ineligible") || ineligibleReason === "disk busy") return unchanged;
  const next: Candidacy = ineligibleReason === null ? "bootstraps" : "last resort";
  if (last.candidacy === next && !waitsForData(input, ballots)) return { ...unchanged, candidacy: next };

  const followers = findLastFollowers(input, votes);
  const followedUntilMs = computeFollowedUntilMs(input, followers);
  if (nowMs < followedUntilMs) return { candidacy, waitsSinceMs: Infinity, candidateAtMs: followedUntilMs };
  // A voter that still follows this server by now is stuck, so it does not count towards any quorum.
  const canElect = (voters: ServerId[]) =>
    hasQuorum(membership, voters.filter((id) => !followers.includes(id)));
  const couldWin = isEmpty ? areAllNew(input, ballots) : canElect([membership.self, ...votes.keys()]);
  if (!couldWin) return unchanged;
  const waitsSinceMs = Math.min(last.waitsSinceMs, nowMs);
  const readyMs = isEmpty ? computeBootstrapTimeMs(input, ballots, waitsSinceMs) : 0;
  const candidateAtMs = Math.max(readyMs, waitsSinceMs) +
    computeIneligibleWaitMs(input, votes, ballots, canElect);
  return nowMs < candidateAtMs
    ? { candidacy, waitsSinceMs, candidateAtMs }
    : { ...unchanged, candidacy: next, waitsSinceMs };
}

/** Rule 8: the voters that still follow this server, if it is unreachable. */
function findLastFollowers({ membership, ineligibleReason }: ElectionInput, votes: Votes): ServerId[] {
  if (ineligibleReason !== "unreachable") return [];
  return [...votes].filter(([, { state, leader }]) => state === "FOLLOWING" && leader === membership.self)
    .map(([voter]) => voter);
}

/**
 * Rule 8: Apache's followers retry a blocked port for the whole `initLimit`, and only then can the others
 * elect a leader. A follower that takes longer may be stuck, or only slow: a ZooKeeper 3.4 follower takes 54
 * s by default. So the wait is extended by the time for which the outage had lasted when the follower voted.
 * Each wait is thus longer than the last, and in the end is long enough for a slow follower.
 *
 * @returns By when all `followers` should have given up; 0 if there are none.
 */
function computeFollowedUntilMs(input: ElectionInput, followers: readonly ServerId[]): number {
  const { heard, idleSinceMs, initLimitMs } = input;
  const untilMs = followers.map((voter) => {
    const votedMs = Math.max(heard.get(voter)!.changedMs, idleSinceMs);
    const outageMs = votedMs - idleSinceMs;
    return votedMs + initLimitMs + timeouts.election.lateFollowerMs + outageMs;
  });
  return Math.max(0, ...untilMs);
}

/** Rule 4: true if this server and the voters that are present are all empty, and form a quorum. */
function areAllNew(input: ElectionInput, ballots: Ballots): boolean {
  const { data, zxid, membership } = input;
  const others = [...ballots.cast].filter(([voter]) => membership.weightOf(voter) > 0).map(([, vote]) =>
    vote
  );
  if (data.state !== "empty" || zxid === untrustedZxid || !others.every(isNew)) return false;
  return !waitsForData(input, ballots) && hasQuorum(membership, [membership.self, ...ballots.cast.keys()]);
}

/** Rule 4: true if the ensemble is known to have had data, and an absent voter may still have that data. */
function waitsForData(input: ElectionInput, ballots: Ballots): boolean {
  return highestZxidSeen(input) > 0 && waitsForAbsentVoters(input, ballots);
}

function highestZxidSeen({ data, heard }: ElectionInput): Zxid {
  if (data.state !== "empty") return 0;
  const told = heard.values().map(({ vote }) =>
    // A server with damaged data may not know which txns it had.
    vote.data === undefined
      ? vote.zxid
      : Math.max(vote.data.hadAtLeast, vote.data.state === "damaged" ? 1 : 0)
  );
  return Math.min(Math.max(data.hadAtLeast, ...told), Number.MAX_SAFE_INTEGER);
}

function computeBootstrapTimeMs(input: ElectionInput, ballots: Ballots, waitsSinceMs: number): number {
  const isApacheThere = ballots.cast.values().some(({ sender }) => sender === undefined);
  const certainMs = isApacheThere ? ballots.certainFromMs : 0;
  if (!ballots.isAnyAbsent) return certainMs;
  return Math.max(
    certainMs,
    input.data.isDeclaredNew ? input.startEndsMs : waitsSinceMs + timeouts.election.bootstrapMs,
  );
}

/** Rule 8: returns how long an ineligible server waits before it becomes a candidate anyway, in ms. */
function computeIneligibleWaitMs(
  input: ElectionInput,
  votes: Votes,
  { best }: Ballots,
  canElect: (voters: ServerId[]) => boolean,
): number {
  const { data, ineligibleReason, membership } = input;
  if (ineligibleReason === null) return 0;
  // If all servers are empty, an empty one may be a candidate.
  const able = [...votes].filter(([, vote]) => data.state === "empty" ? vote.zxid >= 0 : !abstains(vote));
  if (canElect(able.map(([voter]) => voter))) return timeouts.election.ineligibleMs;
  if (best !== null && compare(best, rankOf(data)) >= 0) return timeouts.election.ineligibleMs;
  // Voters that abstain may be sick, or waiting for their disks. They would still be better leaders.
  const linked = otherVoters(membership).filter((voter) => input.heard.get(voter)?.isLinked);
  if (ineligibleReason !== "sick" && canElect(linked)) return timeouts.election.ineligibleMs;
  const isAnyAwaited = otherVoters(membership).some((voter) =>
    !votes.has(voter) && voter !== input.silentLeader && input.heard.get(voter)?.isLinked !== false
  );
  return isAnyAwaited ? timeouts.election.finalizeMs : 0;
}

function makeOwnVote(
  { data, zxid, acknowledgedMax, ineligibleReason, startEndsMs }: ElectionInput,
  candidacy: Candidacy,
): OwnVote {
  const { state, currentEpoch, isDeclaredNew, isAcceptedKnown } = data;
  // Rule 2: if the accepted epoch is unknown, wait for all voters. This server's former leader may still be
  // active, and a new leader could choose the same epoch.
  const awaitsAllUntilMs = isAcceptedKnown || isDeclaredNew ? startEndsMs : Infinity;
  if (withholdsData(candidacy)) {
    const sender = { acknowledgedMax: 0, isNew: false };
    return { isCandidate: false, zxid: abstainingZxid, peerEpoch: 0, sender, awaitsAllUntilMs };
  }
  if (candidacy === "ineligible") {
    const sender = { acknowledgedMax: data.zxid, isNew: false };
    return { isCandidate: false, zxid: abstainingZxid, peerEpoch: currentEpoch, sender, awaitsAllUntilMs };
  }
  if (state === "whole") return { isCandidate: true, zxid, peerEpoch: currentEpoch, awaitsAllUntilMs };
  const isCandidate = candidacy === "bootstraps" || candidacy === "last resort";
  const mayBeNew = state === "empty" && zxid !== untrustedZxid;
  return {
    isCandidate,
    // A new server votes for itself from the start, as Apache's servers could not elect it otherwise.
    zxid: isCandidate || (mayBeNew && ineligibleReason === null) ? 0 : abstainingZxid,
    // With the `initialize` file, only the readable txns count.
    peerEpoch: isDeclaredNew ? epochOf(data.zxid) : currentEpoch,
    sender: { acknowledgedMax: isDeclaredNew ? data.zxid : acknowledgedMax, isNew: mayBeNew },
    awaitsAllUntilMs,
  };
}

/** True if a server's data is intact but must not be copied to others (rules 5 and 6). */
export function withholdsData(candidacy: Candidacy): boolean {
  return candidacy === "forfeits" || candidacy === "diverged";
}

/**
 * @returns The data that a leader's history must contain. Under rules 5 and 6 this includes uncommitted txns.
 */
export function requiredHistory(data: DataSummary, candidacy: Candidacy): DataSummary {
  return withholdsData(candidacy) ? asFullyCommitted(data) : data;
}

// Which server may this server vote for?

/**
 * Returns the current votes that this server may count. A refused vote for a candidate becomes an abstention,
 * and a refused vote for a leader is dropped.
 */
function filterAcceptableVotes(input: ElectionInput, candidacy: Candidacy): Votes {
  const votes = new Map<ServerId, Notification>();
  for (const [server, { vote, isCurrent }] of input.heard) {
    if (!isCurrent || isSecondHandVote(input, vote)) continue;
    if (!refusesVote(input, candidacy, vote)) votes.set(server, vote);
    else if (vote.state === "LOOKING") {
      const sender = { acknowledgedMax: null, isNew: false };
      votes.set(server, { ...vote, zxid: abstainingZxid, peerEpoch: 0, sender, data: undefined });
    }
  }
  return votes;
}

/**
 * Rule 2: during the wait after a start, votes for a server count only once that server has been heard from.
 */
function isSecondHandVote(
  { membership, heard, nowMs, startEndsMs }: ElectionInput,
  { state, leader }: Notification,
): boolean {
  return state === "LOOKING" && nowMs < startEndsMs && otherVoters(membership).includes(leader) &&
    !heard.has(leader);
}

/** Rules 1 and 7: true if the vote is for a server that lacks a committed txn, or that was left behind. */
function refusesVote(input: ElectionInput, candidacy: Candidacy, vote: Notification): boolean {
  const { data, membership, heard } = input;
  const isLooking = vote.state === "LOOKING";
  if (vote.zxid < 0 || (isLooking && abstains(vote))) return false;
  if (vote.leader === membership.self) return isLeftBehind(input, vote.peerEpoch, data);
  const told = vote.state === "LEADING" ? vote : heard.get(vote.leader)?.vote;
  const candidate = historyFromVote(told, isLooking ? vote.zxid : undefined);
  if (isLeftBehind(input, vote.peerEpoch, told && candidate)) return true;
  // Only the leader's own vote needs checking: its followers' votes cannot elect it without that vote.
  if (!isLooking) {
    return vote.state === "LEADING" && lacksCommitted(candidate, requiredHistory(data, candidacy));
  }
  if (data.state === "whole" && !withholdsData(candidacy)) {
    // A candidate that ranks below this server will lose anyway, so there is no need to refuse it.
    if (compare(vote, rankOf(data)) < 0) return false;
    // Another voter may know that more of this server's txns are committed. The candidate must hold these
    // txns, too.
    const contained = collectVoterData(input).map(({ data }) => data).filter((each) =>
      !lacksCommitted(data, each)
    );
    return [data, ...contained].some((each) => lacksCommitted(candidate, each));
  }
  // A server without usable data must not choose between two histories. So it refuses a candidate that
  // another voter refuses, unless that voter abstains or has agreed.
  const opposed = collectVoterData(input).filter((other) =>
    other.data.state === "damaged" || (other.vote.leader !== vote.leader && !abstains(other.vote))
  );
  return [requiredHistory(data, candidacy), ...opposed.map(({ data }) => data)]
    .some((each) => lacksCommitted(candidate, each));
}

/** Rules 3 and 8. @returns The vote that a non-candidate may cast, and the earliest time to cast it. */
function chooseVote(
  input: ElectionInput,
  candidacy: Candidacy,
  own: OwnVote,
  ballots: Ballots,
): { vote: Vote; fromMs: number } | null {
  const { data, membership } = input;
  const { best } = ballots;
  if (best === null || input.ineligibleReason === "disk busy" || areAllNew(input, ballots)) return null;
  // A leader steps down if a follower that voted for it turns out to have more txns.
  if (candidacy === "ineligible") {
    return compare(best, rankOf(data)) >= 0 ? { vote: best, fromMs: 0 } : null;
  }
  const had = summarizePastData({ ...own, data });
  // Rule 3a: vote at once if the candidate has every txn that this server may have acknowledged.
  if (had.isExact && compare(best, had) >= 0 && !data.isDeclaredNew) return { vote: best, fromMs: 0 };

  // A voter in another round may know a better candidate, like an absent one.
  const inOtherRounds = [...ballots.cast]
    .filter(([, vote]) => !abstains(vote) && vote.electionEpoch !== best.electionEpoch).map(([id]) => id);
  const abstaining = [...ballots.cast].filter(([, vote]) => abstains(vote));
  const others = abstaining.map(([id, vote]) => ({ id, ...summarizePastData(vote) }));
  const mayHaveHadMore = new Set([
    membership.self,
    ...ballots.absent,
    ...inOtherRounds,
    ...others.filter((other) => !other.isExact || compare(other, best) > 0).map(({ id }) => id),
  ]);
  // Rules 3b and 3c: vote if no quorum can have had newer data, or if no better data can be expected.
  const isSafe = !membership.quorums.some((quorum) => quorum.contains(mayHaveHadMore));
  const isAllThereIs = !waitsForAbsentVoters(input, ballots) && inOtherRounds.length === 0 &&
    [had, ...others].every((each) => compare(best, each) >= 0);
  return isSafe || isAllThereIs ? { vote: best, fromMs: ballots.certainFromMs } : null;
}

function waitsForAbsentVoters({ data }: ElectionInput, { isAnyAbsent }: Ballots): boolean {
  return isAnyAbsent && !data.isDeclaredNew;
}

/** Converts votes to Apache's form, where only zxid -1 abstains. If all servers are new, none abstains. */
function toElectionVotes(votes: Votes, own: OwnVote): Votes {
  if (own.isCandidate && own.sender?.isNew) return votes;
  return new Map([...votes].map(([server, vote]) => [
    server,
    vote.state === "LOOKING" && abstains(vote) ? { ...vote, zxid: abstainingZxid } : vote,
  ]));
}
