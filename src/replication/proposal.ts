import type { LoggedEntry } from "../consensus/committed_log.ts";
import type { WriteOp } from "../pipeline/op.ts";
import type { Preparation } from "../pipeline/preparation.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { Membership } from "../quorum/membership.ts";
import type { ClientRequest } from "../serving/client_request.ts";
import type { Connection } from "../serving/connection.ts";
import type { SessionClaimant } from "../serving/session_claimant.ts";
import type { Forwarder } from "../session/session_owner.ts";
import type { Session } from "../session/session_tracker.ts";

/**
 * A txn that is proposed and not yet applied, and the client that waits for it.
 *
 * The leader sets the fields that say where the txn comes from before it proposes it. The others stay null:
 *
 * | txn                              | fields                                        |
 * | -------------------------------- | --------------------------------------------- |
 * | a client's write                 | `op`, `client`, `request`                     |
 * | a forwarded write                | `op`, `from`                                  |
 * | the leader's own write           | `op`                                          |
 * | a closeSession among these three | `session`, too                                |
 * | a new session                    | `session`; `client` or `from`, if one waits   |
 * | any other, such as a move mark   | none                                          |
 */
export class Proposal implements LoggedEntry {
  readonly zxid: Zxid;
  /** The entry is `bytes[start, end)`. */
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
  /** The membership that this txn puts in force, else null. */
  readonly membership: Membership | null;
  readonly proposedMs: number;
  op: WriteOp | null = null;
  /** The client in this process that waits for the txn. */
  client: SessionClaimant | null = null;
  /** The client's request; null for a connect request. */
  request: ClientRequest | null = null;
  /** The learner or worker that forwarded the request; null for requests to this process. */
  from: Forwarder | null = null;
  /** The session that this txn opens or closes, else null. */
  session: Session | null = null;

  /** Takes the txn that was prepared last. */
  constructor(preparation: Preparation, proposedMs: number) {
    this.zxid = preparation.zxid;
    this.bytes = preparation.entry.bytes;
    this.start = preparation.entry.start;
    this.end = preparation.entry.end;
    this.membership = preparation.newMembership;
    this.proposedMs = proposedMs;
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
