import type { ErrorCode } from "../protocol/error_code.ts";
import type { SessionClaimant, SyncClaimant } from "./session_claimant.ts";
import type { FourLetterWord } from "../admin/four_letter_words.ts";
import type { StatusView } from "../admin/status_view.ts";
import type { DiskError } from "../base/disk.ts";
import type { JuteReader } from "../jute/reader.ts";
import type { WriteOp } from "../pipeline/op.ts";
import type { SessionId } from "../protocol/session_id.ts";
import type { ConfigZnode, RefusedRequest } from "../protocol/worker_packet.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { Forwarder } from "../session/session_owner.ts";
import type { Session } from "../session/session_tracker.ts";
import type { ClientRequest } from "./client_request.ts";
import type { Connection } from "./connection.ts";
import type { Renewer } from "./session_leases.ts";
import type { WordRelay } from "./word_answers.ts";

/** What the hub and the role tell the worker processes of their server (`--workers`). */
export interface HubWorkers {
  readonly words: WordRelay & {
    /** Collects the data for a four-letter word from all processes of this server. */
    collect(word: FourLetterWord, done: (view: StatusView) => void): void;
    /** Makes each worker disconnect this percentage of its clients. Calls back with their number. */
    shed(percentage: number, done: (count: number) => void): void;
  };
  /** The txn `bytes[start, end)` was applied. The bytes are valid during the call only. */
  onApplied(zxid: Zxid, bytes: Uint8Array, start: number, end: number): void;
  /** The disk refused a request that a worker forwarded, so no txn follows. */
  onRefused(from: Forwarder, request: RefusedRequest): void;
  /** The server serves clients in this role from now on. */
  onServing(role: Role): void;
  /**
   * The server serves no clients until the next {@link onServing}.
   * @param heardMs See `ClientHub.becomeIdle`.
   */
  onIdle(heardMs: number | null): void;
  /** Passes on the content of /zookeeper/config, which is not replicated through txns. */
  setConfig(config: ConfigZnode): void;
  /** See `ClientHub.onBacklog`. */
  onBacklog(isFull: boolean): void;
  /** Reports that this process was paused for `ms` milliseconds. */
  onPause(ms: number): void;
  tick(): void;
  close(): void;
}

/**
 * What a server does for its clients: as leader, follower, observer, standalone or read-only. The hub passes
 * requests on to the role and knows nothing of consensus.
 */
export interface Role extends Renewer {
  /**
   * False if all acknowledged writes are in this server's tree already, so that `sync` is answered at once.
   */
  readonly asksForSync: boolean;
  /**
   * False if the leader does not know the writes of ClickHouse Keeper (protocol/keeper_requests.ts). Most are
   * translated for it.
   */
  readonly takesKeeperWrites: boolean;
  /** Txns that are not applied yet. */
  readonly outstandingCount: number;
  /**
   * Takes a client's write; `ConnectionRequests.onWriteDone` follows.
   *
   * @returns 0, or an error to answer at once; then nothing follows.
   * @throws {JuteError} If the body cannot be decoded.
   */
  submit(connection: Connection, op: WriteOp, request: ClientRequest, body: JuteReader): ErrorCode;
  /**
   * Creates a session in the whole ensemble.
   * @param connection Its client, if it waits for that.
   * @returns False if not possible now.
   */
  createSession(session: Session, connection: Connection | null): boolean;
  /**
   * A client with the right password wants to continue its session. The claimant gets the answer, now or
   * later.
   */
  revalidate(claimant: SessionClaimant, id: SessionId, timeoutMs: number): void;
  /**
   * `sync`: `SyncClaimant.onSyncDone` follows when all that is committed by now is applied. Only if
   * {@link asksForSync}.
   */
  sync(claimant: SyncClaimant, request: ClientRequest): void;
  /** All input of this event-loop turn is handled; output is sent and the log is flushed next. */
  onTurnEnd(): void;
  /** The log is durable up to `zxid`. */
  onDurable(zxid: Zxid): void;
  /** The disk refused txn `firstZxid` and all later ones. */
  onRefused(firstZxid: Zxid, error: DiskError): void;

  // Only a leader and a standalone server implement the methods below.

  /** Called about once a tick: ends expired sessions. */
  tick?(): void;
  /** Closes an expired session. @returns False if the session cannot be closed right now. */
  closeSession?(session: Session): boolean;
  /**
   * Takes a write of the server itself, such as the deletion of an empty container.
   * @returns False if not possible now.
   */
  submitInternalWrite?(op: WriteOp, body: JuteReader): boolean;
}
