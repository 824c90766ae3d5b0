/** The client against a scripted server: order, loss, waiting, the end of a session. */
import { expect, test } from "bun:test";
import { Client } from "../../../src/client/client.ts";
import { connectClient } from "../../../src/client/connect.ts";
import {
  AuthFailedError,
  BadArgumentsError,
  ClientClosedError,
  ConnectionLossError,
  MarshallingError,
  NoNodeError,
  SessionExpiredError,
  SystemError,
  ThrottledOpError,
} from "../../../src/client/errors.ts";
import type { FailedAttempt, StateChange } from "../../../src/client/types.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { failure } from "../../kit/failure.ts";
import { dataBody, FakeWorld, replyFrame, writeStat } from "../../kit/memory/scripted_servers.ts";
import { frame } from "../../kit/serving/frame.ts";
import { connectFake, reconnect } from "./session.ts";

test("requests of one event-loop turn are sent in one write, and get their replies in order", async () => {
  const session = await connectFake();
  const { world, client, connection } = session;
  const writes = connection.writes;
  const answers = Promise.all([client.getData("/a"), client.setData("/b", "x", 3), client.exists("/c")]);
  await world.settle();
  expect(connection.writes).toBe(writes + 1);
  const one = connection.expect(OpCode.getData);
  const two = connection.expect(OpCode.setData);
  const three = connection.expect(OpCode.exists);
  expect([two.body.string(), two.body.string(), two.body.int()]).toEqual(["/b", "x", 3]);
  connection.sendBytes(
    replyFrame(one.xid, { zxid: 7, body: dataBody("hi", 2) }),
    replyFrame(two.xid, { zxid: 8, body: (writer) => writeStat(writer, 4) }),
    replyFrame(three.xid, { zxid: 8, code: -101 }),
  );
  const [data, stat, absent] = await answers;
  expect(new TextDecoder().decode(data.data!)).toBe("hi");
  expect([data.stat.version, stat.version, absent]).toEqual([2, 4, null]);
  expect(client.lastZxid).toBe(8);
});

test("an error code becomes an error of its class, with operation, path and code", async () => {
  const { world, client, connection } = await connectFake();
  const error = failure(client.delete("/a/b"));
  await world.settle();
  connection.reply(connection.expect(OpCode.delete), { code: -101 });
  expect(await error).toBeInstanceOf(NoNodeError);
  expect(await error).toMatchObject({
    code: -101,
    op: "delete",
    path: "/a/b",
    message: 'delete "/a/b": there is no such znode (NONODE)',
  });
});

test("a server whose disk is full says so in the client's error", async () => {
  const { world, client, connection } = await connectFake();
  const error = failure(client.create("/a"));
  await world.settle();
  connection.reply(connection.requests.shift()!, { code: -1 });
  expect(await error).toBeInstanceOf(SystemError);
  expect((await error).message).toContain("the server cannot write to its disk, which may be full");
});

test("a reply with another xid than the oldest request's ends the connection", async () => {
  const session = await connectFake();
  const { world, client, connection } = session;
  const lost = failure(client.getData("/a"));
  await world.settle();
  connection.reply({ xid: 99 });
  await world.settle();
  expect(connection.closed).toBe(true);
  expect((await lost).message).toContain(
    "a reply came with xid 99, but the oldest request, getData, has xid 1",
  );
  await world.advance(20);
  expect(client.state).toBe("connected");
});

test("an unexpected reply, or one shorter than a header, ends the connection", async () => {
  for (const bytes of [replyFrame(1), frame((writer) => writer.int(1))]) {
    const { world, client, connection } = await connectFake();
    connection.sendBytes(bytes);
    await world.settle();
    expect(connection.closed).toBe(true);
    expect(client.state).toBe("disconnected");
  }
});

