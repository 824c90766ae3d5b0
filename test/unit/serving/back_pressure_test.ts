import { describe, expect, spyOn, test } from "bun:test";
import { limits } from "../../../src/base/limits.ts";
import { silentLogger } from "../../../src/base/log.ts";
import { OpCode, Xid } from "../../../src/protocol/op_code.ts";
import { type BenchClient, createBody, readBody } from "../../kit/serving/hub_bench.ts";
import { setBody, SmallServer, times, xidsOf } from "../../kit/serving/small_server.ts";

const isExpired = (server: SmallServer, client: BenchClient) => server.connectionOf(client).session!.closing;

/** Lets each client wait with a large write, because a follower is behind. */
function blockLargeWrites(server: SmallServer, clients: readonly BenchClient[]): void {
  server.hub.onBacklog(true);
  for (const client of clients) client.request(1, OpCode.setData, setBody("/large", 200_000));
  server.settle();
  expect(clients.map((client) => server.reasonOf(client))).toEqual(clients.map(() => "bulkWrite"));
}

function endBacklog(server: SmallServer): void {
  server.hub.onBacklog(false);
  server.hub.turn.begin();
  server.settle();
}

describe("a client that waits for memory for its reply", () => {
  test("keeps its session while it pings, and loses it on time once it is dead", () => {
    const server = new SmallServer();
    const [alive, dead] = times(2, () => server.session(4000));
    server.fillReplies();
    for (const client of [alive, dead]) client.request(1, OpCode.getData, readBody("/large"));
    server.pass(5000, () => server.ping([alive]));
    expect([alive, dead].map((client) => isExpired(server, client))).toEqual([false, true]);
  });

  test("is no longer read once it has sent 1 kB more, and then keeps its session without pings", () => {
    const server = new SmallServer();
    const client = server.session(4000);
    const [holder] = server.fillReplies();
    client.request(1, OpCode.getData, readBody("/large"));
    let pings = 0;
    for (; !client.isPaused && pings < 1000; pings++) server.ping([client]);
    expect(pings).toBeWithin(80, 90);
    server.pass(10_000);
    server.drain(holder);
    expect([xidsOf(client), client.isPaused]).toEqual([[1, ...times(pings, () => Xid.ping)], false]);
  });

  test("goes behind the others with its next large read", () => {
    const server = new SmallServer();
    const [greedy, next] = times(2, () => server.session());
    const [holder] = server.fillReplies();
    for (const client of [greedy, next]) client.request(1, OpCode.getData, readBody("/large"));
    greedy.request(2, OpCode.getData, readBody("/large"));
    holder.unsentBytes = 0;
    holder.events.onDrain();
    server.endTurn();
    expect([xidsOf(greedy), xidsOf(next), server.reasonOf(greedy)]).toEqual([[1], [1], "replyMemory"]);
  });

  test("leaves the queue when the server ends its connection, although its socket is still open", () => {
    const server = new SmallServer();
    const client = server.session();
    server.fillReplies();
    client.request(1, OpCode.getData, readBody("/large"));
    server.connectionOf(client).end();
    expect([server.reasonOf(client), server.hub.queues.isEmpty, client.ended]).toEqual(["end", true, false]);
  });

  test("leaves the queue when it disconnects", () => {
    const server = new SmallServer();
    const [leaving, next] = times(2, () => server.session());
    const [holder] = server.fillReplies();
    for (const client of [leaving, next]) client.request(1, OpCode.getData, readBody("/large"));
    leaving.end();
    expect(server.hub.queues.replyMemory.size).toBe(1);
    server.drain(holder);
    expect([xidsOf(next), server.hub.queues.isEmpty]).toEqual([[1], true]);
  });
});

test("the session of a paused client lasts while it reads its replies, and ends if it hangs", () => {
  const server = new SmallServer();
  const [slow, hung] = times(2, () => server.session(4000));
  for (const client of [slow, hung]) {
    client.unsentBytes = limits.outboundBytesPause + 100;
    client.request(1, OpCode.getData, readBody("/large"));
    server.settle();
    client.request(2, OpCode.setData, setBody("/large", 2000));
  }
  expect([slow.isPaused, hung.isPaused]).toEqual([true, true]);
  using log = spyOn(silentLogger, "info");
  server.pass(6000, () => slow.unsentBytes--);
  expect([slow, hung].map((client) => isExpired(server, client))).toEqual([false, true]);
  expect(log).toHaveBeenCalledWith(
    "Session expired: its client has not read its replies in time",
    expect.objectContaining({ address: "127.0.0.1" }),
  );
});

test("a client that has read its replies and is silent is not blamed for them", () => {
  const server = new SmallServer();
  server.session(4000);
  using log = spyOn(silentLogger, "info");
  server.pass(6000, () => {});
  expect(log.mock.calls.map(([message]) => message)).toContain(
    "Session expired: nothing was heard from its client in time",
  );
});

test("a slow reader goes on when its socket is empty, also if the server learns that before the drain", () => {
  const server = new SmallServer();
  const client = server.withUnsent(limits.outboundBytesPause + 1);
  client.request(2, OpCode.exists, readBody("/"));
  client.unsentBytes = 0;
  server.pass(500);
  expect(xidsOf(client)).toEqual([1, 2]);
});

