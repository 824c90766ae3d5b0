import type { WatchManager } from "../watch/watch_manager.ts";
import type { ClientSessions } from "./client_sessions.ts";
import type { EventLoopTurn } from "./event_loop_turn.ts";
import type { HeldClients } from "./held_clients.ts";
import type { WorkersOfRole } from "./role.ts";

/** What a role uses of its server. */
export interface RoleHost {
  readonly turn: EventLoopTurn;
  readonly clients: ClientSessions;
  readonly held: HeldClients;
  readonly watches: Pick<WatchManager, "eventCount">;
  /** Undefined for a server of one process. */
  readonly workers: WorkersOfRole | undefined;
  /**
   * True if clients' reads must have their turn before more txns are applied; the role's `onTurnEnd` follows then.
   *
   * @param sinceMs When the first of these txns was applied.
   */
  mustYield(sinceMs: number): boolean;
  /** A follower lacks too much, or does no longer; see `BulkWrites`. */
  onBacklog(isFull: boolean): void;
}
