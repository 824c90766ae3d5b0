/**
 * The types between a `LeaderProtocol` and the server that runs it: the options, a learner's first packet,
 * and the calls by which the protocol writes epochs and sends packets.
 */
import type { Zxid } from "../protocol/zxid.ts";
import type { Quorum, ServerId } from "../quorum/quorum.ts";
import type { LearnerProgress } from "./learner_progress.ts";

export interface LeaderProtocolOptions {
  readonly self: ServerId;
  /** The contents of the files `acceptedEpoch` and `currentEpoch`. */
  readonly acceptedEpoch: number;
  readonly currentEpoch: number;
  /** Newest zxid in the log. All txns up to it are durable and applied. */
  readonly lastZxid: Zxid;
  /** The quorum of the committed configuration, followed by that of a newer, proposed one if there is any. */
  readonly quorums: readonly Quorum[];
  readonly tickMs: number;
  readonly initLimitTicks: number;
  readonly syncLimitTicks: number;
  /** Version of the committed configuration. A learner with a newer one is refused. */
  readonly configVersion: Zxid;
  readonly nowMs: number;
  /**
   * Limit of simultaneous snapshots to learners without a vote; others wait
   * (`leader.maxConcurrentSnapSyncs`).
   */
  readonly concurrentSnapshotSyncsMax: number;
  /** Limit of simultaneous DIFF syncs to learners without a vote (`leader.maxConcurrentDiffSyncs`). */
  readonly concurrentDiffSyncsMax: number;
  /** True for a server of the committed or the last seen configuration, voter or observer. */
  isMember(id: ServerId): boolean;
  /** True if an election could make the server the leader. Voters without weight never lead. */
  mayLead(id: ServerId): boolean;
  /** True if this leader has proposed `zxid`, but has not yet applied it to its tree. */
  isUnapplied(zxid: Zxid): boolean;
}

/** The content of a learner's first packet, and what the leader knows about that learner. */
export interface LearnerIntroduction {
  readonly serverId: ServerId;
  readonly isObserver: boolean;
  readonly isApache: boolean;
  readonly takesLeaderAcks: boolean;
  readonly acceptedEpoch: number;
  readonly configVersion: Zxid;
  /** True if the learner would lose an election against this leader. */
  readonly isBehind: boolean;
}

/**
 * Callbacks from a `LeaderProtocol` to its host. They only queue work. If a disk write fails, the host steps
 * down.
 */
export interface LeaderProtocolEffects {
  /**
   * Writes the accepted epoch. Calls `onStaged` when its temporary file is written, and calls `then` with the
   * current time once the epoch is durable.
   */
  acceptEpoch(epoch: number, onStaged: () => void, then: (nowMs: number) => void): void;
  /**
   * Durably records that this server follows no leader below `epoch`, so the next leader's epoch is higher.
   */
  skipToEpoch(epoch: number): void;
  /** Writes the current epoch, and calls `then` with the current time once the epoch is durable. */
  beginEpoch(epoch: number, then: (nowMs: number) => void): void;
  sendLeaderInfo(learner: LearnerProgress, epoch: number): void;
  /**
   * Sends the learner what it lacks, then NEWLEADER, and from now on every proposal. Sets
   * {@link LearnerProgress.isSentSnapshot}.
   */
  synchronize(learner: LearnerProgress): void;
  /** A quorum has the leader's history, so the leader may serve. Called before any {@link sendUpToDate}. */
  establish(epoch: number): void;
  sendUpToDate(learner: LearnerProgress): void;
  /**
   * Sends PING. A learner leaves if it gets no packet for `syncLimit`, so learners that wait for UPTODATE are
   * pinged, too.
   */
  ping(learner: LearnerProgress): void;
  sendLeaderAck(follower: LearnerProgress, zxid: Zxid): void;
  /** A learner waits until `zxid` is committed, and its own ack cannot help with that. */
  explainWait(learner: LearnerProgress, zxid: Zxid): void;
  /** A quorum was still following this leader when this round of `QuorumCheck` started. */
  confirmed(round: number): void;
  /** Ends a learner's connection. */
  drop(learner: LearnerProgress, reason: string): void;
  /** Ends the leadership: a new election follows. */
  stepDown(reason: string): void;
}
