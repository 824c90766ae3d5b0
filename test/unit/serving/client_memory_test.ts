import { describe, expect, test } from "bun:test";
import { limits } from "../../../src/base/limits.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode, Xid } from "../../../src/protocol/op_code.ts";
import { statBytes } from "../../../src/protocol/stat.ts";
import { sessionPassword } from "../../../src/protocol/session_id.ts";
import type { WaitReason } from "../../../src/serving/back_pressure.ts";
import type { Connection } from "../../../src/serving/connection.ts";
import { frame } from "../../kit/serving/frame.ts";
import { BenchClient, createBody, readBody } from "../../kit/serving/hub_bench.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";
import { mebibyte, setBody, SmallServer, times, xidsOf } from "../../kit/serving/small_server.ts";

/** @returns The error of a read that sets a watch. */
function watch(server: SmallServer, client: BenchClient, path: string): number {
  client.request(1, OpCode.exists, readBody(path, true));
  server.settle();
  return client.take().at(-1)!.error;
}

/** @returns The paths that were watched before a read was refused. */
function leakWatches(server: SmallServer, client: BenchClient): string[] {
  const paths: string[] = [];
  for (;;) {
    const path = `/${paths.length}`.padEnd(20_000, "x");
    if (watch(server, client, path) === ErrorCode.systemError) return paths;
    paths.push(path);
  }
}

describe("while replies fill their memory", () => {
  test("large reads wait in their order, and pings, small reads and events of others go on", () => {
    const server = new SmallServer();
    const [first, second, other] = times(3, () => server.session());
    watch(server, other, "/new");
    const holders = server.fillReplies();
    for (const client of [first, second]) {
      client.unsentBytes = 2 * mebibyte;
      client.request(1, OpCode.getData, readBody("/large", true));
    }
    other.request(Xid.ping, OpCode.ping);
    other.request(1, OpCode.getChildren, readBody("/"));
    other.request(2, OpCode.create, createBody("/new"));
    server.settle();
    expect([first, second, other].map(xidsOf)).toEqual([[], [], [Xid.ping, 1, -1, 2]]);
    expect(server.watches.watchCount).toBe(0);
    server.drain(holders[0]);
    server.drain(holders[1]);
    expect(xidsOf(first)).toEqual([1]);
    server.drain(first);
    expect(xidsOf(second)).toEqual([1]);
    expect(holders.filter(({ destroyed }) => destroyed)).toEqual([]);
  });

  test("a large read behind a write waits before it is taken, and so does the next write", () => {
    const server = new SmallServer();
    const client = server.session();
    const [holder] = server.fillReplies();
    client.request(1, OpCode.create, createBody("/a"));
    client.request(2, OpCode.getData, readBody("/large"));
    client.request(3, OpCode.setData, setBody("/large", 1));
    server.settle();
    expect(xidsOf(client)).toEqual([1]);
    holder.end();
    server.settle();
    expect(client.take().map(({ xid, body }) => [xid, body.remaining > 100_000])).toEqual([
      [2, true],
      [3, false],
    ]);
  });

  test("a client with nothing unsent gets any number of replies that the kernel takes at once", () => {
    const server = new SmallServer();
    const [client, waiting] = times(2, () => server.session());
    client.request(1, OpCode.create, createBody("/list"));
    client.request(2, OpCode.setData, setBody("/list", 60_000));
    server.fillReplies();
    waiting.request(1, OpCode.getData, readBody("/large"));
    for (let xid = 3; xid < 10; xid++) client.request(xid, OpCode.getData, readBody("/list"));
    client.unsentBytes = 1;
    for (let xid = 10; xid < 20; xid++) client.request(xid, OpCode.getData, readBody("/list"));
    server.settle();
    expect([xidsOf(client).at(-1), xidsOf(waiting)]).toEqual([10, []]);
  });

  test("a client that reads slowly stays, whatever the timeout of one that waits", () => {
    const server = new SmallServer();
    const waiting = server.session(2000);
    const holders = server.fillReplies();
    waiting.request(1, OpCode.getData, readBody("/large"));
    for (let round = 0; round < 3; round++) {
      server.pass(18_000, () => server.ping([waiting]));
      for (const holder of holders) holder.unsentBytes--;
    }
    expect([...holders, waiting].filter(({ destroyed, ended }) => destroyed || ended)).toEqual([]);
    expect(server.connectionOf(holders.at(-1)!).session!.closing).toBe(false);
    server.drain(holders[0]);
    expect(xidsOf(waiting)[0]).toBe(1);
  });

  test("clients that ping and read nothing are closed after their timeout, but only while another waits", () => {
    const server = new SmallServer();
    const waiting = server.session(20_000);
    const [slow, ...stalled] = server.fillReplies();
    const eachTick = () => {
      slow.unsentBytes--;
      server.ping([waiting, slow, ...stalled]);
    };
    server.pass(21_000, eachTick);
    expect(stalled.filter(({ destroyed }) => destroyed)).toEqual([]);
    waiting.take();
    waiting.request(1, OpCode.getData, readBody("/large"));
    server.pass(500, eachTick);
    expect([slow.destroyed, stalled.every(({ destroyed }) => destroyed)]).toEqual([false, true]);
    expect(xidsOf(waiting)).toEqual([1, Xid.ping]);
    expect(server.ask("mntr")).toContain(`zk_limit_refusals_replies\t${stalled.length}\n`);
  });

  test("a long pause of the server closes nobody", () => {
    const server = new SmallServer();
    const waiting = server.session(20_000);
    const holders = server.fillReplies();
    waiting.request(1, OpCode.getData, readBody("/large"));
    server.clock.nowMs += 30_000;
    server.hub.onPause(30_000);
    server.pass(500);
    expect(holders.filter(({ destroyed }) => destroyed)).toEqual([]);
  });
});

