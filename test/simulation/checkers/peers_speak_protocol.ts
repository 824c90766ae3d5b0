import type { TraceEvent } from "../../../src/base/trace.ts";
import { parseMembershipText } from "../../../src/quorum/membership_text.ts";
import { type Checker, type Fail, isWorker, serverOf } from "./checker.ts";

/**
 * No member sends another one what the protocol forbids (the flags of CheckDuringAction in the TLA+
 * specification), nor does a main process to its workers. A removed server may get such a packet: an epoch
 * that it accepted binds nobody else.
 */
export class PeersSpeakProtocol implements Checker {
  readonly property = "PeersSpeakProtocol";
  readonly #fail: Fail;
  #members: ReadonlySet<number>;
  #version = 0;

  constructor(members: Iterable<number>, fail: Fail) {
    this.#members = new Set(members);
    this.#fail = fail;
  }

  onTrace(server: number, event: TraceEvent): void {
    if (event.kind === "config" && event.version > this.#version) {
      this.#version = event.version;
      this.#members = new Set(parseMembershipText(event.text).servers.map(({ id }) => id));
    }
    if (event.kind !== "violation") return;
    if (isWorker(server)) this.#fail(`a worker of server ${serverOf(server)} about it: ${event.reason}`);
    else if (this.#members.has(event.peer) && this.#members.has(server)) {
      this.#fail(`server ${server} about server ${event.peer}: ${event.reason}`);
    }
  }
}
