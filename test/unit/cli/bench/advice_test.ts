/** What a report advises on rounds and warm-ups, and what happens if one follows that advice. */
import { afterAll, beforeAll, describe, expect, spyOn, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import * as machine from "../../../../cli/bench/machine.ts";
import { readQuestion } from "../../../../cli/bench/question.ts";
import { warnIfInMemory } from "../../../../cli/bench/report/presentation.ts";
import { sumOf } from "../../../../cli/bench/statistics.ts";
import * as target from "../../../../cli/bench/target.ts";
import { pickCases, slowTest } from "../../../kit/runner/quick_run.ts";
import { makeTempPath } from "../../../kit/processes/temporary.ts";
import { type Model, runInVirtualTime, runModelled, serverA, serverB } from "./_modelled_run.ts";
import { outcomeOf, roundOf, runOf } from "./_outcome.ts";

const zoon = "3.9.7-zoon-0.8.0";
const tooShort = /too short for Zoon to batch.* Measure with (--.*)\.$/m;
const tooNoisy = /Measure longer, with (--.*?)\./;

/** Three rounds in seven are four times as fast as the others. */
const noisy: Model = (_, round) => ({ capacity: round % 7 < 3 ? 200 : 50 });

/** Each write takes two fsyncs, unless the model says otherwise. */
async function run(
  words: string,
  { fsyncMs = 100, version = zoon, model = undefined as Model | undefined } = {},
) {
  using _fsyncs = spyOn(target, "watchFsyncs").mockResolvedValue(() => Promise.resolve(fsyncMs));
  return await runModelled(
    `-s ${serverA} ${words}`,
    (plan, round) => ({ capacity: 250, latencyMs: () => 2 * fsyncMs, ...model?.(plan, round) }),
    version,
  );
}

describe("rounds that are too short for Zoon to batch the writes of a closed loop", () => {
  test.each(pickCases([
    ["--mix set --keys 10,20", "--rounds 10 --duration 1s --warmup 3s"],
    ["--keys 10,20", "--rounds 10 --duration 1s --warmup 3s"],
    ["--mix set --keys 10,20 --warmup 5s", "--rounds 10 --duration 1s --warmup 3s"],
    ["--mix create --keys 10,20 --rounds 2 --duration 2s", "--rounds 2 --duration 2s --warmup 3s"],
    [`--mix set --against ${serverB}`, "--warmup 3s"],
    ["--mix set --duration 1s", "--warmup 3s"],
  ]))("%s gets the advice %s, which ends the warning", async (words, advice) => {
    expect(tooShort.exec((await run(words)).out)?.[1]).toBe(advice);
    const { out, plans } = await run(`${words} ${advice}`);
    expect(out).not.toMatch(tooShort);
    // The server needs a first write and 12 more, of two fsyncs each.
    expect(Math.min(...plans.map(({ warmUpMs }) => warmUpMs))).toBeGreaterThanOrEqual(13 * 200);
  });

  test("each form of the report says so", async () => {
    const [words, page] = ["--mix set --keys 10,20 --duration 2s", makeTempPath()];
    const texts = [
      (await run(`${words} --markdown --html ${page}`)).out,
      readFileSync(page, "utf8"),
      (await run(`${words} --csv`)).err,
      JSON.parse((await run(`${words} --json`)).out).answer.join(),
    ];
    for (const text of texts) expect(text).toMatch(/rounds were too short for Zoon to batch.*--warmup 3s/);
  });

  test.each(pickCases<[string, string, Parameters<typeof run>[1]]>([
    ["a plain run", "--mix set", {}],
    ["a long warm-up", "--mix set --keys 10,20 --warmup 30s", {}],
    ["a faster disk", "--mix set --keys 10,20", { fsyncMs: 10 }],
    ["Apache", "--mix set --keys 10,20", { version: "3.9.7" }],
    ["an open loop", "--mix set --keys 10,20 --rate 100", {}],
    ["reads", "--mix get --keys 10,20", {}],
    ["a lock", "--mix lock --connections 2,3", {}],
    ["a lone writer", "--mix set --keys 10,20 --connections 1", {}],
    ["more writes than fit into a batch", "--mix set --keys 10,20 --in-flight 32", {}],
    ["writes that the disk does not limit", "--mix set --keys 10,20", {
      model: () => ({ latencyMs: () => 900 }),
    }],
  ]))("there is no warning for %s", async (_, words, servers) => {
    expect(await run(words, servers)).toMatchObject({
      code: 0,
      out: expect.not.stringContaining("too short"),
    });
  });
});

describe("the advice against noise", () => {
  slowTest.each([
    ["--keys 1,2,3", "--rounds 30 --duration 1s", 3],
    ["--keys 1,2,3 --warmup 30s", "--duration 30s", 4],
    ["--keys 1,2,3 --warmup 30s --fail-if-slower 10%", "--duration 30s", 4],
    [`--against ${serverB} --warmup 30s`, "--rounds 10 --warmup 3s", 4],
  ])("for %s is %s, which takes %d minutes", async (words, advice, minutes) => {
    const servers = { fsyncMs: 1, model: noisy };
    expect(tooNoisy.exec((await run(words, servers)).out)?.[1]).toBe(advice);
    const { plans } = await run(`${words} ${advice}`, servers);
    expect(Math.round(sumOf(plans.map(({ warmUpMs, durationMs }) => warmUpMs + durationMs)) / 60_000)).toBe(
      minutes,
    );
  });

  test("does not name --rounds if the run had no such flag", async () => {
    const { out } = await run("--keys 1,2 --warmup 30s --duration 2s", { fsyncMs: 1, model: noisy });
    expect(out).toMatch(/Measure longer, with --duration \d+s\.$/m);
  });

  test("is to leave out --rounds if that repeats a long warm-up", async () => {
    const { out } = await run("--keys 1,2 --warmup 30s --rounds 5 --duration 1s", {
      fsyncMs: 1,
      model: noisy,
    });
    expect(out).toContain("Measure longer, with --duration 15s. Leave out --rounds,");
  });

  test.each([
    ["--keys 1,2 --rounds 10 --duration 1s --warmup 3s", "--rounds 30 --duration 1s"],
    [`--against ${serverB} --duration 1s --warmup 30s`, "--rounds 10 --warmup 3s"],
  ])("keeps the warm-up that Zoon needs to batch the writes: %s", async (words, advice) => {
    const { out } = await run(`--mix set ${words}`, { model: noisy });
    expect(tooNoisy.exec(out)?.[1]).toBe(advice);
  });
});

describe("advice names only flags that the same run accepts", () => {
  const busyGenerator: Model = () => ({ end: { cpuShare: 0.95 } });
  let cores: Disposable;
  beforeAll(() => {
    const large = { ...machine.describeThisMachine(), cores: 128, usableCores: 128, quotaCores: undefined };
    cores = spyOn(machine, "describeThisMachine").mockReturnValue(large);
  });
  afterAll(() => cores[Symbol.dispose]());
  const listFlags = (text: string): string[] => text.match(/--[a-z-]+/g) ?? [];

  test.each([
    ["", ["--workers"]],
    ["--mix lock", []],
    ["--mix herd-lock", []],
    ["--connections 1", []],
    ["--connections 100 --workers 64", []],
  ])("if the generator limits the run with '%s'", async (words, flags) => {
    const { out } = await run(`--duration 1s ${words}`.trim(), { fsyncMs: 1, model: busyGenerator });
    expect(listFlags(/load generator limited the run.*/.exec(out)![0])).toEqual(flags);
  });

  test.each([
    ["check --load l", []],
    ["--rate 55k --in-flight 1000", ["--in-flight", "--workers"]],
    ["--rate 55k --in-flight 10k", ["--workers"]],
  ])("if %s misses its rate", async (words, flags) => {
    const model: Model = () => ({ unsent: 10, end: { cpuShare: 0.95 } });
    const { out } = await runModelled(`${words} -s ${serverA} --duration 1s`, model);
    expect(out).toContain("Each connection was limited to");
    expect(listFlags(out)).toEqual(flags);
  });

  test("if check starts its own servers", () => {
    const question = readQuestion({ servers: [3] });
    const outcome = outcomeOf({ sets: 10, ms: 40 });
    const { report, presentation } = runOf(
      {
        ...question,
        variants: [{ ...question.variants[0], load: { ...question.variants[0].load, preset: "check" } }],
      },
      [[roundOf(outcome, { fsyncMs: 20 })]],
    );
    expect(presentation.bottleneck).toStartWith("The disk limited the sets");
    expect(listFlags(presentation.bottleneck)).toEqual([]);
    const ensembles = [{ ...report.ensembles[0], temporary: { directory: "/tmp", isInMemory: true } }];
    expect(warnIfInMemory({ ...report, ensembles, parameters: { ...report.parameters, preset: "check" } }))
      .toEqual([expect.stringContaining("on a disk in TMPDIR")]);
  });

  /** An earlier release marked a check by its `profile` alone. */
  function toEarlierForm(json: string): string {
    const { parameters: { preset, ...parameters }, ...report } = JSON.parse(json);
    return JSON.stringify({ ...report, parameters, ...preset && { profile: {} } });
  }

  test.each([["check", []], ["--rate 1k", ["--workers", "--against"]]])(
    "if two saved runs of %s are compared, also from an earlier release",
    async (words, flags) => {
      let requests = 0;
      const model: Model = () => ({ latencyMs: () => 1 + requests++ % 700 / 100, end: { cpuShare: 0.95 } });
      const { out } = await runModelled(`${words} -s ${serverA} --duration 2s --json`, model);
      const file = makeTempPath();
      writeFileSync(file, toEarlierForm(out));
      const compared = await runInVirtualTime(`compare ${file} ${file} --fail-if-slower 1%`);
      expect(listFlags(compared.out).sort()).toEqual(["--duration", ...flags].sort());
    },
  );
});
