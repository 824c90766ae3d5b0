import { afterAll, describe, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { defineBenchCommand } from "../../../../cli/bench/command.ts";
import {
  compare as compareSides,
  isSettled,
  isSlowerBy,
  type Verdict,
} from "../../../../cli/bench/comparison.ts";
import { presentComparison } from "../../../../cli/bench/report/present_comparison.ts";
import { resultOf } from "../../../../cli/bench/result.ts";
import { differencesOf, readSavedRun, type SavedResult } from "../../../../cli/bench/saved_run.ts";
import { inTurn, meanOf, spreadOf } from "../../../../cli/bench/statistics.ts";
import { seededRandom } from "../../../../src/base/random.ts";
import { run } from "../_run.ts";
import { outcomeOf, reportOf } from "./_outcome.ts";

const sets = { mix: { set: 1 }, rate: null };
const roundOf = (...given: Parameters<typeof outcomeOf>) => resultOf(outcomeOf(...given), []);
const sideOf = (results: SavedResult[], version?: string) => ({
  clusters: [{ hosts: "a:1", servers: [{ server: "a:1", version }] }],
  results,
});
const compare = (sides: SavedResult[][], load: Parameters<typeof compareSides>[1], tookTurns: boolean) =>
  compareSides(sides.map((results) => sideOf(results)), load, tookTurns);
const roundsOf = (...rates: number[]) => rates.map((sets) => roundOf({ sets }));

describe("compare()", () => {
  test("takes ratios pair by pair, and the median of each side", () => {
    const one = [...roundsOf(100, 40), roundOf({ sets: 300, ms: 4 })];
    const [set, ...rest] = compare([one, roundsOf(50, 10, 100)], sets, true)!.comparison;
    expect(rest).toEqual([]);
    expect(set.opsPerSecond!.bToA).toBeCloseTo(Math.cbrt(1 / 24));
    expect(set.opsPerSecond).toMatchObject({
      one: { median: 100, min: 40, max: 300 },
      other: { median: 50, min: 10, max: 100 },
      ratio: { median: 3, min: 2, max: 4 },
    });
    expect(set.p99Ms!.ratio).toEqual({ median: 1, min: 1, max: 4 });
    expect(spreadOf([4, 1, 2, 9])).toEqual({ median: 3, min: 1, max: 9 });
  });

  test("leaves out rounds without a partner or without results", () => {
    expect(compare([roundsOf(10, 10), roundsOf(5)], sets, true)!.verdict.ratio).toBeCloseTo(0.5);
    expect(compare([roundsOf(10), roundsOf(0)], sets, true)).toBeNull();
    expect(compare([roundsOf(10), []], sets, true)).toBeNull();
  });

  test("has a row for all where there are several operations, and no figure without samples", () => {
    const { comparison } = compare(
      [roundsOf(10), roundsOf(10)],
      { mix: { get: 1, set: 1 }, rate: null },
      true,
    )!;
    expect(comparison.map(({ operation, p50Ms }) => [operation, p50Ms?.ratio.median])).toEqual([
      ["get", undefined],
      ["set", 1],
      ["all", 1],
    ]);
  });

  test("ends with a sentence and an interval", () => {
    const sentence = (...rates: number[]) =>
      compare([roundsOf(100, 100, 100), roundsOf(...rates)], sets, true)!.verdict.text;
    expect(sentence(475, 480, 485)).toBe(
      "B does 4.8 times as many sets a second as A; the interval is 4.5 to 5.2.",
    );
    expect(sentence(80, 80, 80)).toBe(
      "B does 0.80 times as many sets a second as A; the interval is 0.78 to 0.82. B is 20 % slower.",
    );
    expect(sentence(99, 100, 101)).toBe(
      "B does 1.00 times as many sets a second as A; the interval is 0.93 to 1.07. It contains 1, so A and B may be equal.",
    );
  });

  test("does not blame a server for other work that took the cores of a saved run", () => {
    const under = (sets: number, others: number) => [{
      ...roundOf({ sets }),
      ratesPerSecond: new Array(5).fill(sets),
      cpu: { cores: 2, others, othersWereLimit: others >= 1 },
    }];
    const verdicts = [1, 0.1].map((others) =>
      compare([under(100, 0), under(60, others)], sets, false)!.verdict
    );
    expect(verdicts.map(({ isDifferent }) => isDifferent)).toEqual([false, true]);
  });

  test("judges the latency if a --rate makes the rates equal", () => {
    const sides = [2, 3].map((ms) => [1, 2, 3].map(() => roundOf({ sets: 100, ms })));
    const { verdict } = compare(sides, { ...sets, rate: 100 }, true)!;
    expect(verdict.text).toBe(
      "B has 1.50 times the median latency of A for sets; the interval is 1.46 to 1.55. B is 50 % slower.",
    );
    expect([0.1, 0.5, 0.6].map((share) => isSlowerBy(verdict, share))).toEqual([true, null, false]);
  });

  test("judges each operation of saved runs by its own samples, however noisy the others are", () => {
    const round = roundOf({ gets: 100, sets: 10 });
    const [get, set] = round.operations;
    const noisy = [1, 1, 40, 1, 1];
    const runOf = (p50Ms: number) => [{
      ...round,
      timeline: { p50Ms: noisy, p99Ms: noisy, maxMs: noisy },
      operations: [{ ...get, mediansMs: noisy }, { ...set, p50Ms, mediansMs: new Array(5).fill(p50Ms) }],
    }];
    const verdicts = [[2, 52], [52, 2]].map((sides) => {
      const { verdict } = compare(sides.map(runOf), { mix: { get: 10, set: 1 }, rate: 110 }, false)!;
      return [verdict.operation, verdict.isDifferent, isSlowerBy(verdict, 0.1)];
    });
    expect(verdicts).toEqual([["set", true, true], ["set", true, null]]);
  });

  test("finds slow writes among reads under a --rate", () => {
    const round = roundOf({ gets: 100, sets: 10 });
    const [get, set] = round.operations;
    const slow = { ...round, operations: [get, { ...set, p50Ms: 3 }] };
    const { verdict } = compare(
      [[round, round], [slow, slow]],
      { mix: { get: 10, set: 1 }, rate: 110 },
      true,
    )!;
    expect([verdict.operation, isSlowerBy(verdict, 0.1)]).toEqual(["set", true]);
  });
});

describe("--fail-if-slower 10%", () => {
  const { parameters } = reportOf(outcomeOf({}, { plan: { mix: [{ operation: "set", weight: 1 }] } }));
  function judged(
    a: SavedResult[],
    b: SavedResult[],
    { rate = null as number | null, tookTurns = true } = {},
  ) {
    const runs = [sideOf(a, "3.8.0"), sideOf(b, "3.9.5-zoon-0.2.0")].map((side) => ({
      ...side,
      parameters: { ...parameters, rate },
    }));
    const found = compareSides(runs, runs[0].parameters, tookTurns);
    return presentComparison(runs.map((run) => ({ name: "a:1", run })), found, { tookTurns, slowerMax: 0.1 });
  }
  const base = roundsOf(100, 100, 100);

  test.each([
    [[100, 100, 100], "PASS  B is not more than 10 % slower than A"],
    [[70, 70, 70], "FAIL  B is more than 10 % slower than A"],
    [
      [60, 88, 120],
      "CANNOT TELL  B may or may not be more than 10 % slower than A. Measure longer, with --rounds 10.",
    ],
    [[89, 89, 89], "longer runs cannot resolve so little: choose another limit."],
  ])("answers for rounds of %j against 100", (rates, line) => {
    expect(judged(base, roundsOf(...rates)).answer.at(-1)!.text).toEndWith(line);
  });

  test("fails if a request failed on either side", () => {
    const refusing = [...roundsOf(100, 100), roundOf({ sets: 100, failed: 2 })];
    expect(judged(base, refusing).answer.at(-1)!.text).toBe(
      "FAIL  2 requests to B (Zoon 0.2.0) failed: NOAUTH 2",
    );
    expect(judged(refusing, base, { tookTurns: false }).decision).toBe("fail");
  });

  test("cannot tell from a median that includes the timer of an earlier release", () => {
    const at = (ms: number) => [{ ...roundOf({ sets: 100, ms }), excludesTimer: undefined }];
    const { decision, answer } = judged(at(0.7), [roundOf({ sets: 100, ms: 0.1 })], {
      rate: 100,
      tookTurns: false,
    });
    expect(decision).toBe("cannot tell");
    expect(answer.at(-1)!.text).toContain("Measure A again");
  });

  test("has one ratio in the table and in the sentence, and names the products", () => {
    const { tables: [table], answer } = judged(roundsOf(100, 50, 200), roundsOf(400, 400, 400));
    expect(table.rows[0]).toEqual(["set", "ops/s", "100", "400", "4.0"]);
    expect(answer[0].text).toStartWith(
      "B (Zoon 0.2.0) does 4.0 times as many sets a second as A (Apache ZooKeeper 3.8.0)",
    );
  });
});

describe("the verdict on a simulated machine", () => {
  const random = seededRandom(1);
  const uniform = () => (random.uint32() + 0.5) / 2 ** 32;
  const normal = () => Math.sqrt(-2 * Math.log(uniform())) * Math.cos(2 * Math.PI * uniform());
  const [template] = roundsOf(1);

  /**
   * A machine whose speed drifts at each scale of time from 0.2 s to 3 minutes, by `noise` in all.
   *
   * @returns Runs a server of some speed for some seconds, after a second of warm-up.
   */
  function machineOf(noise: number): (speed: number, seconds: number) => SavedResult {
    const memories = [1, 4, 16, 64, 256, 1024].map((ticks) => Math.exp(-1 / ticks));
    let drifts = memories.map(normal);
    const tick = () => {
      drifts = drifts.map((drift, at) => drift * memories[at] + normal() * Math.sqrt(1 - memories[at] ** 2));
      return Math.exp(noise * meanOf(drifts) * Math.sqrt(drifts.length));
    };
    return (speed, seconds) => {
      const ratesPerSecond = Array.from({ length: 5 + 5 * seconds }, () => 1000 * speed * tick()).slice(5);
      return { ...template, ratesPerSecond, all: { ...template.all, opsPerSecond: meanOf(ratesPerSecond) } };
    };
  }

  /** Rounds as `--against` chooses them. */
  function against(noise: number, speeds: readonly number[]): Verdict {
    const measure = machineOf(noise);
    const sides: SavedResult[][] = [[], []];
    for (let round = 1;; round++) {
      for (const side of inTurn([0, 1], round)) sides[side].push(measure(speeds[side], 3));
      const { verdict } = compare(sides, sets, true)!;
      if (round >= 3 && (isSettled(verdict) || round === 22)) return verdict;
    }
  }

  function saved(noise: number, speeds: readonly number[]): Verdict {
    const measure = machineOf(noise);
    return compare(speeds.map((speed) => [measure(speed, 10)]), sets, false)!.verdict;
  }

  /**
   * @returns In how many of 20 runs the verdict has a property. Two processes of one program differ by 1 %.
   */
  function of20(way: typeof saved, noise: number, speed: number, has: (verdict: Verdict) => boolean): number {
    const verdicts = Array.from({ length: 400 }, () => way(noise, [1, speed * Math.exp(0.01 * normal())]));
    return verdicts.filter(has).length / 20;
  }

  test.each([0, 0.03, 0.1, 0.25])(
    "calls equal servers different in at most 1 of 20 runs, with noise %d",
    (noise) => {
      for (const way of [against, saved]) {
        expect(of20(way, noise, 1, ({ isDifferent }) => isDifferent))
          .toBeLessThanOrEqual(1);
      }
    },
  );

  test.each(
    [["in turns", 0.03, against], ["in turns", 0.1, against], ["in turns", 0.25, against], [
      "in saved runs",
      0.05,
      saved,
    ]] as const,
  )("finds a server that is a fifth slower in 19 of 20 runs %s, with noise %d", (_name, noise, way) => {
    expect(of20(way, noise, 0.8, ({ isDifferent, slower }) => isDifferent && slower > 0.1))
      .toBeGreaterThanOrEqual(19);
    expect(of20(way, noise, 0.8, (verdict) => isSlowerBy(verdict, 0.1) === false)).toBeLessThanOrEqual(0.2);
  });
});

describe("saved runs", () => {
  const directory = mkdtempSync(join(tmpdir(), "zoon-compare-"));
  afterAll(() => rmSync(directory, { recursive: true }));
  const released = join(import.meta.dir, "saved_by_41516712.json");
  const today = reportOf(outcomeOf({ gets: 100, sets: 10 }));
  let files = 0;
  const fileOf = (content: string | Uint8Array | object) => {
    const file = join(directory, `${++files}.json`);
    writeFileSync(
      file,
      typeof content === "string" || content instanceof Uint8Array ? content : JSON.stringify(content),
    );
    return file;
  };

  test("of an earlier release are read, also pretty-printed, after --ticks and from PowerShell", () => {
    const text = JSON.stringify(JSON.parse(readFileSync(released, "utf8")));
    const forms = [
      `{"event":"tick"}\n${text}`,
      Buffer.from(`\ufeff${text}\r\n`, "utf16le"),
    ];
    for (const file of [released, ...forms.map(fileOf)]) {
      expect(readSavedRun(file).results[0].all.count).toBe(81_712);
    }
    expect(differencesOf(readSavedRun(released), readSavedRun(fileOf(today)))).toEqual([]);
  });

  test("of an earlier zoon bench check are read, too", () => {
    const profile = { connections: 50, keys: 1000, valueBytes: 256, rate: 1100, rateMin: 0.9 };
    const check = readSavedRun(
      fileOf({ cluster: "a:1", profile, result: readSavedRun(released).results[0] }),
    );
    expect(differencesOf(check, readSavedRun(released))).toEqual([
      "--value-size 256 and 100",
      "--in-flight 1000 and 1",
      "--rate 1100 and none",
    ]);
  });

  test("that were stopped are not complete, also if an earlier release did not say so", () => {
    const whole = JSON.parse(readFileSync(released, "utf8"));
    const cut = fileOf({ ...whole, parameters: { ...whole.parameters, durationMs: 60_000 } });
    expect([released, cut].map((file) => readSavedRun(file).stopped)).toEqual([false, true]);
    const runs = [released, cut].map((name) => ({ name, run: readSavedRun(name) }));
    const { answer, decision } = presentComparison(runs, null, { tookTurns: false, slowerMax: undefined });
    expect(answer[0].text).toMatch(/^FAIL {2}The run of B .* was stopped after \S+ s of 60 s$/);
    expect(decision).toBe("fail");
  });

  test("are refused with the reason if they are something else", () => {
    const { clusters } = today;
    for (
      const [content, reason] of [
        ["operation  ops/s", "it is not JSON"],
        [{ ...today, results: [{}] }, "results.0.measuredMs is missing or wrong"],
        [{ ...today, clusters: [...clusters, ...clusters] }, "it is a comparison itself"],
        [{ ...today, series: { flag: "keys" } }, "it has several loads, by --keys"],
      ] as const
    ) expect(() => readSavedRun(fileOf(content))).toThrow(reason);
  });

  test("of different loads are refused by the names of the flags", async () => {
    const parameters = {
      ...today.parameters,
      mix: { get: 20, set: 2 },
      connections: 10,
      rate: 5,
      durationMs: 7,
      seed: 9,
    };
    const { err, exitCode } = await run([defineBenchCommand()], [
      "bench",
      "compare",
      released,
      fileOf({ ...today, parameters }),
    ]);
    expect(err).toContain("ran different loads: --connections 50 and 10; --rate none and 5. Measure both");
    expect(exitCode).toBe(2);
  });
});
