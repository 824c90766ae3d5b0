import { describe, expect, test } from "bun:test";
import type { FaultReport } from "../../../../cli/bench/faults.ts";
import {
  createListParser,
  parseFaultFlag,
  parseFsyncDelay,
  parseGoalFlag,
  parseMixFlag,
  parseSizeRange,
} from "../../../../cli/bench/flags.ts";
import { readQuestion } from "../../../../cli/bench/question.ts";
import { tagOf } from "../../../../cli/bench/load/operations.ts";
import type { Chart } from "../../../../cli/bench/report/charts.ts";
import { averageRounds, readTimelineMs } from "../../../../cli/bench/saved_run.ts";
import { Counters } from "../../../../cli/bench/load/tick.ts";
import type { CpuUse } from "../../../../cli/bench/machine.ts";
import { Outcome, Seconds } from "../../../../cli/bench/outcome.ts";
import { formatCsv, formatMarkdown, formatText } from "../../../../cli/bench/report/formats.ts";
import { formatHtml } from "../../../../cli/bench/report/html.ts";
import { drawBar, drawHistogram, drawSparkline } from "../../../../cli/bench/report/plots.ts";
import { buildResult } from "../../../../cli/bench/result.ts";
import { end, load, outcomeOf, plainRunOf, roundOf, runOf } from "./_outcome.ts";

const some = { gets: 100, sets: 10, failed: 4 };
const text = (...given: Parameters<typeof plainRunOf>) => formatText(plainRunOf(...given).presentation);
const harmless: FaultReport = {
  events: [],
  longestWaitMs: 1,
  phases: [],
  connectionsMs: { median: 1, max: 1 },
  lostConnections: 0,
  lostSessions: 0,
  writes: { acknowledged: 0, unknown: 0, missing: 0, servers: [] },
};
const remarksOf = (outcome: Outcome) => buildResult(outcome, []).remarks;

describe("a result", () => {
  test("sums the ticks of all workers, and its rates go on through a silence", () => {
    const outcome = new Outcome(load);
    const counters = new Counters();
    const tick = (atMs: number, done: number) => {
      for (let turn = 0; turn < done; turn++) counters.recordSuccess(0, 2);
      return counters.drainTick(atMs, done === 0 ? atMs - 400 : 0);
    };
    for (const [at, done] of [10, 20, 0, 0, 0, 0].entries()) {
      outcome.add([tick(200 * at + 200, done), tick(200 * at + 200, done)]);
    }
    outcome.ends = [end, { ...end, cpuShare: 0.95, lostConnections: 1 }];
    expect(buildResult(outcome, [])).toMatchObject({
      all: { count: 60, opsPerSecond: 60, maxMs: 2 },
      ratesPerSecond: [100, 200, 0, 0, 0],
      timeline: { p99Ms: [2, 2, null, null, null], maxMs: [2, 2, 200, 400, 600] },
      generator: { cpu: 0.95, saturated: true },
      lostConnections: 1,
    });
  });

  test("counts silence only if all workers are silent", () => {
    const ends = [
      { silences: [1000, 1030], writeSilences: [1000, 1040], writeWaits: [990, 1040] },
      { silences: [990, 1010, 1025, 1200] },
    ];
    expect(buildResult(outcomeOf(some, { ends }), [])).toMatchObject({
      longestSilenceMs: 10,
      longestWriteSilenceMs: 40,
    });
  });

  test("counts writes as stopped only while one waits, or a closed loop stands still", () => {
    const end = { writeSilences: [1000, 1700], writeWaits: [1695, 1700], waits: [1100, 1400] };
    const stoppedMs = (rate: number | null, silences: number[]) =>
      buildResult(outcomeOf(some, { plan: { rate }, ends: [{ ...end, silences }] }), [])
        .longestWriteSilenceMs;
    expect(stoppedMs(50, [1000, 1400])).toBe(5);
    expect(stoppedMs(null, [1000, 1002, 1002, 1004, 1004, 1006])).toBe(7);
    expect(stoppedMs(null, [1100, 1400])).toBe(305);
  });

  test("has no latency without samples, in any format", () => {
    const { report, presentation } = plainRunOf(outcomeOf({ gets: 10, failed: 3 }));
    expect(report.results[0].operations[1]).toMatchObject({
      count: 0,
      meanMs: null,
      p50Ms: null,
      maxMs: null,
    });
    expect(formatText(presentation)).toMatch(/^set +0( +-){5} +NOAUTH 3$/m);
    expect(formatCsv(report)).toContain("a:1,1,set,0,0,,,,,,NOAUTH 3\n");
    expect(formatMarkdown(presentation)).toContain("| set | 0 | - | - | - | - | - | NOAUTH 3 |");
  });

  test("is not complete if nothing succeeded, or if it ended in silence", () => {
    const problemOf = (outcome: Outcome) => buildResult(outcome, []).problem;
    expect(problemOf(outcomeOf(some))).toBeNull();
    expect(problemOf(outcomeOf({ failed: 1 }))).toBe("no request succeeded");
    const ends = [{ lastSilenceMs: 700 }];
    expect(problemOf(outcomeOf(some, { ends }))).toBe("no request succeeded in its last 0.7 s");
    // One request a second leaves such gaps by itself.
    expect(problemOf(outcomeOf({ gets: 1 }, { ends, plan: { rate: 1 } }))).toBeNull();
  });
});

