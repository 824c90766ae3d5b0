import type { TraceEvent } from "../../../src/base/trace.ts";
import { sessionIdToHex } from "../../../src/protocol/session_id.ts";
import { isDecided, isWrite, type Operation } from "../clients/operation.ts";
import { describe } from "./acknowledged_writes.ts";
import type { AgreedHistory } from "./agreed_history.ts";
import { type Checker, type ClientEvent, type Fail, zxidText } from "./checker.ts";

/**
 * No client gets the reply of another request. The reply to a write, also an error, belongs to a txn of the
 * same session that was proposed after the write was sent and that answers no other write.
 */
export class OwnReplies implements Checker {
  readonly property = "OwnReplies";
  readonly #history: AgreedHistory;
  readonly #fail: Fail;
  /** Counts events, to know their order. */
  #now = 0;
  readonly #sentAt = new WeakMap<Operation, number>();
  readonly #proposedAt = new Map<number, number>();
  readonly #answered = new Map<number, Operation>();

  constructor(history: AgreedHistory, fail: Fail) {
    this.#history = history;
    this.#fail = fail;
  }

  onTrace(_server: number, event: TraceEvent): void {
    if (event.kind === "propose") this.#proposedAt.set(event.zxid, ++this.#now);
  }

  onClient(event: ClientEvent): void {
    if (event.kind === "invoked") this.#sentAt.set(event.operation, ++this.#now);
    else if (event.kind === "replied") this.#onReply(event.operation);
  }

  onForgotten(): void {
    this.#proposedAt.clear();
    this.#answered.clear();
  }

  #onReply(operation: Operation): void {
    const { request, session, error, zxid } = operation;
    if (!isWrite(request) || !isDecided(error)) return;
    // A local session ends without a txn.
    if (request.kind === "closeSession" && !this.#history.hasBegun(session)) return;
    const txn = this.#history.committed(zxid);
    if (txn === undefined) return;
    const told = `${describe(operation)} of ${operation.client} was answered ${error} by ${zxidText(zxid)}`;
    const other = this.#answered.get(zxid);
    this.#answered.set(zxid, operation);
    if (txn.header.clientId !== session) {
      this.#fail(`${told}, a txn of session ${sessionIdToHex(txn.header.clientId)}`);
    } else if (other !== undefined) this.#fail(`${told}, which answers ${describe(other)}`);
    else if (this.#proposedAt.get(zxid)! < this.#sentAt.get(operation)!) {
      this.#fail(`${told}, which was proposed before the request was sent`);
    }
  }
}
