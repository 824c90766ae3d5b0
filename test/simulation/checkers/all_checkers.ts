import type { ZnodeStore } from "../../../src/tree/znode_store.ts";
import { AcknowledgedWrites } from "./acknowledged_writes.ts";
import type { AgreedHistory } from "./agreed_history.ts";
import { Agreement } from "./agreement.ts";
import { AtMostOnce } from "./at_most_once.ts";
import { CalmStays } from "./calm_stays.ts";
import type { Checker, Fail } from "./checker.ts";
import { CommittedIsDurable, type Voters } from "./committed_is_durable.ts";
import { EndedSessionsAreRefused } from "./ended_sessions_are_refused.ts";
import { EphemeralsOnce, type SessionExceptions } from "./ephemerals_once.ts";
import { DeliveredIsCommitted } from "./delivered_is_committed.ts";
import { EpochAckedOnce } from "./epoch_acked_once.ts";
import { EpochHasHistory } from "./epoch_has_history.ts";
import { EpochHasQuorum } from "./epoch_has_quorum.ts";
import { Epochs } from "./epochs.ts";
import { EpochsBeginOnce } from "./epochs_begin_once.ts";
import { EqualDigests } from "./equal_digests.ts";
import { EqualTrees, type Znodes, znodesOf } from "./equal_trees.ts";
import { GlobalPrimaryOrder } from "./global_primary_order.ts";
import { ClientsAreKept, HoldsEndInTime, OnlyMovedAreRefused, type ProcessTimes } from "./held_clients.ts";
import { Integrity } from "./integrity.ts";
import { LeaderHasNewestData } from "./leader_has_newest_data.ts";
import { Leadership1 } from "./leadership1.ts";
import { Leadership2 } from "./leadership2.ts";
import { LinearizableWrites } from "./linearizable_writes.ts";
import { LocalPrimaryOrder } from "./local_primary_order.ts";
import { MirrorHasNoSay } from "./mirror_has_no_say.ts";
import { type Disks, OnlyDamageIsDistrusted } from "./only_damage_is_distrusted.ts";
import { OnlyDeletedFilesAreMissed } from "./only_deleted_files_are_missed.ts";
import { OnlyContainersVanish } from "./only_containers_vanish.ts";
import { OwnReplies } from "./own_replies.ts";
import { PeersSpeakProtocol } from "./peers_speak_protocol.ts";
import { PersistentWatches } from "./persistent_watches.ts";
import { PrefixConsistency } from "./prefix_consistency.ts";
import { PrimaryIntegrity } from "./primary_integrity.ts";
import { ReadOnlyServers } from "./read_only_servers.ts";
import { ReadsNeverGoBack } from "./reads_never_go_back.ts";
import { ReadsSeeAgreedState } from "./reads_see_agreed_state.ts";
import { ReadsSeeOwnWrites } from "./reads_see_own_writes.ts";
import { ReferenceTree } from "./reference_tree.ts";
import { RequestedWrites } from "./requested_writes.ts";
import { RightZnodesStay } from "./right_znodes_stay.ts";
import { SequentialNames } from "./sequential_names.ts";
import { SessionOrder } from "./session_order.ts";
import { SessionsEndByLeader } from "./sessions_end_by_leader.ts";
import { type SyncExcuse, SyncIsFresh } from "./sync_is_fresh.ts";
import { TotalOrder } from "./total_order.ts";
import { type Clocks, TrustedSessionsLive } from "./trusted_sessions_live.ts";
import { WorkersFollow } from "./workers_follow.ts";
import { WatchBeforeData } from "./watch_before_data.ts";

/** What checkers know besides events. */
export interface CheckedEnsemble {
  readonly members: readonly number[];
  readonly voters: Voters;
  readonly disks: Disks;
  /** The one that is a mirror. */
  readonly mirror?: number;
  /** Sessions may be local. */
  readonly localSessions: boolean;
  /** True if no fault happens. */
  readonly isCalm: boolean;
  readonly times: ProcessTimes;
  readonly clocks: Clocks;
  /** The znodes of every member that runs. */
  stores(): Iterable<readonly [server: number, store: ZnodeStore]>;
}

/** What the checkers of clients know besides events. */
export interface CheckedClients extends SessionExceptions {
  /** Absent if no sync may miss a write. */
  readonly isSyncExcused?: SyncExcuse;
  /** True if faulty memory may have changed that server's znodes. Default: never. */
  readonly mayBeWrong?: (server: number) => boolean;
  /** The znodes of every server that runs. */
  trees(): Iterable<readonly [server: number, znodes: Znodes]>;
}

type Report = (property: string, message: string) => void;

