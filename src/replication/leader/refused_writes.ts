import { int32At, int64At } from "../../jute/int_at.ts";
import { JuteWriter } from "../../jute/writer.ts";
import { ErrorCode } from "../../protocol/error_code.ts";
import type { ClientHub } from "../../serving/client_hub.ts";
import { Connection } from "../../serving/connection.ts";
import type { ForwardedRequest } from "./forwarded_request.ts";
import { Proposal } from "../proposal.ts";

type RefusedWritesHost = Pick<ClientHub, "clients" | "tree" | "workers">;

/**
 * Writes that a standalone server's disk refused: their clients get an error. They wait until all older
 * writes are applied, because replies leave in the order of the requests.
 */
export class RefusedWrites {
  readonly #host: RefusedWritesHost;
  /** A reply with an error has no body. */
  readonly #noBody = new JuteWriter(0);
  readonly #writes: (Proposal | ForwardedRequest)[] = [];

  constructor(host: RefusedWritesHost) {
    this.#host = host;
  }

  /** @param write A proposal that the disk refused, or a worker's request that came after such a proposal. */
  add(write: Proposal | ForwardedRequest): void {
    this.#writes.push(write);
  }

  /** Answers all refused writes, oldest first. */
  answer(): void {
    for (const write of this.#writes.splice(0)) {
      if (write instanceof Proposal) this.#answerProposal(write);
      else this.#notifyWorker(write);
    }
  }

  #answerProposal({ session, op, client, connection, request, bytes, start, from }: Proposal): void {
    const { clients, tree } = this.#host;
    if (from !== null) {
      // A txn begins with the session id and the cxid.
      this.#notifyWorker({ from, sessionId: int64At(bytes, start), cxid: int32At(bytes, start + 8) });
    }
    if (session !== null && op === null) return clients.onSessionRefused(session, client);
    if (session !== null) clients.onSessionCloseRefused(session);
    if (request === null) {
      // The session's requests were dropped while it was expiring, so later replies would be out of order.
      if (session?.owner instanceof Connection) session.owner.close();
      return;
    }
    connection.requests.onWriteDone(request, tree.lastProcessedZxid, ErrorCode.systemError, this.#noBody);
  }

  #notifyWorker({ from, sessionId, cxid }: Pick<ForwardedRequest, "from" | "sessionId" | "cxid">): void {
    this.#host.workers?.onRefused(from, { sessionId, cxid, error: ErrorCode.systemError });
  }
}
