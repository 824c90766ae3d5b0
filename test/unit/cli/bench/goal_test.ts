import { describe, expect, test } from "bun:test";
import type { PhaseFigures } from "../../../../cli/bench/fault_phases.ts";
import { parseGoalFlag } from "../../../../cli/bench/flags.ts";
import { chooseInFlight, findHighestRate, judgeAgainstGoal } from "../../../../cli/bench/goal.ts";
import { Counters } from "../../../../cli/bench/load/tick.ts";
import { seededRandom } from "../../../../src/base/random.ts";
import { outcomeOf } from "./_outcome.ts";

describe("a goal", () => {
  const failed = (text: string, ...given: Parameters<typeof outcomeOf>) =>
    judgeAgainstGoal(outcomeOf(given[0], { plan: { rate: 1100 }, ...given[1] }), {
      conditions: parseGoalFlag(text),
    })
      .lines.filter(({ passed }) => !passed).map((line) => line.text);
  const all = { gets: 1000, sets: 100, ms: 5 };

  test("limits percentiles, the maximum, the mean and the deviation, of all requests or some", () => {
    expect(failed("p99<=5ms, read:p50<0.1s, max<5001us, mean<6ms, deviation<1ms, set:p999<6ms", all)).toEqual(
      [],
    );
    expect(failed("write:p99.9<5ms", all)).toEqual([
      "The 99.9th percentile of writes is 5.00 ms, and must be below 5 ms",
    ]);
  });

  test("on the 99.9th percentile allows one slow request among exactly 1,000", () => {
    const counters = new Counters();
    counters.recordSuccess(0, 500);
    const outcome = outcomeOf({ gets: 999, ms: 1 }, { plan: { rate: 1000 } });
    outcome.add([counters.drainTick(1001)]);
    expect(judgeAgainstGoal(outcome, { conditions: parseGoalFlag("p99.9<2ms") }).passed).toBe(true);
  });

  test("also demands the rate, and neither errors nor lost connections", () => {
    expect(failed("p99<1s", { gets: 1000, failed: 1 }, { ends: [{ lostConnections: 2 }] })).toEqual([
      "Throughput is 1,000/s, and must be at least 1,045/s",
      "1 request failed (NOAUTH)",
      "Clients lost 2 connections",
    ]);
  });

  test("lets a fault break connections, but counts their waits, other errors and lost sessions", () => {
    const failedIn = (phase: string, waitedMs: number, lostSessions = 0) => {
      const outcome = outcomeOf(
        { gets: 900 },
        { plan: { rate: 1000 }, ends: [{ lostConnections: 9, lostSessions }] },
      );
      const counters = new Counters();
      counters.recordFailure(0, "CONNECTIONLOSS", 100);
      counters.recordWait(0, waitedMs, 100);
      const { tally: { errors } } = outcome.add([counters.drainTick(1000)]);
      const { lines } = judgeAgainstGoal(outcome, { conditions: parseGoalFlag("max<500ms") }, [{
        phases: [{ phase, errors } as PhaseFigures],
      }]);
      return lines.filter(({ passed }) => !passed).map(({ text }) => text);
    };
    expect(failedIn("during", 100)).toEqual([]);
    expect(failedIn("during", 600)).toEqual(["The highest latency is 600 ms, and must be below 500 ms"]);
    expect(failedIn("during", 100, 1)).toEqual(["Clients lost 1 session"]);
    expect(failedIn("before", 100)).toContain("100 requests failed (CONNECTIONLOSS)");
  });

  test("is not met by requests that never happened", () => {
    expect(failed("set:max<=1s", { gets: 1100 })).toEqual([
      "The highest latency of sets is not known, and must be at most 1000 ms",
    ]);
  });

  test("has enough requests in flight for its limits", () => {
    expect(chooseInFlight({ conditions: parseGoalFlag("p99<5ms") }, 10, 50)).toBe(1);
    expect(chooseInFlight({ conditions: parseGoalFlag("p99<5ms,max<1s") }, 10_000, 50)).toBe(400);
  });
});

describe("the search for the highest rate", () => {
  /** Servers of this capacity, on a machine that spoils some steps. There is time for 22 steps. */
  async function search(capacity: number, isSpoilt: (step: number) => boolean = () => false) {
    let steps = 0;
    const found = await findHighestRate((rate) =>
      Promise.resolve(
        ++steps > 22
          ? undefined
          : { passed: rate <= capacity && !isSpoilt(steps), reached: Math.min(rate, capacity) },
      )
    );
    return { ...found, steps };
  }

  test("is right within 4 %, from 30 to two million requests a second", async () => {
    for (let capacity = 30; capacity < 2e6; capacity *= 1.13) {
      const { rate, missedRate, isPrecise } = await search(capacity);
      expect(isPrecise).toBe(true);
      expect(rate!).toBeWithin(capacity / 1.04, capacity + 1e-9);
      expect(missedRate!).toBeGreaterThan(capacity);
    }
  });

  test("is not misled by a cold server", async () => {
    expect((await search(20_000, (step) => step <= 2)).rate).toBeGreaterThan(18_000);
  });

  test("is right within 10 % in 19 of 20 runs, if the machine spoils one step in ten", async () => {
    const random = seededRandom(1);
    let right = 0;
    for (let run = 0; run < 1000; run++) {
      const capacity = 500 * 200 ** (random.uint32() / 2 ** 32);
      if ((await search(capacity, () => random.uint32() % 10 === 0)).rate! >= 0.9 * capacity) right++;
    }
    expect(right).toBeGreaterThanOrEqual(950);
  });

  test("ends soon if no rate meets the goal, and says if it ends before it is precise", async () => {
    expect(await search(1e9, () => true)).toMatchObject({ rate: null, missedRate: 10, steps: 6 });
    expect(await search(1e9)).toMatchObject({ rate: 8_160_000, missedRate: null, isPrecise: false });
  });
});
