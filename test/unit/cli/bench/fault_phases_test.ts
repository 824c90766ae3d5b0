import { expect, test } from "bun:test";
import { FaultPhases, type FaultSpan } from "../../../../cli/bench/fault_phases.ts";
import { Tally } from "../../../../cli/bench/load/tally.ts";

/** @param latenciesMs Of the one reply in each second; null if there was none. */
function phasesOf(latenciesMs: readonly (number | null)[], ...faults: FaultSpan[]): string[] {
  const phases = new FaultPhases(latenciesMs.length * 1000);
  for (const [at, ms] of latenciesMs.entries()) {
    const tally = new Tally();
    if (ms !== null) tally.addLatency(ms);
    phases.add({ atMs: (at + 1) * 1000, tally }, faults);
  }
  return phases.summarize().map(({ phase, fromMs, maxMs }) => `${phase} ${fromMs}: ${maxMs}`);
}

test("a reply that a fault has delayed counts for the fault, however late it comes", () => {
  expect(phasesOf([1, null, null, 2500, 2], { fromMs: 1100, toMs: 1100 }))
    .toEqual(["before 0: 1", "during 1000: 2500", "after 4000: 2"]);
});

test("each fault has a phase of its own, and one that lasts has no phase after it", () => {
  expect(phasesOf([1, 50, 2, 60, 3], { fromMs: 1100, toMs: 1200 }, { fromMs: 3100, toMs: Infinity }))
    .toEqual(["before 0: 1", "during 1000: 50", "between 2000: 2", "during 3000: 60"]);
});
