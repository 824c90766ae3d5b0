/**
 * The report gives the true figures of a modelled server: alone, in a list and with `--against`. The guide
 * states the accuracy that these tests demand, so change both together.
 */
import { expect, test } from "bun:test";
import type { RequestFigures } from "../../../../cli/bench/figures.ts";
import { OpCode } from "../../../../src/protocol/op_code.ts";
import { Chance } from "../../../kit/memory/chance.ts";
import { countCases, pickCases, slowTest } from "../../../kit/runner/quick_run.ts";
import { serverA, serverB } from "./_modelled_run.ts";
import { runVirtually } from "./_virtual_run.ts";
import { type Received, stepMs, type VirtualServer } from "./_virtual_servers.ts";

/** How a variant is measured. The rounds have their default lengths: 1 s in a list, 3 s with `--against`. */
const ways = {
  alone: "--keys 10",
  "in a list": "--keys 10,10",
  "with --against": `--keys 10 --against ${serverB}`,
};

/** @returns What the report says about the first variant, and what its server has received. */
async function measure(flags: string, server: VirtualServer) {
  const { code, report, rounds: all } = await runVirtually(flags, [server, server]);
  // Variants take turns in the order A B B A. `--against` may leave out its first rounds.
  const rounds = all.filter((_, at) => (at + 1) % 4 < 2).slice(-report.variants[0].rounds.length);
  const results = report.results.filter(({ variant, clusterIndex, isWarmUp }) =>
    !variant && !clusterIndex && !isWarmUp
  );
  const measuredMs = results.reduce((sum, result) => sum + result.measuredMs, 0);
  const [result] = results;
  // `--against` has a result for each round, and the figures of all rounds in its comparison.
  const rows: Row[] = results.length === 1
    ? [...result.operations, { ...result.all, operation: "all" }]
    : report.comparison!.map(({ operation, opsPerSecond, p50Ms, p99Ms }) => (
      { operation, opsPerSecond: opsPerSecond?.a, p50Ms: p50Ms?.a, p99Ms: p99Ms?.a }
    )).filter(({ opsPerSecond }) => opsPerSecond !== undefined);
  return {
    code,
    result,
    rows,
    requests: rounds.flatMap(({ measured }) => measured),
    /** Allows 2 %, or one request in each round. */
    expectRate(truth: number, { opsPerSecond } = rows.at(-1)!) {
      const margin = Math.max(0.02 * truth, rounds.length * 1000 / measuredMs);
      expect(opsPerSecond).toBeWithin(truth - margin, truth + margin);
    },
  };
}

type Row = Partial<RequestFigures> & { readonly operation: string };
type Measured = Awaited<ReturnType<typeof measure>>;

const percentiles = [["p50Ms", 0.5], ["p90Ms", 0.9], ["p99Ms", 0.99], ["p999Ms", 0.999]] as const;
const listLatencies = (requests: readonly Received[]) => requests.map(({ atMs, replyMs }) => replyMs - atMs);

/** Checks all requests together and each operation: its share of the rate, and its percentiles. */
function expectFigures({ result, rows, requests, expectRate }: Measured, rate: number): void {
  expect([result.all.failed, result.problem]).toEqual([0, null]);
  expectRate(rate);
  for (const row of rows) {
    const own = requests.filter(({ op }) =>
      ["all", op === OpCode.getData ? "get" : "set"].includes(row.operation)
    );
    expectRate(rate * own.length / requests.length, row);
    const sorted = listLatencies(own).sort((one, other) => one - other);
    for (const [name, part] of percentiles.filter(([name]) => name in row)) {
      const truth = sorted[Math.ceil(sorted.length * part) - 1];
      expect(row[name]).toBeWithin(truth - 0.001, truth * 1.032);
    }
  }
}

/** A server with latencies from 0.1 to 500 ms and a capacity, and the mix of a load. */
function drawScene(seed: number) {
  const chance = new Chance(seed);
  const drawMs = () =>
    Math.ceil(chance.pick([0.1 * 5000 ** chance.between(0, 1), chance.between(0.1, 500)]) / stepMs) * stepMs;
  const server = { serviceMs: chance.whole(2, 10), readMs: drawMs(), writeMs: drawMs() };
  const reads = chance.pick([0, 0.5, 0.9, 1]);
  const latencies = [...reads > 0 ? [server.readMs] : [], ...reads < 1 ? [server.writeMs] : []];
  return {
    chance,
    server,
    capacity: 1000 / server.serviceMs,
    slowestMs: server.serviceMs + Math.max(...latencies),
    flags: `--seed ${seed} --read-ratio ${reads}`,
  };
}

const seeds = Array.from({ length: countCases(3) }, (_, at) => at + 1);
const cases = pickCases(
  seeds.flatMap((seed) => Object.entries(ways).map(([name, way]) => [seed, name, way] as const)),
);

test.each(cases)(
  "an open loop below the capacity has its rate and latencies: seed %d %s",
  async (seed, _, way) => {
    const { chance, server, capacity, slowestMs, flags } = drawScene(seed);
    const rate = Math.round(capacity * chance.between(0.1, 0.9));
    const isMet = seed % 2 === 1;
    const limitMs = isMet ? 1.04 * (slowestMs + 2) : 0.99 * slowestMs;
    const measured = await measure(`${way} ${flags} --rate ${rate} --goal p99<${limitMs}ms`, server);
    expectFigures(measured, rate);
    expect(measured.code).toBe(isMet ? 0 : 1);
  },
);

