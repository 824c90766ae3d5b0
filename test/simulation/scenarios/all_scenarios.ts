import { blockedFiles } from "./blocked_files.ts";
import { bulkWrites } from "./bulk_writes.ts";
import { crowds } from "./crowds.ts";
import { acksBeforeACut } from "./acks_before_a_cut.ts";
import { allDisksDamaged } from "./all_disks_damaged.ts";
import { damagedInALaterEpoch } from "./damaged_in_a_later_epoch.ts";
import { dataOfAnotherEnsemble } from "./data_of_another_ensemble.ts";
import { dataNearTheLastZxid } from "./data_near_the_last_zxid.ts";
import { emptyDiskWithoutVote } from "./empty_disk_without_vote.ts";
import { explainedElections } from "./explained_elections.ts";
import { fuzzySnapshot } from "./fuzzy_snapshot.ts";
import { grayFailures } from "./gray_failures.ts";
import { inheritedWrites } from "./inherited_writes.ts";
import { killedBeforeItsFsync } from "./killed_before_its_fsync.ts";
import { leaderByAnotherName } from "./leader_by_another_name.ts";
import { listsThatDiffer } from "./lists_that_differ.ts";
import { lonelyLeader } from "./lonely_leader.ts";
import { lostEndOfAnEpoch } from "./lost_end_of_an_epoch.ts";
import { membersInTheData } from "./members_in_the_data.ts";
import { mirrorAfterAPause } from "./mirror_after_a_pause.ts";
import { mirrorOfDeadServers } from "./mirror_of_dead_servers.ts";
import { mirrorWithASlowDisk } from "./mirror_with_a_slow_disk.ts";
import { mostDisksEmpty } from "./most_disks_empty.ts";
import { powerCutDuringAStartSnapshot, startSnapshotWaitsForALeader } from "./start_snapshots.ts";
import { powerCutDuringASnap } from "./power_cut_during_a_snap.ts";
import { unfitWinners } from "./unfit_winners.ts";
import {
  badMemoryInEachRole,
  badMemoryIsNotSent,
  differingFilesStay,
  wrongCopyIsReported,
  wrongDigestsInAllLogs,
  wrongLeader,
} from "./wrong_tree.ts";
import { zookeeper1277 } from "./zookeeper_1277.ts";
import { zookeeper2355 } from "./zookeeper_2355.ts";
import { zookeeper261 } from "./zookeeper_261.ts";
import { zookeeper2845 } from "./zookeeper_2845.ts";
import { zookeeper2846 } from "./zookeeper_2846.ts";
import { zookeeper3023 } from "./zookeeper_3023.ts";
import { zookeeper3104 } from "./zookeeper_3104.ts";
import { zookeeper3642 } from "./zookeeper_3642.ts";
import { zookeeper3911 } from "./zookeeper_3911.ts";
import { zookeeper4394 } from "./zookeeper_4394.ts";
import { zookeeper4643 } from "./zookeeper_4643.ts";
import { zookeeper4646 } from "./zookeeper_4646.ts";
import { zookeeper4712 } from "./zookeeper_4712.ts";
import { zookeeper4785 } from "./zookeeper_4785.ts";
import { zookeeper4882 } from "./zookeeper_4882.ts";
import { zookeeper4925 } from "./zookeeper_4925.ts";
import { zookeeper569 } from "./zookeeper_569.ts";
import { zookeeper764 } from "./zookeeper_764.ts";
import { zookeeper790 } from "./zookeeper_790.ts";
import { epochOfAnEmptiedDisk, forgottenEpoch } from "./forgotten_epoch.ts";
import { deletedLogs } from "./deleted_logs.ts";
import { fullDiskHeals } from "./full_disk_heals.ts";
import { lateWriteOfAClosedSession } from "./late_write_of_a_closed_session.ts";
import { readAfterALostReply } from "./read_after_a_lost_reply.ts";
import { reconnectKeepsNothingAside, slowCatchUp } from "./slow_catch_up.ts";
import { newMajority } from "./new_majority.ts";
import { handOvers } from "./hand_overs.ts";
import { joinerAhead, joinersMayHaveCommitted } from "./joiners_ahead.ts";
import { joinersNeeded } from "./joiners_needed.ts";
import { observerHelps } from "./observer_helps.ts";
import { failedJoins } from "./failed_joins.ts";
import { onlyMemberServes } from "./only_member_serves.ts";
import { promotedObservers } from "./promoted_observer.ts";
import { powerFailsDuringChanges } from "./power_fails_during_changes.ts";
import { newerThanItsLeader } from "./newer_than_its_leader.ts";
import { quorumLostItsData } from "./quorum_lost_its_data.ts";
import { readErrorAtTheStart } from "./read_error_at_the_start.ts";
import { returnedAfterRemoval } from "./returned_after_removal.ts";
import { dnsFailures } from "./dns_failures.ts";
import { lastAdviceApplies } from "./last_advice.ts";
import { endedSessions } from "./ended_sessions.ts";
import { oneHolder } from "./one_holder.ts";
import { sickServers } from "./sick_servers.ts";
import { silentLeaders } from "./silent_leaders.ts";
import { stalledDisk } from "./stalled_disk.ts";
import { stuckVoters } from "./stuck_voters.ts";
import { syncAtADeposedLeader } from "./sync_at_a_deposed_leader.ts";
import { unnoticedElections } from "./unnoticed_elections.ts";
import {
  truncationWithoutASnapshot,
  wrongTreeAsksAgain,
  wrongTreeStandsBack,
} from "./truncation_without_a_snapshot.ts";
import { upgradedThenReadOnly } from "./upgraded_then_read_only.ts";
import { twoDamagedOfThree, weakServersWait } from "./weak_servers_wait.ts";
import { weightlessAhead } from "./weightless_ahead.ts";
import { weightlessHeardFirst } from "./weightless_heard_first.ts";
import { wildcardMembers } from "./wildcard_members.ts";
import { workersKeepThePort } from "./workers_keep_the_port.ts";
import { zookeeper1653, zookeeper2354 } from "./zookeeper_1653.ts";
import { zookeeper2832 } from "./zookeeper_2832.ts";
import { observerWithoutEpoch, zookeeper4781 } from "./zookeeper_4781.ts";
import { zookeeper4040 } from "./zookeeper_4040.ts";
import { zookeeper5010 } from "./zookeeper_5010.ts";
import { zookeeper5088 } from "./zookeeper_5088.ts";
import { zookeeper2846AfterCut, zookeeper5094 } from "./zookeeper_5094.ts";
import { ownCommits } from "./own_commits.ts";
import { roundTrips } from "./round_trips.ts";
import type { Scenario } from "./scenario.ts";