test("an answer that cannot be decoded fails its own request only", async () => {
  const { world, client, connection } = await connectFake();
  const broken = failure(client.getData("/a"));
  const whole = client.getData("/b");
  await world.settle();
  connection.reply(connection.expect(OpCode.getData), { body: (writer) => writer.int(50) });
  connection.reply(connection.expect(OpCode.getData), { body: dataBody("x") });
  expect(await broken).toBeInstanceOf(MarshallingError);
  expect((await whole).stat.version).toBe(0);
});

test("when the connection breaks, pending writes may have been carried out, and pending reads fail", async () => {
  const session = await connectFake();
  const { world, client, connection } = session;
  const first = client.setData("/a", "1");
  const second = failure(client.setData("/a", "2"));
  const third = failure(client.getData("/a"));
  await world.settle();
  connection.reply(connection.expect(OpCode.setData), { body: (writer) => writeStat(writer, 1) });
  connection.close(new Error("read ECONNRESET"));
  expect((await first).version).toBe(1);
  expect(await second).toMatchObject({ code: -4, op: "setData", path: "/a", mayHaveHappened: true });
  expect((await second).message).toBe(
    'setData "/a": no reply, the connection to h1:2181 was lost: read ECONNRESET; ' +
      "it may or may not have been applied (CONNECTIONLOSS)",
  );
  expect(await third).toMatchObject({ op: "getData", mayHaveHappened: false });
});

test("a write that was not sent when the connection broke is reported as not carried out", async () => {
  const { world, client, connection } = await connectFake();
  connection.backlog = 1;
  const sent = failure(client.setData("/a", "1"));
  await world.settle();
  const held = failure(client.setData("/a", "2"));
  await world.settle();
  expect(connection.requests.length).toBe(1);
  connection.close();
  expect(await sent).toMatchObject({ mayHaveHappened: true });
  expect(await held).toMatchObject({ mayHaveHappened: false });
});

test("requests that a slow network did not take are sent once it drains", async () => {
  const { world, client, connection } = await connectFake();
  connection.backlog = 1;
  void client.sync();
  await world.settle();
  void client.sync();
  await world.settle();
  expect(connection.requests.length).toBe(1);
  connection.drain();
  expect(connection.requests.length).toBe(2);
});

test("requests made while disconnected are sent after credentials and watches", async () => {
  const session = await connectFake({ auth: [{ scheme: "digest", auth: "u:p" }] });
  const { world, client } = session;
  session.connection.expect(OpCode.auth);
  void client.getData("/w", { watch() {} });
  await world.settle();
  const watched = session.connection.expect(OpCode.getData);
  session.connection.reply(watched, { zxid: 44, body: dataBody("x") });
  session.connection.close();
  await world.settle();
  expect(client.state).toBe("disconnected");
  const one = client.getData("/a");
  const two = client.getData("/b");
  await world.advance(20);

  const again = session.connection;
  expect(again.seen).toMatchObject({
    sessionId: 0x77n,
    lastZxid: 44n,
    password: new Uint8Array(16).fill(0x77),
  });
  expect(again.requests.map(({ op }) => op)).toEqual([
    OpCode.auth,
    OpCode.setWatches,
    OpCode.getData,
    OpCode.getData,
  ]);
  const auth = again.expect(OpCode.auth);
  expect([auth.xid, auth.body.int(), auth.body.string(), auth.body.string()]).toEqual([
    -4,
    0,
    "digest",
    "u:p",
  ]);
  again.reply(again.expect(OpCode.setWatches));
  again.reply(again.expect(OpCode.getData), { body: dataBody("1") });
  again.reply(again.expect(OpCode.getData), { body: dataBody("2") });
  again.reply(auth);
  expect(new TextDecoder().decode((await one).data!)).toBe("1");
  expect(new TextDecoder().decode((await two).data!)).toBe("2");
});

