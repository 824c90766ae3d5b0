/** What a connection takes is counted, and comes back when it is done. */
import { expect, test } from "bun:test";
import { limits } from "../../../src/base/limits.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { frame } from "../../kit/serving/frame.ts";
import { createBody, HubBench, readBody } from "../../kit/serving/hub_bench.ts";
import { setBody, SmallServer, times } from "../../kit/serving/small_server.ts";

test("a read behind a write counts as memory of requests until it is answered", () => {
  const bench = new HubBench();
  const client = bench.session();
  client.request(1, OpCode.create, createBody("/a"));
  client.request(2, OpCode.exists, readBody("/".padEnd(5000, "a")));
  expect(bench.hub.memory.requests).toBeGreaterThan(5000);
  bench.settle();
  expect(bench.hub.memory.requests).toBe(0);
});

test("a large request that waits for memory keeps no more than it has sent", () => {
  const server = new SmallServer();
  const request = frame((payload) => {
    payload.int(1);
    payload.int(OpCode.setData);
    setBody("/large", 900_000)(payload);
  });
  const waiting = server.session();
  while (server.hub.memory.hasRoom("requestMemory")) server.session().sendRaw(request.subarray(0, 100));
  waiting.sendRaw(request.subarray(0, 70_000));
  expect(server.reasonOf(waiting)).toBe("requestMemory");
  expect(server.connectionOf(waiting).memory.requests).toBeWithin(70_000, 71_000);
});

test("a shared reply that is sent no longer counts against the next ones of its connection", () => {
  const server = new SmallServer();
  const client = server.session();
  const unsharedBytes = times(2, () => {
    client.unsentBytes = 100_050;
    client.request(1, OpCode.getData, readBody("/large"));
    server.settle();
    const { unsharedReplies } = server.hub.memory;
    server.drain(client);
    return unsharedReplies;
  });
  expect(unsharedBytes[0]).toBeWithin(1, 100);
  expect(unsharedBytes[1]).toBe(unsharedBytes[0]);
});

test("a connection that is closed while its reply is withheld returns the buffer", () => {
  const bench = new HubBench();
  const client = bench.session();
  const { outBuffers, connections } = bench.hub;
  const { freeBytes } = outBuffers;
  const [connection] = connections.all();
  client.request(1, OpCode.exists, readBody("/"));
  connection.hold();
  bench.settle();
  expect(outBuffers.freeBytes).toBeLessThan(freeBytes);
  connection.close();
  bench.settle();
  expect(outBuffers.freeBytes).toBe(freeBytes);
});

test("a held connection is not read until it is released", () => {
  const server = new SmallServer();
  const client = server.session();
  server.connectionOf(client).hold();
  expect(client.isPaused).toBe(true);
  server.connectionOf(client).release();
  server.settle();
  expect(client.isPaused).toBe(false);
});

test("a connection that waits for two reasons goes on only when both have ended", () => {
  const server = new SmallServer();
  const client = server.session();
  const connection = server.connectionOf(client);
  connection.hold();
  const onEarlierWriteDone = connection.awaitEarlierWrite();
  connection.release();
  server.settle();
  expect(server.reasonOf(client)).toBe("earlierWrite");
  onEarlierWriteDone();
  server.settle();
  expect(server.reasonOf(client)).toBeNull();
});

test("the wait at a limit counts in the metrics, and the wait for a session does not", () => {
  const server = new SmallServer();
  const { throttleWaits } = server.metrics;
  const before = throttleWaits.value;
  server.withUnsent(0);
  expect(throttleWaits.value).toBe(before);
  server.withUnsent(limits.outboundBytesPause + 1);
  expect(throttleWaits.value).toBe(before + 1);
});

test("once nobody waits, one client may use the whole globalOutstandingLimit again", () => {
  const bench = new HubBench(["globalOutstandingLimit=10"]);
  const clients = times(3, () => bench.session());
  const write = (client: typeof clients[number], count: number) =>
    times(count, () => client.request(1, OpCode.create, createBody("/a")));
  write(clients[0], 11);
  bench.endTurn();
  for (const client of clients) write(client, 2);
  expect(clients.map(({ isPaused }) => isPaused)).toEqual([true, true, true]);
  bench.settle();
  write(clients[0], 10);
  expect(bench.hub.flow.pendingCount).toBe(10);
});
