/** A light load on an ensemble that checks every reply. */
import { dumpQuiet } from "../chaos/dump_quiet.ts";
import { GapMeter } from "../chaos/gaps.ts";
import { Judge } from "../chaos/judge.ts";
import { type Layout, LoadClient } from "../chaos/load_client.ts";
import { LogKeeper, type LogPlace } from "../chaos/log_keeper.ts";
import { type Disturbance, Recording } from "../chaos/recording.ts";
import { layOut } from "../chaos/round_layout.ts";
import { Chance } from "../kit/memory/chance.ts";

/** Options of an {@linkcode EnsembleLoad}. */
export interface EnsembleLoadOptions {
  /** `host:port` of each server. */
  readonly addresses: readonly string[];
  /** Where each server has its logs, which begin with the ensemble's first txn. */
  readonly logs: readonly LogPlace[];
  readonly tickMs: number;
  readonly seed: number;
}

const clientCount = 3;
const thinkMs = 30;
/** Session timeout in ticks. */
const sessionTicks = 8;
/** Time limit for an undisturbed ensemble, in ms. */
const timeoutMs = 40_000;
/** The fuzzer forwards requests of sessions that nobody opened, so this property cannot hold. */
const brokenByFuzzer = "EphemeralsOnce";

export class EnsembleLoad {
  readonly gaps = new GapMeter();
  readonly #options: EnsembleLoadOptions;
  readonly #recording = new Recording();
  readonly #logs: LogKeeper;
  readonly #clients: LoadClient[] = [];
  #layout: Layout | null = null;
  #acknowledged = 0;

  constructor(options: EnsembleLoadOptions) {
    this.#options = options;
    this.#logs = new LogKeeper(options.logs);
  }

  /** Writes acknowledged so far. */
  get acknowledged(): number {
    return this.#acknowledged;
  }

  get #servers(): string {
    return this.#options.addresses.join(",");
  }

  /** Starts the load. */
  async start(): Promise<void> {
    const { tickMs, seed } = this.#options;
    this.#logs.start();
    this.#layout = await layOut(this.#servers, "load", timeoutMs);
    for (let index = 0; index < clientCount; index++) {
      const client = new LoadClient({
        name: `c${index}`,
        servers: this.#options.addresses,
        sessionTimeoutMs: tickMs * sessionTicks,
        layout: this.#layout,
        recording: this.#recording,
        chance: new Chance(seed + index),
        lanes: 2,
        thinkMs,
        onAcknowledged: () => {
          this.#acknowledged++;
          this.gaps.acknowledge(performance.now());
        },
      });
      this.#clients.push(client);
      client.start();
    }
  }

  /** Tells the checkers that a leadership may have ended: the old leader may still reply for a while. */
  disturb(name: string): Disturbance {
    return this.#recording.disturb(name);
  }

  /**
   * Ends the load, waits until abandoned sessions have expired, and checks the results.
   *
   * @returns The violations.
   */
  async judge(): Promise<string[]> {
    const { addresses, tickMs } = this.#options;
    this.gaps.pause();
    try {
      const trees = await dumpQuiet({
        addresses,
        clients: this.#clients,
        recording: this.#recording,
        ephemerals: `${this.#layout!.root}/ephemeral`,
        stepMsMax: timeoutMs,
      });
      const judge = new Judge({ tickMs, staleMs: null });
      const violations = judge.judge({ recording: this.#recording, txns: this.#logs.take(), trees })
        .filter(({ property }) => property !== brokenByFuzzer);
      return violations.slice(0, 10).map(({ property, message }) => `${property}: ${message}`);
    } catch (error) {
      return [(error as Error).message];
    } finally {
      this.#logs.stop();
      await Promise.all(this.#clients.map((one) => one.close()));
    }
  }
}
