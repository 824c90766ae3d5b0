/** A frozen server is left early, and one that is only slow is not. */
import { expect, test } from "bun:test";
import { Client } from "../../../src/client/client.ts";
import { ConnectionLossError } from "../../../src/client/errors.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { failure } from "../../kit/failure.ts";
import { dataBody, FakeWorld, replyFrame } from "../../kit/memory/scripted_servers.ts";

const serving = "Zookeeper version: 3.9.5\nMode: follower\n";
const looking = "This ZooKeeper instance is not currently serving requests\n";

/** A client whose server answers nothing, unless the test does. The other servers serve. */
async function connected({ names = ["h1:2181", "h2:2181", "h3:2181"], sessionTimeoutMs = 30_000 } = {}) {
  const world = new FakeWorld();
  for (const name of names) world.server(name).srvr = serving;
  const client = new Client(world, names.join(), { sessionTimeoutMs });
  await world.settle();
  const first = client.server!;
  const own = world.server(first);
  own.srvr = null;
  const others = names.filter((name) => name !== first).map((name) => world.server(name));
  /** @returns For how many ms the client stays with its first server. */
  const staysMs = async () => {
    const beganMs = world.clock.nowMs;
    while (client.server === first) await world.advance(50);
    return world.clock.nowMs - beganMs;
  };
  return { world, client, first, own, others, connection: own.connection, staysMs };
}

test.each([[30_000, 2_500], [10_000, 1_250], [4_000, 750]])(
  "with a session of %d ms, a frozen server is left when a request is %d ms overdue",
  async (sessionTimeoutMs, overdueMs) => {
    const { world, client, own, staysMs } = await connected({ sessionTimeoutMs });
    await world.advance(500);
    const lost = failure(client.setData("/a", "x"));
    expect(await staysMs()).toBe(overdueMs);
    expect(await lost).toBeInstanceOf(ConnectionLossError);
    await world.advance(20);
    expect([client.state, client.sessionId]).toEqual(["connected", 0x77n]);
    expect(own.connections.map(({ closed }) => closed)).toEqual([true, true]);
  },
);

test("an idle client leaves a frozen or unreachable server when its ping is overdue", async () => {
  const { own, staysMs } = await connected();
  own.mode = "silent";
  expect(await staysMs()).toBe(12_500);
});

test("the session moves to the server that serves, past one that does not", async () => {
  for (const which of [0, 1]) {
    const { world, client, others, staysMs } = await connected();
    others[which].srvr = null;
    void failure(client.sync());
    expect(await staysMs()).toBeLessThanOrEqual(3_500);
    await world.advance(20);
    expect(world.server(client.server!)).toBe(others[1 - which]);
  }
});

test.each(["serves", "waits for a leader", "refuses connections"])(
  "a slow write stays at a server that %s, and that does not lengthen the lease or the two thirds",
  async (state) => {
    const { world, client, own, others, staysMs } = await connected();
    if (state === "refuses connections") own.mode = "refuse";
    else own.srvr = state === "serves" ? serving : looking;
    const { leaseEndMs } = client;
    void failure(client.setData("/a", "x"));
    await world.advance(19_000);
    expect([client.leaseEndMs, others.flatMap(({ connections }) => connections)]).toEqual([leaseEndMs, []]);
    expect(await staysMs()).toBe(1_000);
  },
);

test("a frozen server is not left early if no other one serves, and its late reply counts", async () => {
  const { world, client, first, others, connection } = await connected();
  [others[0].srvr, others[1].srvr] = [null, looking];
  const read = client.getData("/a");
  await world.advance(15_000);
  connection.reply(connection.expect(OpCode.getData), { body: dataBody("late") });
  expect([(await read).text, client.server]).toEqual(["late", first]);
  expect(others.flatMap(({ connections }) => connections).filter(({ closed }) => !closed)).toEqual([]);
});

test("with one server nothing is asked", async () => {
  const { world, client } = await connected({ names: ["h1:2181"] });
  void failure(client.sync());
  await world.advance(19_999);
  expect([world.dials.length, client.state]).toEqual([1, "connected"]);
});

test("a reply that is still arriving is not overdue", async () => {
  const { world, client, connection } = await connected();
  const read = client.getData("/a");
  await world.settle();
  const bytes = replyFrame(connection.expect(OpCode.getData).xid, { body: dataBody("slow") });
  for (let at = 0; at < bytes.length; at += 12) {
    await world.advance(1_000);
    connection.sendBytes(bytes.subarray(at, at + 12));
  }
  expect([(await read).text, world.dials.length]).toEqual(["slow", 1]);
});

test("after a standstill of the client, its server gets its time to answer", async () => {
  const { world, client, first, own } = await connected();
  void failure(client.setData("/a", "x"));
  await world.advance(1_500);
  world.clock.nowMs += 5_000;
  await world.advance(500);
  own.connection.sendBytes(new TextEncoder().encode(serving));
  await world.advance(1_000);
  expect([client.server, world.dials]).toEqual([first, [first, first]]);
});
