import { isWrite, type OperationName } from "./operations.ts";
import { Tally, type TallyShare } from "./tally.ts";

/** The latencies of the reads or of the writes at one server. */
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

  getTally(server: number, operation: OperationName): Tally {
    return this.#tallies[2 * server + Number(isWrite(operation))];
  }

  serialize(): ServerSamples[] {
    return this.#tallies.map((tally, at) => ({
      server: at >> 1,
      isWrite: at % 2 === 1,
      ...tally.serialize(),
    }));
  }
}
