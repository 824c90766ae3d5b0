import type { TraceEvent } from "../../../src/base/trace.ts";
import { type Checker, type Fail, isWorker, serverOf, zxidText } from "./checker.ts";

/** A worker applies no txn that its main process has not applied. */
export class WorkersFollow implements Checker {
  readonly property = "WorkersFollow";
  readonly #fail: Fail;
  /**
   * The newest zxid that each main process has had in its tree. A full disk may set the tree back while a
   * slow worker has yet to read what it was sent.
   */
  readonly #held = new Map<number, number>();

  constructor(fail: Fail) {
    this.#fail = fail;
  }

  /** Not at its end: workers outlive their main process for a moment, and read what it has sent. */
  onStarted(server: number): void {
    this.#held.delete(server);
  }

  onTrace(node: number, event: TraceEvent): void {
    if (event.kind !== "apply" && event.kind !== "load") return;
    const held = this.#held.get(serverOf(node)) ?? 0;
    if (!isWorker(node)) {
      this.#held.set(node, Math.max(held, event.zxid));
      return;
    }
    if (event.kind === "load" || event.zxid <= held) return;
    this.#fail(
      `a worker of server ${serverOf(node)} applied ${
        zxidText(event.zxid)
      }, and its main process stands at ` +
        zxidText(held),
    );
  }
}
