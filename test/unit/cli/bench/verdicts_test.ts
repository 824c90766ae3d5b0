/** Each question of `zoon bench` gets each of its verdicts and exit codes, from servers of known speed. */
import { describe, expect, spyOn, test } from "bun:test";
import { writeFileSync } from "node:fs";
import * as writes from "../../../../cli/bench/missing_writes.ts";
import type { JsonReport } from "../../../../cli/bench/report/formats.ts";
import { findDifferences, readSavedRun } from "../../../../cli/bench/saved_run.ts";
import * as target from "../../../../cli/lib/connect/which_server/target.ts";
import * as control from "../../../../cli/lib/local_ensemble/control_client.ts";
import { makeTempPath } from "../../../kit/processes/temporary.ts";
import { type Behaviour, isServerB, type Model, runModelled, serverA, serverB } from "./_modelled_run.ts";
import { pickCases } from "../../../kit/runner/quick_run.ts";

const bench = (words: string, model?: Model) => runModelled(`-s ${serverA} --duration 1s ${words}`, model);
const onlyB = (behaviour: Behaviour): Model => (plan) => isServerB(plan) ? behaviour : {};
const slow = (ms: number): Behaviour => ({ latencyMs: () => ms });
const against = `--against ${serverB}`;
const limit = "--fail-if-slower 10%";
const [isSlower, isNotSlower] = [
  /^FAIL {2}B is more than 10 % slower than A$/,
  /^PASS {2}B is not more than 10 %/,
];

/** The words, the servers, the exit code and the last line. */
const questions: [string, string, Model, number, RegExp][] = [
  ["a plain run", "--mix get", () => ({}), 0, /^2,000 gets per second; .* 0 errors\.$/],
  [
    "a run that breaks off",
    "--mix get",
    () => ({ end: { problem: "why" } }),
    1,
    /^FAIL .* not complete: why$/,
  ],
  ["a stopped run", "--mix get", () => ({ isInterrupted: true }), 130, /^STOPPED /],

  ["B 8 times slower", `${against} ${limit}`, onlyB({ capacity: 250 }), 1, isSlower],
  ["B 20 % slower", `${against} ${limit}`, onlyB({ capacity: 1600 }), 1, isSlower],
  ["B 2 % slower", `${against} ${limit}`, onlyB({ capacity: 1960 }), 0, isNotSlower],
  ["B faster", `${against} ${limit}`, onlyB({ capacity: 4000 }), 0, isNotSlower],
  ["B within a wide limit", `${against} --fail-if-slower 50%`, onlyB({ capacity: 1600 }), 0, /^PASS /],
  ["B slower, without a limit", against, onlyB({ capacity: 250 }), 0, /^A .* does 8(\.0)? times /],
  ["B slower in one round", `${against} ${limit} --rounds 1`, onlyB({ capacity: 250 }), 1, isSlower],
  ["B with more latency at a rate", `${against} ${limit} --rate 500`, onlyB(slow(8)), 1, isSlower],
  ["B with the same latency at a rate", `${against} ${limit} --rate 500`, onlyB({}), 0, isNotSlower],
  ["B with errors", `${against} ${limit}`, onlyB({ refused: 1 }), 1, /^FAIL .* failed: .*NOAUTH/],
  [
    "B with a lower rate within a goal",
    `${against} ${limit} --goal p50<5ms`,
    onlyB({ capacity: 500 }),
    1,
    isSlower,
  ],
  [
    "B with noise",
    `${against} ${limit} --rounds 3`,
    (plan, round) => isServerB(plan) ? { capacity: round === 2 || round === 3 ? 1000 : 2500 } : {},
    3,
    /^CANNOT TELL {2}B may or may not be more than 10 % slower/,
  ],
  [
    "a stopped comparison",
    `${against} ${limit}`,
    (_, round) => ({ isInterrupted: round === 3 }),
    130,
    /^STOPPED /,
  ],

  [
    "a slower value of a list",
    `--keys 10,20 ${limit}`,
    ({ keyCount }) => ({ capacity: 20_000 / keyCount }),
    1,
    /^FAIL .*20.* more than 10 % slower than .*10/,
  ],
  ["equal values of a list", `--keys 10,20 ${limit}`, () => ({}), 0, /^PASS /],

  ["a goal that is met at a rate", "--rate 1k --goal p99<5ms", () => ({}), 0, /^PASS$/],
  ["a goal that is missed at a rate", "--rate 1k --goal p99<5ms", () => slow(6), 1, /^FAIL$/],
  ["a rate that is not reached", "--rate 1k --goal p99<5ms", () => ({ capacity: 900 }), 1, /^FAIL$/],
  [
    "a goal that one round misses",
    "--rate 1k --goal p99<5ms --rounds 3",
    (_, round) => slow(round === 1 ? 6 : 1),
    1,
    /^FAIL {2}p99<5ms is met in 2 of 3 runs$/,
  ],

  [
    "a search that latency ends",
    "--goal p50<5ms",
    ({ rate }) => slow(rate! > 1500 ? 6 : 1),
    0,
    /^The servers meet p50<5ms up to 1,(4[5-9]\d|500) requests per second\.$/,
  ],
  [
    "a search that capacity ends",
    "--goal p50<60s",
    () => ({ capacity: 300 }),
    0,
    /^The servers meet p50<60s up to 3[01]\d requests per second\.$/,
  ],
  [
    "a search in vain",
    "--goal p50<5ms",
    () => slow(6),
    1,
    /^FAIL {2}No rate that was tried meets p50<5ms\.$/,
  ],
  ["a stopped search", "--goal p50<5ms", (_, round) => ({ isInterrupted: round === 2 }), 130, /^STOPPED /],
];