test("a session continues on another server, and requests of the old connection fail", async () => {
  const world = new FakeWorld();
  world.server("h1:2181");
  world.server("h2:2181");
  const client = new Client(world, "h1:2181,h2:2181", { sessionTimeoutMs: 9_000 });
  await world.settle();
  const firstHost = client.server!;
  const lost = failure(client.setData("/a", "x"));
  await world.settle();
  world.server(firstHost).connection.close();
  await world.advance(20);
  expect(await lost).toBeInstanceOf(ConnectionLossError);
  expect(client.state).toBe("connected");
  expect(client.server).not.toBe(firstHost);
  expect(world.server(client.server!).connection.seen!.sessionId).toBe(0x77n);
});

test("requests wait while connecting fails, for at most a session timeout if there is no session yet", async () => {
  const world = new FakeWorld();
  const client = new Client(world, "h1:2181", { sessionTimeoutMs: 9_000 });
  await world.settle();
  const early = failure(client.getData("/early"));
  await world.advance(5_000);
  const late = client.getData("/late");
  await world.advance(4_500);
  expect(await early).toMatchObject({ code: -4, mayHaveHappened: false });
  expect((await early).message).toContain(
    "no server served the session for 9000 ms: h1:2181: connection refused",
  );
  const server = world.server("h1:2181");
  await world.advance(1_100);
  server.connection.reply(server.connection.expect(OpCode.getData), { body: dataBody("x") });
  expect((await late).stat.version).toBe(0);
});

test("a session that no server serves in time expires, and pending requests fail with that error", async () => {
  const session = await connectFake();
  const { world, client, server } = session;
  const states: StateChange[] = [];
  client.onState((change) => states.push(change));
  server.mode = "refuse";
  session.connection.close();
  await world.settle();
  const waiting = failure(client.setData("/a", "x"));
  await world.advance(20_000);
  expect(await waiting).toBeInstanceOf(SessionExpiredError);
  expect(states.map(({ state }) => state)).toEqual(["disconnected", "expired"]);
  expect(states[1].reason).toContain("session 0x77 has expired: no server has answered for 12000 ms");
  expect(await failure(client.getData("/a"))).toBeInstanceOf(SessionExpiredError);
  expect(world.clock.timers.size).toBe(0);
});

test("a server's reply that the session has expired ends it at once", async () => {
  const session = await connectFake();
  session.server.greet = () => ({ sessionId: 0n, timeoutMs: 0 });
  const waiting = session.client.connected();
  await reconnect(session);
  expect(session.client.state).toBe("expired");
  await waiting;
  expect(await failure(session.client.connected())).toBeInstanceOf(SessionExpiredError);
});

test("pings keep an idle session alive, and a silent server is left for another connection", async () => {
  const session = await connectFake();
  const { world, client } = session;
  const first = session.connection;
  await world.advance(3_000);
  first.reply(first.expect(OpCode.ping));
  await world.advance(3_000);
  first.reply(first.expect(OpCode.ping));
  expect(client.state).toBe("connected");
  await world.advance(6_000);
  expect(first.closed).toBe(true);
  await world.advance(20);
  expect(client.state).toBe("connected");
  expect(session.server.connections.length).toBe(2);
});

test("a request puts the next ping off, and no silence lasts longer than ten seconds", async () => {
  const { world, client, connection } = await connectFake({ sessionTimeoutMs: 60_000 });
  await world.advance(5_000);
  const read = client.exists("/a");
  await world.settle();
  connection.reply(connection.expect(OpCode.exists), { code: -101 });
  expect(await read).toBeNull();
  await world.advance(9_999);
  expect(connection.requests).toEqual([]);
  await world.advance(1);
  connection.expect(OpCode.ping);
});

test("a server that drops every new connection is asked ever more rarely", async () => {
  const { world, server, connection } = await connectFake();
  connection.close();
  const counts: number[] = [];
  for (let second = 0; second < 4; second++) {
    for (let step = 0; step < 100; step++) {
      await world.advance(10);
      server.connection.close();
    }
    counts.push(server.connections.length);
  }
  expect(counts[0]).toBeGreaterThan(5);
  expect(counts[3] - counts[2]).toBeLessThan(5);
});

