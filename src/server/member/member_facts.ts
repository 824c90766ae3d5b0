import type { Facts } from "./lifecycle_events.ts";
import type { MemberElection } from "./member_election.ts";
import type { Replica } from "./replica.ts";

/** @returns What a member's state machine needs to know of its server now. */
export function collectFacts(member: Replica, election: MemberElection): Facts {
  const { leader, learner, core: { database, sickness, world } } = member;
  return {
    nowMs: world.clock.monotonicMs(),
    disk: member.disk,
    isDiskQueueFull: member.isDiskQueueFull,
    isLogApplied: member.peer === null && !database.hasLostTxns,
    hasWrongTree: member.wantsSnapshot,
    hasUnloggedTxns: member.hasUnloggedTxns,
    isSick: sickness.status !== undefined,
    isObserver: member.members.own?.observer === true,
    ackWaitMs: learner?.ackWaitMs ?? 0,
    isLeaderEstablished: learner !== null && election.isEstablished(learner.epoch),
    hadQuorum: leader?.wasReached === true,
    hasQuorumTimedOut: leader?.hasQuorumTimedOut === true,
    followers: leader?.followers?.all ?? [],
    lastProposed: leader?.role?.lastProposed ?? -1,
    haveLearnersLeft: leader?.followers?.haveLeft ?? true,
    isDrained: (follower) => leader?.followers?.isDrained(follower) ?? true,
  };
}
