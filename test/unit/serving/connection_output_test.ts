/** A socket is told which write ends a batch. `bun_socket_test.ts` shows what it does then. */
import { expect, spyOn, test } from "bun:test";
import type { Socket } from "../../../src/base/network.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { type BenchClient, createBody, HubBench, readBody } from "../../kit/serving/hub_bench.ts";
import { setDataBody } from "../../kit/serving/request_bodies.ts";

const read = (client: BenchClient, path: string) => client.request(1, OpCode.getData, readBody(path, true));
const set = (client: BenchClient, path: string, data = "new") =>
  client.request(1, OpCode.setData, setDataBody(path, data));

function recordBatchEnds(hub: HubBench, socket: Socket, act: () => void) {
  using write = spyOn(socket, "write");
  act();
  hub.settle();
  return write.mock.calls.map(([, endsBatch]) => endsBatch);
}

test.each<[string, boolean, (client: BenchClient, other: BenchClient) => void]>([
  ["one reply", false, (client) => read(client, "/a")],
  ["one large reply", false, (client) => read(client, "/large")],
  ["one event", false, (_, other) => set(other, "/a")],
  ["two replies", true, (client) => (read(client, "/a"), read(client, "/a"))],
  ["a small and a large reply", true, (client) => (read(client, "/a"), read(client, "/large"))],
  ["two events", true, (_, other) => (set(other, "/a"), set(other, "/large"))],
  ["an event and a reply", true, (client) => set(client, "/a")],
])("a write of %s ends a batch: %p", (_what, isBatch, act) => {
  const hub = new HubBench();
  const [client, other] = [hub.session(), hub.session()];
  for (const path of ["/a", "/large"]) other.request(1, OpCode.create, createBody(path));
  set(other, "/large", "x".repeat(100_000));
  hub.settle();
  for (const path of ["/a", "/large"]) read(client, path);
  hub.settle();
  expect(recordBatchEnds(hub, client, () => act(client, other))).toEqual([isBatch]);
});

test("the answer to a four-letter word is no batch", () => {
  const hub = new HubBench();
  const client = hub.open();
  expect(recordBatchEnds(hub, client, () => client.sendRaw(Buffer.from("srvr")))).toEqual([false]);
});