test("a ping does not disturb the order of replies", async () => {
  const { world, client, connection } = await connectFake();
  const answer = client.getData("/a");
  await world.settle();
  connection.reply({ xid: -2 }, { zxid: 900 });
  connection.reply(connection.expect(OpCode.getData), { zxid: 5, body: dataBody("x") });
  await answer;
  expect(client.lastZxid).toBe(5);
});

test("close() is the last request; earlier ones are answered, later ones refused", async () => {
  const { world, client, connection } = await connectFake();
  const before = client.getData("/a");
  const closed = client.close();
  const after = await failure(client.getData("/b"));
  await world.settle();
  const read = connection.expect(OpCode.getData);
  const close = connection.expect(OpCode.closeSession);
  expect(connection.requests).toEqual([]);
  connection.reply(read, { body: dataBody("x") });
  connection.reply(close);
  await before;
  await closed;
  expect(after).toBeInstanceOf(ClientClosedError);
  expect(client.state).toBe("closed");
  expect(connection.closed).toBe(true);
  expect(world.clock.timers.size).toBe(0);
  await client.close();
});

test("close() without a connection fails what waits and resolves", async () => {
  const world = new FakeWorld();
  const client = new Client(world, "h1:2181");
  const waiting = failure(client.getData("/a"));
  await client.close();
  expect(await waiting).toBeInstanceOf(ClientClosedError);
  await world.settle();
  expect(client.state).toBe("closed");
});

test("`await using` closes the session", async () => {
  const { world, client, connection } = await connectFake();
  const scope = (async () => {
    await using zk = client;
    return zk.sessionId;
  })();
  await world.settle();
  connection.reply(connection.expect(OpCode.closeSession));
  expect(await scope).toBe(0x77n);
  expect(client.state).toBe("closed");
});

test("refused credentials end the client", async () => {
  const { world, client, connection } = await connectFake();
  const refused = failure(client.addAuth("bogus", "x"));
  const read = failure(client.getData("/a"));
  await world.settle();
  connection.reply(connection.expect(OpCode.auth), { code: -115 });
  connection.close();
  expect(await refused).toBeInstanceOf(AuthFailedError);
  expect((await refused).message).toContain('refused credentials of scheme "bogus"');
  expect(await read).toBeInstanceOf(AuthFailedError);
  expect(client.state).toBe("authFailed");
});

test("addAuth() resolves with the server's reply, even before earlier requests, and is sent again after a reconnect", async () => {
  const session = await connectFake();
  const { world, client } = session;
  const read = client.getData("/a");
  const added = client.addAuth("digest", new Uint8Array([1, 2]));
  await world.settle();
  const request = session.connection.expect(OpCode.getData);
  session.connection.reply(session.connection.expect(OpCode.auth));
  await added;
  session.connection.reply(request, { body: dataBody("x") });
  await read;
  await reconnect(session);
  expect(session.connection.expect(OpCode.auth).body.int()).toBe(0);
});

test("a request larger than a server takes is refused before it is sent, naming path and size", async () => {
  const { world, client, connection } = await connectFake();
  const error = await failure(client.setData("/big", new Uint8Array(1_048_576)));
  expect(error).toBeInstanceOf(BadArgumentsError);
  expect(error.message).toContain('setData "/big": the request is 1048600 bytes');
  const answer = client.getData("/a");
  await world.settle();
  connection.reply(connection.expect(OpCode.getData), { body: dataBody("x") });
  await answer;
});

