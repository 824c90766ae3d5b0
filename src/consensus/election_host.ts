/**
 * The types between an `Election` and the server that runs it: the members, the timers, the first vote, and
 * the calls by which the election sends messages and reports its result.
 */
import type { Notification, PeerState } from "../protocol/notification.ts";
import type { Quorum, ServerId } from "../quorum/quorum.ts";
import type { Vote } from "./vote.ts";

/** The members, as one server sees them. Immutable: a change replaces the whole object. */
export interface ElectionMembership {
  readonly self: ServerId;
  /** This server has a vote in the committed configuration, so it may be elected. */
  readonly selfVotes: boolean;
  /**
   * This server is listed as an observer. A server that is not listed, such as one that a reconfiguration
   * will add, has no vote and is no observer either.
   */
  readonly selfObserves: boolean;
  /**
   * The quorum of the committed configuration, and the quorum of the last seen configuration if that one is
   * newer. A leader needs both.
   */
  readonly quorums: readonly Quorum[];
  /** Weight of a server's vote in the committed configuration (default: 1). */
  weightOf(sid: ServerId): number;
  /** The committed configuration as text, which is sent with every vote. */
  readonly configText: string;
}

/** Callbacks from an election to its server. They only queue work, and never re-enter the election. */
export interface ElectionEffects {
  /** Sends a notification now or, if there is no connection, as soon as there is one. */
  send(to: ServerId, notification: Notification): void;
  /** Connects to each server in `peers` that is not connected, and retries until the election is decided. */
  connect(peers: readonly ServerId[]): void;
  /** The election ended: this server is LEADING if `vote.leader` is itself, else FOLLOWING or OBSERVING. */
  decided(vote: Vote, state: Exclude<PeerState, "LOOKING">): void;
  /**
   * Called if, while this server is LOOKING, `from` sends a configuration that differs from the committed
   * one. `text` has not been validated.
   *
   * @returns True if that configuration is newer. Then {@link Election.setMembership} will follow, and the
   *   vote that came with the configuration is ignored.
   */
  configSeen(from: ServerId, text: string): boolean;
  /** Called when a voter is LOOKING and proposes `vote` while this server is the leader. */
  peerLooking(from: ServerId, vote: Vote): void;
  /**
   * The elected leader will not lead: it votes for another server now, or its voters do. The host starts to
   * look again at once; otherwise it would notice only after a timeout.
   */
  leaderLeft(): void;
}

export interface ElectionTimes {
  /** Interval at which an undecided server repeats its vote. It doubles from the minimum to the maximum. */
  readonly notificationMsMin: number;
  readonly notificationMsMax: number;
  /** An observer takes part in the election after this time without a leader; Infinity for never. */
  readonly observerWaitMs: number;
}

/** The vote with which a server starts an election. It describes the server's own data. */
export interface InitialVote {
  /** If false, the server casts only the votes given to `Election.voteFor`. */
  readonly isCandidate: boolean;
  /** Newest zxid in the server's log, committed or not; `abstainingZxid` if it must not be elected. */
  readonly zxid: number;
  readonly peerEpoch: number;
  /**
   * Until this time (monotonic ms, may be Infinity), this server's own vote counts only if all voters are
   * present. The election still ends if it finds a leader that has a quorum without this server.
   */
  readonly awaitsAllUntilMs: number;
}
