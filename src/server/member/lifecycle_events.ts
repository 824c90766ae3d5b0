/** The input events and output effects of a member's state machine (`lifecycle.ts`). */
import type { IneligibleReason } from "../../consensus/election_input.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import type { Follower } from "../../replication/leader/leader_followers.ts";

/** The leader that a reconfiguration or a hand-over names. The members follow it without an election. */
export interface DesignatedLeader {
  readonly leader: ServerId;
  /** True if the leader is known to run Zoon without seeing its vote: only Zoon accepts a hand-over. */
  readonly runsZoon?: boolean;
}

export type Event =
  /** The server has opened its ports and can start. */
  | { readonly kind: "start" }
  | { readonly kind: "elected"; readonly leader: ServerId }
  /** This leader has a quorum, or this learner is up to date. */
  | { readonly kind: "serving" }
  /** A link or the quorum is lost, the disk has failed, or another server is to lead. */
  | { readonly kind: "end"; readonly reason: string; readonly next: DesignatedLeader | null }
  /** Fires every 100 ms, at the current state's deadline, and when the disk has finished some work. */
  | { readonly kind: "check" }
  | { readonly kind: "disk failed"; readonly wasSnapshot: boolean }
  /** The disk refused txns. "disk failed" and "end" follow. */
  | { readonly kind: "txns refused" }
  /** The quorum port has accepted a connection, such as the leader's probe. */
  | { readonly kind: "port reached" }
  /** A hand-over was requested: by `rqld` for server `to`, or by `ydld` if `to` is null. */
  | { readonly kind: "hand over"; readonly to: ServerId | null; readonly reason: string }
  | { readonly kind: "port probed"; readonly server: ServerId; readonly problem: string | null }
  | { readonly kind: "stop"; readonly isGraceful: boolean };

export type Effect =
  | { readonly kind: "look"; readonly ineligible: IneligibleReason | null }
  | { readonly kind: "set eligibility"; readonly ineligible: IneligibleReason | null }
  | { readonly kind: "join elected" }
  | { readonly kind: "join designated"; readonly designated: DesignatedLeader }
  /** See `LearnerPeer.joinWithoutDisk`. */
  | { readonly kind: "stop waiting for disk" }
  /** Tells the leader whether this server is sick. The leader prefers a healthy successor. */
  | { readonly kind: "tell health"; readonly isSick: boolean }
  /** Tells the operator whether the quorum port can be reached. */
  | { readonly kind: "report port"; readonly isReachable: boolean }
  /** Closes the links, and prepares the files of the next epoch. Holds the clients unless `dropsClients`. */
  | { readonly kind: "leave"; readonly reason: string; readonly dropsClients?: true }
  /** Makes the tree equal to the log (ZOOKEEPER-2845, -4712). */
  | { readonly kind: "apply log" }
  /** Replaces the files with a snapshot of the tree. The disk is "replacing" until that ends. */
  | { readonly kind: "save tree" }
  /** Begins a hand-over. The event "port probed" follows. */
  | { readonly kind: "probe port"; readonly server: ServerId; readonly reason: string }
  | { readonly kind: "propose no-op" }
  | { readonly kind: "pause writes" }
  | { readonly kind: "name leader"; readonly leader: ServerId; readonly recipient: ServerId | "all" }
  /** Resumes writes, and logs why. */
  | { readonly kind: "abort hand-over"; readonly to: ServerId; readonly reason: string }
  | { readonly kind: "refuse hand-over"; readonly to: ServerId | null; readonly reason: string }
  | { readonly kind: "stop" };

/** The server at the time of an event. */
export interface Facts {
  /** The current time, monotonic ms. */
  readonly nowMs: number;
  /** "busy": txns or epochs are not durable yet. "replacing": the tree cannot be used until that ends. */
  readonly disk: "idle" | "busy" | "replacing";
  readonly isDiskQueueFull: boolean;
  /** True if the tree contains exactly the txns in the log. Used between two roles. */
  readonly isLogApplied: boolean;
  /** The tree differs from that of the last leader, and no snapshot has replaced it yet. */
  readonly hasWrongTree: boolean;
  /** The tree has txns that this server did not log as an observer. */
  readonly hasUnloggedTxns: boolean;
  readonly isSick: boolean;
  readonly isObserver: boolean;

  // Facts that apply to a learner.

  /** How long the learner's ack of the epoch or of NEWLEADER has waited for the disk; 0 if none waits. */
  readonly ackWaitMs: number;
  /** The leader's vote shows that a quorum follows it in this epoch. */
  readonly isLeaderEstablished: boolean;

  // Facts that apply to a leader.

  /** A quorum has connected, whether or not it has stayed. */
  readonly hadQuorum: boolean;
  /** The leader has not heard from a quorum for half of `syncLimit`. */
  readonly hasQuorumTimedOut: boolean;
  readonly followers: readonly Follower[];
  readonly lastProposed: Zxid;
  /** All learners that understand a hand-over have disconnected. */
  readonly haveLearnersLeft: boolean;
  /** True if all proposals that were sent are applied, and `follower`, if given, has them. */
  isDrained(follower: ServerId | null): boolean;
}
