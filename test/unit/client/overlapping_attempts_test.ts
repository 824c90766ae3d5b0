/** A server that is silent must not delay the connection to the others. */
import { expect, test } from "bun:test";
import { Client } from "../../../src/client/client.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { FakeWorld } from "../../kit/memory/scripted_servers.ts";

const names = ["h1:2181", "h2:2181", "h3:2181"];

/** @returns A client that has begun to dial, and its servers in the order in which it tries them. */
async function clientOfThree() {
  const probe = new FakeWorld();
  const scout = new Client(probe, names.join(","));
  await probe.settle();
  await probe.advance(1);
  await scout.close();
  const world = new FakeWorld();
  const servers = probe.dials.slice(0, 3).map((name) => world.server(name));
  return { world, servers, open: () => new Client(world, names.join(",")) };
}

test("after 200 ms without an answer, the next server is dialled as well", async () => {
  const { world, servers: [first, second], open } = await clientOfThree();
  first.mode = second.mode = "silent";
  const client = open();
  await world.advance(199);
  expect(world.dials).toHaveLength(1);
  await world.advance(200);
  expect([world.dials.length, client.state]).toEqual([2, "connecting"]);
  await world.advance(1);
  expect([world.dials.length, client.state]).toEqual([3, "connected"]);
});

test("a server that takes the connection and does not answer loses, and is told to close the session", async () => {
  const { world, servers: [first, second], open } = await clientOfThree();
  first.greet = () => null;
  const client = open();
  await world.advance(200);
  expect(client.state).toBe("connected");
  expect(first.connection.requests.map(({ op }) => op)).toEqual([OpCode.closeSession]);
  expect([first.connection.closed, second.connection.closed]).toEqual([true, false]);
});

test("a slow server still wins if it answers first", async () => {
  const { world, servers, open } = await clientOfThree();
  for (const server of servers) server.greet = () => null;
  const client = open();
  await world.advance(1_000);
  expect(world.dials).toHaveLength(3);
  servers[0].connection.greet({ sessionId: 5n, timeoutMs: 30_000 });
  await world.settle();
  expect([client.sessionId, client.server]).toEqual([5n, world.dials[0]]);
  expect(servers.map(({ connection }) => connection.closed)).toEqual([false, true, true]);
});

test("while one server is silent, the others are tried again and again", async () => {
  const { world, servers: [first, second, third], open } = await clientOfThree();
  first.mode = "silent";
  second.mode = third.mode = "refuse";
  const client = open();
  await world.advance(500);
  third.mode = "accept";
  await world.advance(500);
  expect(client.state).toBe("connected");
  expect(world.dials.filter((name) => name === world.dials[0])).toHaveLength(1);
});

test("an existing session skips a silent server, but is offered to only one server at a time", async () => {
  const { world, servers: [first, second, third], open } = await clientOfThree();
  const client = open();
  await world.advance(2_000);
  second.mode = "silent";
  third.greet = () => null;
  first.connection.close();
  await world.advance(2_000);
  expect([world.dials.length, client.state]).toEqual([3, "disconnected"]);
  third.connection.greet({ sessionId: 0x77n, timeoutMs: 30_000 });
  await world.settle();
  expect(client.state).toBe("connected");
});
