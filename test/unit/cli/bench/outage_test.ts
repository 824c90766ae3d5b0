/** Compares the figure of a fault with the time for which the servers really hung, in virtual time. */
import { expect, test } from "bun:test";
import { parseFaultFlag } from "../../../../cli/bench/flags.ts";
import { adviseOnRareWrites, isLowerBound, measureOutage } from "../../../../cli/bench/outage.ts";
import { readQuestion } from "../../../../cli/bench/question.ts";
import { formatText } from "../../../../cli/bench/report/formats.ts";
import { buildParameters } from "../../../../cli/bench/result.ts";
import { isQuickRun, pickCases } from "../../../kit/runner/quick_run.ts";
import { outcomeOf, roundOf, runOf } from "./_outcome.ts";
import { measureVirtualRound } from "./_virtual_round.ts";

/** Virtual time has steps of 1 ms, and a request takes up to two of them. */
const stepsMs = 2;
const mixes = ["get=10,set=1", "set", "get"].slice(0, isQuickRun ? 1 : 3);

/** @param hanging For each server, whether it hangs. Writes have stopped only if all do. */
async function measure(mix: string, rate: number, hangMs: number, seed: number, hanging = [true]) {
  const faultMs = 100 + 37 * seed;
  const durationMs = faultMs + hangMs + 100 + Math.floor(1000 / rate);
  const plan = { rate, seed, durationMs, connections: 10, inFlight: 2000, keepsLedger: true };
  const servers = hanging.map((hangs) => ({
    serviceMs: 0,
    hangsMs: [faultMs, faultMs + (hangs ? hangMs : 0)] as const,
  }));
  const outcome = await measureVirtualRound(mix, plan, servers);
  const outageMs = hanging.includes(false) ? 0 : hangMs;
  const { silenceMs, writeSilenceMs, stoppedMaxMs } = measureOutage(
    outcome,
    outcome.ends[0].beganMs + faultMs,
    Infinity,
  );
  const stoppedMs = writeSilenceMs ?? silenceMs;
  const round = { [writeSilenceMs === null ? "readsStoppedMs" : "writesStoppedMs"]: stoppedMs, stoppedMaxMs };
  expect(stoppedMs).toBeLessThanOrEqual(outageMs + stepsMs);
  expect(stoppedMaxMs).toBeGreaterThanOrEqual(outageMs);
  if (!isLowerBound(round)) expect(stoppedMs).toBeGreaterThanOrEqual(0.9 * outageMs);
  return isLowerBound(round) ? adviseOnRareWrites([round], buildParameters(outcome.load)) : undefined;
}

const cases = [0, 50, 1000].flatMap((outageMs) => [1, 10, 100, 1000, 10_000].map((rate) => [outageMs, rate]));

test.each(pickCases(cases))(
  "an outage of %d ms at a rate of %d is not overstated, and is exact, or exact at the advised rate",
  async (outageMs, rate) => {
    for (const [seed, mix] of mixes.entries()) {
      const advice = await measure(mix, rate, outageMs, seed);
      if (rate === 10_000) expect(advice).toBeUndefined();
      if (rate === 1) expect(advice).toBeDefined();
      if (advice === undefined || (isQuickRun && outageMs === 1000)) continue;
      const advised = Number(/: measure with --rate (\d+)\.$/.exec(advice)![1]);
      expect([advised, await measure(mix, advised, outageMs, seed)]).toEqual([advised, undefined]);
    }
  },
);

test.each([
  [[true, false, false], 10],
  [[true, false, false], 100],
  [[true, true, true], 100],
])("the same holds if these servers hang: %j, at a rate of %d", async (hanging, rate) => {
  for (const [seed, mix] of mixes.entries()) await measure(mix, rate, 1000, seed, hanging);
});

test("a stop of three servers is measured at the rate that is advised for one", async () => {
  expect(await measure("get=10,set=1", 10_000, 50, 1, [true, true, true])).toBeUndefined();
});

test("reads that go on do not show that writes would have", () => {
  const ends = [{ silences: [1500, 1510], writeSilences: [1100, 1900], writeWaits: [1700, 1900] }];
  const outcome = outcomeOf({ gets: 10, sets: 1 }, { plan: { rate: 10 }, ends });
  expect(measureOutage(outcome, 1200, Infinity)).toMatchObject({ writeSilenceMs: 200, stoppedMaxMs: 700 });
});

const fault = parseFaultFlag("pause:1@1s+1s");
const pausing = (pauseMs: number, writesStoppedMs: number, stoppedMaxMs: number) =>
  roundOf(outcomeOf({ gets: 10, sets: 1 }), { pauseMs, writesStoppedMs, stoppedMaxMs });

test.each([
  [
    [10],
    1300,
    "at least 279 ms; the slowest request took 990 ms. Writes were too rare for an exact figure: measure with --rate 2000.",
  ],
  [
    undefined,
    1300,
    "at least 279 ms; the slowest request took 990 ms. Writes were too rare for an exact figure: give them a larger share of --mix.",
  ],
  [[10], 300, "279 ms; the slowest request took 990 ms."],
])("at a rate of %p, with %d ms between two writes, the answer says how exact it is", (rate, gapMs, text) => {
  const { presentation } = runOf(readQuestion({ servers: [1], rate, fault }), [[pausing(990, 279, gapMs)]]);
  expect(presentation.answer[0].text).toBe(`Writes stopped for ${text}`);
});

test("a comparison does not judge by a pause that the rare writes may have missed", () => {
  const question = readQuestion({ servers: [3, 5], rate: [10], rounds: 3, fault, failIfSlower: 0.1 });
  const judge = (...sides: [pauseMs: number, stoppedMaxMs: number][]) =>
    runOf(question, sides.map(([ms, maxMs]) => [0, 1, 2].map((more) => pausing(ms + more, ms, maxMs))))
      .presentation;
  expect(judge([100, 100], [300, 300]).decision).toBe("fail");
  expect(judge([300, 300], [100, 100]).decision).toBe("pass");
  expect(judge([300, 300], [100, 1000]).decision).toBe("cannot tell");
  expect(judge([100, 150], [900, 900]).decision).toBe("fail");
  const unsure = judge([100, 1000], [300, 1000]);
  expect(unsure.decision).toBe("cannot tell");
  expect(formatText(judge([300, 300], [100, 1000]))).toMatch(/^writes stopped ms +300 +≥ 100$/m);
  expect(formatText(unsure)).toEndWith(
    "Writes were too rare for an exact figure: measure with --rate 5000.\n",
  );
});
