import { describe, expect, test } from "bun:test";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { writeMultiEnd, writeMultiHeader } from "../../../src/protocol/multi_header.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { statBytes } from "../../../src/protocol/stat.ts";
import { type BenchClient, createBody, readBody } from "../../kit/serving/hub_bench.ts";
import { mebibyte, setBody, SmallServer, times, xidsOf } from "../../kit/serving/small_server.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";

/** The pooled buffer for 100 kB. */
const copyBytes = 128 * 1024;
const childPath = (index: number) => `/large/${index}`.padEnd(10_000, "x");

/** Gives /large ten children, whose names have 100 kB. */
function addChildren(server: SmallServer): BenchClient {
  const writer = server.session();
  for (let index = 0; index < 10; index++) writer.request(1, OpCode.create, createBody(childPath(index)));
  server.settle();
  return writer;
}

function deleteZnode(client: BenchClient, path: string): void {
  client.request(1, OpCode.delete, (body) => (body.string(path), body.int(-1)));
}

function readMany(client: BenchClient, codes: readonly number[]): void {
  client.request(1, OpCode.multiRead, (body) => {
    for (const code of codes) {
      writeMultiHeader(body, code, -1);
      readBody("/large")(body);
    }
    writeMultiEnd(body);
  });
}

describe.each([
  ["data", OpCode.getData],
  ["children", OpCode.getChildren],
  ["children and stat", OpCode.getChildren2],
])(
  "a herd that reads %s",
  (_what, code) => {
    slowTest("holds one copy, until the last reply is sent or its client is disconnected", () => {
      const server = new SmallServer();
      addChildren(server);
      const { sharedData, sharedLists } = server.tree.store;
      const [last, closed, ...others] = times(150, () => server.holding(code, "/large"));
      expect(server.hub.memory.replies).toBeWithin(copyBytes, copyBytes + 150 * 200);
      expect(new Set([last, ...others].map((client) => client.take()[0].body.remaining)).size).toBe(1);
      for (const client of others) server.drain(client);
      closed.end();
      expect(sharedData.bytes + sharedLists.bytes).toBe(copyBytes);
      server.drain(last);
      expect([server.hub.memory.replies, server.hub.memory.kernel]).toEqual([0, 0]);
    });

    slowTest(
      "takes turns once it fills the kernel's memory, and other large reads do not wait for it",
      () => {
        const server = new SmallServer();
        const other = addChildren(server);
        const herd = times(250, () => server.holding(code, "/large"));
        const waiting = herd.filter((client) => server.reasonOf(client) === "kernelMemory");
        expect(waiting.length).toBeWithin(15, 30);
        const [used, max] = server.hub.memory.replyLevel;
        expect(used).toBeGreaterThanOrEqual(max);
        other.take();
        other.request(2, code === OpCode.getData ? OpCode.getChildren : OpCode.getData, readBody("/large"));
        server.drain(herd[0]);
        expect([other, waiting[0], waiting.at(-1)!].map(xidsOf)).toEqual([[2], [1], []]);
      },
    );
  },
);

test("a read never gets the data of an earlier version, or of a deleted znode", () => {
  const server = new SmallServer();
  const writer = server.session();
  const firstByte = (path: string) => server.holding(OpCode.getData, path).take()[0].body.buffer()![0];
  expect(firstByte("/large")).toBe(0);
  writer.request(1, OpCode.setData, setBody("/large", 100_000, 1));
  server.settle();
  expect([firstByte("/large"), firstByte("/large")]).toEqual([1, 1]);
  expect(server.tree.store.sharedData.bytes).toBe(2 * copyBytes);
  const ref = server.tree.store.findPath("/large");
  deleteZnode(writer, "/large");
  server.settle();
  expect(server.tree.store.sharedData.get(ref)).toBeUndefined();
});

test("a read never gets an earlier list of children", () => {
  const server = new SmallServer();
  const writer = addChildren(server);
  const names = () => {
    const { body } = server.holding(OpCode.getChildren, "/large", 200_000).take()[0];
    return [times(body.int(), () => body.string()).length, body.remaining];
  };
  expect(names()).toEqual([10, 0]);
  writer.request(1, OpCode.create, createBody(childPath(10)));
  server.settle();
  expect(names()).toEqual([11, 0]);
  deleteZnode(writer, childPath(0));
  server.settle();
  expect(names()).toEqual([10, 0]);
});

