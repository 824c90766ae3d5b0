import type { TraceEvent } from "../../../src/base/trace.ts";
import { type Checker, type Fail, zxidText } from "./checker.ts";
import type { ReferenceTree } from "./reference_tree.ts";

/**
 * At each zxid the tree of every server has the digest of a plain tree that got the agreed history and
 * nothing else. A tree that is loaded from disk also has as many sessions.
 */
export class EqualDigests implements Checker {
  readonly property = "EqualDigests";
  readonly #reference: ReferenceTree;
  readonly #fail: Fail;
  readonly #mayBeWrong: (server: number) => boolean;
  /** Servers that got a leader's snapshot, which is exact only after the txns that follow it. */
  readonly #completing = new Set<number>();

  constructor(reference: ReferenceTree, fail: Fail, mayBeWrong = (_server: number) => false) {
    this.#mayBeWrong = mayBeWrong;
    this.#reference = reference;
    this.#fail = fail;
  }

  onEnded(server: number): void {
    this.#completing.delete(server);
  }

  onTrace(server: number, event: TraceEvent): void {
    if (event.kind === "upToDate") this.#completing.delete(server);
    if (event.kind !== "apply" && event.kind !== "load") return;
    if (event.kind === "load") {
      if (event.from === "leader") this.#completing.add(server);
      else this.#completing.delete(server);
      this.#compareSessions(server, event.zxid, event.sessions);
    }
    if (this.#mayBeWrong(server)) return;
    const digest = this.#reference.digestAt(event.zxid);
    if (this.#completing.has(server) || digest === undefined || digest === event.digest) return;
    this.#fail(
      `the tree of server ${server} has digest ${event.digest} at ${zxidText(event.zxid)}, not ${digest}`,
    );
  }

  #compareSessions(server: number, zxid: number, sessions: number | undefined): void {
    const expected = this.#reference.sessionsAt(zxid);
    if (sessions === undefined || expected === undefined || sessions === expected) return;
    this.#fail(`server ${server} loads ${sessions} sessions at ${zxidText(zxid)}, not ${expected}`);
  }
}
