import type { AuthId } from "../protocol/acl.ts";
import type { Op } from "../pipeline/op.ts";

/** A pending request: a write whose txn is not applied yet, or any request that came after one on the same connection. */
export class ClientRequest {
  readonly xid: number;
  readonly code: number;
  /** Null for ping, auth and sasl, which the connection answers itself. */
  readonly op: Op | null;
  /** A read's body, kept until its turn, or the token that answers a SASL request; of a write only with `audit.enable`. */
  readonly body: Uint8Array | null;
  /** The client's authenticated identities when the request came. */
  readonly authIds: readonly AuthId[];
  /** Monotonic ms. */
  readonly receivedMs: number;
  /** The error of a request that was refused while an earlier write was pending. */
  readonly error: number;
  /** Number of the request in its txn, if this server forwards it to the leader; see `RequestNumbers`. */
  forwardedAs = 0;
  /** A `sync` that the leader has not answered, or a read that is answered in portions. */
  isAwaited = false;
  /** Size of the request. */
  bytes = 0;

  constructor(
    xid: number,
    code: number,
    op: Op | null,
    body: Uint8Array | null,
    authIds: readonly AuthId[],
    receivedMs: number,
    error: number,
  ) {
    this.xid = xid;
    this.code = code;
    this.op = op;
    this.body = body;
    this.authIds = authIds;
    this.receivedMs = receivedMs;
    this.error = error;
  }
}
