import type { AuthId } from "../protocol/acl.ts";
import type { Op } from "../pipeline/op.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import { OpCode } from "../protocol/op_code.ts";
import type { BodyBuffer } from "./write_bodies.ts";

/**
 * A pending request: a write whose txn is not applied yet, or any request that came after one on the same
 * connection.
 */
export class ClientRequest {
  readonly xid: number;
  readonly code: number;
  /** The operation; null for ping, auth, sasl and refused requests, which the connection answers itself. */
  op: Op | null;
  /** The body of a read that waits for earlier requests, or the token that answers a SASL request. */
  body: Uint8Array | null;
  /** The buffer that holds a copy of this write's body. Set by `WriteBodies`. */
  keptIn: BodyBuffer | null = null;
  keptAt = 0;
  keptBytes = 0;
  /** The client's authenticated identities when the request came. */
  readonly authIds: readonly AuthId[];
  /** When the request arrived, monotonic ms. */
  readonly receivedMs: number;
  /** The error of a request that was refused while an earlier write was pending. */
  error: ErrorCode;
  /** Number of the request in its txn, if this server forwards it to the leader; see `RequestNumbers`. */
  forwardedAs = 0;
  /** For a multi: the opcodes of the parts that its txn is made of. The reply depends on them. */
  partCodes: readonly number[] | null = null;
  /** A `sync` that the leader has not answered, or a read that is answered in portions. */
  isAwaited = false;
  /** Size of the request in bytes. */
  bytes = 0;
  /** Estimated size of the reply to a read, in bytes. */
  replyBytes = 0;

  constructor(
    xid: number,
    code: number,
    op: Op | null,
    body: Uint8Array | null,
    authIds: readonly AuthId[],
    receivedMs: number,
    error: ErrorCode,
  ) {
    this.xid = xid;
    this.code = code;
    this.op = op;
    this.body = body;
    this.authIds = authIds;
    this.receivedMs = receivedMs;
    this.error = error;
  }

  get keptBody(): Uint8Array {
    return this.keptIn!.chunk.bytes.subarray(this.keptAt, this.keptAt + this.keptBytes);
  }

  /** Fails a pending write. The error is sent after the replies to earlier requests. */
  refuse(error: ErrorCode): void {
    this.op = null;
    this.error = error;
  }
}

/** @returns A `sync` request for "/" that the server issues itself, without a client. */
export function makeInternalSync(): ClientRequest {
  return new ClientRequest(0, OpCode.sync, null, Uint8Array.of(0, 0, 0, 1, 0x2f), [], 0, ErrorCode.ok);
}
