import { expect, test } from "bun:test";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { type BenchClient, createBody, HubBench, readBody } from "../../kit/hub_bench.ts";

const smallBench = () => new HubBench(["maxMemoryBytes=256m", "maxClientCnxns=0"]);

function watchLongPath(bench: HubBench, client: BenchClient, index: number): void {
  client.request(1, OpCode.exists, readBody(`/${index}`.padEnd(500_000, "x"), true));
  bench.settle();
}

test("watches borrow from the tree; when it needs the memory, the connection with the most is closed", () => {
  const bench = smallBench();
  const [modest, leaking] = [bench.session(), bench.session()];
  const { budget, memory } = bench.hub;
  watchLongPath(bench, modest, 0);
  const modestBytes = memory.watches;
  for (let index = 0; memory.watches <= budget.clientBytesMax(Infinity); index++) {
    watchLongPath(bench, leaking, index);
    expect(leaking.destroyed).toBe(false);
  }
  Object.defineProperty(bench.tree, "bytes", { value: budget.treeBytesMax });
  watchLongPath(bench, modest, 0);
  expect([modest.destroyed, leaking.destroyed, memory.watches]).toEqual([false, true, modestBytes]);
}, 30_000);

test("a watch that has fired, and a read that has waited, hold no memory", () => {
  const bench = smallBench();
  const client = bench.session();
  const { memory } = bench.hub;
  client.request(1, OpCode.exists, readBody("/a", true));
  client.request(2, OpCode.create, createBody("/a"));
  client.request(3, OpCode.exists, readBody("/a"));
  expect(Math.min(memory.watches, memory.requests)).toBeGreaterThan(0);
  bench.settle();
  expect([memory.watches, memory.requests]).toEqual([0, 0]);
});

test("incomplete requests are bounded, and the small ones stay", () => {
  const bench = smallBench();
  const begun = new Uint8Array(900_000);
  new DataView(begun.buffer).setInt32(0, 1_000_000);
  const [small, ...large] = Array.from({ length: 150 }, () => bench.session());
  small.sendRaw(begun.subarray(0, 100));
  for (const client of large) client.sendRaw(begun);
  const { budget, memory } = bench.hub;
  expect([small.destroyed, large[0].destroyed]).toEqual([false, true]);
  expect(memory.requests).toBeLessThanOrEqual(budget.clientBytesMax(0));
  for (const client of [small, ...large]) client.end();
  expect(memory.requests).toBe(0);
});

test("sessions and connections are refused above their share", () => {
  const bench = smallBench();
  const { sessionsMax, connectionsMax } = bench.hub.budget;
  for (let id = 1n; id <= sessionsMax; id++) bench.tree.sessions.set(id, 10_000);
  const refused = bench.open();
  refused.connect();
  expect(refused.ended).toBe(true);
  const clients = Array.from({ length: connectionsMax + 1 }, () => bench.open());
  expect(clients.findIndex((client) => client.ended)).toBe(connectionsMax);
});