test("a reply larger than allowed, and bytes of another protocol, end the connection with the reason", async () => {
  const large = await connectFake({ replyBytesMax: 1000 });
  const lost = failure(large.client.getData("/a"));
  await large.world.settle();
  large.connection.sendBytes(replyFrame(1, { body: (writer) => writer.buffer(new Uint8Array(1000)) }));
  expect((await lost).message).toContain("a reply of 1020 bytes is larger than replyBytesMax allows");

  const world = new FakeWorld();
  world.server("h1:2181").greet = () => null;
  const client = new Client(world, "h1:2181", { sessionTimeoutMs: 9_000 });
  await world.settle();
  world.server("h1:2181").connection.sendBytes(new TextEncoder().encode("HTTP/1.1 400 Bad Request\r\n"));
  await world.settle();
  const error = failure(client.connected(0));
  await world.advance(0);
  expect((await error).message).toContain("does not speak ZooKeeper's protocol");
});

test("a client with too many requests in flight takes no more, and recovers", async () => {
  const { world, client, connection } = await connectFake({ requestsMax: 2 });
  const answers = [client.sync(), client.sync()];
  const error = await failure(client.sync());
  expect(error).toBeInstanceOf(ThrottledOpError);
  expect(error.message).toContain("the limit of 2 unanswered requests");
  await world.settle();
  for (let count = 0; count < 2; count++) connection.reply(connection.expect(OpCode.sync));
  await Promise.all(answers);
  void client.sync();
  await world.settle();
  connection.expect(OpCode.sync);
});

test("connected() gives up in time, and its error has the server's reason", async () => {
  const world = new FakeWorld();
  const client = new Client(world, "h1:2181", { sessionTimeoutMs: 9_000 });
  const error = failure(client.connected(500));
  await world.advance(500);
  expect(await error).toBeInstanceOf(ConnectionLossError);
  expect((await error).message).toContain("within 500 ms: h1:2181: connection refused");
});

test("connect() closes the client when it gives up", async () => {
  const world = new FakeWorld();
  world.server("h1:2181").mode = "silent";
  const error = failure(connectClient(world, "h1:2181", { connectTimeoutMs: 700 }));
  await world.advance(700);
  expect((await error).message).toContain("ms: no answer from h1:2181");
  await world.advance(1);
  expect(world.clock.timers.size).toBe(0);
});

test("a silent server is left for the next one", async () => {
  const world = new FakeWorld();
  world.server("h1:2181").mode = "silent";
  world.server("h2:2181");
  const client = new Client(world, "h1:2181,h2:2181", { sessionTimeoutMs: 9_000 });
  await world.advance(4_600);
  expect(client.state).toBe("connected");
  expect(client.server).toBe("h2:2181");
});

test("connect() gets past a silent server in time", async () => {
  const world = new FakeWorld();
  for (const name of ["h1:2181", "h2:2181"]) world.server(name).mode = "silent";
  const gone = failure(connectClient(world, "h1,h2", { connectTimeoutMs: 5_000 }));
  await world.advance(5_000);
  expect((await gone).message).toContain("within 2500 ms");
  world.server("h2:2181").mode = "accept";
  const connected = connectClient(world, "h1,h2", { connectTimeoutMs: 5_000 });
  await world.advance(2_600);
  expect((await connected).server).toBe("h2:2181");
});

test("on a read-only server the client reports that, and moves once another server takes writes", async () => {
  const world = new FakeWorld();
  const one = world.server("h1:2181");
  const two = world.server("h2:2181");
  one.isro = two.isro = "ro";
  one.greet = two.greet = () => ({ sessionId: 0x11n, timeoutMs: 9_000, readOnly: true });
  const client = new Client(world, "h1:2181,h2:2181", { sessionTimeoutMs: 9_000, readOnlyAllowed: true });
  await world.settle();
  expect(client.state).toBe("connectedReadOnly");
  const other = client.server === "h1:2181" ? two : one;
  other.isro = "rw";
  other.greet = () => ({ sessionId: 0x22n, timeoutMs: 9_000 });
  await world.advance(120);
  expect(client.state).toBe("connected");
  expect(client.sessionId).toBe(0x22n);
  expect(other.connection.seen!.sessionId).toBe(0n);
});