slowTest("reads behind a write are taken up to the client's part of the memory for replies", () => {
  const server = new SmallServer();
  const [client] = times(100, () => server.session());
  const { memory, flow } = server.hub;
  client.request(1, OpCode.create, createBody("/a"));
  for (let xid = 2; xid < 60; xid++) client.request(xid, OpCode.getData, readBody("/large"));
  expect(flow.pendingCount).toBe(1 + Math.floor(memory.largeRepliesMax / 100 / 100_000));
  server.settle();
  expect([client.take().length, memory.replies, memory.requests]).toEqual([59, 0, 0]);
});

test("each connection beyond a number keeps a small receive buffer from its start", () => {
  const server = new SmallServer();
  const limited: number[] = [];
  for (let index = 0; index < 34; index++) {
    server.hub.accept(Object.assign(new BenchClient(), { limitReceiveQueue: () => limited.push(index) }));
  }
  expect(limited).toEqual([32, 33]);
});

test("replies that wait for a leader count until they are sent", () => {
  const server = new SmallServer();
  const client = server.session();
  const connection = server.connectionOf(client);
  client.request(1, OpCode.exists, readBody("/"));
  connection.hold();
  server.settle();
  expect([xidsOf(client), server.hub.memory.replies]).toEqual([[], 20 + statBytes]);
  connection.release();
  server.settle();
  expect([xidsOf(client), server.hub.memory.replies]).toEqual([[1], 0]);
});

test("a client whose replies exceed the limit is closed before the next client gets its replies", () => {
  const server = new SmallServer();
  const client = server.session();
  client.unsentBytes = 60 * mebibyte;
  client.request(1, OpCode.exists, readBody("/"));
  server.connectionOf(client).flush();
  expect([client.destroyed, server.hub.memory.replies]).toEqual([true, 0]);
});

test("replies that were admitted may drain when the tree takes its memory back", () => {
  const server = new SmallServer();
  server.setTreeBytes(0);
  const holders = server.fillReplies();
  server.setTreeBytes(server.hub.budget.treeBytesMax);
  holders.push(server.withUnsent(1000));
  server.pass(8000, () => holders.forEach((holder) => holder.unsentBytes--));
  expect(holders.filter(({ destroyed }) => destroyed)).toEqual([]);
  const flooded = server.withUnsent(20 * mebibyte);
  expect(holders.concat(flooded).filter(({ destroyed }) => destroyed)).toEqual([flooded]);
});

