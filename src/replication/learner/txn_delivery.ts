import type { LoggedEntry } from "../../consensus/committed_log.ts";
import { int32At } from "../../jute/int_at.ts";
import type { WriteOp } from "../../pipeline/op.ts";
import { WriteReplyBuilder } from "../../pipeline/write_reply.ts";
import { OpCode } from "../../protocol/op_code.ts";
import { isMoveMark } from "../../protocol/session_move.ts";
import { txnTypeOf } from "../../protocol/txn.ts";
import type { RefusedRequest } from "../../protocol/worker_packet.ts";
import { sessionIdHalves } from "../../protocol/session_id.ts";
import type { ClientHub } from "../../serving/client_hub.ts";
import type { ClientRequest } from "../../serving/client_request.ts";
import type { ClientSessions } from "../../serving/client_sessions.ts";
import { Connection } from "../../serving/connection.ts";
import type { DataTree } from "../../tree/data_tree.ts";
import type { TreeEvents } from "../../tree/tree_observer.ts";
import type { TranslatedWrites } from "./translated_writes.ts";

/**
 * Applies a leader's txns at a learner, and answers the clients that wait for them. A txn names its session,
 * and the number under which the write was forwarded (`RequestNumbers`).
 */
export class TxnDelivery {
  readonly #tree: DataTree;
  readonly #events: TreeEvents;
  readonly #clients: ClientSessions;
  readonly #translated: TranslatedWrites | null;
  readonly #reply: WriteReplyBuilder;

  constructor(
    { tree, watches, clients }: Pick<ClientHub, "clients" | "tree" | "watches">,
    translated: TranslatedWrites | null,
  ) {
    this.#tree = tree;
    this.#events = watches;
    this.#clients = clients;
    this.#translated = translated;
    this.#reply = new WriteReplyBuilder(tree.store);
  }

  apply({ bytes, start, end, zxid }: LoggedEntry): void {
    const session = this.#clients.find(int32At(bytes, start), int32At(bytes, start + 4));
    const connection = session?.owner instanceof Connection ? session.owner : null;
    const request = connection === null ? null : findForwardedWrite(connection, int32At(bytes, start + 8));
    if (request !== null) connection!.requests.answerSyncsBeforeWrite(request, zxid);
    const type = txnTypeOf(bytes, start);
    const reply = this.#reply;
    const isTranslated = this.#translated?.isTranslated(connection, request) === true;
    // If the leader refused a multi before it looked at its parts, the txn has no results.
    const contents = isTranslated ? "results" : (request?.op as WriteOp | undefined)?.reply;
    reply.begin(type === OpCode.error ? "nothing" : contents ?? "nothing", request?.partCodes);
    this.#tree.apply(bytes, start, end, request === null ? null : reply, this.#events);
    reply.end();
    if (session === undefined) return;
    if (type === OpCode.closeSession) session.closing = true;
    if (isTranslated) this.#translated!.onApplied(connection!, zxid, reply.error, reply.body);
    else if (request !== null) connection!.requests.onWriteDone(request, zxid, reply.error, reply.body);
    else if (type === OpCode.createSession) connection?.onSessionReady(session);
    else if (isMoveMark(bytes, start) && zxid > session.moveZxid) connection?.close();
    if (type === OpCode.closeSession) this.#clients.onSessionClosed(session);
  }

  /** The leader's disk refused a request from this worker, so no txn follows. */
  onRefused({ sessionId, cxid, error }: RefusedRequest): void {
    const session = this.#clients.find(...sessionIdHalves(sessionId));
    const connection = session?.owner;
    if (session === undefined || !(connection instanceof Connection)) return;
    if (connection.session === null) return this.#clients.onSessionRefused(session, connection);
    const request = findForwardedWrite(connection, cxid);
    if (request === null) return connection.close();
    session.closing = false;
    this.#reply.begin("nothing");
    this.#reply.end();
    connection.requests.onWriteDone(request, this.#tree.lastProcessedZxid, error, this.#reply.body);
  }
}

/**
 * @returns The connection's oldest pending write, if it was forwarded under the request number `cxid`.
 *   Request numbers of forwarded writes are always negative.
 */
function findForwardedWrite(connection: Connection, cxid: number): ClientRequest | null {
  const oldest = connection.requests.oldestWrite;
  return cxid < 0 && oldest?.forwardedAs === cxid ? oldest : null;
}
