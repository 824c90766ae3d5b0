import type { AuthId } from "../protocol/acl.ts";
import type { SessionId } from "../protocol/session_id.ts";
import type { SessionOwner } from "../session/session_owner.ts";
import type { Session } from "../session/session_tracker.ts";
import type { ClientRequest } from "./client_request.ts";

/**
 * A client that wants to continue its session: its connection, or the worker process with that connection.
 */
export interface SessionClaimant {
  /** True if the client disconnected before the answer. */
  readonly isClosed: boolean;
  readonly remoteAddress: string;
  /** The object that will own the session once it is open. */
  readonly sessionOwner: SessionOwner;
  /**
   * Called when the session is open and belongs to {@link sessionOwner}.
   * @param moveZxid The zxid of the move mark.
   */
  onSessionReady(session: Session, moveZxid?: number): void;
  /** See `Connection.awaitEarlierWrite`. Absent for a worker: its client's connect response waits instead. */
  awaitEarlierWrite?(): () => void;
  /** Called if the session has expired, or the client is not allowed to resume it. */
  onSessionInvalid(): void;
  /** Disconnects the client, which then tries another server. */
  close(): void;
}

/** A client that sent `sync`: its connection, or the worker process with that connection. */
export interface SyncClaimant {
  readonly sessionId: SessionId;
  readonly authIds: readonly AuthId[];
  onSyncDone(request: ClientRequest): void;
}
