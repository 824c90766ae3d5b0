import { sessionIdToHex } from "../../../src/protocol/session_id.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import type { TxnBody } from "../../../src/protocol/txn.ts";
import { isWrite, type Operation } from "../clients/operation.ts";
import { describe } from "./acknowledged_writes.ts";
import type { AgreedHistory, Committed } from "./agreed_history.ts";
import { type Checker, type ClientEvent, type Fail, zxidText } from "./checker.ts";
import { hasUniqueValue } from "./client_requests.ts";

/** Nothing is written that no client asked for, and nothing that was refused. */
export class RequestedWrites implements Checker {
  readonly property = "RequestedWrites";
  readonly #history: AgreedHistory;
  readonly #fail: Fail;
  /** The txn of each request that was carried out. */
  readonly #done = new WeakMap<Operation, number>();
  readonly #refused = new WeakSet<Operation>();
  /** Number of times that each session asked to delete a path and nothing else. */
  readonly #deletes = new Map<string, number>();

  constructor(history: AgreedHistory, fail: Fail) {
    this.#history = history;
    this.#fail = fail;
    history.onCommitted((txn) => this.#onTxn(txn));
  }

  onClient(event: ClientEvent): void {
    if (event.kind !== "invoked" && event.kind !== "replied") return;
    const { operation } = event;
    if (event.kind === "invoked") {
      if (operation.request.kind !== "delete" && operation.request.kind !== "tryRemove") return;
      const key = keyOf(operation);
      this.#deletes.set(key, (this.#deletes.get(key) ?? 0) + 1);
      return;
    }
    if (operation.error === 0 || !isWrite(operation.request)) return;
    this.#refused.add(operation);
    const zxid = this.#done.get(operation);
    if (zxid !== undefined) this.#failFor(operation, zxid);
  }

  onForgotten(): void {
    this.#deletes.clear();
  }

  #onTxn({ zxid, header, body, origin }: Committed): void {
    if (origin !== null) {
      this.#done.set(origin.operation, zxid);
      if (this.#refused.has(origin.operation)) this.#failFor(origin.operation, zxid);
    } else if (isChange(body) && this.#history.hasAsked(header.clientId)) {
      const session = sessionIdToHex(header.clientId);
      this.#fail(`${zxidText(zxid)} is a write of session ${session}, which did not ask for it`);
    }
  }

  #failFor(operation: Operation, zxid: number): void {
    if (!this.#isAlone(operation)) return;
    const { client, error } = operation;
    this.#fail(`${describe(operation)} of ${client} was refused with ${error}, and is ${zxidText(zxid)}`);
  }

  /** @returns True if no other request has the same content, so that its txn cannot be another's. */
  #isAlone(operation: Operation): boolean {
    const { request } = operation;
    return request.kind === "delete" ? this.#deletes.get(keyOf(operation)) === 1 : hasUniqueValue(request);
  }
}

function isChange(body: TxnBody): boolean {
  switch (body.type) {
    case OpCode.create:
    case OpCode.create2:
    case OpCode.setData:
    case OpCode.delete:
      return true;
    case OpCode.multi:
      return body.txns.every(({ type }) => type !== OpCode.error);
    default:
      return false;
  }
}

function keyOf({ session, request }: Operation): string {
  return `${session} ${request.path}`;
}
