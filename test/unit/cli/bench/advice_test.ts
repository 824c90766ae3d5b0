/** What a report advises on rounds and warm-ups, and what happens if one follows that advice. */
import { describe, expect, spyOn, test } from "bun:test";
import { readFileSync } from "node:fs";
import { sumOf } from "../../../../cli/bench/statistics.ts";
import * as target from "../../../../cli/bench/target.ts";
import { pickCases, slowTest } from "../../../kit/quick_run.ts";
import { makeTempPath } from "../../../kit/temporary.ts";
import { type Model, runModelled, serverA, serverB } from "./_modelled_run.ts";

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