test.each(cases)("an open loop above the capacity fails its goal: seed %d %s", async (seed, _, way) => {
  const { chance, server, capacity, flags } = drawScene(seed);
  const rate = Math.round(capacity * chance.between(1.1, 2));
  const { code, result, expectRate } = await measure(`${way} ${flags} --rate ${rate} --goal p99<60s`, server);
  expect([code, result.goal!.lines[0].passed]).toEqual([1, false]);
  expectRate(capacity);
});

test.each(cases)(
  "a closed loop below the capacity follows Little's law: seed %d %s",
  async (seed, _, way) => {
    const { chance, server, slowestMs, flags } = drawScene(seed);
    const connections = chance.whole(1, Math.min(50, Math.floor(slowestMs / server.serviceMs)));
    const measured = await measure(`${way} ${flags} --connections ${connections}`, server);
    const waitedMs = listLatencies(measured.requests).reduce((sum, ms) => sum + ms);
    expectFigures(measured, connections * 1000 * measured.requests.length / waitedMs);
  },
);

test.each(cases)("a closed loop above the capacity has that rate: seed %d %s", async (seed, _, way) => {
  const { server, capacity, slowestMs, flags } = drawScene(seed);
  const inFlight = Math.ceil(1.5 * slowestMs / server.serviceMs / 20);
  expectFigures(await measure(`${way} ${flags} --connections 20 --in-flight ${inFlight}`, server), capacity);
});

const slowDisk = { serviceMs: 0, readMs: 0.1, writeMs: 103, hasBatches: true };

slowTest.each([
  "--keys 10,10",
  "--keys 10,10 --mix set",
  "--keys 10,10 --mix set --warmup 0",
  "--keys 10,10 --workers 3",
  "--keys 10,10 --ops 1500 --connections 1 --in-flight 100",
  "--ops 300",
  "--duration 1s",
])("a slow disk keeps a low rate with %s", async (flags) => {
  const measured = await measure(`--rate 300 --goal p99<1s ${flags}`, slowDisk);
  expectFigures(measured, 300);
  expect(measured.code).toBe(0);
});

slowTest("a few slow writes do not lower the rate", async () => {
  const { result } = await measure("--rate 10 --keys 10,10", { writeMs: 500 });
  expect(result.all.opsPerSecond).toBe(10);
});

slowTest("requests that wait behind a slow write at the end of a round are still sent", async () => {
  const { result, expectRate } = await measure("--rate 300 --keys 10,10", { writeMs: 500 });
  expect(result.all.failed).toBe(0);
  expectRate(300);
});

test.each(pickCases<[string, number]>([
  ["--mix set --duration 1s", 10 / 0.3],
  ["--mix set --duration 1s --in-flight 4 --workers 3", 40 / 0.3],
  ["--mix set --ops 45", 10 / 0.3],
  ["--mix connect --duration 1s", 10 / 0.6],
  ["--mix watch --duration 2s", 1 / 0.301],
  ["--mix lock --duration 2s", 1 / 0.302],
  [`--mix set --duration 1s -s ${serverA},${serverB}`, 5 / 0.3 + 5 / 0.01],
  [`--mix set --duration 1s -s ${serverA},${serverB} --workers 2`, 5 / 0.3 + 5 / 0.01],
]))("a short closed loop whose replies come in bursts has its rate: %s", async (flags, rate) => {
  const servers = [300, 10].map((writeMs) => ({ serviceMs: 0, readMs: 1, writeMs }));
  const { report: { results: [{ all }] } } = await runVirtually(
    `--keys 10 --connections 10 ${flags}`,
    servers,
  );
  expect(Math.abs(all.opsPerSecond - rate)).toBeLessThan(Math.max(0.5, 0.02 * rate));
});

test.each(["--duration 2s", "--ops 800"])(
  "an overload has the latencies of its queue: %s",
  async (length) => {
    const flags = `--rate 400 --in-flight 100 --warmup 500ms ${length}`;
    const { result: { all }, expectRate } = await measure(flags, { serviceMs: 5 });
    expectRate(200);
    // At twice the capacity, a request waits for as long as the load has run.
    expect(all.p50Ms).toBeWithin(1500, 1500 * 1.04);
    expect(all.maxMs).toBeWithin(2500, 2510);
  },
);

test("a wait that began in the warm-up is the highest latency", async () => {
  const { result } = await measure("--duration 1s --connections 2", { serviceMs: 5, hangsMs: [900, 1400] });
  expect(result.all.maxMs).toBeWithin(500, 520);
});

slowTest("a search finds the capacity of a server with a slow disk", async () => {
  const flags = "--goal p99<1s --duration 1s --keys 10";
  const { report } = await runVirtually(flags, [{ serviceMs: 2, writeMs: 200 }]);
  // A goal allows 95 % of the rate, and the search is exact to 4 %.
  expect(report.goal!.rate).toBeWithin(500 / 1.04, 500 / 0.95 * 1.02);
});

slowTest("one slow server of two fails the goal, in a list too", async () => {
  const flags = `-s ${serverA},${serverB} --rate 300 --goal p99<60s --keys 10,10 --duration 3s`;
  const { code, report } = await runVirtually(flags, [{ serviceMs: 1 }, { serviceMs: 10 }]);
  expect(report.results[0].all.opsPerSecond).toBeWithin(245, 255);
  expect(code).toBe(1);
});
