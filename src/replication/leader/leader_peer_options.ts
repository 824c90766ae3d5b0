import type { LeaderProtocolOptions } from "../../consensus/leader_protocol_host.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import type { PeerOptions } from "../peer_options.ts";
import type { Proposal } from "../proposal.ts";
import type { LeaderRole } from "./leader_role.ts";
import type { LeaderRoleOptions } from "./leader_role_options.ts";

/** What a `LeaderPeer` asks of the server around it. */
export interface LeaderPeerHost {
  /** Called once a quorum follows this leader. Clients are served from then on. */
  onEstablished(role: LeaderRole, epoch: number): void;
  /** The leadership has ended. The server cleans up at the end of the event-loop turn. */
  onLeadershipEnded(reason: string): void;
  /** Called when the disk fails to write an epoch or a txn. */
  onDiskFailed(): void;
  /** The timeout that this server's heartbeats carry. */
  readonly heartbeatTimeoutMs?: number;
  /** Announces that about `ms` milliseconds of work will run later in this event-loop turn. */
  announceWork?(ms: number): void;
  /** Called when a follower asks this leader to hand over the leadership. */
  onLeadershipAsked?(follower: ServerId): void;
}

export interface LeaderMembership {
  /** The configuration that learners get with NEWLEADER, as text. */
  configText(): string;
  /**
   * Called when a new membership is proposed. From then on both the old and the new membership are in force.
   */
  onReconfigProposed(proposal: Proposal): void;
  /** Called when a new membership is committed. @returns The server that leads from now on. */
  onReconfigCommitted(proposal: Proposal): ServerId;
}

/** The protocol and role options that the server sets. The rest are derived from its data. */
type Settings =
  & Omit<LeaderProtocolOptions, "acceptedEpoch" | "currentEpoch" | "lastZxid" | "isUnapplied" | "nowMs">
  & Pick<LeaderRoleOptions, "zxidCounterMax" | "localSessions">;

/** The dependencies of a `LeaderPeer` and its helpers. */
export interface LeaderPeerOptions extends PeerOptions, Settings {
  /** If no follower has joined after this many ms, the leader steps down when a voter looks for a leader. */
  readonly epochWaitMs: number;
  readonly host: LeaderPeerHost;
  readonly membership: LeaderMembership;
  /** The epoch is durably accepted, so files may be named after it. @throws {DiskError} */
  onEpochAccepted(epoch: number): void;
}
