import { isWriteTag } from "./operations.ts";
import { Tally, type TallyShare } from "./tally.ts";

/** The latencies of the reads or of the writes at one server. @see {@link Tally.latenciesUs} */
export interface ServerSamples extends TallyShare {
  /** Index among the servers of the plan. */
  readonly server: number;
  readonly isWrite: boolean;
}

/** Collects the latencies at each server over a whole measurement. */
export class ServerLatencies {
  /** For each server: its reads, then its writes. */
  readonly #tallies: readonly Tally[];

  constructor(servers: number) {
    this.#tallies = Array.from({ length: 2 * servers }, () => new Tally());
  }

  add(server: number, tag: number, ms: number, times = 1): void {
    this.#tallies[2 * server + (isWriteTag(tag) ? 1 : 0)].addLatency(ms, times);
  }

  serialize(): ServerSamples[] {
    return this.#tallies.map((tally, at) => ({
      server: at >> 1,
      isWrite: at % 2 === 1,
      ...tally.serialize(),
    }));
  }
}