describe("remarks", () => {
  test("there are none on a run that went well", () => {
    expect(remarksOf(outcomeOf({ gets: 110 }, { plan: { rate: 110 } }))).toEqual([]);
  });

  test("tell of a silence, of a rate that was not reached, and of the generator", () => {
    const ends = [{
      silences: [1200, 1900],
      waits: [1200, 1900],
      cpuShare: 0.95,
      stallMs: 600,
      lostConnections: 2,
      lostSessions: 1,
    }];
    expect(remarksOf(outcomeOf(some, { ends, plan: { rate: 50_000 } }))).toEqual([
      "No request succeeded for 0.7 s, from 0.2 s on.",
      "The servers refused 4 requests (NOAUTH). Rates and latencies leave those out.",
      "The load asked for 50,000/s, and 110/s succeeded.",
      "2 connections were lost.",
      "1 session expired.",
      expect.stringContaining("The load generator itself stalled for 0.6 s"),
    ]);
  });

  test("blame other work only if the machine is saturated, and not by the servers", () => {
    const under = (cpu: Partial<CpuUse>) => {
      const outcome = outcomeOf({ gets: 110 });
      outcome.cpu = { cores: 2, busy: 2, servers: 0.5, serversKernel: 0, ...cpu };
      return remarksOf(outcome).join();
    };
    expect(under({})).toContain("other work took 1.0 of its 2 cores");
    expect(under({ servers: 1.4 })).toBe("");
    expect(under({ cores: 16, busy: 6 })).toBe("");
    expect(under({ servers: null })).toBe("");
  });
});

