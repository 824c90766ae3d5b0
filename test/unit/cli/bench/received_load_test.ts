/** The servers receive the load that the flags ask for, and that the report names. */
import { expect, test } from "bun:test";
import { dirname } from "node:path/posix";
import { JuteReader } from "../../../../src/jute/reader.ts";
import { CreateFlag } from "../../../../src/protocol/create_mode.ts";
import { OpCode } from "../../../../src/protocol/op_code.ts";
import { Chance } from "../../../kit/memory/chance.ts";
import { countCases } from "../../../kit/runner/quick_run.ts";
import { serverA, serverB } from "./_modelled_run.ts";
import { runVirtually } from "./_virtual_run.ts";
import type { Received } from "./_virtual_servers.ts";

const server = { serviceMs: 0, readMs: 4, writeMs: 4 };
const names: Record<number, string> = {
  [OpCode.getData]: "get",
  [OpCode.exists]: "exists",
  [OpCode.getChildren2]: "children",
  [OpCode.setData]: "set",
  [OpCode.create]: "create",
  [OpCode.delete]: "delete",
  [OpCode.multi]: "multi",
  [OpCode.sync]: "sync",
};

/** @returns The name that a request has in `--mix`, its paths, and the sizes of its values. */
function decode({ op, record }: Received) {
  const reader = new JuteReader(record);
  const [paths, sizes]: [string[], number[]] = [[], []];
  const readFields = (op: number) => {
    paths.push(reader.string()!);
    if (op === OpCode.setData || op === OpCode.create) sizes.push(reader.buffer()!.length);
  };
  if (op !== OpCode.multi) readFields(op);
  while (op === OpCode.multi) {
    const [part, isEnd] = [reader.int(), reader.bool(), reader.int()];
    if (isEnd) break;
    readFields(part);
    reader.int();
  }
  const isEphemeral = op === OpCode.create && record.at(-1) === CreateFlag.ephemeral;
  return { name: isEphemeral ? "create-ephemeral" : names[op], paths, sizes };
}

const sum = (values: readonly number[]) => values.reduce((all, value) => all + value, 0);
const listPaths = (requests: readonly Received[]) => requests.flatMap((each) => decode(each).paths);
const listSessions = (requests: readonly Received[]) => [...new Set(requests.map(({ session }) => session))];
const findMostPending = (requests: readonly Received[]) =>
  Math.max(...requests.map(({ pending }) => pending));
const countOps = (requests: readonly Received[], wanted: number) =>
  requests.filter(({ op }) => op === wanted).length;

/** Allows four standard deviations of a random choice. */
function expectShare<T>(items: readonly T[], has: (item: T) => boolean, share: number): void {
  const deviation = Math.sqrt(items.length * share * (1 - share));
  expect(Math.abs(items.filter(has).length - items.length * share)).toBeLessThanOrEqual(4 * deviation);
}

function expectSizes(sizes: readonly number[], [min, max]: readonly number[]): void {
  expect(sizes.filter((size) => size < min || size > max)).toEqual([]);
  if (min < max) expectShare(sizes, (size) => size < (min + max) / 2, 0.5);
}

/** The first four seeds have both distributions, both loops, and a time as well as a count. */
function drawLoad(seed: number) {
  const chance = new Chance(seed);
  const others = chance.shuffled(["exists", "children", "set", "create", "multi", "sync"]);
  const operations = ["get", ...others.slice(0, chance.whole(0, 6))];
  const connections = chance.whole(3, 9);
  return {
    mix: Object.fromEntries(operations.map((name) => [name, chance.whole(1, 9)])),
    valueBytes: chance.pick([[0, 0], [4096, 4096], [10, 999]]),
    keys: chance.pick([2, 30, 250]),
    distribution: seed % 2 === 0 ? "zipf" : "uniform",
    depth: chance.whole(1, 4),
    connections,
    inFlight: chance.whole(4, 8),
    workers: chance.whole(1, 3),
    rate: seed % 3 === 0 ? null : 100 * chance.whole(3, 8) * connections,
    ...seed % 4 < 2 ? { ops: chance.whole(800, 1200), durationMs: null } : { ops: null, durationMs: 300 },
    warmUpMs: chance.pick([0, 40, 100]),
    sessionTimeoutMs: 1000 * chance.whole(5, 30),
    seed,
  };
}

