import { expect, test } from "bun:test";
import { OpCode, Xid } from "../../../src/protocol/op_code.ts";
import { frame } from "../../kit/serving/frame.ts";
import { type BenchClient, createBody, HubBench, readBody } from "../../kit/serving/hub_bench.ts";

/** Sessions that watch these paths, which do not exist yet. */
function watchers(bench: HubBench, count: number, paths: readonly string[]): BenchClient[] {
  const crowd = Array.from({ length: count }, () => bench.session());
  for (const client of crowd) setWatches(client, paths);
  bench.settle();
  for (const client of crowd) client.take();
  return crowd;
}

function setWatches(client: BenchClient, paths: readonly string[]): void {
  client.request(-8, OpCode.setWatches, (body) => {
    body.longNumber(0);
    for (const list of [[], paths, []]) body.vector(list, (out, path) => out.string(path));
  });
}

/** The clock moves by `ms` with each call of the method. */
function slowDown<T extends object>(bench: HubBench, object: T, method: keyof T, ms: number): void {
  const call = (object[method] as (...values: unknown[]) => unknown).bind(object);
  Object.assign(object, {
    [method](...values: unknown[]) {
      bench.clock.nowMs += ms;
      return call(...values);
    },
  });
}

/** @returns The longest event-loop turn until `isDone`, ms. */
function longestTurn(bench: HubBench, isDone: () => boolean): number {
  let longestMs = 0;
  for (let turn = 0; !isDone(); turn++) {
    expect(turn).toBeLessThan(1000);
    const beganMs = bench.clock.nowMs;
    bench.sync();
    bench.endTurn();
    longestMs = Math.max(longestMs, bench.clock.nowMs - beganMs);
  }
  return longestMs;
}

const xidsOf = (client: BenchClient) => client.take().map(({ xid }) => xid);

test("an event for very many clients is sent over several turns, and still before a reply that shows the change", () => {
  const bench = new HubBench(["maxClientCnxns=0"]);
  const crowd = watchers(bench, 1000, ["/w"]);
  const writer = bench.session();
  for (const client of crowd) slowDown(bench, client, "write", 0.1);
  writer.request(1, OpCode.create, createBody("/w"));
  bench.endTurn();
  bench.sync();
  expect(xidsOf(writer)).toEqual([1]);
  const last = crowd.pop()!;
  expect(xidsOf(last)).toEqual([]);
  last.request(2, OpCode.exists, readBody("/w"));
  bench.endTurn();
  expect(xidsOf(last)).toEqual([Xid.notification, 2]);
  let events = 0;
  const isDone = () => (events += crowd.flatMap(xidsOf).length) === crowd.length;
  expect(longestTurn(bench, isDone)).toBeLessThan(20);
});

test("small txns that fire many watches are applied over several turns", () => {
  const bench = new HubBench(["maxClientCnxns=0"]);
  const paths = Array.from({ length: 20 }, (_, index) => `/${index}`);
  watchers(bench, 300, paths);
  const writer = bench.session();
  slowDown(bench, bench.tree, "apply", 6);
  for (const path of paths) writer.request(1, OpCode.create, createBody(path));
  let replies = 0;
  expect(longestTurn(bench, () => (replies += writer.take().length) === paths.length)).toBeLessThan(30);
});

test("large requests of clients that asked for little before do not share one turn", () => {
  const bench = new HubBench(["maxClientCnxns=0"]);
  const [small, ...crowd] = watchers(bench, 21, []);
  const read = frame((payload) => {
    payload.int(1);
    payload.int(OpCode.exists);
    readBody("/")(payload);
  });
  slowDown(bench, bench.watches, "add", 0.01);
  const beganMs = bench.clock.nowMs;
  for (const client of crowd) setWatches(client, Array.from({ length: 1000 }, (_, index) => `/${index}`));
  expect(bench.clock.nowMs - beganMs).toBeLessThan(40);
  // Small reads that piled up during the long turn are answered in it.
  small.sendRaw(new Uint8Array(Array.from({ length: 100 }, () => [...read]).flat()));
  bench.endTurn();
  expect(small.take().length).toBe(100);
  expect(longestTurn(bench, () => bench.watches.watchCount === 20_000)).toBeLessThan(30);
});
