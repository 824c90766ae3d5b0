/** Until when a client knows its session to live, and the clock that this is told in. */
import { expect, test } from "bun:test";
import { environmentOf } from "../../../src/client/internals.ts";
import { OpCode, Xid } from "../../../src/protocol/op_code.ts";
import type { ZooKeeper } from "../../../src/client/zookeeper.ts";
import { FakeWorld, replyFrame } from "../../kit/memory/scripted_servers.ts";
import { connectFake } from "./session.ts";
import { Client } from "../../../src/client/client.ts";

test("the lease begins when the session was asked for, not when it was granted", async () => {
  const world = new FakeWorld();
  const server = world.server("h1:2181");
  server.greet = () => null;
  const startMs = world.clock.nowMs;
  const client = new Client(world, "h1:2181", { sessionTimeoutMs: 9_000 });
  await world.advance(700);
  expect(client.leaseEndMs).toBe(-Infinity);
  server.connection.greet({ sessionId: 5n, timeoutMs: 6_000 });
  await world.settle();
  expect(client.leaseEndMs).toBe(startMs + 6_000);
});

test("an answer moves the lease to the time at which its request was sent, plus the timeout", async () => {
  const { world, client, connection } = await connectFake();
  const startMs = world.clock.nowMs;
  await world.advance(500);
  void client.sync();
  await world.advance(200);
  void client.sync();
  await world.advance(300);
  expect(client.leaseEndMs).toBe(startMs + 9_000);
  connection.reply(connection.expect(OpCode.sync));
  expect(client.leaseEndMs).toBe(startMs + 500 + 9_000);
  connection.reply(connection.expect(OpCode.sync));
  // The second was in flight when the first was timed, so the next request tells more.
  void client.sync();
  await world.advance(100);
  connection.reply(connection.expect(OpCode.sync));
  expect(client.leaseEndMs).toBe(startMs + 1_000 + 9_000);
});

test("answered pings keep the lease of an idle client, watch events do not", async () => {
  const { world, client, connection } = await connectFake();
  const startMs = world.clock.nowMs;
  await world.advance(3_000);
  connection.expect(OpCode.ping);
  connection.notify(3, "/a");
  expect(client.leaseEndMs).toBe(startMs + 9_000);
  await world.advance(250);
  connection.sendBytes(replyFrame(Xid.ping));
  expect(client.leaseEndMs).toBe(startMs + 3_000 + 9_000);
});

test("the lease outlives the connection, and a server that takes the session over renews it", async () => {
  const { world, client, server } = await connectFake();
  const startMs = world.clock.nowMs;
  await world.advance(1_000);
  server.mode = "refuse";
  server.connection.close();
  await world.advance(1_000);
  expect([client.state, client.leaseEndMs]).toEqual(["disconnected", startMs + 9_000]);
  server.mode = "accept";
  await world.advance(1_000);
  expect(client.state).toBe("connected");
  expect(client.leaseEndMs).toBeGreaterThan(startMs + 2_000 + 9_000);
});

test("a read-only server does not keep the session alive", async () => {
  const { world, client, server } = await connectFake({ readOnlyAllowed: true });
  const leaseEndMs = client.leaseEndMs;
  server.greet = (seen) => ({ sessionId: seen.sessionId, timeoutMs: seen.timeoutMs, readOnly: true });
  server.connection.close();
  await world.advance(50);
  expect(client.state).toBe("connectedReadOnly");
  void client.exists("/");
  await world.settle();
  server.connection.reply(server.connection.expect(OpCode.exists), { code: -101 });
  expect(client.leaseEndMs).toBe(leaseEndMs);
});

test("there is no lease once the client is closing", async () => {
  const { client } = await connectFake();
  void client.close();
  expect(client.leaseEndMs).toBe(-Infinity);
});

test("recipes get the client's own clock and randomness", async () => {
  const { world, client } = await connectFake();
  const { clock, random } = environmentOf(client);
  expect(clock).toBe(world.clock);
  expect(random).toBe(world.random);
  expect(() => environmentOf({} as ZooKeeper)).toThrow("it was not made by connect() or openClient()");
});
