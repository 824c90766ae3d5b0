/** `--servers 3+2`, the names of variants, and the figures of each server and site. */
import { describe, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { listPreferredLeaders } from "../../../../cli/bench/leader_placement.ts";
import { defineFlags } from "../../../../cli/bench/options.ts";
import { readQuestion } from "../../../../cli/bench/question.ts";
import { formatCsv, formatMarkdown, formatText } from "../../../../cli/bench/report/formats.ts";
import { formatHtml } from "../../../../cli/bench/report/html.ts";
import { buildResult } from "../../../../cli/bench/result.ts";
import { expectFailure } from "../../../kit/failure.ts";
import { makeTempPath } from "../../../kit/processes/temporary.ts";
import { runInVirtualTime, runModelled, serverA } from "./_modelled_run.ts";
import { outcomeOf, runOf } from "./_outcome.ts";
import { measureVirtualRound, runVirtualRound } from "./_virtual_round.ts";

function ask(words: string) {
  const command = defineFlags().exitOverride().configureOutput({ writeErr() {} });
  return readQuestion(command.parse(words.split(" "), { from: "user" }).opts());
}

describe("the flags", () => {
  test("make a site of each term of a sum, and none of a plain number", () => {
    const { variants } = ask("--servers 3+2,5,1+1+1 --network-delay 350ms");
    expect(variants.map(({ load: { ensemble } }) => [ensemble!.servers, ensemble!.sites]))
      .toEqual([[5, [3, 2]], [5, undefined], [3, [1, 1, 1]]]);
  });

  test("combine each value of --servers with each of --network-delay", () => {
    const { variants } = ask("--servers 2+1,1+1+1 --network-delay 2ms,30ms");
    expect(variants.map(({ name, load: { ensemble } }) => [name, ensemble!.sites, ensemble!.networkDelayMs]))
      .toEqual([
        ["2+1 servers 2 ms apart", [2, 1], 2],
        ["2+1 servers 30 ms apart", [2, 1], 30],
        ["1+1+1 servers 2 ms apart", [1, 1, 1], 2],
        ["1+1+1 servers 30 ms apart", [1, 1, 1], 30],
      ]);
  });

  test.each([
    ["--servers 3+2", [1, 2, 3]],
    ["--servers 1+2 --observers 2", [1]],
    ["--servers 3+2 --set preferredLeaders=4,5", [4, 5]],
    ["--servers 3+2 --vary preferredLeaders=5,1", [5]],
    ["--servers 3", undefined],
  ])("%s want the leader among %j", (words, ids) => {
    expect(listPreferredLeaders(ask(`${words} --network-delay 2ms`).variants[0].load.ensemble!)).toEqual(ids);
  });

  test.each([
    ["--servers 3,5,1 --observers 1 --base-port 3181", [3181, 3185, 3191]],
    ["--servers 3 --vary snapCount=10,20 --base-port 3181", [3181, 3184]],
    ["--servers 50 --keys 1,2,3 --base-port 65236", [65236, undefined, undefined]],
    ["--servers 50,50 --base-port 3181", [3181, 3231]],
    ["--servers 50,50,1 --base-port 0", [undefined, undefined, undefined]],
  ])("%s give the ensembles the base ports %j", (words, ports) => {
    expect(ask(words).variants.map(({ basePort }) => basePort)).toEqual(ports);
  });

  test.each([
    ["--servers 3+2", "--network-delay 30ms. For servers without a vote, use --servers 3 --observers 2"],
    ["--servers 3,2+1 --network-delay 0", "--servers 2+1 makes 2 sites, and needs the round trip"],
    ...["3+", "+3", "3+0", "25+26"].map((sum) => [`--servers ${sum}`, "Expected the voters in each site"]),
    ["--servers 3,5 --network-delay 2ms,3ms --keys 1,2", "cannot be combined"],
    ["--servers 3 --network-delay 2ms,3ms --keys 1,2", "cannot be combined"],
    ["--servers 3,2+1 --network-delay 351ms", "Use at most 350ms between sites"],
    ["--servers 50,50,1 --base-port 3181", "leaves no room for the 101 servers"],
    ["--servers 3,3 --base-port 65236", "leaves no room for the 6 servers"],
  ])("%s are refused", (words, problem) => {
    expect(() => ask(words)).toThrow(problem);
  });

  test("of check have no sites", async () => {
    await expectFailure(runModelled("check --servers 3+2"), "check has no sites");
  });
});

describe("a variant", () => {
  test.each([
    ["--servers 1,5", "1 server", "5 servers", "5 servers"],
    ["--servers 3 --observers 1,2", "1 observer", "2 observers", "2 observers"],
    ["--servers 3 --fsync-delay 0,2ms", "normal fsyncs", "fsyncs 2 ms slower", "--fsync-delay 2ms"],
    [
      "--servers 3 --network-delay 2,30ms",
      "servers 2 ms apart",
      "servers 30 ms apart",
      "--network-delay 30ms",
    ],
    ["--servers 2+1 --network-delay 0,30", "sites 0 ms apart", "sites 30 ms apart", "--network-delay 30"],
    ["--servers 3 --vary forceSync=yes,no", "forceSync=yes", "forceSync=no", "forceSync=no"],
    ["--value-size 1,0-1k", "values of 1 byte", "values of 0 to 1,024 bytes", "--value-size 0-1k"],
    ["--keys 1,1k", "1 key", "1,000 keys", "1k keys"],
    ["--connections 3,3", "3 connections (#1)", "3 connections (#2)", "3 connections (#2)"],
    ["--in-flight 1,10", "1 request in flight", "10 requests in flight", "--in-flight 10"],
    ["--rate 1,5k", "1 request per second", "5,000 requests per second", "--rate 5k"],
  ])("of %s is named in words, and by its flag in JSON", (words, first, second, jsonName) => {
    expect(ask(words).variants).toMatchObject([{ name: first }, { name: second, jsonName }]);
  });

  test("is the subject of the answer, and keeps its name in JSON and in ticks", async () => {
    const { out } = await runModelled(
      `-s ${serverA} --in-flight 1,10 --duration 3s --json --ticks`,
      ({ inFlight }) => ({ capacity: inFlight === 1 ? 1000 : 3000 }),
    );
    const lines = out.trim().split("\n").map((line) => JSON.parse(line));
    expect(lines[0].variant).toBe("--in-flight 1");
    expect(lines.at(-1).variants).toMatchObject([{ name: "--in-flight 1" }, { name: "--in-flight 10" }]);
    expect(lines.at(-1).answer.at(-1)).toMatch(
      /^Servers with 10 requests in flight do 3.0 times .* as servers with 1 request in flight\.$/,
    );
  });
});

describe("each server", () => {
  const servers = [{ serviceMs: 0, readMs: 1, writeMs: 4 }, { serviceMs: 0, readMs: 32, writeMs: 128 }];
  // A percentile may be 3 % too high.
  const near = (ms: number) => expect.closeTo(ms, -Math.log10(2 * 0.032 * ms));
  const about = (ms: number) => ({ p50Ms: near(ms), p99Ms: near(ms) });
  const none = { p50Ms: null, p99Ms: null };

  test.each([{}, { rate: 20 }])("has its true latencies, which those of all hide, with %j", async (plan) => {
    const result = await runVirtualRound("get=3,set", {
      warmUpMs: 300,
      durationMs: 3000,
      inFlight: 1,
      ...plan,
    }, servers);
    expect(result.servers).toMatchObject([
      { ...about(1), p99Ms: 4, reads: about(1), writes: about(4) },
      { ...about(32), p99Ms: 128, reads: about(32), writes: about(128) },
    ]);
  });

  test.each([["connect", 4, 128], ["watch", 4, 4]])(
    "has latencies of %s, which is neither a read nor a write",
    async (mix, nearMs, farMs) => {
      const result = await runVirtualRound(mix, { durationMs: 2000 }, servers);
      expect(result.servers).toMatchObject([nearMs, farMs].map((ms) => (
        { ...about(ms), reads: none, writes: none }
      )));
    },
  );

  test("has the waits of the requests that it never answered", async () => {
    const hanging = [{}, { hangsMs: [0, 60_000] }] as const;
    const [healthy, hung] = (await runVirtualRound("get", { connections: 2 }, hanging)).servers;
    expect(healthy.p99Ms).toBe(1);
    expect(hung.p50Ms).toBeGreaterThan(2000);
  });
});

describe("a report with sites", () => {
  const facts = [1, 2, 3, 4].map((id) => ({ server: `a:${id}` }));

  /** A write takes 1 ms at servers 1 and 2, and `farMs` at the others. */
  async function measure(words: string, farMs = 64) {
    const question = ask(`--network-delay 63ms --mix set --duration 1s --connections 4 ${words}`);
    const servers = [1, 1, farMs, farMs].map((writeMs) => ({ serviceMs: 0, writeMs }));
    const rounds = [];
    for (const { load } of question.variants) {
      const outcome = await measureVirtualRound("set", { ...load, warmUpMs: 0 }, servers);
      const round = { outcome, result: buildResult(outcome, facts) };
      rounds.push(Array(question.variants.length > 1 ? 1 : question.rounds.count).fill(round));
    }
    return runOf(question, rounds, facts);
  }

  test("gives each site's median in each form, and puts the observer in the last site", async () => {
    const { report, json, presentation } = await measure("--servers 2+1 --observers 1");
    expect(json.results[0].servers.map(({ site }) => site)).toEqual([1, 1, 2, 2]);
    expect(json.results[0].sites).toMatchObject([{ site: 1, p50Ms: 1 }, { site: 2, writes: { p50Ms: 64 } }]);
    for (const format of [formatText, formatMarkdown, formatHtml]) {
      const text = format(presentation);
      expect(text).toContain("2+1 local servers, 1 observer, sites 63 ms apart: ");
      expect(text).toContain(
        "a:4: site 2, version unknown, under 1 % of the load; writes p50 64.0 ms, p99 64.0 ms",
      );
      expect(text).toContain(
        "2+1 means 2 voters in site 1 and 1 in site 2. The bench puts the leader in site 1.",
      );
      expect(text).toContain("The median latency of writes is 1.00 ms in site 1 and 64.0 ms in site 2.");
    }
    expect(formatCsv(report)).toMatch(/,servers,site_1_writes_p50_ms,site_2_writes_p50_ms\n.*,2\+1,1,64\n$/);
  });

  test("of a list has the same columns for each variant", async () => {
    const { report, presentation } = await measure("--servers 4,2+1+1");
    expect(formatCsv(report).trim().split("\n").map((line) => line.split(",").slice(-3).join()))
      .toEqual(["site_1_writes_p50_ms,site_2_writes_p50_ms,site_3_writes_p50_ms", ",,", "1,64,64"]);
    expect(formatText(presentation)).toMatch(/^with +variant 2\nserver +a:1: site 1, /m);
  });

  test.each([["2+2,3+1", true], ["2+2,1+1+1+1 --network-delay 2ms,30ms", false]])(
    "of %s has its table beside a chart only if it fits",
    async (servers, isBeside) => {
      const page = formatHtml((await measure(`--servers ${servers}`)).presentation);
      expect(page.includes('class="charts"><section><table>')).toBe(isBeside);
    },
  );

  test.each([
    ["--rate 100", "slowestSiteMs", "the median latency of writes in the slowest site"],
    ["--seed 1", "slowestSiteMs", "the median latency of writes in the slowest site"],
    ["--rate 100 --goal write:p99<170ms", "goalMs", "the 99th percentile of writes"],
  ])("with %s compares layouts by %s, not by where most clients are", async (words, figure, basis) => {
    const question = ask(
      `--servers 3+1,2+2,4 --network-delay 63ms --mix set --duration 1s --rounds 3 --connections 4 ${words}`,
    );
    const rounds = [];
    for (const [at, latenciesMs] of [[1, 1, 1, 32], [16, 16, 16, 16], [1, 1, 1, 32]].entries()) {
      const servers = latenciesMs.map((writeMs) => ({ serviceMs: 0, writeMs }));
      const outcome = await measureVirtualRound(
        "set",
        { ...question.variants[at].load, warmUpMs: 0 },
        servers,
      );
      rounds.push(Array(3).fill({ outcome, result: buildResult(outcome, facts) }));
    }
    const { json, presentation } = runOf(question, rounds, facts);
    expect(json.variants).toMatchObject([32, 16, 32].map((value) => ({ figure, value })));
    expect(formatText(presentation)).toMatch(
      new RegExp(`^variant 1 is 2.0 times .* slower than variant 2, by ${basis}.$`, "m"),
    );
    expect(formatMarkdown(presentation)).toMatch(
      /^\| \*\*(slowest site p50|goal's latency) ms\*\* \| \*\*32.0\*\* /m,
    );
  });

  test.each([
    ["--servers 3+2,2+3 --rate 9 --goal read:p99<5ms,set:max<1s", {
      figure: "goalMs",
      condition: { text: "set:max<1s" },
    }],
    ["--servers 3+2,2+3 --rate 9 --goal read:p99<5ms", {
      figure: "goalMs",
      condition: { text: "read:p99<5ms" },
    }],
    ["--servers 3+2 --vary preferredLeaders=1,5", { figure: "slowestSiteMs" }],
    ["--servers 3+2 --observers 0,2", { figure: "slowestSiteMs" }],
    // The clients are in the same places on both sides, and the slowest site would hide what the others lose.
    ["--servers 3+2 --fsync-delay 0,2ms", { figure: "opsPerSecond" }],
    ["--servers 3+2 --vary forceSync=no,yes --rate 9 --goal p99<5ms", { figure: "p50Ms" }],
    ["--servers 3+2,2+3 --goal p99<5ms", { figure: "highestRate" }],
    ["--servers 3+2,2+3 --mix lock", { figure: "opsPerSecond" }],
    ["--servers 3+2 --connections 5,50", { figure: "opsPerSecond" }],
    ["--servers 3,5 --rate 9 --goal p99<5ms", { figure: "p50Ms" }],
  ])("of %s compares by %j", (words, method) => {
    expect(ask(`${words} --network-delay 2ms`)).toMatchObject(method);
  });

  test("says for each layout whether it survives the loss of a site", async () => {
    const { answer } = (await measure("--servers 3+1,2+2,1+2+1,1+1+1+1,4")).presentation;
    expect(answer.slice(4).map(({ text }) => text)).toEqual([
      "3+1 does not survive the loss of site 1: the other voters are no quorum.",
      "2+2 does not survive the loss of site 1 or site 2: the other voters are no quorum.",
      "1+2+1 does not survive the loss of site 2: the other voters are no quorum.",
      "1+1+1+1 survives the loss of any one site.",
    ]);
  });

  test("has a bar with its value for the median and the p99 of each site, and the goal", async () => {
    const { presentation } = await measure("--servers 2+2 --rate 20 --goal write:p99<170ms");
    const [chart] = /<figure><figcaption>Latency of writes by site.*?<\/svg>/s.exec(
      formatHtml(presentation),
    )!;
    expect(Array.from(chart.matchAll(/>([^<]+)<\/text>/g), ([, text]) => text))
      .toEqual(["goal: write:p99&lt;170ms", "site 1", "1 ms", "1 ms", "site 2", "64 ms", "64 ms"]);
    expect(Array.from(chart.matchAll(/ width="(\d+)"/g), ([, width]) => Number(width))).toEqual([
      2,
      2,
      143,
      143,
    ]);
  });

  test("names a site that got no connection", async () => {
    expect(formatText((await measure("--servers 2+2 --connections 2")).presentation))
      .toContain("Site 2 got no connection. --connections 4 gives each server one.");
  });

  test("can be saved and compared, also with several rounds", async () => {
    const files = [makeTempPath(), makeTempPath()];
    writeFileSync(files[0], JSON.stringify((await measure("--servers 2+2 --rounds 2")).json));
    writeFileSync(files[1], JSON.stringify((await measure("--servers 4")).json));
    const { out } = await runInVirtualTime(`compare ${files.join(" ")}`);
    expect(out).toContain(
      "With A (2+2 servers), the median latency of writes is 1.00 ms in site 1 and 64.0 ms",
    );
    expect(out).toMatch(/^ +2\+2 servers +4 servers\nops\/s .*\nslowest site p50 ms +64.0 +64.0$/m);
    expect(out).toMatch(/^server A +a:3: site 2, .*writes p50 64.0 ms/m);
  });

  test.each([[64, 0], [96, 1]])(
    "that was saved is judged by --fail-if-slower: %d ms against 64 ms in the slowest site ends with %d",
    async (farMs, exitCode) => {
      const files = [makeTempPath(), makeTempPath()];
      writeFileSync(files[0], JSON.stringify((await measure("--servers 2+2 --duration 3s")).json));
      writeFileSync(files[1], JSON.stringify((await measure("--servers 2+1+1 --duration 3s", farMs)).json));
      const { code, out } = await runInVirtualTime(`compare ${files.join(" ")} --fail-if-slower 20%`);
      expect(code, out).toBe(exitCode);
    },
  );

  test.each([
    [[2, 1], []],
    [[3], ["The leader was not in site 1: server 3 in site 2 led."]],
    [[1, 3, 1], ["The leader was not in site 1 for a part of the run: server 3 in site 2 led."]],
  ])("with the leaders %j says if one was elsewhere", (leaders, remarks) => {
    const outcome = outcomeOf(
      { sets: 1 },
      { plan: ask("--servers 2+1 --network-delay 2ms").variants[0].load },
    );
    outcome.leaders = leaders;
    expect(buildResult(outcome, []).remarks).toEqual(remarks);
  });
});
