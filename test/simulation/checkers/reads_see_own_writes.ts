import { epochOf } from "../../../src/protocol/zxid.ts";
import { isWrite, type Operation } from "../clients/operation.ts";
import { describe } from "./acknowledged_writes.ts";
import type { AgreedHistory } from "./agreed_history.ts";
import { type Checker, type ClientEvent, type Fail, zxidText } from "./checker.ts";
import { hasUniqueValue } from "./client_requests.ts";

/** A request, and the zxid of its txn or of its reply. */
interface Placed {
  readonly operation: Operation;
  /** Its place in the order in which the requests were sent. */
  readonly place: number;
  readonly zxid: number;
}

/**
 * A read shows each write that its session sent before it, and none that it sent later. That includes writes
 * whose connection broke before the reply. Two exceptions are in the guide:
 *
 * - The next leader may still carry out such a write after a plain read, but never after a sync.
 * - A read-only server cannot know what a leader commits meanwhile.
 */
export class ReadsSeeOwnWrites implements Checker {
  readonly property = "ReadsSeeOwnWrites";
  readonly #fail: Fail;
  readonly #places = new WeakMap<Operation, number>();
  #sent = 0;
  readonly #sessions = new Map<bigint, { readonly reads: Placed[]; readonly writes: Placed[] }>();

  constructor(history: AgreedHistory, fail: Fail) {
    this.#fail = fail;
    history.onCommitted(({ zxid, origin }) => {
      if (origin?.problem === null && hasUniqueValue(origin.operation.request)) {
        this.#add(origin.operation, zxid);
      }
    });
  }

  onClient(event: ClientEvent): void {
    if (event.kind === "invoked") this.#places.set(event.operation, ++this.#sent);
    if (event.kind !== "replied") return;
    const { request: { kind }, error, zxid, isReadOnly } = event.operation;
    const isRead = kind === "getData" || kind === "exists" || kind === "getChildren" ||
      (kind === "sync" && error === 0);
    if (isRead && zxid > 0 && !isReadOnly) this.#add(event.operation, zxid);
  }

  #add(operation: Operation, zxid: number): void {
    const added = { operation, zxid, place: this.#places.get(operation)! };
    const { reads, writes } = this.#sessions.get(operation.session) ?? { reads: [], writes: [] };
    this.#sessions.set(operation.session, { reads, writes });
    if (isWrite(operation.request)) {
      writes.push(added);
      for (const read of findNear(reads, added)) this.#compare(read, added);
    } else {
      reads.push(added);
      for (const write of findNear(writes, added)) this.#compare(added, write);
    }
  }

  #compare(read: Placed, write: Placed): void {
    const isShown = read.zxid >= write.zxid;
    if (isShown === read.place > write.place) return;
    if (read.operation.request.kind !== "sync" && epochOf(read.zxid) < epochOf(write.zxid)) return;
    this.#fail(
      `${describe(read.operation)} of ${read.operation.client} was answered at ${zxidText(read.zxid)}, ` +
        `and its ${isShown ? "later" : "earlier"} ${describe(write.operation)} is ${zxidText(write.zxid)}`,
    );
  }
}

/**
 * @returns The last of the list that was sent before a request, and all later ones. Other checkers prove that
 *   earlier ones have no higher zxid.
 */
function findNear(list: readonly Placed[], { place }: Placed): Placed[] {
  return list.slice(Math.max(list.findLastIndex((one) => one.place < place), 0));
}
