import type { CommitTracker } from "../../consensus/commit_tracker.ts";
import type { CommittedLog } from "../../consensus/committed_log.ts";
import type { QuorumCheck } from "../../consensus/quorum_check.ts";
import type { Preparation } from "../../pipeline/preparation.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import type { DataTree } from "../../tree/data_tree.ts";
import type { Proposal } from "../proposal.ts";
import type { RoleOptions } from "../peer_options.ts";

/** The leader's own log. It reports the outcome of each txn through `onDurable` or `onRefused`. */
export interface ProposalLog {
  /** Duration of the latest fsync, in ms; 0 if there was none. */
  readonly lastFsyncMs: number;
  /** Appends a copy of the entry `bytes[start, end)`. */
  append(bytes: Uint8Array, start: number, end: number, zxid: Zxid): void;
}

/** Sends txns to the learners of a leader. The methods only queue the work. */
export interface Broadcast {
  /** Sends a proposal to every follower. */
  onProposed(proposal: Proposal): void;
  /** Called after proposals were sent or acked. Bulk writes may then have to wait, or may resume. */
  checkBacklog(): void;
  /** Tells every learner that this txn is committed. */
  onCommitted(proposal: Proposal): void;
}

/** The learners of a leader. The methods only queue the work. */
export interface Learners {
  readonly broadcast: Broadcast;
  /** The log of recently committed txns. */
  readonly committedLog: CommittedLog;
  /** No follower has committed a later txn by itself. */
  readonly highestTold: Zxid;
  /** The txns up to `zxid` are durable on the leader. `zxid` is not committed yet. */
  onDurable(zxid: Zxid): void;
  /** Confirms that a quorum still follows this leader. `LeaderRole.onConfirmed` reports each round. */
  readonly check: Pick<QuorumCheck, "afterNextRound" | "isConfirmedBy" | "start" | "whenConfirmed">;
  /**
   * If this leader was silent for longer than its heartbeat timeout, pauses the role until a quorum confirms
   * that it still leads.
   */
  confirmAfterPause(): void;
  /** Ends this leadership: the disk refused txns that followers have, or the epoch is out of zxids. */
  stepDown(reason: string): void;
}

export interface LeaderRoleOptions extends RoleOptions {
  readonly serverId: ServerId;
  readonly tree: DataTree;
  readonly preparation: Preparation;
  readonly commits: CommitTracker;
  readonly log: ProposalLog;
  /** Null when standalone. */
  readonly learners: Learners | null;
  /** The highest zxid counter of an epoch. The leader of an ensemble steps down when it reaches this. */
  readonly zxidCounterMax: number;
  /** Learners may have local sessions (`localSessionsEnabled`). */
  readonly localSessions: boolean;
}
