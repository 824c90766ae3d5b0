/** What the client knows of its requests after a connection was lost, and what it holds back meanwhile. */
import { expect, test } from "bun:test";
import { limits } from "../../../src/base/limits.ts";
import { ThrottledOpError, WatchOverflowError } from "../../../src/client/errors.ts";
import { EventStream } from "../../../src/client/watch_stream.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { failure } from "../../kit/failure.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";
import { connectFake, reconnect } from "./session.ts";

test("a write that waited for a connection, and was then sent, may have been carried out", async () => {
  const session = await connectFake();
  session.connection.close();
  const write = failure(session.client.setData("/a", "1"));
  await session.world.advance(20);
  await reconnect(session);
  expect(await write).toMatchObject({ mayHaveHappened: true });
});

test("the requests of an earlier connection do not make an unsent write look sent", async () => {
  const session = await connectFake();
  const { world, client } = session;
  const earlier = Promise.all([failure(client.getData("/a")), failure(client.getData("/a"))]);
  await world.settle();
  await reconnect(session);
  await earlier;
  session.connection.backlog = 1;
  const writes = [];
  for (const data of ["sent", "held"]) {
    writes.push(failure(client.setData("/a", data)));
    await world.settle();
  }
  await reconnect(session);
  expect(await Promise.all(writes)).toMatchObject([{ mayHaveHappened: true }, { mayHaveHappened: false }]);
});

test.each(["stays silent", "closes the connection"])(
  "if the server %s after close(), only a write that was sent may have happened",
  async (how) => {
    const { world, client, connection } = await connectFake();
    const sent = [client.create("/a"), client.multi().delete("/a").commit(), client.getData("/a")].map(
      failure,
    );
    await world.settle();
    connection.backlog = 1;
    const last = failure(client.setData("/a", "sent"));
    await world.settle();
    const held = failure(client.setData("/a", "held"));
    const closed = client.close();
    await world.settle();
    if (how === "closes the connection") connection.close();
    await world.advance(60_000);
    await closed;
    const errors = await Promise.all([...sent, last, held]);
    const unknown = {
      name: "ClientClosedError",
      mayHaveHappened: true,
      reason: "the client was closed; the write may or may not have been applied",
    };
    const undone = { name: "ClientClosedError", mayHaveHappened: false, reason: "the client was closed" };
    expect(errors).toMatchObject([unknown, unknown, undone, unknown, undone]);
  },
);

test("a write that was sent before refused credentials may have happened", async () => {
  const { world, client, connection } = await connectFake();
  const errors = Promise.all([failure(client.setData("/a", "1")), failure(client.addAuth("foo", "x"))]);
  await world.settle();
  connection.expect(OpCode.setData);
  connection.reply(connection.expect(OpCode.auth), { code: ErrorCode.authFailed });
  const [write] = await errors;
  expect(write).toMatchObject({ name: "AuthFailedError", mayHaveHappened: true });
  expect(write.message).not.toContain("may or may not");
});

test("a write whose reply cannot be decoded may have happened", async () => {
  const { world, client, connection } = await connectFake();
  const write = failure(client.setData("/a", "1"));
  await world.settle();
  connection.reply(connection.expect(OpCode.setData));
  expect(await write).toMatchObject({ name: "MarshallingError", mayHaveHappened: true });
});

slowTest(
  "requests that wait for a connection count towards the limit of bytes, until they have failed",
  async () => {
    const { world, client, server, connection } = await connectFake({ requestBytesMax: 2 ** 30 });
    server.mode = "refuse";
    connection.close();
    const large = failure(client.setData("/a", new Uint8Array(limits.clientWaitingBytesMax)));
    expect(await failure(client.setData("/a", "1"))).toBeInstanceOf(ThrottledOpError);
    await world.advance(20_000);
    await large;
    const later = failure(client.setData("/a", "1"));
    await world.advance(20_000);
    expect(await later).not.toBeInstanceOf(ThrottledOpError);
  },
);

test("a watch stream that nobody reads keeps its events up to the limit, then fails once and ends", async () => {
  let removals = 0;
  const stream = new EventStream("/a", () => Promise.resolve(void removals++));
  for (let zxid = 0; zxid < limits.watchStreamEventsMax + 2; zxid++) {
    stream.listener({ type: "NodeDataChanged", state: "connected", path: "/a", zxid });
  }
  for (let count = 1; count < limits.watchStreamEventsMax; count++) void stream.next();
  expect((await stream.next()).value.zxid).toBe(limits.watchStreamEventsMax - 1);
  expect(await failure(stream.next())).toBeInstanceOf(WatchOverflowError);
  expect([(await stream.next()).done, removals]).toEqual([true, 1]);
});
