/** Comparisons of simulated servers on a noisy machine, judged by the bench's own functions. */
import {
  chooseNextStep,
  compare,
  type Method,
  type Side,
  type Verdict,
} from "../../../../cli/bench/comparison.ts";
import { tickMs } from "../../../../cli/bench/load/tick.ts";
import { buildParameters, buildResult } from "../../../../cli/bench/result.ts";
import type { SavedResult } from "../../../../cli/bench/saved_run.ts";
import { meanOf, orderForRound } from "../../../../cli/bench/statistics.ts";
import { seededRandom } from "../../../../src/base/random.ts";
import { load, outcomeOf } from "./_outcome.ts";

/** The speed of a server after this time under load. */
export type Server = (seconds: number) => number;

export const steady = (speed: number): Server => () => speed;
/** Starts at 20 % of its speed, and closes the gap with this time constant. */
export const cold = (constant: number): Server => (seconds) => 1 - 0.8 * Math.exp(-seconds / constant);

export interface Scene {
  readonly servers: readonly Server[];
  /** The machine's speed drifts at each scale of time from 0.2 s to 3 minutes, by this share in all. */
  readonly drift?: number;
  /** Each round, and each operation in it, also has a speed of its own, which varies by this share. */
  readonly scatter?: number;
  /** Other work halves the speed and leaves again, each for this number of ticks on average. */
  readonly hogTicks?: number;
  /** Default: 1. */
  readonly operations?: number;
  /** True to judge the latencies, as under `--rate`. */
  readonly hasRate?: boolean;
  readonly slowerMax?: number;
}

const template = buildResult(outcomeOf({ sets: 1 }), []);
const parameters = buildParameters(load);
const tableRandom = seededRandom(0);
const uniform = (random = tableRandom) => (random.uint32() + 0.5) / 2 ** 32;
const normals = Array.from(
  { length: 2 ** 16 },
  () => Math.sqrt(-2 * Math.log(uniform())) * Math.cos(2 * Math.PI * uniform()),
);
const memories = [1, 4, 16, 64, 256, 1024].map((ticks) => Math.exp(-1 / ticks));

/** One run. Its methods are the three ways to compare, each with the bench's default durations. */
export class SimulatedRun {
  /** Rounds of each server so far. */
  rounds = 0;
  readonly #scene: Scene;
  readonly #random;
  readonly #drifts: number[];
  readonly #servers;
  #hasHog = false;

  constructor(scene: Scene, seed: number) {
    this.#scene = scene;
    this.#random = seededRandom(seed);
    this.#drifts = memories.map(() => this.#normal());
    // Two processes of one program differ by 1 %.
    this.#servers = scene.servers.map((speedAt, at) => (
      {
        speedAt,
        luck: at === 0 ? 1 : Math.exp(0.01 * this.#normal()),
        ticks: 0,
        results: [] as SavedResult[],
        warmUps: [] as SavedResult[],
      }
    ));
  }

  /** Three minutes hold 22 rounds. */
  against(): Verdict[] {
    for (;;) {
      this.#runRound(15, 5);
      const next = this.rounds === 22 ? "end" : chooseNextStep(this.#sides, this.#method("against"), 3);
      if (next === "end") return this.#judge("against");
      if (next === "warm up") {
        for (const { results, warmUps } of this.#servers) warmUps.push(results.shift()!);
      }
    }
  }

  list(count = 10, ticks = 5): Verdict[] {
    while (this.rounds < count) this.#runRound(ticks, this.rounds === 0 ? 5 : 1);
    return this.#judge("list");
  }

  saved(): Verdict[] {
    this.#runRound(50, 5);
    return this.#judge("files");
  }

  #normal(): number {
    return normals[this.#random.uint32() >>> 16];
  }

  /** @returns The speed of the machine in the next tick. */
  #tick(): number {
    const { drift = 0, hogTicks = Infinity } = this.#scene;
    const drifts = this.#drifts;
    for (const [at, kept] of memories.entries()) {
      drifts[at] = drifts[at] * kept + this.#normal() * Math.sqrt(1 - kept * kept);
    }
    if (uniform(this.#random) < 1 / hogTicks) this.#hasHog = !this.#hasHog;
    return Math.exp(drift * meanOf(drifts) * Math.sqrt(drifts.length)) * (this.#hasHog ? 0.5 : 1);
  }

  #runRound(ticks: number, warmUpTicks: number): void {
    const { scatter = 0, operations = 1 } = this.#scene;
    for (const server of orderForRound(this.#servers, ++this.rounds)) {
      const speeds = Array.from(
        { length: warmUpTicks + ticks },
        () => server.speedAt(server.ticks++ * tickMs / 1000) * server.luck * this.#tick(),
      ).slice(warmUpTicks);
      const byOperation = Array.from({ length: operations }, () => {
        const own = Math.exp(scatter * this.#normal());
        return speeds.map((speed) => speed * own);
      });
      server.results.push(
        buildRound(byOperation[0], byOperation.map((each) => each.map((speed) => 1 / speed))),
      );
    }
  }

  get #sides(): Side[] {
    return this.#servers.map(({ results, warmUps }, at) => {
      const { operations } = results[0];
      const mix = Object.fromEntries(operations.map(({ operation }) => [operation, 1]));
      const total = buildRound(
        results.flatMap(({ ratesPerSecond }) => ratesPerSecond),
        operations.map((_, at) => results.flatMap((result) => result.operations[at].mediansMs!)),
      );
      const rate = this.#scene.hasRate ? 1000 : null;
      const name = String.fromCharCode(65 + at);
      return {
        name,
        label: name,
        parameters: { ...parameters, mix, rate },
        ensembles: [],
        results,
        warmUps,
        total,
      };
    });
  }

  #method(source: Method["source"]): Method {
    const { hasRate, slowerMax } = this.#scene;
    return { figure: hasRate ? "p50Ms" : "opsPerSecond", source, slowerMax };
  }

  #judge(source: Method["source"]): Verdict[] {
    return compare(this.#sides, this.#method(source)).map((found) => found!.verdict);
  }
}

/** @param latencies For each operation: its median in each tick. */
function buildRound(ratesPerSecond: number[], latencies: number[][]): SavedResult {
  const operations = latencies.map((mediansMs, at) => (
    { ...template.all, operation: `operation ${at}`, p50Ms: meanOf(mediansMs), mediansMs }
  ));
  return {
    measuredMs: ratesPerSecond.length * tickMs,
    operations,
    all: { ...template.all, opsPerSecond: meanOf(ratesPerSecond), p50Ms: operations[0].p50Ms },
    ratesPerSecond,
    timeline: { p50Ms: latencies[0], p99Ms: [], maxMs: [] },
    excludesTimer: true,
    problem: null,
  };
}
