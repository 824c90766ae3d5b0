import { simulateLiveness } from "./liveness/liveness.ts";
import { parametersText } from "./parameters.ts";
import { type Scenario, ScenarioFailure } from "./scenarios/scenario.ts";
import { playScenario } from "./scenarios/stage.ts";
import type { Violation } from "./sim_ensemble.ts";
import { simulate, type SimulationOptions } from "./simulation.ts";
import { ProcessEnded } from "./machine/sim_process.ts";

/** Result of a seed, as it is passed between processes. */
export interface SeedReport {
  readonly seed: number;
  readonly violation: Violation | null;
  readonly simulatedMs: number;
  readonly txns: number;
  readonly epochs: number;
  readonly isHopeless: boolean;
  readonly faults: readonly (readonly [kind: string, count: number])[];
  /** As text; only after a failure. */
  readonly parameters: string;
}

/** How a seed is run. */
export interface SeedOptions extends SimulationOptions {
  /** True for a run in which the faults of a minority stay. */
  readonly isLiveness?: boolean;
}

/** One seed in this many is run twice, to check that the seed alone decides. */
const repeatEvery = 64;

/** Runs a seed, and checks for rejections that nobody handled. */
export async function runSeed(seed: number, options: SeedOptions = {}): Promise<SeedReport> {
  const run = () =>
    options.isLiveness === true
      ? simulateLiveness(seed, options)
      : simulate(seed, { ...options, checksRest: true });
  const [outcome, stray] = await withStrays(run);
  let { violation } = outcome;
  const found = (property: string, message: string) =>
    violation ??= { property, message, atMs: outcome.simulatedMs };
  if (stray !== null) found("assert", `a promise was rejected, and nobody listened: ${stray}`);
  if (seed % repeatEvery === 0 && options.trace === undefined) {
    const { fingerprint } = run();
    if (fingerprint !== outcome.fingerprint) {
      found("Determinism", `two runs differ: ${outcome.fingerprint} and ${fingerprint}`);
    }
  }
  const { simulatedMs, txns, epochs, isHopeless, parameters } = outcome;
  return {
    seed,
    violation,
    simulatedMs,
    txns,
    epochs,
    isHopeless,
    faults: [...outcome.faults],
    parameters: violation === null ? "" : parametersText(parameters),
  };
}

/** Runs a scenario. @returns What went wrong, or null. */
export async function runScenario(
  scenario: Scenario,
  trace?: (line: string) => void,
): Promise<string | null> {
  try {
    const [, stray] = await withStrays(() => playScenario(scenario, trace));
    return stray;
  } catch (error) {
    if (error instanceof ScenarioFailure) return error.message;
    throw error;
  }
}

/** @returns What `run` returned, and the first rejection that nobody handled. */
export async function withStrays<T>(run: () => T): Promise<[result: T, stray: string | null]> {
  let stray: string | null = null;
  const onStray = (error: unknown) => {
    if (!(error instanceof ProcessEnded)) {
      stray ??= error instanceof Error ? error.stack ?? error.message : String(error);
    }
  };
  process.on("unhandledRejection", onStray);
  try {
    const result = run();
    // The runtime reports rejections only between its event-loop turns.
    await new Promise((resolve) => setTimeout(resolve, 0));
    return [result, stray];
  } finally {
    process.off("unhandledRejection", onStray);
  }
}
