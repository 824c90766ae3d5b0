import { afterAll, describe, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { defineBenchCommand } from "../../../../cli/bench/command.ts";
import {
  chooseNextStep,
  compare as compareSides,
  isSlowerBy,
  type Method,
  type Side,
  type Verdict,
} from "../../../../cli/bench/comparison.ts";
import { nameListValues, namePair } from "../../../../cli/bench/report/names.ts";
import { present } from "../../../../cli/bench/report/present.ts";
import { buildParameters, buildResult } from "../../../../cli/bench/result.ts";
import {
  averageRounds,
  findDifferences,
  readSavedRun,
  type SavedResult,
} from "../../../../cli/bench/saved_run.ts";
import { findStudentT, inTurn, meanOf, spreadOf } from "../../../../cli/bench/statistics.ts";
import { seededRandom } from "../../../../src/base/random.ts";
import { run } from "../_run.ts";
import { load, outcomeOf, plainRunOf } from "./_outcome.ts";

type Load = Pick<Side["parameters"], "mix" | "rate">;
const sets: Load = { mix: { set: 1 }, rate: null };
const roundOf = (...given: Parameters<typeof outcomeOf>) => buildResult(outcomeOf(...given), []);
const clusters = [{ hosts: "a:1", servers: [{ server: "a:1" }] }];
const parameters = buildParameters(load);
const sidesOf = (rounds: SavedResult[][], load = sets) =>
  rounds.map((results, at): Side => (
    {
      name: "ABC"[at],
      parameters: { ...parameters, ...load },
      clusters,
      results,
      total: averageRounds(results),
    }
  ));
const methodOf = ({ rate }: Load, tookTurns: boolean): Method => (
  { figure: rate === null ? "opsPerSecond" : "p50Ms", source: tookTurns ? "against" : "files" }
);
const compare = (rounds: SavedResult[][], load: Load, tookTurns: boolean) =>
  compareSides(sidesOf(rounds, load), methodOf(load, tookTurns))[0];
const roundsOf = (...rates: number[]) => rates.map((sets) => roundOf({ sets }));

test("Student's t agrees with the tables", () => {
  const found = [[0.02, 1], [0.02, 2], [0.02, 5], [0.05, 30], [0.001, 9]].map(([p, freedom]) =>
    findStudentT(p, freedom)
  );
  expect(found.map((t) => t.toFixed(2))).toEqual(["31.82", "6.96", "3.36", "2.04", "4.78"]);
});

test("names show what differs", () => {
  const runOf = (fsyncDelayMs: number, set: string[] = [], version = "3.9.5-zoon-0.2.0") => ({
    parameters: { ...parameters, ensemble: { servers: 3, fsyncDelayMs, set } },
    clusters: [{ hosts: "a:1", servers: [{ server: "a:1", version }] }],
  });
  const beside = (other: ReturnType<typeof runOf>) =>
    namePair([runOf(0), other], ["a.json", "b.json"]).join(" ");
  expect(beside(runOf(10))).toBe("A (--fsync-delay 0) B (--fsync-delay 10ms)");
  expect(beside(runOf(0, ["forceSync=no"]))).toBe("A (default forceSync) B (forceSync=no)");
  expect(beside(runOf(0, [], "3.8.0"))).toBe("A (Zoon 0.2.0) B (Apache ZooKeeper 3.8.0)");
  expect(beside(runOf(0))).toBe("A (a.json) B (b.json)");
  expect(nameListValues("servers", [runOf(0).parameters, runOf(0).parameters])).toEqual([
    "3 servers (#1)",
    "3 servers (#2)",
  ]);
});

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
      "B does 4.8 times (4.5 to 5.2) as many sets as A.",
    );
    expect(sentence(8, 8, 8)).toBe(
      "A does 13 times (12 to 13) as many sets as B.",
    );
    expect(sentence(99, 100, 101)).toBe(
      "The bench cannot tell B from A: between 1.07 times slower and 1.07 times faster.",
    );
  });

  test("names no winner in a list of one round", () => {
    const [found] = compareSides(sidesOf([roundsOf(100), roundsOf(900)]), {
      figure: "opsPerSecond",
      source: "list",
    });
    expect(found!.verdict).toMatchObject({ isDifferent: false, text: "One round cannot tell B from A." });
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
      "B is 1.50 times (1.46 to 1.55) slower than A, by the median latency of sets.",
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
  function judged(
    a: SavedResult[],
    b: SavedResult[],
    { rate = null as number | null, tookTurns = true } = {},
  ) {
    const load = { ...sets, rate };
    return present(sidesOf([a, b], load), { ...methodOf(load, tookTurns), slowerMax: 0.1 });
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
      "FAIL  2 requests to B failed: NOAUTH 2",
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

  test("has one ratio in the table and in the sentence", () => {
    const { tables: [table], details } = judged(roundsOf(100, 90, 111), roundsOf(400, 400, 400));
    expect(table.rows[0]).toEqual(["set", "ops/s", "100", "400", "4.0"]);
    expect(details.flat().at(-1)!.text).toStartWith("B does 4.0 times");
  });

  test("says next to the answer that a side still got faster", () => {
    const { details } = judged(base, roundsOf(10, 20, 30));
    expect(details[0][0].text).toStartWith("B still got faster during the run");
  });
});

describe("the verdict on a simulated machine", () => {
  const random = seededRandom(1);
  const uniform = () => (random.uint32() + 0.5) / 2 ** 32;
  const normals = Array.from(
    { length: 2 ** 16 },
    () => Math.sqrt(-2 * Math.log(uniform())) * Math.cos(2 * Math.PI * uniform()),
  );
  const normal = () => normals[random.uint32() >>> 16];
  const [template] = roundsOf(1);
  const resultAt = (ratesPerSecond: number[]) => (
    { ...template, ratesPerSecond, all: { ...template.all, opsPerSecond: meanOf(ratesPerSecond) } }
  );
  const sideAt = (results: SavedResult[]): Side => {
    const total = resultAt(results.flatMap(({ ratesPerSecond }) => ratesPerSecond));
    return { name: "", parameters: { ...parameters, ...sets }, clusters, results, total };
  };

  /** Runs a server of some speed for some ticks of 0.2 s, after some ticks of warm-up. */
  type Machine = (speed: number, ticks: number, warmUpTicks: number) => SavedResult;

  /**
   * A machine whose speed drifts at each scale of time from 0.2 s to 3 minutes, by `noise` in all.
   *
   * @param hogTicks Other work halves its speed and leaves again, each for this time on average.
   */
  function machineOf(noise: number, hogTicks = Infinity): Machine {
    const memories = [1, 4, 16, 64, 256, 1024].map((ticks) => Math.exp(-1 / ticks));
    const drifts = memories.map(normal);
    let hasHog = false;
    const tick = () => {
      for (const [at, kept] of memories.entries()) {
        drifts[at] = drifts[at] * kept + normal() * Math.sqrt(1 - kept * kept);
      }
      if (uniform() < 1 / hogTicks) hasHog = !hasHog;
      return Math.exp(noise * meanOf(drifts) * Math.sqrt(drifts.length)) * (hasHog ? 0.5 : 1);
    };
    return (speed, ticks, warmUpTicks) =>
      resultAt(Array.from({ length: warmUpTicks + ticks }, () => 1000 * speed * tick()).slice(warmUpTicks));
  }

  /** Rounds as `--against` chooses them. Three minutes hold 22. */
  function against(measure: Machine, speeds: readonly number[]): Verdict[] {
    const method = methodOf(sets, true);
    const rounds: SavedResult[][] = [[], []];
    for (let round = 1;; round++) {
      for (const side of inTurn([0, 1], round)) rounds[side].push(measure(speeds[side], 15, 5));
      const sides = rounds.map(sideAt);
      const next = round === 22 ? "end" : chooseNextStep(sides, method, 3);
      if (next === "end") return compareSides(sides, method).map((found) => found!.verdict);
      if (next === "warm up") rounds.forEach((results) => results.shift());
    }
  }

  /** A list with the default duration, or with the rounds of a shorter one. */
  function list(measure: Machine, speeds: readonly number[], count = 10, ticks = 5): Verdict[] {
    const rounds = speeds.map((): SavedResult[] => []);
    for (let round = 1; round <= count; round++) {
      for (const at of inTurn([...speeds.keys()], round)) {
        rounds[at].push(measure(speeds[at], ticks, round === 1 ? 5 : 1));
      }
    }
    return compareSides(rounds.map(sideAt), { figure: "opsPerSecond", source: "list" }).map((found) =>
      found!.verdict
    );
  }

  function saved(measure: Machine, speeds: readonly number[]): Verdict[] {
    return [compare(speeds.map((speed) => [measure(speed, 50, 5)]), sets, false)!.verdict];
  }

  /**
   * @returns In how many of 20 runs any verdict has a property. Two processes of one program differ by 1 %.
   */
  function of20(
    way: typeof saved,
    machine: Parameters<typeof machineOf>,
    speeds: readonly number[],
    has: (verdict: Verdict) => boolean = ({ isDifferent }) => isDifferent,
  ): number {
    const runOnce = () =>
      way(machineOf(...machine), [1, ...speeds.map((speed) => speed * Math.exp(0.01 * normal()))]);
    return Array.from({ length: 400 }, runOnce).filter((verdicts) => verdicts.some(has)).length / 20;
  }

  test.each([0, 0.03, 0.1, 0.25])(
    "calls equal servers different in at most 1 of 20 runs, with noise %d",
    (noise) => {
      for (const way of [against, saved, list]) expect(of20(way, [noise], [1])).toBeLessThanOrEqual(1);
    },
  );

  const short: typeof saved = (measure, speeds) => list(measure, speeds, 3, 2);

  test.each([[2, against], [2, list], [3, short], [5, list], [12, short]])(
    "also %d equal variants, while other work comes and goes (%#)",
    (variants, way) => {
      for (const machine of [[0.03, 15], [0.1, 50]] as [number, number][]) {
        expect(of20(way, machine, new Array(variants - 1).fill(1))).toBeLessThanOrEqual(1);
      }
    },
  );

  test.each(
    [
      ["in turns", 0.03, against],
      ["in turns", 0.1, against],
      ["in turns", 0.25, against],
      ["in a list", 0.1, list],
      ["in saved runs", 0.05, saved],
    ] as const,
  )("finds a server that is a fifth slower in 19 of 20 runs %s, with noise %d", (_name, noise, way) => {
    expect(of20(way, [noise], [0.8], ({ isDifferent, slower }) => isDifferent && slower > 0.1))
      .toBeGreaterThanOrEqual(19);
    expect(of20(way, [noise], [0.8], (verdict) => isSlowerBy(verdict, 0.1) === false)).toBeLessThanOrEqual(
      0.2,
    );
  });

  test("warms up a server that starts cold, and then finds it as fast as the other", () => {
    const measure = machineOf(0.01);
    let rounds = 0;
    // The speed 0 marks the cold side, which is warm from its seventh round on.
    const warming: Machine = (speed, ...ticks) =>
      measure(speed || Math.min(1, 0.08 * 1.55 ** rounds++), ...ticks);
    const [{ ratio, isDifferent }] = against(warming, [1, 0]);
    expect([Math.round(10 * ratio), isDifferent]).toEqual([10, false]);
  });
});

describe("saved runs", () => {
  const directory = mkdtempSync(join(tmpdir(), "zoon-compare-"));
  afterAll(() => rmSync(directory, { recursive: true }));
  const released = join(import.meta.dir, "saved_by_41516712.json");
  const today = plainRunOf(outcomeOf({ gets: 100, sets: 10 })).report;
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
    expect(findDifferences(readSavedRun(released), readSavedRun(fileOf(today)))).toEqual([]);
  });

  test("of an earlier zoon bench check are read, too", () => {
    const profile = { connections: 50, keys: 1000, valueBytes: 256, rate: 1100, rateMin: 0.9 };
    const check = readSavedRun(
      fileOf({ cluster: "a:1", profile, result: readSavedRun(released).results[0] }),
    );
    expect(findDifferences(check, readSavedRun(released))).toEqual([
      "--value-size 256 and 100",
      "--in-flight 1000 and 1",
      "--rate 1100 and none",
    ]);
  });

  test("that were stopped are not complete, also if an earlier release did not say so", () => {
    const whole = JSON.parse(readFileSync(released, "utf8"));
    const cut = fileOf({ ...whole, parameters: { ...whole.parameters, durationMs: 60_000 } });
    expect([released, cut].map((file) => readSavedRun(file).stopped)).toEqual([false, true]);
    const sides = [released, cut].map(readSavedRun).map((run, at) => ({
      ...run,
      name: "AB"[at],
      total: run.results[0],
    }));
    const { answer, decision } = present(sides, methodOf(sets, false));
    expect(answer[0].text).toMatch(
      /^FAIL {2}The run is not complete with B: it was stopped after \S+ s of 60 s$/,
    );
    expect(decision).toBe("fail");
  });

  test("are refused with the reason if they are something else", () => {
    const { clusters } = today;
    for (
      const [content, reason] of [
        ["operation  ops/s", "it is not JSON"],
        [{ ...today, results: [{}] }, "results.0.measuredMs is missing or wrong"],
        [{ ...today, clusters: [...clusters, ...clusters] }, "it is a comparison itself"],
        [{ ...today, series: { flag: "keys" } }, "it has several loads, by keys"],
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