test("state changes are reported in order, until the listener is removed", async () => {
  const session = await connectFake();
  const seen: string[] = [];
  const off = session.client.onState(({ previous, state, server }) =>
    seen.push(`${previous}>${state} ${server}`)
  );
  await reconnect(session);
  expect(seen).toEqual(["connected>disconnected h1:2181", "disconnected>connected h1:2181"]);
  off();
  await reconnect(session);
  expect(seen.length).toBe(2);
});

test("an error in a listener becomes an uncaught error, and the client continues", async () => {
  const session = await connectFake();
  const seen: string[] = [];
  session.client.onState(() => {
    throw new Error("mine");
  });
  session.client.onState(({ state }) => seen.push(state));
  await reconnect(session);
  expect(seen).toEqual(["disconnected", "connected"]);
  await session.world.advance(0);
  expect(session.world.clock.uncaught).toEqual([new Error("mine"), new Error("mine")]);
});

test("bad options and connection strings are refused at once", () => {
  const world = new FakeWorld();
  expect(() => new Client(world, "")).toThrow(BadArgumentsError);
  expect(() => new Client(world, "h1", { sessionTimeoutMs: 0 })).toThrow("a session timeout must be 1 to");
});

test("a session can be handed over to another client", async () => {
  const world = new FakeWorld();
  const server = world.server("h1:2181");
  const password = new Uint8Array(16).fill(3);
  const client = new Client(world, "h1:2181", { session: { id: 0x99n, password } });
  await world.settle();
  expect(server.connection.seen).toMatchObject({ sessionId: 0x99n, password });
  expect(client.sessionId).toBe(0x99n);
});

test("an error names every server that was tried and what it said", async () => {
  const world = new FakeWorld();
  world.server("h2:2181").greet = () => ({ sessionId: 1n, timeoutMs: 9_000, readOnly: true });
  const attempts: FailedAttempt[] = [];
  const options = {
    connectTimeoutMs: 500,
    onAttemptFailed: (attempt: FailedAttempt) => attempts.push(attempt),
  };
  const error = failure(connectClient(world, "h1,h2", options));
  await world.advance(500);
  const said = ["h1:2181: connection refused", "h2:2181 is read-only at the moment"];
  for (const each of said) expect((await error).message).toContain(each);
  expect(attempts.slice(0, 2).map(({ reason }) => reason).sort()).toEqual(said);
  expect(attempts.slice(0, 2).map(({ server }) => server).sort()).toEqual(["h1:2181", "h2:2181"]);
});

test("without onAttemptFailed, connect() warns once if no server answers for some seconds", async () => {
  const warnings: string[] = [];
  const world = Object.assign(new FakeWorld(), { warn: (message: string) => warnings.push(message) });
  void failure(connectClient(world, "h1", { onAttemptFailed() {} }));
  world.server("h2:2181");
  await Promise.all([connectClient(world, "h2"), world.advance(2_900)]);
  void failure(connectClient(world, "h1"));
  await world.advance(2_900);
  expect(warnings).toEqual([]);
  await world.advance(20_000);
  expect(warnings).toEqual([
    "connect() is waiting for a ZooKeeper server, for up to 30000 ms: h1:2181: connection refused",
  ]);
});