function formatFlags(load: ReturnType<typeof drawLoad>): string {
  const { mix, valueBytes, inFlight, durationMs, warmUpMs, sessionTimeoutMs, ...others } = load;
  return Object.entries({
    mix: Object.entries(mix).map((part) => part.join("=")).join(),
    "value-size": valueBytes.join("-"),
    "in-flight": inFlight,
    duration: durationMs && `${durationMs}ms`,
    warmup: `${warmUpMs}ms`,
    "session-timeout": `${sessionTimeoutMs}ms`,
    ...others,
  }).flatMap(([flag, value]) => value === null ? [] : `--${flag} ${value}`).join(" ");
}

const loads = Array.from({ length: countCases(36) }, (_, seed) => drawLoad(seed));

test.each(loads.map((load) => [formatFlags(load), load] as const))(
  "a server receives %s",
  async (flags, load) => {
    const { report, rounds: [{ warmUp, measured }], znodes } = await runVirtually(flags, [server]);
    expect(report.parameters).toEqual(load);

    expect(listSessions(measured).map(({ timeoutMs }) => timeoutMs))
      .toEqual(new Array(load.connections).fill(load.sessionTimeoutMs));
    if (load.rate === null) expect(findMostPending(measured)).toBe(load.inFlight);
    const perMs = load.rate === null ? load.connections * load.inFlight / server.readMs : load.rate / 1000;
    expect(measured).toHaveLength(load.ops ?? Math.round(perMs * load.durationMs));
    expect(Math.abs(measured.at(-1)!.atMs - measured[0].atMs - measured.length / perMs)).toBeLessThan(5);
    // Each worker rounds down, and the last millisecond may be sent too late.
    expect(Math.abs(warmUp.length - perMs * load.warmUpMs)).toBeLessThan(load.workers + perMs);

    const requests = measured.map(decode);
    for (const [operation, weight] of Object.entries(load.mix)) {
      expectShare(requests, ({ name }) => name === operation, weight / sum(Object.values(load.mix)));
    }
    expectSizes(requests.flatMap(({ sizes }) => sizes), load.valueBytes);

    const keys = [...znodes.keys()].filter((path) => new RegExp(`/k(/\\d+){${load.depth + 1}}$`).test(path));
    expect(keys).toHaveLength(load.keys);
    expectSizes(keys.map((key) => znodes.get(key)!), load.valueBytes);
    const findPaths = (pattern: RegExp) =>
      requests.flatMap(({ name, paths }) => pattern.test(name) ? paths : []);
    expect(keys.map(dirname)).toContainValues([...new Set(findPaths(/children/))]);
    expect(findPaths(/create/).filter((path) => !znodes.has(dirname(path)))).toEqual([]);
    const ranks = findPaths(/get|exists|set|multi/).map((path) => keys.indexOf(path));
    expect(ranks).not.toContain(-1);
    const weights = keys.map((_, rank) => load.distribution === "zipf" ? (rank + 1) ** -0.99 : 1);
    for (const first of [1, load.keys / 2]) {
      expectShare(ranks, (rank) => rank < first, sum(weights.slice(0, first)) / sum(weights));
    }
  },
);

/** Runs one round without a warm-up. */
async function receive(flags: string, servers = [server]) {
  const { rounds: [{ measured }], ...run } = await runVirtually(
    `--warmup 0 --connections 4 ${flags}`,
    servers,
  );
  return { ...run, measured };
}

test("--read-ratio is the share of gets among gets and sets, and the report counts each", async () => {
  const { measured, report } = await receive("--read-ratio 0.25 --ops 400");
  expectShare(measured, ({ op }) => op === OpCode.getData, 0.25);
  expect(report.results[0].operations.map(({ count }) => count))
    .toEqual([OpCode.getData, OpCode.setData].map((op) => countOps(measured, op)));
});

test("--in-flight limits an open loop, too", async () => {
  expect(findMostPending((await receive("--rate 20k --in-flight 3 --ops 200")).measured)).toBe(3);
});

test("the schedule of the measurement continues that of the warm-up", async () => {
  const { rounds: [{ warmUp, measured }] } = await runVirtually("--rate 25 --warmup 90ms --ops 2", [server]);
  expect(measured[0].atMs - warmUp.at(-1)!.atMs).toBe(40);
  expect(listSessions([...warmUp, ...measured])).toHaveLength(4);
});