slowTest("800 writes of 40 kB that arrive together all fit", () => {
  const server = new SmallServer();
  const clients = times(800, () => server.session());
  for (const client of clients) client.request(1, OpCode.setData, setBody("/large", 40_000));
  server.settle();
  expect(clients.flatMap(xidsOf).length).toBe(800);
});

test("a use borrows only what the others leave free", () => {
  const server = new SmallServer();
  const { memory } = server.hub;
  const before = memory.bytesMaxOf("requests");
  server.withUnsent(3 * mebibyte);
  expect(before - memory.bytesMaxOf("requests")).toBe(3 * mebibyte + memory.kernel);
  server.setTreeBytes(0);
  expect(memory.bytesMaxOf("requests")).toBeGreaterThan(before);
});

test("the limit of one reply does not apply to the events that follow it", () => {
  const server = new SmallServer();
  const client = server.session();
  client.request(1, OpCode.exists, readBody("/"));
  const path = "/".padEnd(1_000_000, "x");
  const [connection] = server.hub.connections.all();
  const count = Math.ceil(server.hub.budget.replyBytesMax / path.length) + 1;
  for (let left = count; left > 0; left--) {
    connection.sendMissedEvent(2, path, server.tree.store.aclKeyOf(server.tree.store.root));
  }
  server.settle();
  expect(client.take().length).toBe(1 + count);
});

test("a session does not expire while its client is not read, and a dead one does soon after", () => {
  const server = new SmallServer();
  const client = server.session(4000);
  const session = [...server.hub.connections.all()][0].session!;
  client.request(1, OpCode.create, createBody("/a"));
  for (let xid = 2; xid < 72; xid++) client.request(xid, OpCode.exists, readBody("/"));
  server.pass(8000);
  expect([client.isPaused, session.closing]).toEqual([true, false]);
  server.settle();
  expect(client.take().length).toBe(71);
  server.pass(5000);
  expect(session.closing).toBe(true);
});

test("while a client's replies are unsent and it is not read, its session lives only if it reads some", () => {
  const server = new SmallServer();
  const clients = times(2, () => server.withUnsent(5 * mebibyte));
  const sessions = clients.map((client) => server.connectionOf(client).session!);
  for (const client of clients) client.request(2, OpCode.setData, setBody("/large", 2000));
  expect(clients.map(({ isPaused }) => isPaused)).toEqual([true, true]);
  server.pass(21_000, () => clients[0].unsentBytes--);
  expect(sessions.map(({ closing }) => closing)).toEqual([false, true]);
});

test.each<[string, (server: SmallServer, client: BenchClient) => void]>([
  ["the client disconnects", (_, client) => client.end()],
  ["the server closes it", (server, client) => server.connectionOf(client).close()],
  ["its session expires", (server) => server.pass(21_000)],
])("a connection with unsent replies and half a large request returns all memory if %s", (_, end) => {
  const server = new SmallServer();
  const { memory } = server.hub;
  const listBytes = () => [memory.replies, memory.kernel, memory.requests, memory.admitted];
  const client = server.holding(OpCode.getData, "/large");
  client.sendRaw(frame(setBody("/large", 500_000)).subarray(0, 50_000));
  expect(listBytes()).not.toContain(0);
  end(server, client);
  server.settle();
  if (!client.destroyed) client.end();
  expect(listBytes()).toEqual([0, 0, 0, 0]);
});

