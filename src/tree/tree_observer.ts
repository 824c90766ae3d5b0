import type { ErrorCode } from "../protocol/error_code.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { ZnodeRef } from "./znode_store.ts";

/**
 * Receives each change of a znode while a txn is applied, in the order in which watches fire (DataTree). The
 * ACLs, given by key, decide who may see the watch event.
 */
export interface TreeEvents {
  /** True while there are no watches: then the tree calls nothing and builds no strings. */
  readonly idle: boolean;
  /** False if nobody needs {@link onDataChanged} for the path `bytes[start, start + length)`. */
  mayWatchData(bytes: Uint8Array, start: number, length: number): boolean;
  /** False if nobody needs {@link onCreated} or {@link onDeleted} for the path. */
  mayWatchExistence(bytes: Uint8Array, start: number, length: number): boolean;
  onCreated(path: string, aclKey: number, parentPath: string, parentAclKey: number, zxid: Zxid): void;
  /** `path` was deleted; `aclKey` is the key of the ACL that the znode had. */
  onDeleted(path: string, aclKey: number, parentPath: string, parentAclKey: number, zxid: Zxid): void;
  onDataChanged(path: string, aclKey: number, zxid: Zxid): void;
}

/** Receives the outcome of a txn, for the reply to the client. */
export interface TxnResults {
  /**
   * Called once for a txn, or for each part of a multi before the next part is applied.
   *
   * @param type An OpCode; `OpCode.error` for a txn or part that failed.
   * @param error 0, or the error for the client.
   * @param ref The znode, if it still exists; else 0.
   */
  onTxn(type: number, error: ErrorCode, ref: ZnodeRef): void;
}
