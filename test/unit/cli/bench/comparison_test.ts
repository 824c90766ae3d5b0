import { describe, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { defineBenchCommand } from "../../../../cli/bench/command.ts";
import {
  compare as compareSides,
  isSlowerBy,
  type Method,
  type Side,
} from "../../../../cli/bench/comparison.ts";
import { findStudentT } from "../../../../cli/bench/estimates.ts";
import { namePair } from "../../../../cli/bench/report/variant_names.ts";
import { present } from "../../../../cli/bench/report/present.ts";
import { buildParameters, buildResult } from "../../../../cli/bench/result.ts";
import {
  averageRounds,
  findDifferences,
  readSavedRun,
  type SavedResult,
} from "../../../../cli/bench/saved_run.ts";
import { computeSpread } from "../../../../cli/bench/statistics.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { run } from "../_run.ts";
import { load, outcomeOf, plainRunOf } from "./_outcome.ts";

type Load = Pick<Side["parameters"], "mix" | "rate">;
const sets: Load = { mix: { set: 1 }, rate: null };
const roundOf = (...given: Parameters<typeof outcomeOf>) => buildResult(outcomeOf(...given), []);
const ensembles = [{ hosts: "a:1", servers: [{ server: "a:1" }] }];
const parameters = buildParameters(load);
const sidesOf = (rounds: SavedResult[][], load = sets) =>
  rounds.map((results, at): Side => (
    {
      name: "ABC"[at],
      label: "ABC"[at],
      parameters: { ...parameters, ...load },
      ensembles,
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
    ensembles: [{ hosts: "a:1", servers: [{ server: "a:1", version }] }],
  });
  const beside = (other: ReturnType<typeof runOf>) =>
    namePair([runOf(0), other], ["a.json", "b.json"]).map(({ name }) => name).join(" ");
  expect(beside(runOf(10))).toBe("A (a.json) B (fsyncs 10 ms slower)");
  expect(beside(runOf(0, ["forceSync=no"]))).toBe("A (default forceSync) B (forceSync=no)");
  expect(beside(runOf(0, [], "3.8.0"))).toBe("A (Zoon 0.2.0) B (Apache ZooKeeper 3.8.0)");
  expect(beside(runOf(0))).toBe("A (a.json) B (b.json)");
  expect(namePair([runOf(0), runOf(10)], ["a", "b"]).map(({ jsonName }) => jsonName))
    .toEqual(["A (--fsync-delay 0)", "B (--fsync-delay 10ms)"]);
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
    expect(computeSpread([4, 1, 2, 9])).toEqual({ median: 3, min: 1, max: 9 });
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
      cpu: { cores: 2, generator: 0, servers: 1, saturated: true, others, othersWereLimit: others >= 1 },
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

  describe("of saved closed loops on a busy machine", () => {
    const runOf = (rate: number, getMs: number, setMs: number) => {
      const round = roundOf({ gets: rate, sets: rate / 10, ms: getMs, setMs });
      const operations = round.operations.map((each) => ({
        ...each,
        mediansMs: new Array(5).fill(each.p50Ms),
      }));
      return [{ ...round, operations, ratesPerSecond: [1, 0.4, 1.6, 0.5, 1].map((part) => part * rate) }];
    };
    const judge = (b: SavedResult[]) => {
      const steadyA = runOf(100, 1, 10).map((run) => ({ ...run, ratesPerSecond: new Array(5).fill(100) }));
      const { verdict } = compare([steadyA, b], { mix: { get: 10, set: 1 }, rate: null }, false)!;
      return [verdict.figure, verdict.operation, isSlowerBy(verdict, 0.1)];
    };

    test.each([60, 120])("finds slow sets where a rate of %d against 100 is too noisy", (rate) => {
      expect(judge(runOf(rate, 0.5, 44))).toEqual(["p50Ms", "set", true]);
    });

    test("finds slow gets, unless faster sets explain them", () => {
      expect(judge(runOf(90, 3, 10))).toEqual(["p50Ms", "get", true]);
      expect(judge(runOf(90, 3, 4))).toEqual(["p50Ms", "set", null]);
    });

    test("does not blame B for slower sets that come with a certainly higher rate", () => {
      expect(judge(runOf(1000, 0.05, 20))).toEqual(["opsPerSecond", "all", false]);
    });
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
    [[89, 89, 89], "longer runs cannot resolve such a small difference: choose another limit."],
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

  test("has the same figures in the table and in the sentence", () => {
    const { tables: [table], details } = judged(roundsOf(100, 90, 111), roundsOf(400, 400, 400));
    expect(table.rows[0]).toEqual(["ops/s", "100", "400"].map((text) => ({ text, style: "bold" })));
    expect(details.flat().at(-1)!.text).toStartWith("B does 4.0 times");
  });

  test("says next to the answer that a side kept getting faster", () => {
    const { details } = judged(base, roundsOf(10, 20, 30));
    expect(details[0][0].text).toStartWith("B kept getting faster during the run");
  });

  test("advises to wait for warm servers only if they outlive the run", () => {
    const rounds = [roundsOf(100, 100, 100, 100, 100), roundsOf(10, 20, 30, 40, 50)];
    const load = { ...sets, ensemble: { servers: 3, set: [] } };
    const temporary = JSON.stringify(
      present(sidesOf(rounds, load), { ...methodOf(load, true), slowerMax: 0.1 }),
    );
    expect(temporary).toContain("Measure again with a longer --warmup.");
    expect(temporary).not.toContain("servers are warm");
    expect(JSON.stringify(judged(rounds[0], rounds[1]))).toContain("servers are warm");
  });

  test("gives no verdict while a side gains on the other, whichever it is", () => {
    const [warm, cold] = [roundsOf(100, 100, 100, 100, 100), roundsOf(60, 62, 64, 65, 67)];
    for (
      const [a, b, gaining] of [
        [warm, cold, "B kept gaining on A"],
        [cold, warm, "A kept gaining on B"],
      ] as const
    ) {
      const { decision, details } = judged(a, b);
      expect(decision).toBe("cannot tell");
      expect(details.flat().at(-1)!.text).toStartWith(`No verdict: ${gaining}`);
    }
  });

  test("keeps its verdict if a trend takes the sides further apart", () => {
    const { decision, details } = judged(roundsOf(100, 100, 100, 100, 100), roundsOf(67, 65, 64, 62, 60));
    expect([decision, details[0][0].text]).toEqual(["fail", expect.stringContaining("had a trend")]);
  });
});

describe("saved runs", () => {
  const directory = makeTempDir();
  const released = join(import.meta.dir, "saved_by_41516712.json");
  const today = plainRunOf(outcomeOf({ gets: 100, sets: 10 })).json;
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
      label: "AB"[at],
      total: run.results[0],
    }));
    const { answer, decision } = present(sides, methodOf(sets, false));
    expect(answer[0].text).toMatch(
      /^FAIL {2}The run is not complete with B: it was stopped after \S+ s of 60 s$/,
    );
    expect(decision).toBe("fail");
  });

  test("of an earlier release get the kinds of their remarks", () => {
    const whole = JSON.parse(readFileSync(released, "utf8"));
    const kinds = {
      "The run is not complete: no request succeeded.": "incomplete",
      "2 connections were lost.": "lost connections",
      "This machine was saturated, and other work took 1.0 of its 2 cores.": "saturated",
      "Only 3 of 50 connections got the lock, so the waits are too low.": "low waits",
      "1 session expired.": "other",
    };
    const file = fileOf({ ...whole, results: [{ ...whole.results[0], remarks: Object.keys(kinds) }] });
    expect<unknown>(readSavedRun(file).results[0].remarkKinds).toEqual(Object.values(kinds));
  });

  test("are refused with the reason if they are something else", () => {
    const { clusters } = today;
    for (
      const [content, reason] of [
        ["operation  ops/s", "it is not JSON"],
        [{ ...today, results: [{}] }, "results.0.measuredMs is missing or wrong"],
        [{ ...today, clusters: [...clusters, ...clusters] }, "it is already a comparison"],
        [{ ...today, series: { flag: "keys" } }, "it has several loads, which differ in keys"],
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
    const { err, exitCode } = await run(
      [defineBenchCommand()],
      ["bench", "compare", released, fileOf({ ...today, parameters })],
    );
    expect(err).toContain("ran different loads: --connections 50 and 10; --rate none and 5. Measure both");
    expect(exitCode).toBe(2);
  });
});
