/**
 * Sums up the votes of the other voters: which voters look for a leader, which are absent, and which
 * candidate is the best. A voter also counts as absent if its vote hides how new its data is, as a vote for a
 * server that has since withdrawn does. An abstention hides nothing. `eligibility.ts` decides from this
 * summary.
 */
import { timeouts } from "../base/timeouts.ts";
import type { Notification } from "../protocol/notification.ts";
import type { ServerId } from "../quorum/quorum.ts";
import type { Rank } from "./data_order.ts";
import { type ElectionInput, otherVoters } from "./election_input.ts";
import { abstains, beats, copyVote, isLaterRound, type Vote } from "./vote.ts";

export type Votes = ReadonlyMap<ServerId, Notification>;

export interface Ballots {
  /**
   * The votes of the voters that have no leader. The vote of a new (empty) server is included until its
   * leader is established.
   */
  readonly cast: Votes;
  /** The voters whose data is unknown, because no vote has revealed it. */
  readonly absent: readonly ServerId[];
  /**
   * True if any absent voter has weight. Voters with weight 0 cannot affect the result, so they are ignored.
   */
  readonly isAnyAbsent: boolean;
  /** The vote with the best data in the latest round. Never one for a server without weight. */
  readonly best: Vote | null;
  /**
   * The time from which the votes can be trusted to be current, monotonic ms. Over a new connection an Apache
   * server first repeats an old vote, and sends its current vote right afterwards.
   */
  readonly certainFromMs: number;
}

export function countBallots({ membership, heard }: ElectionInput, votes: Votes): Ballots {
  const voters = otherVoters(membership);
  const weightOf = (server: ServerId) => membership.weightOf(server);
  const cast = new Map(
    [...votes].filter(([server, vote]) =>
      voters.includes(server) && (vote.state === "LOOKING" || (vote.state !== "OBSERVING" && isNew(vote)))
    ),
  );
  // A vote reveals nothing about its sender's data if it is for nobody, as an observer's is, or for a server
  // that cannot lead: one without weight, or a former candidate.
  const tellsOfData = (vote: Notification | undefined) => {
    if (vote === undefined) return false;
    if (abstains(vote)) return true;
    if (weightOf(vote.leader) === 0) return false;
    if (isForEmptyServer(vote)) return true;
    const candidate = cast.get(vote.leader);
    return vote.zxid >= 0 && vote.leader !== membership.self && !(candidate && abstains(candidate));
  };
  let best: Vote | null = null;
  for (const vote of cast.values()) {
    // Skip servers that already have a leader: this server may refuse that leader.
    if (vote.state !== "LOOKING") continue;
    if (abstains(vote) || vote.leader === membership.self || !tellsOfData(vote)) continue;
    const isBetter: boolean = best === null || isLaterRound(vote.electionEpoch, best.electionEpoch) ||
      (vote.electionEpoch === best.electionEpoch && beats(vote, best, weightOf));
    if (isBetter) best = copyVote(vote);
  }
  const absent = voters.filter((voter) => !tellsOfData(cast.get(voter)));
  return {
    cast,
    absent,
    isAnyAbsent: absent.some((voter) => weightOf(voter) > 0),
    best,
    certainFromMs: Math.max(0, ...cast.keys().map((voter) => heard.get(voter)!.castMs)) +
      timeouts.election.finalizeMs,
  };
}

/** The newest txn that an abstaining server is known to have had. */
export interface Had extends Rank {
  /** True if the server has acknowledged no later txn. */
  readonly isExact: boolean;
}

export function summarizePastData(
  { peerEpoch, sender, data }: Pick<Notification, "peerEpoch" | "sender" | "data">,
): Had {
  const lost = data?.state === "whole" ? undefined : data;
  const max = lost?.isDeclaredNew ? lost.zxid : sender?.acknowledgedMax ?? null;
  // A new server never had the txn `hadAtLeast`: it has only heard of it.
  return { peerEpoch, zxid: sender?.isNew ? 0 : max ?? lost?.hadAtLeast ?? 0, isExact: max !== null };
}

/**
 * True if the vote comes from a new server. Apache servers do not report this, but a server with data would
 * not vote for an empty one.
 */
export function isNew(vote: Notification): boolean {
  return vote.sender?.isNew === true || isForEmptyServer(vote);
}

function isForEmptyServer({ zxid, peerEpoch }: Notification): boolean {
  return zxid === 0 && peerEpoch === 0;
}