test("each address behind one host name is tried, and the name is resolved anew each time", async () => {
  const world = new FakeWorld();
  let addresses = ["10.0.0.1", "10.0.0.2", "10.0.0.3"];
  let lookups = 0;
  const resolve = (host: string) => {
    lookups++;
    return host === "tasks.zk" ? Promise.resolve(addresses) : Promise.reject(new Error("no such host"));
  };
  const attempts: FailedAttempt[] = [];
  const client = new Client(
    { ...world, network: { dial: world.network.dial, resolve } },
    "tasks.zk",
    { sessionTimeoutMs: 9_000, onAttemptFailed: (attempt) => attempts.push(attempt) },
  );
  await world.advance(1);
  expect(world.dials.slice(0, 3).sort()).toEqual(["10.0.0.1:2181", "10.0.0.2:2181", "10.0.0.3:2181"]);
  expect(lookups).toBe(3);
  expect(attempts[0].reason).toBe(`tasks.zk:2181 (${attempts[0].address}): connection refused`);
  addresses = ["10.0.0.4"];
  world.server("10.0.0.4:2181");
  await world.advance(20);
  expect([client.state, client.server]).toEqual(["connected", "tasks.zk:2181"]);
});

test("a silent address gets its share of the timeout only, so that the others are tried in time", async () => {
  const world = new FakeWorld();
  world.server("10.0.0.1:2181").mode = "silent";
  world.server("10.0.0.2:2181").mode = "silent";
  world.server("10.0.0.3:2181");
  const resolve = () => Promise.resolve(["10.0.0.1", "10.0.0.2", "10.0.0.3"]);
  const environment = { ...world, network: { dial: world.network.dial, resolve } };
  const client = new Client(environment, "tasks.zk", { sessionTimeoutMs: 9_000 });
  await world.advance(6_000);
  expect(client.state).toBe("connected");
});

test("on a read-only server the client finds the read-write one behind the same name", async () => {
  const world = new FakeWorld();
  const readOnly = world.server("10.0.0.1:2181");
  readOnly.greet = (seen) => ({ sessionId: 7n, timeoutMs: seen.timeoutMs, readOnly: true });
  readOnly.isro = "ro";
  let addresses = ["10.0.0.1"];
  const environment = {
    ...world,
    network: { dial: world.network.dial, resolve: () => Promise.resolve(addresses) },
  };
  const client = new Client(environment, "tasks.zk", { sessionTimeoutMs: 9_000, readOnlyAllowed: true });
  await world.settle();
  expect(client.state).toBe("connectedReadOnly");
  addresses = ["10.0.0.1", "10.0.0.2", "10.0.0.3"];
  world.server("10.0.0.3:2181").isro = "rw";
  await world.advance(2_000);
  expect([client.state, world.dials.at(-1)]).toEqual(["connected", "10.0.0.3:2181"]);
});

test.each(["fail", "hang"])("the client moves to another server while lookups %s", async (outage) => {
  const world = new FakeWorld();
  const servers = [world.server("10.0.0.1:2181"), world.server("10.0.0.2:2181")];
  const network = {
    dial: world.network.dial,
    resolve: (host: string) => Promise.resolve([`10.0.0.${host[2]}`]),
  };
  const client = new Client({ ...world, network }, "zk1,zk2", { sessionTimeoutMs: 9_000 });
  await world.advance(100);
  network.resolve = () => outage === "fail" ? Promise.reject(new Error("EAI_AGAIN")) : new Promise(() => {});
  const first = servers.find(({ connections }) => connections.length > 0)!;
  first.mode = "refuse";
  first.connection.close();
  await world.advance(500);
  expect([client.state, ...servers.map(({ connections }) => connections.length)]).toEqual([
    "connected",
    1,
    1,
  ]);
});

test("the client leaves a silent address when a slow lookup finds a new one", async () => {
  const world = new FakeWorld();
  const old = world.server("10.0.0.1:2181");
  const network = { dial: world.network.dial, resolve: () => Promise.resolve(["10.0.0.1"]) };
  const client = new Client({ ...world, network }, "zk", { sessionTimeoutMs: 9_000 });
  await world.settle();
  network.resolve = () => new Promise((done) => world.clock.setTimer(500, () => done(["10.0.0.2"])));
  world.server("10.0.0.2:2181");
  old.mode = "silent";
  old.connection.close();
  await world.advance(1000);
  expect([client.state, world.dials.at(-1)]).toEqual(["connected", "10.0.0.2:2181"]);
});