describe("the line on what limited the run", () => {
  function bottleneckOf(
    { cpu, cpuShare = 0.1, fsyncMs }: { cpu?: Partial<CpuUse>; cpuShare?: number; fsyncMs?: number },
  ) {
    const outcome = outcomeOf({ gets: 100, sets: 10, setMs: 40 }, { ends: [{ cpuShare }] });
    outcome.cpu = { cores: 2, busy: 0.5, servers: 0.2, serversKernel: 0, ...cpu };
    return runOf(readQuestion({ servers: [3] }), [[roundOf(outcome, { fsyncMs })]]).presentation;
  }

  test("names the generator, shared cores or the disk, and else is missing", () => {
    const found = [
      { cpuShare: 0.95 },
      { cpu: { busy: 2, servers: 1.7 }, fsyncMs: 20 },
      { fsyncMs: 20 },
      { fsyncMs: 2 },
      { cpu: { busy: 2 }, fsyncMs: 20 },
      { cpu: { busy: 2, servers: 0 } },
    ].map((given) => bottleneckOf(given).bottleneck.split(":")[0]);
    expect(found).toEqual([
      "The bench's load generator limited the run",
      "Shared cores limited the run",
      "The disk limited the sets",
      "",
      "",
      "",
    ]);
  });

  test.each([
    [
      "get",
      0.9,
      "zoon-1",
      'the main thread of a server used 90 % of a core. "zoon server --workers" spreads reads',
    ],
    ["set,sync", 1.01, "zoon-1", "used 100 % of a core. More cores will not speed up this load."],
    ["get", 0.89, "zoon-1", "Shared cores"],
    ["get", 0.95, "a1b2c3", "Shared cores"],
  ])("with %s and a main thread at %d of a core of 3.9.7-%s says: %s", (mix, mainThread, build, line) => {
    const outcome = outcomeOf(some, { plan: { mix: parseMixFlag(mix) } });
    outcome.cpu = { cores: 2, busy: 2, servers: 1.5, serversKernel: 0, mainThread };
    const servers = [{ server: "a:1", version: `3.9.7-${build}` }];
    expect(plainRunOf(outcome, servers).presentation.bottleneck).toContain(line);
  });

  test("is the same in a run with faults", () => {
    const outcome = outcomeOf(some);
    outcome.cpu = { cores: 2, busy: 2, servers: 1.5, serversKernel: 0 };
    const question = { ...readQuestion({}), figure: "pauseMs" } as const;
    expect(runOf(question, [[roundOf(outcome, { faults: harmless })]]).presentation.bottleneck)
      .toStartWith("Shared cores limited the run");
  });

  test("stands under the answer, and says how to measure without the disk", () => {
    const presentation = bottleneckOf({ fsyncMs: 20 });
    const line = "fsyncs took 20.0 ms, and sets 40.0 ms. To measure without fsyncs, add --set forceSync=no.";
    expect(formatText(presentation)).toEndWith(`0 errors.\nThe disk limited the sets: ${line}\n`);
    expect(formatText(presentation)).toMatch(/^fsync +20\.0 ms on average$/m);
    for (const format of [formatMarkdown, formatHtml]) expect(format(presentation)).toContain(line);
    expect(formatText({ ...presentation, decision: "pass" })).toEndWith("0 errors.\n");
  });
});

describe("the text", () => {
  test("has a row per operation and one for all, and names date, machine and each server", () => {
    const servers = [
      { server: "a:1", mode: "leader", version: "3.8.0" },
      { server: "b:2", problem: "connection refused" },
    ];
    const shown = text(outcomeOf(some, { ends: [{ served: [110, 0] }] }), servers);
    expect(shown).toMatch(/^get +100 +1\.00 +1\.00 +1\.00 +1\.00 +1\.00 +-$/m);
    expect(shown).toMatch(/^all +110 .* NOAUTH 4$/m);
    expect(shown).toMatch(/^server +a:1: leader, 3\.8\.0, 100 % of the load$/m);
    expect(shown).toContain("b:2 received no load: connection refused.");
    expect(shown).toMatch(/^wrote +1,200 txns, about 250 KB of log on each server/m);
    expect(shown).toMatch(/^machine +\d+ cores? /m);
    expect(shown).toMatch(/^date +\S+ \S+ UTC, by zoon .*, seed 1$/m);
    expect(shown).toEndWith("\n110 requests per second; the 99th percentile is 1.00 ms; 4 errors.\n");
  });

  test("says so if nothing was measured", () => {
    expect(text(new Outcome(load))).toEndWith("\nNothing was measured.\n");
  });

  test("fits into the terminal", () => {
    const lines = formatText(plainRunOf(outcomeOf(some)).presentation, { width: 60 }).split("\n");
    for (const line of lines) expect(Bun.stringWidth(line)).toBeLessThanOrEqual(60);
  });

  test("bars are proportional, and a small value never has an empty one", () => {
    expect([0.5, 0.001, 0, 1].map((part) => drawBar(part, 4))).toEqual(["██  ", "▏   ", "    ", "████"]);
  });

  test("a sparkline puts steps together where there are too many", () => {
    expect(drawSparkline([0, 4, 8], 10)).toBe("▁▅█");
    expect(drawSparkline([0, 0, 8, 8], 2)).toBe("▁█");
  });

  test("the histogram goes from the first to the last latency", () => {
    const lines = drawHistogram([
      { upToMs: 0.108, count: 2 },
      { upToMs: 0.128, count: 1 },
      { upToMs: 0.609, count: 1 },
    ], 60);
    expect(lines.map((line) => line.replace(/ +[█▏▎▍▌▋▊▉]* +(?=[\d.]+%)/, " ").trim())).toEqual([
      "<= 128 µs 75.0%",
      "<= 256 µs 0.000%",
      "<= 512 µs 0.000%",
      "<= 1.02 ms 25.0%",
    ]);
  });
});