test.each(pickCases(questions))("the verdict of %s", async (_, words, model, code, last) => {
  expect(await bench(words, model)).toMatchObject({ code, last: expect.stringMatching(last) });
});

test.each([["pass", 2000, 0], ["fail", 250, 1]])(
  "--json has the decision %s",
  async (decision, capacity, code) => {
    const run = await bench(`${against} ${limit} --json`, onlyB({ capacity }));
    expect([run.code, JSON.parse(run.out)]).toMatchObject([code, { decision, passed: code === 0 }]);
  },
);

test.each([[250, limit, 1], [4000, limit, 0], [250, "--markdown", 0]])(
  "compare of 2000/s and %d/s with %s exits with %d",
  async (capacity, flags, code) => {
    const files = [makeTempPath(), makeTempPath()];
    writeFileSync(files[0], (await bench("--json")).out);
    writeFileSync(files[1], (await bench("--json", () => ({ capacity }))).out);
    expect((await runModelled(`compare ${files.join(" ")} ${flags}`)).code).toBe(code);
  },
);

describe("bench check", () => {
  const check = (words: string, behaviour: Behaviour) =>
    runModelled(`check -s ${serverA} --duration 1s${words}`, () => behaviour);
  const listVerdicts = (out: string) => out.match(/^(PASS|FAIL)\b.*/gm)!;

  test("prints the limits of the guide, and passes servers that keep them", async () => {
    const { code, out } = await check("", {});
    expect(listVerdicts(out).map((line) => line.replace(/ is [\d.]+ ms,/, ""))).toEqual([
      "PASS  Throughput is 1,100/s, and must be at least 990/s",
      "PASS  The 99th percentile of reads and must be at most 50 ms",
      "PASS  The 99th percentile of writes and must be at most 100 ms",
      "PASS  The highest latency and must be at most 500 ms",
      "PASS  The standard deviation and must be at most 100 ms",
      "PASS  No request failed",
      "PASS  No connection was lost",
      "PASS",
    ]);
    expect(code).toBe(0);
  });

  test.each<[string, Behaviour]>([
    ["Throughput", { capacity: 950 }],
    ["of reads", slow(60)],
    ["of writes", { latencyMs: (isWrite) => isWrite ? 110 : 1 }],
    ["highest latency", { latencyMs: (_, index) => index === 0 ? 600 : 1 }],
    ["requests failed", { refused: 1 }],
    ["lost 1 connection", { end: { lostConnections: 1 } }],
  ])("fails servers that miss only the line with %j", async (text, behaviour) => {
    const { code, out } = await check("", behaviour);
    expect([code, ...listVerdicts(out).filter((line) => line.startsWith("FAIL"))])
      .toEqual([1, expect.stringContaining(text), "FAIL"]);
  });

  test("--json prints the report of any run, with the load and the lines in it", async () => {
    const report = JSON.parse((await check(" --json", {})).out);
    expect(report).toMatchObject({
      clusters: [{ hosts: serverA }],
      parameters: { preset: "check", rate: 1100 },
      passed: true,
    });
    expect(report.results[0].goal.lines).toHaveLength(7);
    expect(["cluster", "load", "profile", "lines", "result"].filter((field) => field in report)).toEqual([]);
  });

  test.each([["s", 1100], ["m", 11_000], ["l", 55_000]])(
    "--load %s is the load of the guide",
    async (size, rate) => {
      const { plans } = await check(` --load ${size}`, {});
      expect(plans).toMatchObject([
        { rate, connections: 50, keyCount: 1000, valueBytesMin: 256, valueBytesMax: 256, inFlight: 1000 },
      ]);
    },
  );
});

