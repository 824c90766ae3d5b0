/**
 * Defines a vote, which of two votes is better, and when two votes agree.
 */
import { longMin, type Notification, type PeerState, roundLimit } from "../protocol/notification.ts";
import type { ServerId } from "../quorum/quorum.ts";
import { compare } from "./data_order.ts";

/** A proposed leader and its data. */
export interface Vote {
  readonly leader: ServerId;
  /** Newest zxid of the leader when it was proposed. */
  readonly zxid: number;
  /** The round of the vote. */
  readonly electionEpoch: number;
  /** Current epoch of the leader when it was proposed; after the election, the epoch that it leads. */
  readonly peerEpoch: number;
}

/** A vote from another server. */
export interface HeardVote extends Vote {
  /** State of the sender. */
  readonly state: PeerState;
  /** Version of the notification format. It is 0 for votes in this server's round, where it is not used. */
  readonly version: number;
}

export function nextRound(round: number): number {
  return round + 1 < roundLimit ? round + 1 : 1;
}

/**
 * True if `round` is later than `than`. Round numbers wrap around at `roundLimit`, so a round that is lower
 * by more than half of that range counts as later.
 */
export function isLaterRound(round: number, than: number): boolean {
  const ahead = round - than;
  return ahead > 0 ? ahead <= roundLimit / 2 : ahead < -roundLimit / 2;
}

/** Stands for "no leader" in a vote. Observers also send this value in place of zxid and epoch. */
export const nobody: ServerId = longMin;

/**
 * Stands for the zxid of a database that is damaged, or is missing where `db.autocreate=false` allows no new
 * one.
 */
export const untrustedZxid = -1;

/** The zxid in the vote of a server that abstains. No server counts such a vote (ZOOKEEPER-261). */
export const abstainingZxid = -1;

/**
 * True if the sender is not a candidate and votes for nobody yet. A server that may be new (empty) abstains
 * by voting for itself with zxid 0, because Apache's servers ignore zxid -1 and could then not elect it.
 */
export function abstains(vote: Pick<Notification, "zxid" | "peerEpoch" | "sender">): boolean {
  const { zxid, peerEpoch, sender } = vote;
  // The first leader may have begun its epoch without a txn. A vote for that leader counts.
  return zxid === abstainingZxid || (zxid === 0 && peerEpoch === 0 && sender?.isNew === true);
}

export function copyVote({ leader, zxid, electionEpoch, peerEpoch }: Vote): Vote {
  return { leader, zxid, electionEpoch, peerEpoch };
}

/**
 * True if `candidate` is a better vote than `current`: it has the later epoch, then the higher zxid, then the
 * higher server id. A vote for nobody, or for a server without weight (ZOOKEEPER-764), never beats another
 * vote. Every other vote beats a vote for nobody.
 *
 * @see Apache's FastLeaderElection.totalOrderPredicate
 */
export function beats(
  candidate: Omit<Vote, "electionEpoch">,
  current: Omit<Vote, "electionEpoch">,
  weightOf: (sid: ServerId) => number,
): boolean {
  if (candidate.leader === nobody || weightOf(candidate.leader) === 0) return false;
  if (current.leader === nobody) return true;
  return (compare(candidate, current) || candidate.leader - current.leader) > 0;
}

/**
 * True if two votes agree.
 *
 * - If either sender still looks for a leader, the votes must have the same leader, zxid, round and epoch.
 * - If both senders have a leader, the same leader and epoch suffice. The two may have joined that leader
 *   with different zxids and in different rounds (ZOOKEEPER-1805).
 * - If both have a leader, and only one of them is older than ZooKeeper 3.4.6, the same leader suffices. Old
 *   and new releases report different epochs for one leader (ZOOKEEPER-1732).
 *
 * @see Apache's Vote.equals
 */
export function sameVote(a: HeardVote, b: HeardVote): boolean {
  if (a.leader !== b.leader) return false;
  if (a.state === "LOOKING" || b.state === "LOOKING") {
    return a.zxid === b.zxid && a.electionEpoch === b.electionEpoch && a.peerEpoch === b.peerEpoch;
  }
  return a.version > 0 !== b.version > 0 || a.peerEpoch === b.peerEpoch;
}