describe("large writes that wait", () => {
  test("pass in their order", () => {
    const server = new SmallServer();
    const clients = times(3, () => server.session());
    blockLargeWrites(server, clients.toReversed());
    endBacklog(server);
    const zxids = clients.map((client) => client.take()[0].zxid);
    expect(zxids).toEqual(zxids.toSorted((one, other) => other - one));
    expect([server.hub.queues.isEmpty, server.hub.queues.bulk.size]).toEqual([true, 0]);
  });

  test("pass one at a time if the backlog returns at once, and none passes while it lasts", () => {
    const server = new SmallServer();
    const clients = times(2, () => server.session());
    blockLargeWrites(server, clients);
    server.hub.onBacklog(true);
    server.pass(500);
    expect(clients.map(xidsOf)).toEqual([[], []]);
    server.hub.onBacklog(false);
    server.hub.onBacklog(true);
    server.pass(500);
    server.settle();
    expect(clients.map(xidsOf)).toEqual([[1], []]);
  });

  test("leave each client a share for small writes, which clients that have gone do not lower", () => {
    const server = new SmallServer();
    server.hub.onBacklog(true);
    const write = (bytes: number) => {
      const client = server.session();
      client.request(1, OpCode.setData, setBody("/large", bytes));
      server.settle();
      return client;
    };
    const others = times(3, () => write(1));
    const client = write(100_000);
    expect(xidsOf(client)).toEqual([]);
    for (const other of others) other.end();
    server.settle();
    expect(xidsOf(client)).toEqual([1]);
  });

  test("leave each client a new share in the next backlog", () => {
    const server = new SmallServer();
    const client = server.session();
    for (const [xid, isBackedUp] of [true, false, true].entries()) {
      server.hub.onBacklog(isBackedUp);
      client.request(xid, OpCode.setData, setBody("/large", 100_000));
      server.settle();
    }
    expect(xidsOf(client)).toEqual([0, 1, 2]);
  });

  test("pass under the next leader, whatever the last one said", () => {
    const server = new SmallServer();
    const client = server.session();
    blockLargeWrites(server, [client]);
    server.hub.startServing(server.role);
    server.pass(500);
    server.settle();
    expect(xidsOf(client)).toEqual([1]);
  });

  test("are not blocked by a writer that stops reading", () => {
    const server = new SmallServer();
    const [hung, other] = times(2, () => server.session());
    hung.request(7, OpCode.exists, readBody("/new", true));
    blockLargeWrites(server, [hung, other]);
    hung.unsentBytes = limits.outboundBytesPause + 1;
    server.session().request(1, OpCode.create, createBody("/new"));
    server.settle();
    endBacklog(server);
    expect([server.reasonOf(hung), xidsOf(other)]).toEqual(["slowReader", [1]]);
    server.drain(hung);
    expect(xidsOf(hung)).toEqual([7, Xid.notification, 1]);
  });
});

describe("over globalOutstandingLimit", () => {
  /** @returns A server with a limit of 2, and two of its clients. */
  function fullServer(): [SmallServer, BenchClient[]] {
    const server = new SmallServer("globalOutstandingLimit=2");
    const clients = times(2, () => server.session());
    return [server, clients];
  }

  test("a client whose requests are all answered sends its next one", () => {
    const [server, [first, other]] = fullServer();
    first.request(1, OpCode.create, createBody("/first"));
    const firstZxid = server.tree.lastProcessedZxid + 1;
    for (let xid = 1; xid <= 5; xid++) other.request(xid, OpCode.create, createBody(`/${xid}`));
    server.endTurn();
    for (const xid of [2, 3]) first.request(xid, OpCode.exists, readBody("/"));
    expect(server.reasonOf(first)).toBe("serverLimit");
    server.sync(firstZxid);
    server.endTurn();
    expect([xidsOf(first), server.hub.flow.isFull]).toEqual([[1, 2, 3], true]);
  });

  test("a reader that has taken its replies goes on", () => {
    const [server, [writer]] = fullServer();
    const reader = server.withUnsent(limits.outboundBytesPause + 1);
    reader.request(2, OpCode.exists, readBody("/"));
    for (let xid = 1; xid <= 5; xid++) writer.request(xid, OpCode.create, createBody(`/${xid}`));
    server.endTurn();
    reader.unsentBytes = 0;
    reader.events.onDrain();
    times(2, () => server.endTurn());
    expect([xidsOf(reader), server.hub.flow.isFull]).toEqual([[1, 2], true]);
  });

  test("the clients that wait go on when the client with the pending requests disconnects", () => {
    const [server, [leaving, waiting]] = fullServer();
    for (let xid = 1; xid <= 5; xid++) leaving.request(xid, OpCode.create, createBody(`/${xid}`));
    server.endTurn();
    for (const xid of [1, 2]) waiting.request(xid, OpCode.create, createBody(`/other${xid}`));
    times(2, () => server.endTurn());
    leaving.end();
    server.endTurn();
    expect(server.hub.flow.pendingCount).toBe(2);
  });
});
