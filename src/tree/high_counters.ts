import { type HighCounter, sequenceNumbersLeft } from "../protocol/sequence_counter.ts";
import type { ZnodeRef, ZnodeStore } from "./znode_store.ts";

/** Operators are warned once a sequence counter reaches this value. */
const sequenceWarning = 2 ** 30;

/** The znodes that have used half of their sequence numbers, or more. */
export class HighCounters {
  readonly #store: ZnodeStore;
  readonly #refs = new Set<ZnodeRef>();

  constructor(store: ZnodeStore) {
    this.#store = store;
  }

  /** The znode with the fewest sequence numbers left; undefined if no znode has used half of them. */
  get highest(): HighCounter | undefined {
    let highest: HighCounter | undefined;
    for (const ref of this.#refs) {
      const numbersLeft = sequenceNumbersLeft(this.#store.cversionOf(ref));
      if (numbersLeft < (highest?.numbersLeft ?? Infinity)) {
        highest = { path: this.#store.pathOf(ref), numbersLeft };
      }
    }
    return highest;
  }

  /** The znode was loaded with this counter, or its counter has risen. */
  trackIfHigh(ref: ZnodeRef, counter: number): void {
    if (counter >= sequenceWarning || counter < 0) this.#refs.add(ref);
  }

  /** Must be called when a znode is removed. */
  forget(ref: ZnodeRef): void {
    if (this.#refs.size > 0) this.#refs.delete(ref);
  }

  clear(): void {
    this.#refs.clear();
  }
}
