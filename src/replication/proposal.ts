import type { LoggedEntry } from "../consensus/committed_log.ts";
import type { WriteOp } from "../pipeline/op.ts";
import type { Preparation } from "../pipeline/preparation.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { Membership } from "../quorum/membership.ts";
import type { ClientRequest } from "../serving/client_request.ts";
import type { Connection } from "../serving/connection.ts";
import type { SessionClaimant } from "../serving/session_claimant.ts";
import type { Session } from "../session/session_tracker.ts";

/** A txn that is proposed and not yet applied, and the client that waits for it. */
export class Proposal implements LoggedEntry {
  readonly zxid: Zxid;
  /** The entry is `bytes[start, end)`. */
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
  /** The client in this process that waits for the txn. */
  readonly client: SessionClaimant | null;
  /** The client's request; null for a connect request. */
  readonly request: ClientRequest | null;
  readonly op: WriteOp | null;
  /** The session that this txn opens or closes, else null. */
  readonly session: Session | null;
  /** The membership that this txn puts in force, else null. */
  readonly membership: Membership | null;
  readonly proposedMs: number;
  /** The learner or worker that forwarded the request; null for requests to this process. */
  readonly from: unknown;

  constructor(
    preparation: Preparation,
    client: SessionClaimant | null,
    request: ClientRequest | null,
    op: WriteOp | null,
    session: Session | null,
    proposedMs: number,
    from: unknown = null,
  ) {
    this.zxid = preparation.zxid;
    this.bytes = preparation.entry.bytes;
    this.start = preparation.entry.start;
    this.end = preparation.entry.end;
    this.client = client;
    this.request = request;
    this.op = op;
    this.session = session;
    this.membership = preparation.newMembership;
    this.proposedMs = proposedMs;
    this.from = from;
  }

  /** The client of {@link request}. */
  get connection(): Connection {
    return this.client as Connection;
  }

  /** The log entry alone, without references to the client, so that it can be kept after the reply. */
  get entry(): LoggedEntry {
    const { zxid, bytes, start, end } = this;
    return { zxid, bytes, start, end };
  }
}