describe("a run with faults", () => {
  interface Trouble {
    readonly missing?: number | null;
    /** The command that the launcher refuses. */
    readonly refused?: string;
    readonly behaviour?: Behaviour;
  }

  /** Server 2 of three leads. @returns Also the commands that the launcher got. */
  async function runWithFaults(words: string, { missing = 0, refused, behaviour }: Trouble = {}) {
    const servers = [1, 2, 3].map((id) => ({ id, state: id === 2 ? "leader" : "follower" }));
    const commands: string[] = [];
    const answer = (request: { command: string; servers?: readonly string[] }) => {
      if (request.command === "status") return { kind: "status", servers };
      commands.push(`${request.command} ${request.servers}`);
      return { kind: "results", results: [{ done: request.command !== refused, message: "refused" }] };
    };
    using _launcher = spyOn(control, "askLauncher")
      .mockImplementation((_, request) => Promise.resolve(answer(request) as never));
    using _target = spyOn(target, "chooseTarget").mockResolvedValue({
      servers: serverA,
      ensemble: "/ensemble",
    });
    using _writes = spyOn(writes, "findMissingWrites")
      .mockResolvedValue({ acknowledged: 9, unknown: 0, missing, servers: [{ server: serverA, missing }] });
    return { ...await runModelled(`--duration 2s ${words}`, () => behaviour ?? {}), commands };
  }

  test("--kill-leader kills the leader half way through, starts it again, and passes", async () => {
    const { code, out, commands } = await runWithFaults("--kill-leader --json");
    const { faults }: JsonReport = JSON.parse(out);
    expect([code, commands]).toEqual([0, ["kill 2", "start 2"]]);
    expect(faults!.events).toMatchObject([{
      fault: "--kill-leader",
      node: 2,
      state: "leader",
      problem: null,
    }]);
    expect(faults!.events[0].atMs).toBeWithin(1000, 1201);
  });

  test("--kill-leader is named as it was typed if it fails", async () => {
    const { out } = await runWithFaults("--kill-leader", { refused: "kill" });
    expect(out).toContain("--kill-leader failed: ");
    expect(out).not.toContain("--fault --kill-leader");
  });

  test("a run with --kill-leader has the same load as one that 0.10.5 saved", async () => {
    const report: JsonReport = JSON.parse((await runWithFaults("--kill-leader --json")).out);
    const readBack = (json: object) => {
      const file = makeTempPath();
      writeFileSync(file, JSON.stringify(json));
      return readSavedRun(file);
    };
    const withFault = { ...report, faults: { events: [{ fault: "kill:leader@1000ms" }] } };
    expect(findDifferences(readBack(report), readBack({ ...withFault, failover: { node: 2 } }))).toEqual([]);
    expect(findDifferences(readBack(report), readBack(withFault))).toHaveLength(1);
  });

  const goal = "--rate 1k --goal max<20s";

  test.each<[string, string, Trouble, number, string]>([
    ["writes are missing", "", { missing: 3 }, 1, "FAIL  Acknowledged writes are missing"],
    ["no server tells its writes", "", { missing: null }, 1, "FAIL  Acknowledged writes may be missing"],
    ["the fault is refused", "", { refused: "pause" }, 1, "FAIL  A fault did not go as planned"],
    ["the fault is not undone", "", { refused: "resume" }, 1, "FAIL  A fault did not go as planned"],
    ["only connections are lost", goal, { behaviour: { end: { lostConnections: 2 } } }, 0, "PASS"],
    ["a session is lost", goal, { behaviour: { end: { lostSessions: 1 } } }, 1, "FAIL"],
    ["the goal is met, but writes are missing", goal, { missing: 3 }, 1, "FAIL"],
  ])("has its verdict if %s", async (_, words, trouble, code, last) => {
    expect(await runWithFaults(`--fault pause:follower@500ms+500ms ${words}`.trim(), trouble))
      .toMatchObject({ code, last });
  });
});