describe("large requests", () => {
  const request = frame((payload) => {
    payload.int(1);
    payload.int(OpCode.setData);
    setBody("/large", 500_000)(payload);
  });
  const [head, rest] = [request.subarray(0, 50_000), request.subarray(50_000)];

  function beginWrites(server: SmallServer, count: number): BenchClient[] {
    const clients = times(count, () => server.session(20_000));
    for (const client of clients) client.sendRaw(head);
    return clients;
  }

  slowTest("arrive in turns, and all are answered", () => {
    const server = new SmallServer();
    const { memory } = server.hub;
    let left = beginWrites(server, 200);
    while (left.length > 0) {
      const read = left.filter(({ isPaused }) => !isPaused);
      expect(read).toEqual(left.slice(0, Math.max(read.length, 1)));
      expect(memory.requests).toBeLessThan(memory.bytesMaxOf("requests"));
      for (const client of read) client.sendRaw(rest);
      server.settle();
      expect(read.map(xidsOf)).toEqual(read.map(() => [1]));
      left = left.slice(read.length);
    }
    expect([memory.requests, memory.admitted]).toEqual([0, 0]);
  });

  test("that never end lose their turn after their timeout; those that wait, and small ones, stay", () => {
    const server = new SmallServer();
    const small = server.session(20_000);
    small.sendRaw(head.subarray(0, 3));
    const clients = beginWrites(server, 30);
    const wereRead = clients.map(({ isPaused }) => !isPaused);
    server.pass(19_500);
    expect(clients.filter(({ destroyed }) => destroyed)).toEqual([]);
    server.pass(500);
    expect(clients.map(({ destroyed }) => destroyed)).toEqual(wereRead);
    expect([small.destroyed, clients.at(-1)!.isPaused]).toEqual([false, false]);
  });

  /** Each makes the server stop reading a connection, and returns the function that ends the wait. */
  const waits: [WaitReason, (connection: Connection) => () => void][] = [
    ["leader", (connection) => (connection.hold(), () => connection.release())],
    ["earlierWrite", (connection) => connection.backPressure.awaitEarlierWrite()],
  ];

  test.each(waits)(
    "do not stall while the server waits for %s, and then get a whole timeout",
    (reason, wait) => {
      const server = new SmallServer();
      const [writer] = beginWrites(server, 100);
      const endWait = wait(server.connectionOf(writer));
      server.pass(25_000);
      expect([server.reasonOf(writer), writer.destroyed]).toEqual([reason, false]);
      endWait();
      server.pass(19_500);
      expect([writer.isPaused, writer.destroyed]).toEqual([false, false]);
      server.pass(1000);
      expect(writer.destroyed).toBe(true);
    },
  );

  slowTest("that are complete, and wait for a stalled disk, are all answered", () => {
    const server = new SmallServer();
    const clients = beginWrites(server, 100);
    const halfSent = new Set(clients);
    const sendRests = () => {
      for (const client of halfSent) if (!client.isPaused && halfSent.delete(client)) client.sendRaw(rest);
    };
    server.pass(25_000, () => (sendRests(), server.ping(clients.filter((client) => !halfSent.has(client)))));
    expect(clients.map((client) => server.reasonOf(client))).toContainValues(["bulkWrite", "requestMemory"]);
    while (halfSent.size > 0 && !clients.some(({ destroyed }) => destroyed)) {
      sendRests();
      server.settle();
    }
    expect(clients.filter((client) => xidsOf(client)[0] !== 1).length).toBe(0);
  });

  test("hold no more than the bytes that have come, so that 500 of them fit", () => {
    const server = new SmallServer();
    const clients = times(500, () => server.session());
    for (const client of clients) client.sendRaw(request.subarray(0, 70_000));
    expect(clients.filter(({ destroyed }) => destroyed).length).toBe(0);
  });

  test("are bounded even if the sockets deliver them unasked", () => {
    const server = new SmallServer();
    const clients = times(150, () => server.session());
    for (const client of clients) client.sendRaw(request.subarray(0, -1));
    const { memory } = server.hub;
    expect(memory.requests).toBeLessThanOrEqual(memory.bytesMaxOf("requests"));
    for (const client of clients) client.end();
    expect([memory.requests, memory.admitted]).toEqual([0, 0]);
  });
});