/** @returns The checkers that compare clients with the agreed history, for simulated and for real servers. */
export function clientCheckers(
  history: AgreedHistory,
  reference: ReferenceTree,
  clients: CheckedClients,
  report: Report,
): Checker[] {
  const make = makerOf(report);
  return [
    make((fail) => new AcknowledgedWrites(history, fail)),
    make((fail) => new RequestedWrites(history, fail)),
    make((fail) => new OnlyContainersVanish(history, fail)),
    make((fail) => new OwnReplies(history, fail)),
    make((fail) => new AtMostOnce(history, fail)),
    make((fail) => new LinearizableWrites(history, fail)),
    make((fail) => new SequentialNames(history, fail)),
    make((fail) => new SessionOrder(history, fail)),
    make((fail) => new ReadsNeverGoBack(fail)),
    make((fail) => new ReadsSeeAgreedState(history, fail, clients.mayBeWrong)),
    make((fail) => new SyncIsFresh(fail, clients.isSyncExcused)),
    make((fail) => new WatchBeforeData(history, fail)),
    make((fail) => new PersistentWatches(history, fail)),
    make((fail) => new EphemeralsOnce(history, fail, clients)),
    make((fail) => new SessionsEndByLeader(history, fail)),
    make((fail) => new EqualTrees(reference, () => clients.trees(), fail)),
  ];
}

/** @returns All checkers. Each must get an event after the history got it. */
export function allCheckers(
  history: AgreedHistory,
  ensemble: CheckedEnsemble,
  report: Report,
): Checker[] {
  const reference = new ReferenceTree(history);
  const isAlone = ensemble.members.length === 1;
  const make = makerOf(report);
  const rightZnodes = make((fail) => new RightZnodesStay(fail));
  const mayBeWrong = (server: number) => rightZnodes.mayBeWrong(server);
  const clients: CheckedClients = {
    mayBeWrong,
    localSessions: ensemble.localSessions,
    *trees() {
      for (const [server, store] of ensemble.stores()) {
        if (!mayBeWrong(server)) yield [server, znodesOf(store)];
      }
    },
  };
  // A standalone server begins no epochs: after a crash it continues in the same one.
  const ofEpochs = [
    make((fail) => new Leadership1(fail)),
    make((fail) => new Leadership2(fail)),
    make((fail) => new EpochsBeginOnce(fail)),
    make((fail) => new EpochAckedOnce(fail)),
    make((fail) => new EpochHasQuorum(ensemble.voters, fail)),
    make((fail) => new EpochHasHistory(fail)),
    make((fail) => new LeaderHasNewestData(fail)),
    make((fail) => new Integrity(fail)),
    make((fail) => new LocalPrimaryOrder(history, fail)),
    make((fail) => new ClientsAreKept(ensemble.times, fail)),
    make((fail) => new HoldsEndInTime(ensemble.times, fail)),
    make((fail) => new OnlyMovedAreRefused(fail)),
  ];
  return [
    ...(isAlone ? [] : ofEpochs),
    make((fail) => new Epochs(ensemble.disks, fail)),
    make((fail) => new OnlyDamageIsDistrusted(ensemble.disks, fail)),
    make((fail) => new OnlyDeletedFilesAreMissed(fail)),
    make((fail) => new PrefixConsistency(history, fail)),
    make((fail) => new Agreement(history, fail)),
    make((fail) => new TotalOrder(history, fail)),
    make((fail) => new GlobalPrimaryOrder(fail)),
    make((fail) => new PrimaryIntegrity(history, fail)),
    make((fail) => new PeersSpeakProtocol(ensemble.members, fail)),
    make((fail) => new DeliveredIsCommitted(fail)),
    make((fail) => new CommittedIsDurable(history, ensemble.voters, fail)),
    ...clientCheckers(history, reference, clients, report),
    make((fail) => new ReadsSeeOwnWrites(history, fail)),
    make((fail) => new TrustedSessionsLive(history, ensemble.clocks, fail)),
    make((fail) => new EndedSessionsAreRefused(history, fail)),
    make((fail) => new ReadOnlyServers(history, fail)),
    ...(ensemble.isCalm ? [make((fail) => new CalmStays(fail))] : []),
    make((fail) => new WorkersFollow(fail)),
    make((fail) => new MirrorHasNoSay(ensemble.mirror, fail)),
    rightZnodes,
    make((fail) => new EqualDigests(reference, fail, mayBeWrong)),
  ];
}

function makerOf(report: Report) {
  return <Made extends Checker>(construct: (fail: Fail) => Made): Made => {
    const checker: Made = construct((message) => report(checker.property, message));
    return checker;
  };
}
