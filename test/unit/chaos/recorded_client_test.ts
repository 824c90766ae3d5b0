import { expect, test } from "bun:test";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { EventType } from "../../../src/protocol/watch_event.ts";
import { RecordedClient } from "../../chaos/recorded_client.ts";
import { Recording } from "../../chaos/recording.ts";
import { failure } from "../../kit/failure.ts";
import { dataBody, FakeWorld, notificationFrame, replyFrame } from "../../kit/memory/scripted_servers.ts";

const address = "s1:2181";

/** A client that is connected to one scripted server. */
async function connected() {
  const world = new FakeWorld();
  const server = world.server(address);
  const recording = new Recording();
  const client = new RecordedClient("c", [address], {}, recording, world);
  await world.settle();
  const { connection } = server;
  const kinds = () => recording.events.map(({ event }) => event.kind);
  return { world, connection, client, recording, kinds };
}

test("Requests, replies and watch events are recorded as they pass", async () => {
  const { world, connection, client, recording, kinds } = await connected();
  const reads = [client.zk.getData("/a", { watch: () => {} }), client.zk.getData("/b")];
  await world.settle();
  connection.reply(connection.expect(OpCode.getData), { zxid: 7, body: dataBody("x") });
  connection.notify(EventType.nodeDataChanged, "/a", 8);
  connection.close();
  await reads[0];
  await failure(reads[1]);
  expect(kinds()).toEqual([
    "connected",
    "invoked",
    "invoked",
    "replied",
    "notified",
    "lost",
    "disconnected",
  ]);
  const [first, second] = recording.operations;
  expect(first).toMatchObject({ server: 1, outcome: "replied", zxid: 7, data: "x" });
  expect(second).toMatchObject({ request: { kind: "getData", path: "/b", watch: false }, outcome: "lost" });
});

test("A watch event behind the end of its session is not recorded", async () => {
  const { world, connection, client, recording, kinds } = await connected();
  const closing = client.close();
  await world.settle();
  const { xid } = connection.expect(OpCode.closeSession);
  connection.sendBytes(replyFrame(xid), notificationFrame(EventType.nodeDataChanged, "/a"));
  await closing;
  expect(kinds()).toEqual(["connected", "invoked", "replied", "ended", "disconnected"]);
  expect([...recording.sessions.values()].map(({ how }) => how)).toEqual(["closed"]);
});

test.each([["read", "/a"], ["write", undefined]])(
  "A reply to a later %s breaks the connection once, and all its requests are lost",
  async (kind, skippedPath) => {
    const { world, connection, client: { zk }, recording, kinds } = await connected();
    const sendLater = (path: string) => kind === "read" ? zk.getData(path) : zk.delete(path);
    const failures = [zk.delete("/a"), sendLater("/b"), sendLater("/c")].map((request) => failure(request));
    await world.settle();
    connection.sendBytes(...recording.operations.slice(1).map(({ xid }) => replyFrame(xid)));
    await Promise.all(failures);
    expect(kinds().slice(4)).toEqual(["broken", "lost", "lost", "lost", "disconnected"]);
    const { event } = recording.events[4];
    expect(event.kind === "broken" && event.skipped?.request.path).toBe(skippedPath);
  },
);