/** Every scenario: known bugs by their ids, then others by their names. */
export const scenarios: readonly Scenario[] = [
  zookeeper261,
  zookeeper569,
  zookeeper764,
  zookeeper790,
  zookeeper1277,
  zookeeper1653,
  zookeeper2354,
  zookeeper2355,
  zookeeper2832,
  zookeeper2845,
  zookeeper2846,
  zookeeper2846AfterCut,
  zookeeper3023,
  zookeeper3104,
  zookeeper3642,
  zookeeper3911,
  zookeeper4040,
  zookeeper4394,
  zookeeper4643,
  zookeeper4646,
  zookeeper4712,
  zookeeper4781,
  zookeeper4785,
  zookeeper4882,
  zookeeper4925,
  zookeeper5010,
  zookeeper5088,
  zookeeper5094,
  acksBeforeACut,
  allDisksDamaged,
  damagedInALaterEpoch,
  dataNearTheLastZxid,
  dataOfAnotherEnsemble,
  emptyDiskWithoutVote,
  fuzzySnapshot,
  joinersNeeded,
  joinerAhead,
  joinersMayHaveCommitted,
  killedBeforeItsFsync,
  leaderByAnotherName,
  listsThatDiffer,
  mirrorOfDeadServers,
  mirrorWithASlowDisk,
  lonelyLeader,
  lostEndOfAnEpoch,
  mostDisksEmpty,
  newMajority,
  lateWriteOfAClosedSession,
  readAfterALostReply,
  slowCatchUp,
  ...bulkWrites,
  ...crowds,
  reconnectKeepsNothingAside,
  forgottenEpoch,
  epochOfAnEmptiedDisk,
  readErrorAtTheStart,
  badMemoryInEachRole,
  badMemoryIsNotSent,
  differingFilesStay,
  wrongCopyIsReported,
  wrongDigestsInAllLogs,
  wrongLeader,
  mirrorAfterAPause,
  fullDiskHeals,
  membersInTheData,
  observerHelps,
  onlyMemberServes,
  ...failedJoins,
  ...promotedObservers,
  powerFailsDuringChanges,
  newerThanItsLeader,
  observerWithoutEpoch,
  quorumLostItsData,
  returnedAfterRemoval,
  stalledDisk,
  syncAtADeposedLeader,
  truncationWithoutASnapshot,
  wrongTreeAsksAgain,
  wrongTreeStandsBack,
  twoDamagedOfThree,
  upgradedThenReadOnly,
  weakServersWait,
  weightlessAhead,
  weightlessHeardFirst,
  wildcardMembers,
  workersKeepThePort,
  ...unnoticedElections,
  ...silentLeaders,
  ...oneHolder,
  ...endedSessions,
  lastAdviceApplies,
  ...ownCommits,
  roundTrips,
  ...dnsFailures,
  ...handOvers,
  ...sickServers,
  ...grayFailures,
  ...blockedFiles,
  ...deletedLogs,
  ...inheritedWrites,
  powerCutDuringASnap,
  powerCutDuringAStartSnapshot,
  startSnapshotWaitsForALeader,
  ...unfitWinners,
  ...stuckVoters,
  explainedElections,
];
