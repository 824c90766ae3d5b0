import type { DataTree } from "../../../src/tree/data_tree.ts";
import { makeTree } from "../../kit/serving/pipeline.ts";
import type { AgreedHistory } from "./agreed_history.ts";

/** A tree that gets the agreed history and nothing else. */
export class ReferenceTree {
  readonly tree: DataTree = makeTree();
  readonly #digests = new Map<number, bigint>();
  readonly #sessionCounts = new Map<number, number>();

  constructor(history: AgreedHistory) {
    const { tree } = this;
    this.#digests.set(0, tree.digest);
    history.onCommitted(({ zxid, entry }) => {
      tree.apply(entry, 0, entry.length, null, null);
      this.#digests.set(zxid, tree.digest);
      this.#sessionCounts.set(zxid, tree.sessions.size);
    });
  }

  /** Keeps the tree, and nothing of an earlier one. */
  forgetPast(): void {
    this.#digests.clear();
    this.#sessionCounts.clear();
  }

  /** @returns The digest after that zxid; undefined if it is not committed. */
  digestAt(zxid: number): bigint | undefined {
    return this.#digests.get(zxid);
  }

  /** @returns The number of open sessions after that zxid; undefined if it is not committed. */
  sessionsAt(zxid: number): number | undefined {
    return this.#sessionCounts.get(zxid);
  }
}