test("a tree that is loaded again shares nothing with the old one", () => {
  const server = new SmallServer();
  addChildren(server);
  const { store } = server.tree;
  const ref = store.findPath("/large");
  for (const code of [OpCode.getData, OpCode.getChildren]) server.holding(code, "/large");
  store.clear();
  expect([store.sharedData.get(ref), store.sharedLists.get(ref)]).toEqual([undefined, undefined]);
});

test("a multiRead shares its parts, and is refused if they exceed the largest reply", () => {
  const server = new SmallServer();
  const client = addChildren(server);
  client.take();
  client.unsentBytes = 400_000;
  readMany(client, [OpCode.getData, OpCode.getChildren, OpCode.getData]);
  server.settle();
  const [{ body }] = client.take();
  expect(body.remaining).toBe(
    4 * 9 + 2 * (4 + 100_000 + statBytes) + 4 + 10 * (4 + 10_000 - "/large/".length),
  );
  expect(server.hub.memory.replies).toBeLessThan(2 * copyBytes + 101_000);
  server.drain(client);
  readMany(client, times(200, () => OpCode.getChildren));
  server.settle();
  expect(client.take().map(({ error, body }) => [error, body.remaining])).toEqual([[
    ErrorCode.marshallingError,
    0,
  ]]);
  expect(server.hub.memory.replies).toBe(0);
});

slowTest("reads behind writes share a znode that grew after they were taken", () => {
  const server = new SmallServer();
  const [writer, ...clients] = times(101, () => server.session());
  writer.request(1, OpCode.create, createBody("/grows"));
  server.settle();
  writer.request(2, OpCode.setData, setBody("/grows", 900_000));
  for (const client of clients) {
    client.request(1, OpCode.setData, setBody("/large", 1));
    client.request(2, OpCode.getData, readBody("/grows"));
    client.unsentBytes = 800_000;
  }
  server.settle();
  expect(clients.map(xidsOf)).toEqual(clients.map(() => [1, 2]));
  expect(server.hub.memory.replies).toBeLessThan(1.1 * mebibyte);
});

test("at the limit, a client with its own bytes is closed, and not the herd that shares more", () => {
  const server = new SmallServer();
  const writer = server.session();
  writer.request(1, OpCode.setData, setBody("/large", 1_000_000));
  server.settle();
  const herd = times(20, () => server.holding(OpCode.getData, "/large", 1_000_000));
  const flooded = times(80, () => server.withUnsent(800_000));
  expect([herd, flooded].map((clients) => clients.some(({ destroyed }) => destroyed))).toEqual([false, true]);
});

test("at the limit, the only holder of a shared copy counts all of it", () => {
  const server = new SmallServer();
  server.session().request(1, OpCode.setData, setBody("/large", 1_000_000));
  server.settle();
  const reader = server.holding(OpCode.getData, "/large", 1_000_000);
  const flooded: BenchClient[] = [];
  while (![reader, ...flooded].some(({ destroyed }) => destroyed)) flooded.push(server.withUnsent(800_000));
  expect([reader.destroyed, flooded.some(({ destroyed }) => destroyed)]).toEqual([true, false]);
});

test("a connection that is dropped frees its shared copy at once, so that no other is closed for it", () => {
  const server = new SmallServer();
  const client = server.session();
  client.request(1, OpCode.getData, readBody("/large"));
  expect(server.hub.memory.replies).toBe(copyBytes);
  server.connectionOf(client).drop();
  expect(server.hub.memory.replies).toBe(0);
});

test("new readers of a shared copy do not pass a read that waits for memory", () => {
  const server = new SmallServer();
  addChildren(server);
  server.holding(OpCode.getData, "/large");
  server.fillReplies();
  expect(xidsOf(server.holding(OpCode.getData, "/large"))).toEqual([1]);
  const waiting = [OpCode.getChildren, OpCode.getData].map((code) => server.holding(code, "/large"));
  expect(waiting.map((client) => server.reasonOf(client))).toEqual(["replyMemory", "replyMemory"]);
});