test("the servers share the connections", async () => {
  const servers = [server, { ...server }];
  const { measured, report } = await receive(`-s ${serverA},${serverB} --ops 100`, servers);
  expect(measured.filter(({ session }) => session.server === server)).toHaveLength(50);
  expect(report.results[0].servers.map(({ count }) => count)).toEqual([50, 50]);
});

test("a multi checks one znode and sets two", async () => {
  const { paths, sizes } = decode((await receive("--mix multi --ops 1")).measured[0]);
  expect([paths.length, sizes]).toEqual([3, [100, 100]]);
});

test.each([
  ["delete", "create", 150],
  ["create-ephemeral", "create-ephemeral", 50],
])("--mix %s deletes the oldest znodes that it has created", async (mix, create, deleted) => {
  const { measured, report } = await receive(`--mix ${mix} --connections 1 --in-flight 8 --ops 150`);
  const [creates, deletes] = [create, "delete"].map((name) =>
    measured.filter((each) => decode(each).name === name)
  );
  expect([creates.length, report.results[0].all.count]).toEqual([150, 150]);
  expect(listPaths(deletes)).toEqual(listPaths(creates).slice(0, deleted));
});

test.each([1, 2])(
  "--mix watch changes a znode that all connections watch, with %d workers",
  async (workers) => {
    const { measured } = await receive(`--mix watch --ops 10 --value-size 7 --workers ${workers}`);
    const watches = measured.filter(({ op, record }) => op === OpCode.getData && record.at(-1) === 1);
    expect([watches.length, listSessions(watches).length, new Set(listPaths(measured)).size]).toEqual([
      40,
      4,
      1,
    ]);
    expect(measured.flatMap((each) => decode(each).sizes)).toEqual(new Array(10).fill(7));
  },
);

test("--mix connect opens as many sessions at a time as it has connections", async () => {
  const { measured } = await receive("--mix connect --ops 20");
  expect(countOps(measured, OpCode.createSession)).toBe(20);
  expect(measured.filter(({ atMs }) => atMs < measured[0].replyMs)).toHaveLength(4);
});

test.each(["lock", "herd-lock"])(
  "with --mix %s all connections compete, and each holder releases",
  async (mix) => {
    const { measured } = await receive(`--mix ${mix} --ops 20`);
    expect([listSessions(measured).length, countOps(measured, OpCode.delete)]).toEqual([4, 20]);
  },
);

test.each(["watch", "connect"])("--mix %s has one request in flight, and says so", async (mix) => {
  const { measured, report, err } = await receive(`--mix ${mix} --in-flight 8 --ops 10`);
  expect([findMostPending(measured), report.parameters.inFlight]).toEqual([1, 1]);
  expect(err).toBe(`zoon: --in-flight has no effect on --mix ${mix}. For more load, raise --connections.\n`);
});

test("each value of a list reaches the server", async () => {
  const run = (list: string) =>
    runVirtually(`--mix get --warmup 0 --connections 2 --keys 9 --ops 100 --rounds 1 ${list}`, [server]);
  const observe = async (list: string, read: (requests: readonly Received[]) => number) =>
    (await run(list)).rounds.slice(-2).map(({ measured }) => read(measured));
  expect(await observe("--in-flight 3,8", findMostPending)).toEqual([3, 8]);
  expect(await observe("--connections 3,8", (all) => listSessions(all).length)).toEqual([3, 8]);
  expect(await observe("--keys 3,8", (all) => new Set(listPaths(all)).size)).toEqual([3, 8]);
  expect(await observe("--rate 100,250", (all) => all[51].atMs - all[50].atMs)).toEqual([10, 4]);
  const { rounds, znodes } = await run("--value-size 3,4k");
  expect(rounds.map(({ measured }) => znodes.get(listPaths(measured)[0]))).toEqual([3, 4096]);
});

test("--seed repeats a run, but no round or worker repeats the requests of another", async () => {
  const listKeys = async (seed: number) => {
    const flags = `--mix get --warmup 0 --ops 40 --connections 2 --workers 2 --rounds 2 --seed ${seed}`;
    const { rounds } = await runVirtually(flags, [server]);
    return listPaths(rounds.flatMap(({ measured }) => measured)).map((path) => path.split("/k/")[1]);
  };
  const keys = await listKeys(1);
  expect(await listKeys(1)).toEqual(keys);
  // Of 160 random choices among 1,000 keys, about 148 differ.
  expect(new Set([...keys, ...await listKeys(2)]).size).toBeGreaterThan(135);
});