describe("at the limit of watches", () => {
  slowTest("the client that keeps adding is refused; others add a few, and set fired ones again", () => {
    const server = new SmallServer();
    const [cache, leaking, lock] = times(3, () => server.session());
    const cached = `/cached`.padEnd(100_000, "x");
    watch(server, cache, cached);
    lock.request(1, OpCode.create, createBody(cached));
    server.settle();
    const paths = leakWatches(server, leaking);
    expect(server.watches.watchCount).toBe(paths.length);
    expect(watch(server, leaking, paths[0])).toBe(ErrorCode.noNode);
    expect(watch(server, lock, "/lock")).toBe(ErrorCode.noNode);
    expect(watch(server, cache, cached)).toBe(ErrorCode.ok);
    expect([cache, leaking, lock].filter(({ destroyed }) => destroyed)).toEqual([]);
    expect(server.ask("mntr")).toContain("zk_limit_refusals_watches\t1\n");
  });

  slowTest("every kind of read is refused, and sets no watch", () => {
    const server = new SmallServer();
    const client = server.session();
    const path = "/".padEnd(40_000, "y");
    client.request(1, OpCode.create, createBody(path));
    const { length } = leakWatches(server, client);
    client.request(1, OpCode.getData, readBody(path, true));
    client.request(2, OpCode.getChildren2, readBody(path, true));
    client.request(3, OpCode.addWatch, (body) => (body.string(path), body.int(1)));
    client.request(4, OpCode.getData, readBody(path));
    server.settle();
    expect(client.take().map(({ error }) => error)).toEqual([-1, -1, -1, 0]);
    expect(server.watches.watchCount).toBe(length);
  });

  slowTest("a tree that takes its memory back closes nobody, and locks go on", () => {
    const server = new SmallServer();
    const [idle, lock] = times(2, () => server.session());
    server.setTreeBytes(server.hub.budget.treeBytesMax - 4 * mebibyte);
    const { length } = leakWatches(server, idle);
    server.setTreeBytes(server.hub.budget.treeBytesMax);
    server.pass(1000);
    expect(watch(server, lock, "/lock")).toBe(ErrorCode.noNode);
    expect([idle.destroyed, server.watches.watchCount]).toEqual([false, length + 1]);
  });

  slowTest(
    "a client sets all its watches again; one whose watches do not fit is closed without a reply",
    () => {
      const server = new SmallServer();
      const first = server.session();
      const paths = leakWatches(server, first);
      first.end();
      const restore = () => {
        const client = server.session();
        for (let at = 0; at < paths.length && !client.destroyed; at += 40) {
          client.take();
          client.request(Xid.setWatches, OpCode.setWatches, (body) => {
            body.longNumber(0);
            for (const list of [[], paths.slice(at, at + 40), []]) {
              body.vector(list, (to, path) => to.string(path));
            }
          });
          server.settle();
        }
        return [client.destroyed, xidsOf(client), server.watches.watchCount];
      };
      expect(restore()).toEqual([false, [Xid.setWatches], paths.length]);
      expect(restore()).toEqual([true, [], paths.length]);
    },
  );
});

describe("a full server", () => {
  function fillConnections(server: SmallServer): void {
    const clients = times(server.hub.memory.connectionsMax, () => server.open());
    for (const client of clients) client.connect();
    server.settle();
    expect(clients.filter(({ ended, destroyed }) => ended || destroyed)).toEqual([]);
  }

  test("refuses a new session, and takes one that reconnects", () => {
    const server = new SmallServer();
    const [{ id }] = server.sessions.sessions();
    fillConnections(server);
    const [fresh, moving] = times(2, () => server.open());
    fresh.connect();
    moving.connect({ sessionId: id, password: sessionPassword(id) });
    server.settle();
    expect([fresh.ended, moving.ended, moving.takeFrames().length]).toEqual([true, false, 1]);
    server.setTreeBytes(0);
    expect(server.session().ended).toBe(false);
  });

  test("answers words, even among connections that never speak", () => {
    const server = new SmallServer();
    fillConnections(server);
    const silent = times(
      server.hub.memory.connectionsMax / 3 + limits.sessionlessConnectionsMax,
      () => server.open(),
    );
    const probe = server.open();
    probe.sendRaw(new TextEncoder().encode("ruok"));
    server.settle();
    expect(new TextDecoder().decode(probe.takeBytes())).toBe("imok");
    expect(silent.filter(({ destroyed }) => destroyed)).toEqual([silent[0]]);
  });

  test("refuses a session above the limit of the ensemble", () => {
    const server = new SmallServer();
    for (let id = 1n; id <= server.hub.budget.sessionsMax; id++) server.tree.sessions.set(id, 10_000);
    expect(server.session().ended).toBe(true);
    expect(server.ask("mntr")).toContain("zk_limit_refusals_sessions\t1\n");
  });
});
