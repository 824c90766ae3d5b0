/**
 * Remembers which writes the servers have acknowledged, so that a run with faults can look for them
 * afterwards.
 *
 * Each write advances a counter that the servers store: a set the version of its key, a create or delete the
 * count of such changes in its directory. So the ledger holds one number for each counter, and none for each
 * write. If a counter is lower afterwards, acknowledged writes are missing.
 */
import { Deque } from "../../../src/base/deque.ts";
import type { BenchConnection } from "./bench_connection.ts";

/** Kinds of write counters. A counter's id is `4 × index + kind`, where `index` is its key or directory. */
export const CounterKind = { sets: 0, creates: 1, deletes: 2, ephemerals: 3 } as const;

export function toCounterId(kind: keyof typeof CounterKind, index: number): number {
  return 4 * index + CounterKind[kind];
}

/** Placeholder counter for a request that changes no counter. */
export const noCounter = -1;

export interface LedgerShare {
  /** Pairs of counter id and number of acknowledged writes. */
  readonly acknowledged: readonly (readonly [number, number])[];
  /** Number of writes that were sent but got no reply. They may or may not have been applied. */
  readonly unknown: number;
}

/** Counts acknowledged writes. Every request of its connections must be reported to it, in order. */
export class Ledger {
  /** Two counters for each request in flight, as a multi sets two keys. */
  readonly #inFlight = new Map<BenchConnection, Deque<number>>();
  readonly #acknowledged = new Map<number, number>();
  #unknown = 0;

  onSent(connection: BenchConnection, counter: number, other = noCounter): void {
    let counters = this.#inFlight.get(connection);
    if (counters === undefined) this.#inFlight.set(connection, counters = new Deque());
    counters.push(counter);
    counters.push(other);
  }

  onReply(connection: BenchConnection, isSuccess: boolean): void {
    const counters = this.#inFlight.get(connection);
    for (let turn = 0; turn < 2; turn++) {
      const counter = counters?.shift() ?? noCounter;
      if (!isSuccess || counter === noCounter) continue;
      this.#acknowledged.set(counter, (this.#acknowledged.get(counter) ?? 0) + 1);
    }
  }

  /** Counts the writes in flight on a lost connection as having an unknown outcome. */
  onLost(connection: BenchConnection): void {
    const counters = this.#inFlight.get(connection);
    while (counters !== undefined && counters.length > 0) {
      if (counters.shift() !== noCounter) this.#unknown++;
      counters.shift();
    }
  }

  serialize(): LedgerShare {
    return { acknowledged: [...this.#acknowledged], unknown: this.#unknown };
  }
}
