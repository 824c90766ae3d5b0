import type { TraceEvent } from "../../../src/base/trace.ts";
import { counterOf } from "../../../src/protocol/zxid.ts";
import { type Checker, type Fail, zxidText } from "./checker.ts";

/** What a mirror may send. The only ACK is that of NEWLEADER, which counts for members alone. */
const allowed: ReadonlySet<string> = new Set(["ACKEPOCH", "ACK", "PING"]);

/**
 * A mirror (`zoon mirror`) forwards no request and acknowledges no txn, and leaders do not take it for a
 * member.
 */
export class MirrorHasNoSay implements Checker {
  readonly property = "MirrorHasNoSay";
  readonly #mirror: number | undefined;
  readonly #fail: Fail;

  /** @param mirror Id of the machine with the mirror. */
  constructor(mirror: number | undefined, fail: Fail) {
    this.#mirror = mirror;
    this.#fail = fail;
  }

  onTrace(server: number, event: TraceEvent): void {
    if (this.#mirror === undefined) return;
    if (event.kind === "learnerInfo" && event.peer === this.#mirror) {
      this.#fail(`the mirror connected to server ${server} under an id that a member may have`);
    }
    if (event.kind !== "send" || server !== this.#mirror) return;
    const isTxn = event.packet === "ACK" && counterOf(event.zxid) > 0;
    if (!allowed.has(event.packet) || isTxn) {
      this.#fail(`the mirror sent ${event.packet} ${zxidText(event.zxid)}`);
    }
  }
}
