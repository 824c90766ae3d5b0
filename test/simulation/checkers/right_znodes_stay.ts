import type { TraceEvent } from "../../../src/base/trace.ts";
import { type Checker, type Fail, serverOf } from "./checker.ts";

/**
 * A server with the right znodes never loses them because of a digest mismatch. And there is no mismatch, and
 * no server halts, unless some memory has changed.
 *
 * This checker knows which servers may be wrong. `EqualDigests` and `EqualTrees` check all others, and
 * `OnlyDamageIsDistrusted` checks that each server starts with its files.
 */
export class RightZnodesStay implements Checker {
  readonly property = "RightZnodesStay";
  readonly #fail: Fail;
  /** Servers with changed memory, and those that had to take a snapshot from one of them. */
  readonly #wrong = new Set<number>();
  /** Servers whose memory has changed since their start. */
  readonly #mayHalt = new Set<number>();
  /** Servers that have served txns, and have had no reason to give up their data since. */
  readonly #withData = new Set<number>();

  constructor(fail: Fail) {
    this.#fail = fail;
  }

  mayBeWrong(node: number): boolean {
    return this.#wrong.has(serverOf(node));
  }

  onMemoryChanged(server: number): void {
    this.#wrong.add(server);
    this.#mayHalt.add(server);
  }

  onHalted(server: number, { message }: Error): void {
    if (!this.#mayHalt.has(server)) this.#fail(`server ${server} halts with right memory: ${message}`);
  }

  onLog(server: number, message: string): void {
    if (this.#wrong.size > 0 || !message.startsWith("Digest mismatch")) return;
    this.#fail(`server ${server} reports a digest mismatch, and no memory has changed`);
  }

  onEnded(server: number): void {
    this.#mayHalt.delete(server);
    this.#withData.delete(server);
  }

  onTrace(server: number, event: TraceEvent): void {
    if (event.kind === "commit") this.#withData.add(server);
    // A TRUNC can fail, and a load can find damage.
    if ((event.kind === "load" && event.zxid < 0) || (event.kind === "receive" && event.packet === "TRUNC")) {
      this.#withData.delete(server);
    }
    if (event.kind === "receive" && event.packet === "SNAP" && this.#wrong.has(event.peer)) {
      this.#wrong.add(server);
    }
    const claimsNoData = event.kind === "send" && event.packet === "ACKEPOCH" && event.zxid <= 0;
    if (
      claimsNoData && this.#withData.has(server) && !this.mayBeWrong(server) && this.#wrong.has(event.peer)
    ) {
      this.#fail(`server ${server} has the right znodes, and asks for those of server ${event.peer}`);
    }
  }
}