describe("a goal that the figures meet", () => {
  function runWithGoal(isStopped: boolean, faults?: FaultReport) {
    const question = readQuestion({ rate: [100], duration: 60_000, goal: parseGoalFlag("p99<1s") });
    const outcome = outcomeOf({ gets: 100 }, { plan: question.variants[0].load });
    outcome.isStopped = isStopped;
    return runOf(question, [[roundOf(outcome, { faults })]]);
  }

  test("passes, and the page draws its limit", () => {
    const { presentation } = runWithGoal(false);
    expect(formatText(presentation)).toEndWith("\nPASS\n");
    expect(formatHtml(presentation)).toMatch(/class="mark limit".*?>p99&lt;1s</);
  });

  test("has a page that prints each chart in one piece, with the colours of its legend", () => {
    const page = formatHtml(runWithGoal(false).presentation);
    expect(page).toMatch(/@media print \{\s*section \{ overflow: visible; \} \.charts \{ display: block;/);
    expect(page).toMatch(/\bfigure\b[^{}]*\{ break-inside: avoid;/);
    expect(page).toMatch(/\} i\b[^{}]*\{ print-color-adjust: exact;/);
  });

  test("has the names of equal limits side by side", () => {
    const question = readQuestion({ rate: [100], goal: parseGoalFlag("p99<1s,max<1s") });
    const outcome = outcomeOf({ gets: 100 }, { plan: question.variants[0].load });
    const page = formatHtml(runOf(question, [[roundOf(outcome)]]).presentation);
    const [first, second] = [...page.matchAll(/class="mark limit".*?<text x="(\d+)/g)].map(([, x]) =>
      Number(x)
    );
    expect(second - first).toBeGreaterThan(40);
  });

  test("does not pass if the run was stopped, and every format says so", () => {
    const { report, presentation } = runWithGoal(true);
    for (const format of [formatText, formatMarkdown, formatHtml]) {
      expect(format(presentation)).toContain("stopped after 1.0 s of 60 s");
      expect(format(presentation)).not.toContain("PASS");
    }
    expect(formatCsv(report)).toMatch(/,stopped\n.*,true\n$/);
    expect([presentation.decision, report.goal!.passed]).toEqual(["stopped", false]);
  });

  test("does not pass if acknowledged writes are missing", () => {
    const writes = { acknowledged: 9, unknown: 0, missing: 1, servers: [{ server: "a:1", missing: 1 }] };
    expect(formatText(runWithGoal(false, { ...harmless, writes }).presentation)).toEndWith("\nFAIL\n");
  });
});

describe("a list", () => {
  const question = readQuestion({ servers: [3, 5], duration: 3000 });
  const rounds = (...rates: number[]) => rates.map((gets, at) => roundOf(outcomeOf({ gets, ms: 1 + at })));

  test("has one result for each value, with the requests of all its rounds", () => {
    const { report } = runOf(question, [rounds(161, 160, 159), rounds(100, 100, 100)]);
    expect(report.results).toMatchObject([
      { variant: 0, measuredMs: 3000, all: { count: 480, opsPerSecond: 160, maxMs: 3 } },
      { variant: 1, parameters: { durationMs: 3000, ensemble: { servers: 5 } }, all: { count: 300 } },
    ]);
    expect(report.variants).toMatchObject([{ rounds: [161, 160, 159] }, { verdict: { ratio: 0.625 } }]);
    const [head, , second, end] = formatCsv(report).split("\n");
    expect(head).toEndWith(",errors,servers,rounds,figure,value,min,max,ratio,ratio_low,ratio_high");
    expect([second, end]).toEqual([expect.stringContaining(",5,3,opsPerSecond,100,100,100,0.625,"), ""]);
  });

  test("has its answer first on the page and in Markdown, and last in the terminal", () => {
    const { presentation } = runOf(question, [rounds(160, 160, 160), rounds(100, 100, 100)]);
    const answer = "variant 1 does 1.60 times (1.55 to 1.65) as many requests as variant 2.";
    expect(formatText(presentation)).toEndWith(`\n${answer}\n`);
    expect(formatMarkdown(presentation)).toStartWith(`**${answer}**`);
    expect(formatHtml(presentation)).toContain(`</style>\n<header class="answer"><h1>${answer}`);
    expect(formatText(presentation)).not.toMatch(/\bN\b/);
  });

  test("has reads and writes apart in its table, and the figure of its answer in bold", () => {
    const question = readQuestion({
      servers: [3],
      fsyncDelay: createListParser(parseFsyncDelay)("0,10ms"),
      rate: [110],
    });
    const rounds = (setMs: number, failed = 0) =>
      [1, 2, 3].map(() =>
        roundOf(outcomeOf({ gets: 100, sets: 10, setMs, failed }), { fsyncMs: setMs / 10 })
      );
    const { presentation, report } = runOf(question, [rounds(4), rounds(24, 1)]);
    expect(formatText(presentation)).toContain([
      "fsync-delay     0  10ms",
      "ops/s         110   110",
      "fsync ms     0.40  2.40",
      "get p50 ms   1.00  1.00",
      "get p99 ms   1.00  1.00",
      "get max ms   1.00  1.00",
      "set p50 ms   4.00  24.0",
      "set p99 ms   4.00  24.0",
      "set max ms   4.00  24.0",
      "NOAUTH          -     3",
    ].join("\n"));
    expect(presentation.answer[0].text).toMatch(/is 6\.0 times .* by the median latency of sets\.$/);
    const bold = presentation.tables[0].rows.flatMap(([title]) =>
      typeof title === "string" ? [] : title.text
    );
    expect(bold).toEqual(["set p50 ms"]);
    expect(formatMarkdown(presentation)).toContain("| **set p50 ms** | **4.00** | **24.0** |");
    expect(formatCsv(report)).toMatch(/,ratio_high,fsync_ms\n.*,0\.4\n/);
  });

  test("that is too wide for the terminal continues below, and keeps its values as typed", () => {
    const sizes = "1k,2k,3k,4k,5k,6k,7k,8k,9k,10k,11k,100k";
    const question = readQuestion({ valueSize: createListParser(parseSizeRange)(sizes) });
    const { presentation } = runOf(question, question.variants.map(() => rounds(12_345)));
    const lines = formatText(presentation, { width: 80 }).split("\n");
    const heads = lines.filter((line) => line.startsWith("value-size"));
    expect(heads.map((line) => line.split(/ +/).slice(1)).join()).toBe(sizes);
    expect(heads).toHaveLength(2);
    for (const line of lines) expect(line.length).toBeLessThanOrEqual(80);
  });

  test("with faults gives the outage of each with its range, and fails if any round lost a write", () => {
    const writes = { acknowledged: 9, unknown: 0, missing: 1, servers: [{ server: "a:1", missing: 1 }] };
    const pausing = (pauseMs: number, faults = harmless) =>
      roundOf(outcomeOf(some), { pauseMs, writesStoppedMs: pauseMs / 2, faults });
    const { presentation } = runOf(
      readQuestion({ servers: [3, 5], rounds: 3, fault: parseFaultFlag("kill:1@1s") }),
      [
        [pausing(90), pausing(300), pausing(100)],
        [
          pausing(9, { ...harmless, writes }),
          pausing(200),
          pausing(200, { ...harmless, longestWaitMs: 200 }),
        ],
      ],
    );
    expect(formatText(presentation)).toContain(
      "variant 1: Writes stopped for 50 ms (45 to 150); the slowest request took 100 ms (90 to 300). These are medians of 3 rounds.",
    );
    expect(formatText(presentation)).toEndWith("\nFAIL  Acknowledged writes are missing\n");
  });
});

test("--against has the table of a list, and no chart that merges reads with writes", () => {
  const rounds = [1, 8, 9].map((ms) => roundOf(outcomeOf({ gets: 100, sets: 10, ms })));
  const [pair, list] = [{ against: "b:1" }, { keys: [1, 2] }].map((flags) =>
    runOf(readQuestion(flags), [rounds, rounds]).presentation
  );
  expect(pair.tables[0].rows).toEqual(list.tables[0].rows);
  expect(pair.charts.map(({ title }) => title)).toEqual([
    "Requests per second",
    "Median latency of gets",
    "Median latency of sets",
  ]);
});

describe("the latency chart of a comparison leaves a gap for an interval without a reply", () => {
  /** Each interval has replies of these operations, which took 2 ms. */
  function measure(...intervals: ("get" | "set")[][]) {
    const outcome = new Outcome(load);
    outcome.ends = [end];
    for (const [at, operations] of intervals.entries()) {
      const counters = new Counters();
      for (const operation of operations) counters.recordSuccess(tagOf[operation], 2);
      outcome.add([JSON.parse(JSON.stringify(counters.drainTick(at)))]);
    }
    return outcome;
  }
  const listValues = (charts: readonly Chart[]) =>
    charts.slice(1).map(({ lines }) => lines[0].points.map(([, value]) => value));

  test("also for an operation that begins late, or is missing in a round", () => {
    const rounds = [measure(["get"], [], ["get", "set"]), measure(["get"])].map((each) => roundOf(each));
    const { presentation } = runOf(readQuestion({ keys: [1, 2] }), [rounds, rounds]);
    expect(listValues(presentation.charts as Chart[])).toEqual([[2, null, 2, 2], [null, null, 2, null]]);
    expect(rounds[0].result.operations.map(({ mediansMs }) => mediansMs)).toEqual([[2, 2], [2]]);
  });

  test("also for the results of earlier releases, if the times can be told", () => {
    const { result } = roundOf(measure(["get"], [], ["get", "set"]));
    const old = {
      ...result,
      operations: result.operations.map((each) => ({ ...each, timelineMs: undefined })),
    };
    const total = averageRounds([old, old]);
    expect(readTimelineMs(total, "get")).toEqual([2, null, 2, 2, null, 2]);
    expect(readTimelineMs(old, "set")).toEqual([null, null, null]);
  });
});

test.each([[1, "got no connection"], [2, "no request succeeded"]])(
  "with %d connections, a second server without load: %s",
  (connections, reason) => {
    const outcome = outcomeOf(some, { plan: { connections }, ends: [{ served: [1, 0] }] });
    const { facts } = plainRunOf(outcome, [{ server: "a:1" }, { server: "b:2" }]).presentation;
    expect(facts[1]).toEqual(["server", `b:2: version unknown, ${reason}`]);
  },
);

test("the answer of a search tells of lower rates that missed, and the page crosses them out", () => {
  const steps = [[1000, 200], [1000, 1], [2000, 200], [2000, 1], [4000, 1], [4100, 200], [4100, 200]]
    .map(([rate, ms]) => roundOf(outcomeOf({ gets: rate, ms }, { plan: { rate } })));
  const search = { steps, found: { rate: 4000, missedRate: 4100, isPrecise: true } };
  const round = { ...roundOf(steps[4].outcome, { highestRate: 4000 }), search };
  const { presentation } = runOf(readQuestion({ goal: parseGoalFlag("p99<100ms") }), [[round]]);
  expect(presentation.answer.map(({ text }) => text)).toEqual([
    "The servers meet p99<100ms up to 4,000 requests per second. " +
    "But not every time: 1,000/s and 2,000/s missed it in one try of two.",
  ]);
  const [latencies] = formatHtml(presentation).match(/<figure>.*?<\/figure>/s)!;
  expect([/<path class="missed"/g, /<circle/g].map((mark) => latencies.match(mark)!.length)).toEqual([4, 3]);
});

test("csv has a line per operation, quoted where need be", () => {
  const [head, get, set] = formatCsv(
    plainRunOf(outcomeOf(some), [{ server: "a:1" }, { server: "b:2" }]).report,
  ).split(
    "\n",
  );
  expect(head).toBe("cluster,round,operation,count,ops_per_s,p50_ms,p90_ms,p99_ms,p99.9_ms,max_ms,errors");
  expect(get).toBe('"a:1,b:2",1,get,100,100,1,1,1,1,1,');
  expect(set).toEndWith(",NOAUTH 4");
});

describe("names from servers and flags", () => {
  const name = "<img src=x>|*\x1b[2J\n# b";
  const event = {
    fault: `run:${name}@1s`,
    action: "run",
    atMs: 500,
    server: null,
    state: null,
    endedAtMs: 600,
    problem: null,
  } as const;
  const faults = {
    ...harmless,
    events: [{ ...event, longestWaitMs: 1, silenceMs: 1, writeSilenceMs: null, stoppedMaxMs: 1 }],
  };
  const round = roundOf(outcomeOf(some), { faults });
  const { presentation } = runOf(readQuestion({}), [[round]], [{ server: `a${name}`, version: name }]);

  test("stay text as the values of --vary", () => {
    const question = readQuestion({ servers: [1], vary: { key: "a", values: [name, "b"] } });
    const { presentation } = runOf(question, [[round], [round]]);
    expect(formatHtml(presentation)).not.toContain("<img");
    expect(formatText(presentation)).not.toContain("\x1b");
  });

  test("stay text in a terminal and in Markdown", () => {
    expect(formatText(presentation)).not.toMatch(/\x1b|^# b/m);
    expect(formatMarkdown(presentation)).not.toMatch(/\x1b|^# b|[^\\]<img|x.?>\|/m);
  });

  test("stay text on the page, which fetches nothing and has a number wherever it draws", async () => {
    const html = formatHtml(presentation);
    const tags = new Set<string>();
    await new HTMLRewriter().on("*", {
      element({ tagName, attributes }) {
        tags.add(tagName);
        for (const [attribute] of attributes) expect(attribute).not.toMatch(/^(src|href|on)/);
      },
    }).transform(new Response(html)).text();
    expect([...tags].filter((tag) => /^(img|script|link|svg|table)$/.test(tag))).toEqual(["table", "svg"]);
    expect(html).toContain("run:&lt;img src=x&gt;");
    expect(html).not.toMatch(/NaN|Infinity|undefined|url\(|@import/);
  });
});

test("--ticks reports each second once, also one without a reply", () => {
  const told: object[] = [];
  const seconds = new Seconds((second) => told.push(second));
  const [outcome, counters] = [new Outcome(load), new Counters()];
  for (let atMs = 200; atMs <= 2000; atMs += 200) {
    if (atMs <= 1000) counters.recordSuccess(0, 2);
    seconds.add(outcome.add([counters.drainTick(atMs, Math.max(0, atMs - 1000))]));
  }
  seconds.add(outcome.add([counters.drainTick(2003)]));
  seconds.end();
  expect(told).toEqual([
    { second: 1, done: 5, errors: 0, p99Ms: 2, maxMs: 2 },
    { second: 2, done: 0, errors: 0, p99Ms: null, maxMs: 1000 },
  ]);
});
