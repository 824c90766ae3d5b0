/** Calibrates `--watches` in virtual time: the caches, their refreshes, and the check at the end. */
import { describe, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { findFirstCachedKey } from "../../../../cli/bench/load/layout.ts";
import { unknownVersion } from "../../../../cli/bench/load/cache_log.ts";
import type { BenchPlan } from "../../../../cli/bench/load/plan.ts";
import { readQuestion } from "../../../../cli/bench/question.ts";
import { RefreshTimes } from "../../../../cli/bench/refresh_times.ts";
import { formatCsv, formatMarkdown, formatText } from "../../../../cli/bench/report/formats.ts";
import { buildResult } from "../../../../cli/bench/result.ts";
import { OpCode } from "../../../../src/protocol/op_code.ts";
import { expectFailure } from "../../../kit/failure.ts";
import { makeTempPath } from "../../../kit/processes/temporary.ts";
import { runInVirtualTime, serverA, serverB } from "./_modelled_run.ts";
import { runOf } from "./_outcome.ts";
import { measureVirtualRound } from "./_virtual_round.ts";
import { runVirtually } from "./_virtual_run.ts";
import type { VirtualServer } from "./_virtual_servers.ts";

const serverC = "127.0.0.1:3";
const server = { serviceMs: 0, readMs: 2, writeMs: 8 };
/** Each key has 5 watchers, so there are 500 refreshes a second. Each takes a write and a read: 10 ms. */
const load = "--connections 10 --keys 1k --watches 500 --mix set --rate 100 --warmup 200ms --duration 1s";

async function measure(words: string, ...servers: VirtualServer[]) {
  const run = await runVirtually(words.trim(), servers.map((own) => ({ ...server, ...own })));
  return { ...run, result: run.report.results[0], refreshes: run.report.results[0].refreshes! };
}

/** A percentile may be 3 % too high. */
const near = (ms: number) => expect.closeTo(ms, -Math.log10(2 * 0.032 * ms));

describe("the caches", () => {
  test("hold connections × watches, and the keys have about equally many watchers", async () => {
    const { rounds } = await measure(
      "--connections 7 --keys 50 --watches 20 --rate 100 --duration 200ms",
      {},
    );
    expect(rounds[0].watchers.toSorted()).toEqual([...Array(10).fill(2), ...Array(40).fill(3)]);
  });

  test("of one key are spread over the servers", () => {
    const plan = { servers: Array(3), connections: 9, watches: 100, keyCount: 300 } as unknown as BenchPlan;
    expect([0, 3, 6, 1, 4, 7].map((connection) => findFirstCachedKey(plan, connection)))
      .toEqual([0, 100, 200, 0, 100, 200]);
  });

  test("get keys also if the mix needs none", async () => {
    const { znodes, refreshes, code } = await measure(
      "--mix sync --rate 100 --keys 7 --watches 0,7 --duration 400ms",
      {},
    );
    expect([...znodes.keys()].filter((path) => /\/k\/00000\/\d\d$/.test(path))).toHaveLength(7);
    expect([refreshes, code]).toEqual([undefined!, 0]);
  });
});

describe("a refresh", () => {
  test.each([["", 500], ["--workers 3", 500], ["--value-size 0", 500], ["--mix multi", 1000]])(
    "with %j has its true rate and time, and is no part of the load",
    async (words, perSecond) => {
      const { result, refreshes, code } = await measure(`${load} ${words}`, {});
      expect(refreshes).toMatchObject({
        perSecond: near(perSecond),
        p50Ms: near(10),
        p90Ms: near(10),
        stale: 0,
      });
      expect(result.all).toMatchObject({ opsPerSecond: near(100), maxMs: 8 });
      expect(code).toBe(0);
    },
  );

  test("takes no place of a request in a closed loop", async () => {
    const { result } = await measure("--connections 4 --keys 4 --watches 4 --mix set --duration 1s", {});
    expect(result.all.opsPerSecond).toEqual(near(4 * 1000 / 8));
  });

  test.each(["", "--keys 1 --watches 1 --rate 1k --in-flight 10"])(
    "with %j takes 20 ms more if events are 20 ms late",
    async (words) => {
      const { refreshes } = await measure(`${load} ${words}`, { eventMs: () => 20, writeMs: 2 });
      expect(refreshes).toMatchObject({ p50Ms: near(24), stale: 0 });
    },
  );

  test("of a set without a reply is timed from that set", () => {
    const times = new RefreshTimes();
    times.add([{
      sets: [7, unknownVersion, 100, 7, unknownVersion, 900],
      refreshes: [7, 5, 164, 8, 5, 170],
    }]);
    expect(times.finish()).toMatchObject({ done: 1, maxMs: 64 });
  });

  test.each([["refresh:max<11ms", 0], ["refresh:max<10ms", 1], ["max<9ms", 0]])(
    "is limited by its own goal alone: %s ends with %d",
    async (goal, code) => expect((await measure(`${load} --goal ${goal}`, {})).code).toBe(code),
  );

  test("is not demanded of the value 0 of a list", async () => {
    const { code, report } = await measure(`${load} --watches 0,500 --goal refresh:max<11ms`, {});
    expect(report.results.map(({ refreshes }) => refreshes?.p50Ms)).toEqual([undefined, near(10)]);
    expect(code).toBe(0);
  });

  test("is compared with --against", async () => {
    const { report } = await measure(`${load} --against ${serverB} --rounds 3`, {}, { eventMs: () => 20 });
    expect(report.verdict).toMatchObject({ operation: "refresh", ratio: near(3), isDifferent: true });
    expect(report.answer.at(-1)).toEndWith("by the median latency of refreshes.");
  });
});

describe("the check at the end", () => {
  const losing = { eventMs: (number: number) => number % 1000 === 500 ? Infinity : 0 };

  test.each(["", "--workers 2", "--goal max<1s"])(
    "with %j fails if one event in a thousand is lost",
    async (words) => {
      const { refreshes, report, code } = await measure(`${load} --duration 4s ${words}`, losing);
      expect([refreshes.stale, code, report.goal?.passed ?? false]).toEqual([2, 1, false]);
      expect(report.answer).toContain("FAIL  Watch events were lost: 2 cache entries were stale at the end");
    },
  );

  test("fails a search for a lost event in any step", async () => {
    const once = { eventMs: (number: number) => number === 5 ? Infinity : 0, serviceMs: 0.5 };
    const { code, report } = await measure(
      "--connections 2 --watches 100 --mix set --goal p50<20ms --duration 200ms --warmup 0",
      once,
    );
    expect([code, report.answer.at(-1)]).toEqual([1, expect.stringContaining("1 cache entry was stale")]);
  });

  test.each([[false, 0], [true, 1]])(
    "after a reconnect to a server that ignores setWatches (%j) ends with %d",
    async (ignoresSetWatches, exitCode) => {
      const words = `${load} -s ${serverA},${serverB}`;
      const { code, rounds, result } = await measure(words, { closesAtMs: 600 }, { ignoresSetWatches });
      expect(rounds[0].measured.filter(({ op }) => op === OpCode.setWatches)).toHaveLength(5);
      expect([result.lostConnections, code]).toEqual([5, exitCode]);
    },
  );

  test("does not pass if the servers stop answering before it", async () => {
    const { code, result, report } = await measure(load, { hangsMs: [1201, 1e9] });
    expect([code, result.problem]).toEqual([1, expect.stringMatching(/^10 caches could not be compared/)]);
    expect(report.answer).not.toContain("No cache was stale at the end.");
    expect(result.refreshes!.stale).toBeNull();
  });

  test("lets no step of a search meet the goal if the servers stop answering before it", async () => {
    const words = "--connections 2 --watches 100 --mix set --goal p50<20ms --duration 200ms --warmup 0";
    const { code, report } = await measure(words, { serviceMs: 0.5, hangsMs: [230, 1e9] });
    expect([code, report.answer.at(-1)]).toEqual([
      1,
      expect.stringContaining("No rate that was tried meets"),
    ]);
  });

  test("blames no server if a connection is lost again between two of its setWatches", async () => {
    const words = `${load} --watches 1k --rate 1k --in-flight 10 -s ${serverA},${serverB},${serverC}`;
    const { refreshes, result } = await measure(
      words,
      { closesAtMs: 1100 },
      { closesAfterSetWatches: true },
      {},
    );
    expect([refreshes.stale, result.lostConnections]).toEqual([0, 8]);
  });
});

describe("a report", () => {
  async function report(watches: number[]) {
    const question = readQuestion({ watches, rate: [100], connections: [10], duration: 1000, rounds: 1 });
    const rounds = [];
    for (const variant of question.variants) {
      const outcome = await measureVirtualRound("get,set", variant.load, [server]);
      rounds.push([{ outcome, result: buildResult(outcome, []) }]);
    }
    return runOf(question, rounds);
  }

  test("has the row refresh below all, in each form", async () => {
    const run = await report([500]);
    expect(formatText(run.presentation)).toMatch(
      /; 500 watches per connection; [^]*^all .*\nrefresh +\d+ +10\.\d /m,
    );
    expect(formatMarkdown(run.presentation)).toMatch(/^\| refresh \| \d+ \| 10\.\d \|/m);
    expect(formatCsv(run.report)).toMatch(/,errors,stale\n.*,get,.*,\n.*,set,.*,\n.*,refresh,.*,0\n$/);
  });

  test("of a list has the refreshes of each value", async () => {
    expect(formatText((await report([0, 500])).presentation))
      .toMatch(/^refresh ops\/s +- +\d+\nrefresh p50 ms +- +10\.\d\n.*\n.*\nstale entries +- +0$/m);
  });

  test("can be saved, and compared only with the same watches", async () => {
    const [one, none, page] = [makeTempPath(), makeTempPath(), makeTempPath()];
    writeFileSync(one, JSON.stringify((await measure(`${load} --rounds 2`, {})).report));
    writeFileSync(none, JSON.stringify((await measure(`${load} --watches 0`, {})).report));
    const { out } = await runInVirtualTime(`compare ${one} ${one} --html ${page}`);
    expect(out).toMatch(/^refresh p99 ms +10\.\d +10\.\d$/m);
    expect(readFileSync(page, "utf8")).toContain("refresh p99 ms");
    await expectFailure(runInVirtualTime(`compare ${one} ${none}`), "different loads: --watches 500 and 0");
  });
});
