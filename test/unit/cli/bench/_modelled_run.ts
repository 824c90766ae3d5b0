/** Runs `zoon bench` from its words to its exit code in virtual time. A model replaces each round of load. */
import { jest, spyOn } from "bun:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { Bench } from "../../../../cli/bench/bench.ts";
import type { BenchTree } from "../../../../cli/bench/bench_tree.ts";
import { defineBenchCommand } from "../../../../cli/bench/command.ts";
import { isWrite, operationNames } from "../../../../cli/bench/load/operations.ts";
import type { BenchPlan } from "../../../../cli/bench/load/plan.ts";
import { Counters, tickMs, type WorkerEnd } from "../../../../cli/bench/load/tick.ts";
import { Outcome } from "../../../../cli/bench/outcome.ts";
import * as round from "../../../../cli/bench/round.ts";
import { collectPrinted } from "../../../kit/printed.ts";
import { end } from "./_outcome.ts";

/** How the servers behave in one round. */
export interface Behaviour {
  /** The most requests per second (default: 2,000). */
  readonly capacity?: number;
  /** The latency in ms of the request with this number in its tick (default: 1). */
  readonly latencyMs?: (isWrite: boolean, index: number) => number;
  /** Refused requests in each tick (default: 0). */
  readonly refused?: number;
  /** Requests in each tick that were due and not sent (default: 0). */
  readonly unsent?: number;
  readonly end?: Partial<WorkerEnd>;
  /** If true, the user presses Ctrl-C. */
  readonly isInterrupted?: boolean;
}

/** @param round Counts the rounds of all variants, from 0. */
export type Model = (plan: BenchPlan, round: number) => Behaviour;

/** The servers of `-s` and of `--against`. Nothing connects to them. */
export const [serverA, serverB] = ["127.0.0.1:1", "127.0.0.1:2"];
export const isServerB = ({ servers }: BenchPlan) => servers[0].port === 2;

/**
 * @param version What the servers report as their version.
 * @returns Also the plan of each round.
 */
export async function runModelled(words: string, model: Model = () => ({}), version?: string) {
  const plans: BenchPlan[] = [];
  using _prepare = spyOn(Bench.prototype, "prepare").mockImplementation(function (this: Bench) {
    this.facts = [{ server: this.target.hosts, version }];
    return Promise.resolve({ path: "/bench" } as BenchTree);
  });
  using _round = spyOn(round, "runRound").mockImplementation(
    async (plan, { signal, onStart, onInterval }) => {
      const behaviour = model(plan, plans.length);
      plans.push(plan);
      const outcome = new Outcome(plan);
      onStart?.();
      jest.advanceTimersByTime(plan.warmUpMs);
      for (let fromMs = 0; fromMs < plan.durationMs; fromMs += tickMs) {
        const toMs = Math.min(fromMs + tickMs, plan.durationMs);
        jest.advanceTimersByTime(toMs - fromMs);
        // A fault that is due begins or ends now.
        if (plan.keepsLedger) await nextTurn();
        onInterval(outcome.add([countTick(plan, behaviour, toMs - fromMs).drainTick(toMs)]));
      }
      outcome.ends = [{ ...end, measuredMs: plan.durationMs, ...behaviour.end }];
      if (behaviour.isInterrupted) process.listeners("SIGINT").at(-1)!("SIGINT");
      outcome.isStopped = signal.aborted;
      return outcome;
    },
  );
  return { ...await runInVirtualTime(words), plans };
}

export async function runInVirtualTime(words: string) {
  using printed = collectPrinted();
  jest.useFakeTimers();
  try {
    // As in the whole program, the flags after `check` and `compare` are theirs.
    await defineBenchCommand().enablePositionalOptions().parseAsync(words.split(" "), { from: "user" });
    const { out, err } = printed;
    return { code: process.exitCode, out, err, last: out.trimEnd().split("\n").at(-1) };
  } finally {
    jest.useRealTimers();
    process.exitCode = 0;
  }
}

/** The operations of the mix take turns. */
function countTick(
  { mix, rate }: BenchPlan,
  { capacity = 2000, latencyMs, refused = 0, unsent = 0 }: Behaviour,
  ms: number,
): Counters {
  const counters = new Counters();
  const count = Math.round(Math.min(rate ?? Infinity, capacity) * ms / 1000);
  for (let index = 0; index < count; index++) {
    const { operation } = mix[index % mix.length];
    counters.recordSuccess(operationNames.indexOf(operation), latencyMs?.(isWrite(operation), index) ?? 1);
  }
  if (refused > 0) counters.recordFailure(operationNames.indexOf(mix[0].operation), "NOAUTH", refused);
  if (unsent > 0) counters.recordFailure(operationNames.indexOf(mix[0].operation), "NOTSENT", unsent);
  return counters;
}
