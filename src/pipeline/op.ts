import type { JuteReader } from "../jute/reader.ts";
import type { JuteWriter } from "../jute/writer.ts";
import type { AuthId } from "../protocol/acl.ts";
import type { ErrorCode } from "../protocol/error_code.ts";
import type { SessionId } from "../protocol/session_id.ts";
import type { EventType } from "../protocol/watch_event.ts";
import type { DataTree } from "../tree/data_tree.ts";
import type { AskedWatch, Watcher, WatchManager } from "../watch/watch_manager.ts";
import type { Access } from "../auth/access.ts";
import type { KeeperZnodes } from "./keeper_znodes.ts";
import type { WriteOp } from "./preparation.ts";

export type { WriteOp, WriteReply } from "./preparation.ts";

/** The limits `multiRead.maxOps` and `multiRead.maxResponseBytes`. Infinity means no limit. */
export interface MultiReadLimits {
  readonly opsMax: number;
  readonly responseBytesMax: number;
}

/** What a read needs: the tree, and the connection that sent the request. */
export interface ReadContext {
  readonly tree: DataTree;
  readonly watchManager: WatchManager;
  readonly access: Access;
  /** Owner of the watches that the read sets. */
  readonly watcher: Watcher;
  /** The client's authenticated identities. */
  readonly authIds: readonly AuthId[];
  readonly sessionId: SessionId;
  readonly keeperZnodes: KeeperZnodes;
  readonly multiReadLimits: MultiReadLimits;
  /** True if the client is a ClickHouse server. It expects multiRead replies in Keeper's format. */
  readonly isClickHouse: boolean;
  /**
   * Reports work that the size of the reply does not show. The connection then pauses earlier, and other
   * clients are served.
   *
   * @param bytes The work, given as the size of a reply that would take the same time.
   */
  chargeTimeSlice(bytes: number): void;
  /** Called when a request is refused because the request or its reply is too large. */
  onTooLarge(reason: string): void;
  /**
   * Sets a watch.
   *
   * @returns 0, or the error code to fail the read with if there is no memory left for watches.
   */
  watch(kind: AskedWatch, path: string): ErrorCode;
  /**
   * Sends a watch event before the reply: one that the client missed while it was disconnected.
   *
   * @param aclKey The event is withheld until the client has READ permission by this ACL.
   */
  sendMissedEvent(type: EventType, path: string, aclKey: number): void;
}

/** A read: answered from this server's tree, without a txn. */
export interface ReadOp {
  readonly kind: "read";
  readonly code: number;
  /**
   * Decodes the request, sets watches and writes the body of the reply.
   *
   * @returns 0 or an error. After an error, `reply` is not sent.
   * @throws {JuteError} If the body cannot be decoded. No watch is set then.
   */
  execute(context: ReadContext, body: JuteReader, reply: JuteWriter): ErrorCode;
}

export type Op = ReadOp | WriteOp;
