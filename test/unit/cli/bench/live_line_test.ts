import { describe, expect, test } from "bun:test";
import { parseGoalFlag } from "../../../../cli/bench/flags.ts";
import { Counters } from "../../../../cli/bench/load/tick.ts";
import type { BenchFlags } from "../../../../cli/bench/options.ts";
import { Outcome } from "../../../../cli/bench/outcome.ts";
import { readQuestion } from "../../../../cli/bench/question.ts";
import { LiveLine } from "../../../../cli/bench/report/live_line.ts";
import { RunClock } from "../../../../cli/bench/time_left.ts";
import { load, outcomeOf } from "./_outcome.ts";

/** The progress line of a run of 4 s, after reports at given times. */
function lineAfter(
  ticks: readonly { nowMs: number; done: number; failed?: number; waitingMs?: number }[],
  { columns = 80, spareMs = 0 } = {},
): string {
  let nowMs = 0;
  let shown = "";
  const live = new LiveLine(
    (text) => shown = text.replace("\x1b[K", "").trimEnd(),
    () => nowMs,
    () => columns,
  );
  live.estimate = () => ({ least: 4000 - nowMs, most: 4000 + spareMs - nowMs });
  live.beginStep("measuring");
  const [counters, outcome] = [new Counters(), new Outcome(load)];
  for (const { nowMs: at, done, failed = 0, waitingMs } of ticks) {
    nowMs = at;
    for (let turn = 0; turn < done; turn++) counters.recordSuccess(0, 2);
    for (let turn = 0; turn < failed; turn++) counters.recordFailure(0, "CONNECTIONLOSS");
    live.onInterval(outcome.add([counters.drainTick(at, waitingMs)]));
    live.draw();
  }
  return shown;
}

describe("the progress line", () => {
  const ticks = [500, 1000, 1500, 2000].map((nowMs) => ({ nowMs, done: 1000 }));

  test("has the time left, and the rate and p99 of the last second", () => {
    expect(lineAfter(ticks)).toBe("[██████      ] 2 s left  measuring  2,000/s  p99 2.00 ms");
  });

  test("has the least and the most time of an open-ended run", () => {
    expect(lineAfter(ticks, { spareMs: 8000 })).toStartWith("[██          ] 2 to 10 s left");
  });

  test("counts errors from the first on", () => {
    expect(lineAfter([{ nowMs: 500, done: 1, failed: 3 }, { nowMs: 4000, done: 1 }])).toEndWith(
      "1/s  p99 2.00 ms  3 errors",
    );
  });

  test("shows a request that waits for long", () => {
    expect(lineAfter([{ nowMs: 3000, done: 0, waitingMs: 2100 }])).toEndWith("0/s  no reply for 2.1 s");
  });

  test("fits the terminal", () => {
    const line = lineAfter([{ nowMs: 1000, done: 5 }], { columns: 30 });
    expect(Bun.stringWidth(line)).toBeLessThan(30);
    expect(line).toEndWith("…");
  });
});

describe("the time left", () => {
  /** @param turnsMs The times of the turns that have ended. */
  function clockAfter(flags: BenchFlags, turnsMs: number[] = []) {
    let nowMs = 0;
    const clock = new RunClock(readQuestion(flags), () => nowMs);
    clock.start();
    for (const ms of turnsMs) {
      nowMs += ms;
      clock.endTurn();
    }
    return clock;
  }

  test("of a list covers all rounds, and what the first ones took beyond their plan", () => {
    expect(clockAfter({ keys: [1, 2] }).estimate()).toEqual({ least: 23_800, most: 23_800 });
    expect(clockAfter({ keys: [1, 2] }, [2500, 2500]).estimate()!.most).toBe(18 * 1600);
  });

  test("of --against is between three rounds and the limit", () => {
    expect(clockAfter({ against: "b:1" }, [4000]).estimate()).toEqual({ least: 20_000, most: 184_000 });
  });

  test("of a search is between one step and its limit", () => {
    expect(clockAfter({ goal: parseGoalFlag("p99<1s") }).estimate()).toEqual({ least: 3500, most: 84_000 });
  });

  test("with --ops follows from the first replies", () => {
    const clock = clockAfter({ ops: 1000, warmup: 0 });
    expect(clock.estimate()).toBeUndefined();
    clock.onInterval({ atMs: 200, tally: outcomeOf({ gets: 10 }).mergeTallies() }, 1000);
    expect(clock.estimate()!.most).toBe(20_000);
  });
});
