import { describe, expect, test } from "bun:test";
import { decodeConnectResponse } from "../../../src/protocol/connect.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { JuteReader } from "../../../src/jute/reader.ts";
import type { JuteWriter } from "../../../src/jute/writer.ts";
import { encodeAcl, openAcl, Perms } from "../../../src/protocol/acl.ts";
import { OpCode, Xid } from "../../../src/protocol/op_code.ts";
import { PacketType } from "../../../src/protocol/quorum_packet.ts";
import { sessionPassword } from "../../../src/protocol/session_id.ts";
import { limits } from "../../../src/base/limits.ts";
import { QuorumLink } from "../../../src/replication/quorum_link.ts";
import { noZnode } from "../../../src/tree/znode_store.ts";
import { FakeSocket } from "../../kit/replication/fake_link.ts";
import { type BenchClient, createBody, HubBench, readBody } from "../../kit/serving/hub_bench.ts";
import { frame } from "../../kit/serving/frame.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";

const connectAnswer = (payload: Uint8Array) => decodeConnectResponse(new JuteReader(payload));

describe("a session", () => {
  test("is confirmed to the client only after its createSession txn is durable", () => {
    const bench = new HubBench();
    const client = bench.open();
    client.connect();
    bench.endTurn();
    expect(client.takeFrames()).toEqual([]);
    bench.sync();
    expect(connectAnswer(client.takeFrames()[0]).timeoutMs).toBe(10_000);
  });

  test("requests that were sent together with the connect request are answered after it", () => {
    const bench = new HubBench();
    const client = bench.open();
    const connect = frame((payload) => {
      payload.int(0);
      payload.longNumber(0);
      payload.int(5000);
      payload.longNumber(0);
      payload.buffer(new Uint8Array(16));
    });
    const ping = frame((payload) => {
      payload.int(-2);
      payload.int(OpCode.ping);
    });
    client.sendRaw(new Uint8Array([...connect, ...ping]));
    bench.settle();
    expect(client.takeFrames().map((payload) => payload.length)).toEqual([36, 16]);
  });

  test("that a client continues on a new connection keeps its id; requests in the same chunk are answered", () => {
    const bench = new HubBench();
    const first = bench.session();
    const [session] = [...bench.tree.sessions.keys()];
    const second = bench.open();
    second.connect({ sessionId: session, password: sessionPassword(session), timeoutMs: 4000 });
    second.request(7, OpCode.exists, readBody("/"));
    bench.settle();
    const [answer, reply] = second.takeFrames();
    expect(connectAnswer(answer)).toMatchObject({ sessionId: session, timeoutMs: 4000 });
    expect(new JuteReader(reply).int()).toBe(7);
    expect(first.ended).toBe(true);
  });

  test.each<[string, (right: Uint8Array) => Uint8Array]>([
    ["empty", () => new Uint8Array()],
    ["too short", (right) => right.slice(0, -1)],
    ["too long", (right) => Uint8Array.of(...right, 0)],
    ["wrong in its first byte", (right) => right.with(0, right[0] ^ 1)],
    ["wrong in its last byte", (right) => right.with(15, right[15] ^ 1)],
  ])("is refused to a client whose password is %s, without disturbing its owner", (_, change) => {
    const bench = new HubBench();
    const owner = bench.session();
    const [session] = [...bench.tree.sessions.keys()];
    const stranger = bench.open();
    stranger.connect({ sessionId: session, password: change(sessionPassword(session)) });
    bench.settle();
    expect(connectAnswer(stranger.takeFrames()[0])).toMatchObject({ sessionId: 0n, timeoutMs: 0 });
    expect(stranger.ended).toBe(true);
    expect(owner.destroyed || owner.ended).toBe(false);
  });

  test("stays on its connection if a client that has given up asks for it late", () => {
    const bench = new HubBench();
    const owner = bench.open();
    owner.connect();
    bench.settle();
    const { sessionId } = connectAnswer(owner.takeFrames()[0]);
    const late = Object.assign(bench.open(), { hasPeerEnded: true });
    late.connect({ sessionId, password: sessionPassword(sessionId) });
    bench.settle();
    expect([owner.ended, late.ended, late.takeFrames()]).toEqual([false, true, []]);
  });

  test("that its client continues at another server takes no writes here any more", () => {
    const bench = new HubBench();
    const earlier = bench.session();
    const [session] = bench.sessions.sessions();
    // The other server, as its leader knows it.
    session.owner = 2;
    earlier.request(1, OpCode.create, createBody("/a"));
    bench.settle();
    expect(bench.tree.store.findPath("/a")).toBe(noZnode);
    expect([earlier.take(), earlier.ended || earlier.destroyed]).toEqual([[], true]);
  });

  test("that expires with very many others ends in one of several steps; requests are answered in between, and a client that is heard keeps its session", () => {
    const bench = new HubBench(["maxClientCnxns=0"]);
    const asking = bench.session(20_000);
    const silent: BenchClient[] = [];
    for (let index = 0; index < 1200; index++) silent.push(bench.session(4000));
    bench.clock.nowMs += 6000;
    bench.hub.tick();
    const closingAtOnce = [...bench.sessions.sessions()].filter((session) => session.closing).length;
    expect(closingAtOnce).toBeGreaterThan(0);
    expect(closingAtOnce).toBeLessThan(1200);
    bench.settle();
    asking.request(1, OpCode.exists, readBody("/"));
    bench.settle();
    expect(asking.take().map(({ xid }) => xid)).toEqual([1]);
    const left = silent.filter((client) => !client.ended);
    expect(left.length).toBe(1200 - closingAtOnce);
    left[0].request(-2, OpCode.ping);
    bench.settle();
    for (let go = 0; go < 10; go++) {
      bench.fireTimers();
      bench.settle();
    }
    expect(silent.filter((client) => !client.ended)).toEqual([left[0]]);
    expect(bench.sessions.size).toBe(2);
    expect(bench.clock.timers.size).toBe(0);
  });

  test("does not expire while the process does not run", () => {
    const bench = new HubBench();
    bench.session(4000).request(1, OpCode.create, createBody("/e", 1));
    bench.settle();
    bench.clock.nowMs += 60_000;
    bench.hub.onPause(59_000);
    bench.hub.tick();
    bench.settle();
    expect(bench.tree.store.findPath("/e")).not.toBe(noZnode);
    bench.clock.nowMs += 6000;
    bench.hub.tick();
    bench.settle();
    expect(bench.tree.store.findPath("/e")).toBe(noZnode);
  });

  test("closing is answered after the events for its own ephemerals, and later requests are ignored", () => {
    const bench = new HubBench();
    const client = bench.session();
    client.request(1, OpCode.create, createBody("/e", 1));
    client.request(2, OpCode.exists, readBody("/e", true));
    bench.settle();
    client.take();
    client.request(3, OpCode.closeSession);
    client.request(4, OpCode.exists, readBody("/"));
    bench.settle();
    expect(client.take().map((sent) => sent.xid)).toEqual([-1, 3]);
    expect(client.ended).toBe(true);
  });
});

describe("order of replies", () => {
  test("writes are answered after their txn is durable, and reads wait only for earlier writes of the same client", () => {
    const bench = new HubBench();
    const writer = bench.session();
    const reader = bench.session();
    writer.request(1, OpCode.create, createBody("/a"));
    writer.request(2, OpCode.exists, readBody("/a"));
    writer.request(3, OpCode.delete, (body) => {
      body.string("/a");
      body.int(-1);
    });
    writer.request(4, OpCode.exists, readBody("/a"));
    reader.request(1, OpCode.exists, readBody("/a"));
    bench.endTurn();
    expect(writer.take()).toEqual([]);
    expect(reader.take().map((sent) => sent.error)).toEqual([ErrorCode.noNode]);
    bench.sync();
    bench.endTurn();
    expect(writer.take().map((sent) => [sent.xid, sent.error])).toEqual([
      [1, 0],
      [2, 0],
      [3, 0],
      [4, ErrorCode.noNode],
    ]);
  });

  test.each([[Perms.all, 1], [Perms.write, 0]])(
    "a watch on a znode that gives everybody the permissions %p tells of %p changes",
    (perms, events) => {
      const bench = new HubBench();
      const [watcher, writer] = [bench.session(), bench.session()];
      writer.request(1, OpCode.create, createBody("/a"));
      bench.settle();
      watcher.request(1, OpCode.getData, readBody("/a", true));
      writer.request(2, OpCode.setACL, (body) => {
        body.string("/a");
        body.vector([{ perms, scheme: "world", id: "anyone" }], encodeAcl);
        body.int(-1);
      });
      bench.settle();
      watcher.take();
      writer.request(3, OpCode.setData, (body) => {
        body.string("/a");
        body.buffer(null);
        body.int(-1);
      });
      bench.settle();
      expect(writer.take().at(-1)).toMatchObject({ xid: 3, error: ErrorCode.ok });
      expect(watcher.take().length).toBe(events);
    },
  );

  test("a malformed request after a write gets its error in the right order", () => {
    const bench = new HubBench();
    const client = bench.session();
    client.request(1, OpCode.create, createBody("/a"));
    client.request(2, OpCode.create, (body) => body.int(77));
    client.request(3, OpCode.ping);
    bench.settle();
    expect(client.take().map((sent) => [sent.xid, sent.error])).toEqual([
      [1, 0],
      [2, ErrorCode.marshallingError],
      [-2, 0],
    ]);
  });

  test("an unknown operation is refused and ends the connection; later requests are ignored", () => {
    const bench = new HubBench();
    const client = bench.session();
    client.request(1, OpCode.create, createBody("/a"));
    client.request(2, 55);
    client.request(3, OpCode.create, createBody("/b"));
    bench.settle();
    expect(client.take().map((sent) => [sent.xid, sent.error])).toEqual([
      [1, 0],
      [2, ErrorCode.unimplemented],
    ]);
    expect(client.ended).toBe(true);
    expect(bench.tree.store.findPath("/b")).toBe(noZnode);
  });
});

describe("a full disk", () => {
  test("refuses writes while reads are answered, and accepts writes again when there is space", () => {
    const bench = new HubBench();
    const client = bench.session();
    client.request(1, OpCode.create, createBody("/a"));
    client.request(2, OpCode.exists, readBody("/a"));
    bench.endTurn();
    bench.refuse();
    bench.endTurn();
    expect(client.take().map((sent) => [sent.xid, sent.error])).toEqual([
      [1, ErrorCode.systemError],
      [2, ErrorCode.noNode],
    ]);
    client.request(3, OpCode.create, createBody("/a"));
    bench.settle();
    expect(client.take().map((sent) => [sent.xid, sent.error])).toEqual([[3, 0]]);
    expect(bench.tree.digestMismatches).toBe(0);
  });

  test("refuses new writes until older ones that are being fsynced are applied", () => {
    const bench = new HubBench();
    const client = bench.session();
    client.request(1, OpCode.create, createBody("/a"));
    const durable = bench.tree.lastProcessedZxid + 1;
    client.request(2, OpCode.create, createBody("/a/b"));
    bench.endTurn();
    bench.hub.onRefused(
      durable + 1,
      Object.assign(new Error("ENOSPC"), { code: "ENOSPC", path: "log.1" }) as never,
    );
    client.request(3, OpCode.create, createBody("/c"));
    bench.endTurn();
    bench.hub.onDurable(durable);
    bench.endTurn();
    expect(client.take().map((sent) => [sent.xid, sent.error])).toEqual([
      [1, 0],
      [2, ErrorCode.systemError],
      [3, ErrorCode.systemError],
    ]);
    expect(bench.tree.store.findPath("/a/b")).toBe(noZnode);
  });

  test("delays the end of an expired session until it can be logged", () => {
    const bench = new HubBench();
    bench.session(4000).request(1, OpCode.create, createBody("/e", 1));
    bench.settle();
    bench.clock.nowMs += 6000;
    bench.hub.tick();
    bench.endTurn();
    bench.refuse();
    expect(bench.tree.store.findPath("/e")).not.toBe(noZnode);
    for (let round = 0; round < 10; round++) {
      bench.clock.nowMs += 6000;
      bench.hub.tick();
      bench.settle();
    }
    expect(bench.tree.store.findPath("/e")).toBe(noZnode);
  });

  test("is reported to an operator who ends a session", () => {
    const bench = new HubBench();
    const client = bench.open();
    client.connect({ timeoutMs: 4000 });
    bench.settle();
    const { sessionId } = connectAnswer(client.takeFrames()[0]);
    const ends: string[] = [];
    bench.hub.turn.begin();
    bench.hub.clients.expireNow(sessionId, {}, (end) => ends.push(end));
    bench.endTurn();
    expect(ends).toEqual([]);
    bench.refuse();
    expect(ends).toEqual(["refused"]);
  });
});

describe("limits", () => {
  slowTest("a client with too many pending requests is not read until they are answered", () => {
    const bench = new HubBench();
    const client = bench.session();
    for (let xid = 1; xid <= limits.connectionRequestsPendingMax; xid++) {
      client.request(xid, OpCode.create, createBody(`/n${xid}`));
    }
    expect(client.isPaused).toBe(true);
    bench.settle();
    expect(client.isPaused).toBe(false);
    expect(client.take().length).toBe(limits.connectionRequestsPendingMax);
  });

  slowTest("requests that a paused client had sent are logged when it continues, without new input", () => {
    const bench = new HubBench();
    const client = bench.session();
    const frames: number[] = [];
    for (let xid = 1; xid <= limits.connectionRequestsPendingMax + 1; xid++) {
      frames.push(...frame((payload) => {
        payload.int(xid);
        payload.int(OpCode.create);
        createBody(`/n${xid}`)(payload);
      }));
    }
    client.sendRaw(new Uint8Array(frames));
    bench.endTurn();
    bench.sync();
    expect(bench.clock.turnEnds.length).toBe(1);
    bench.settle();
    expect(client.take().length).toBe(limits.connectionRequestsPendingMax + 1);
  });

  test("clients with pending requests are paused over globalOutstandingLimit, but not for requests of the present event-loop turn", () => {
    const bench = new HubBench(["globalOutstandingLimit=2"]);
    const [one, other] = [bench.session(), bench.session()];
    for (let xid = 1; xid <= 5; xid++) one.request(xid, OpCode.create, createBody(`/one${xid}`));
    expect(one.isPaused).toBe(false);
    bench.endTurn();
    other.request(1, OpCode.exists, readBody("/"));
    expect(other.isPaused).toBe(false);
    other.request(2, OpCode.create, createBody("/other"));
    one.request(6, OpCode.create, createBody("/one6"));
    expect([one.isPaused, other.isPaused]).toEqual([true, true]);
    bench.settle();
    expect([one.isPaused, other.isPaused]).toEqual([false, false]);
    expect([one.take().length, other.take().length]).toEqual([6, 2]);
  });

  test("clients that always send more than globalOutstandingLimit allows get equal shares", () => {
    const bench = new HubBench(["globalOutstandingLimit=20"]);
    const clients = Array.from({ length: 8 }, () => ({ client: bench.session(), served: 0, asked: 0 }));
    const ask = (of: typeof clients[number], count: number) => {
      for (let more = 0; more < count; more++) {
        of.client.request(++of.asked, OpCode.create, createBody("/one"));
      }
    };
    for (const each of clients) ask(each, 50);
    for (let turn = 0; turn < 100; turn++) {
      bench.endTurn();
      bench.sync();
      for (const each of clients) {
        const answers = each.client.take().length;
        each.served += answers;
        ask(each, answers);
      }
    }
    const served = clients.map((each) => each.served).sort((a, b) => a - b);
    expect(served[7] - served[0]).toBeLessThan(served[7] / 4);
  });

  test("clients that do not read their replies do not reduce the share of others", () => {
    const bench = new HubBench(["globalOutstandingLimit=20", "maxClientCnxns=0"]);
    for (let count = 0; count < 40; count++) {
      const stuck = bench.session();
      stuck.unsentBytes = limits.outboundBytesPause + 1;
      stuck.request(1, OpCode.exists, readBody("/"));
    }
    bench.endTurn();
    const client = bench.session();
    for (let xid = 1; xid <= 1000; xid++) client.request(xid, OpCode.create, createBody("/one"));
    for (let turn = 0; turn < 2; turn++) {
      bench.endTurn();
      bench.sync();
    }
    client.take();
    expect(client.isPaused).toBe(true);
    for (let turn = 0; turn < 10; turn++) {
      bench.endTurn();
      bench.sync();
    }
    expect(client.take().length).toBeGreaterThan(150);
  });

  test("a client without pending requests always gets one, however many others have", () => {
    const bench = new HubBench(["globalOutstandingLimit=2"]);
    const sessions = () => Array.from({ length: 4 }, () => bench.session());
    const [early, late] = [sessions(), sessions()];
    const client = bench.session();
    let answers = 0;
    for (let turn = 1; turn <= 10; turn++) {
      for (const other of early) other.request(turn, OpCode.create, createBody("/one"));
      if (turn === 2) {
        for (let xid = 1; xid <= 4; xid++) client.request(xid, OpCode.create, createBody("/one"));
      }
      bench.endTurn();
      const { lastProposed } = bench.role;
      for (const other of late) other.request(turn, OpCode.create, createBody("/one"));
      bench.sync(lastProposed);
      answers += client.take().length;
      expect(bench.hub.flow.pendingCount).toBeGreaterThan(2);
    }
    expect(answers).toBe(4);
  });

  test("a leader with too many unconfirmed session lookups refuses further ones, but not for sessions that are open", () => {
    const bench = new HubBench(["initLimit=5", "syncLimit=2", "server.1=h:1:2", "server.2=h:3:4"], 1, [
      1,
      2,
    ]);
    const open = bench.sessions.add(0x100000000000007n, 10_000, bench.clock.monotonicMs()).id;
    const ask = (sessionId: bigint) => {
      const client = bench.open();
      client.connect({ sessionId, password: sessionPassword(sessionId) });
      bench.endTurn();
      return client;
    };
    const waiting = ask(0x100000000000009n);
    bench.mayWait = false;
    const refused = ask(0x100000000000009n);
    expect([waiting.ended, refused.ended, ask(open).ended]).toEqual([false, true, false]);
    expect([waiting.takeFrames(), refused.takeFrames()]).toEqual([[], []]);
  });

  test("16 times globalOutstandingLimit pauses clients within an event-loop turn", () => {
    const bench = new HubBench(["globalOutstandingLimit=2"]);
    const client = bench.session();
    for (let xid = 1; xid <= 2 * limits.turnRequestsFactor; xid++) {
      client.request(xid, OpCode.create, createBody(`/n${xid}`));
    }
    expect(client.isPaused).toBe(false);
    client.request(0, OpCode.create, createBody("/last"));
    expect(client.isPaused).toBe(true);
    bench.settle();
    expect(client.isPaused).toBe(false);
  });

  test("a client that does not read its replies gets no further ones until they are sent", () => {
    const bench = new HubBench();
    const client = bench.session();
    client.unsentBytes = limits.outboundBytesPause + 1;
    client.request(1, OpCode.exists, readBody("/"));
    bench.endTurn();
    client.request(2, OpCode.exists, readBody("/"));
    bench.settle();
    expect(client.take().map(({ xid }) => xid)).toEqual([1]);
    client.unsentBytes = 0;
    client.events.onDrain();
    bench.settle();
    expect(client.take().map(({ xid }) => xid)).toEqual([2]);
  });

  test("without file descriptors new clients are refused at once, until others disconnect", () => {
    const bench = new HubBench();
    const first = bench.session();
    bench.isNetworkFull = true;
    expect([bench.open().destroyed, bench.open().destroyed]).toEqual([true, true]);
    first.request(1, OpCode.exists, readBody("/"));
    bench.endTurn();
    expect(first.take()).toHaveLength(1);
    bench.isNetworkFull = false;
    expect(bench.open().destroyed).toBe(false);
  });

  test("connections over maxClientCnxns are refused", () => {
    const bench = new HubBench(["maxClientCnxns=2"]);
    bench.open();
    bench.open();
    expect(bench.open().ended).toBe(true);
  });

  test("a client that repeats SASL requests to a server without SASL is disconnected with an error", () => {
    const bench = new HubBench();
    const client = bench.session();
    for (let round = 1; round <= 5; round++) client.request(round, OpCode.sasl, (body) => body.int(-1));
    bench.endTurn();
    expect(client.take().map(({ error }) => error)).toEqual([0, 0, 0, ErrorCode.authFailed]);
    expect(client.ended).toBe(true);
  });

  test("a connection that never opens a session is closed after some time", () => {
    const bench = new HubBench();
    const client = bench.open();
    bench.clock.nowMs += 11_000;
    bench.hub.tick();
    expect(client.ended).toBe(true);
  });
});

describe("four-letter words", () => {
  test("are recognized as the first bytes of a connection, even if they come one by one", () => {
    const bench = new HubBench();
    const client = bench.open();
    let text = "";
    client.write = (bytes) => {
      text += new TextDecoder().decode(bytes);
      return 0;
    };
    for (const letter of "ruok") client.sendRaw(new TextEncoder().encode(letter));
    bench.endTurn();
    expect(text).toBe("imok");
    expect(client.ended).toBe(true);
  });
});

test("a client with more identities than fit into a packet between servers fails to authenticate", () => {
  const bench = new HubBench();
  const client = bench.session();
  const user = (bytes: number) => (payload: JuteWriter) => {
    payload.int(0);
    payload.string("digest");
    payload.buffer(new TextEncoder().encode(`${"u".repeat(bytes)}:secret`));
  };
  client.request(-4, OpCode.auth, user(340_000));
  client.request(1, OpCode.exists, readBody("/"));
  bench.settle();
  expect(client.takeFrames()).toHaveLength(2);
  client.request(-4, OpCode.auth, user(340_001));
  client.request(2, OpCode.exists, readBody("/"));
  bench.settle();
  expect([client.takeFrames().length, client.ended]).toEqual([1, true]);
});

test("at the end of an event-loop turn, packets to other servers are sent before replies and watch events", () => {
  const bench = new HubBench();
  const order: string[] = [];
  const watchers = Array.from({ length: 20 }, () => bench.session());
  for (const watcher of watchers) watcher.request(1, OpCode.exists, readBody("/a", true));
  bench.settle();
  for (const watcher of watchers) {
    watcher.take();
    watcher.write = () => {
      order.push("client");
      return 0;
    };
  }
  const socket = new FakeSocket();
  socket.write = () => {
    order.push("server");
    return 0;
  };
  const link = new QuorumLink(bench.hub, socket, undefined);
  watchers[0].request(2, OpCode.create, createBody("/a"));
  bench.endTurn();
  link.send(PacketType.commit, 1, null);
  bench.sync();
  expect(order).toEqual(["server", ...watchers.map(() => "client")]);
});

describe("output buffers", () => {
  const data = new Uint8Array(10_000);
  const create = (path: string) => (body: JuteWriter) => {
    body.string(path);
    body.buffer(data);
    body.vector(openAcl, encodeAcl);
    body.int(0);
  };

  test("belong to connections with output, and to none afterwards", () => {
    const bench = new HubBench(["maxClientCnxns=0"]);
    const { outBuffers } = bench.hub;
    const clients = Array.from({ length: 100 }, () => bench.session());
    clients[0].request(1, OpCode.create, create("/large"));
    bench.settle();
    for (const client of clients) {
      client.request(2, OpCode.getData, readBody("/large"));
      bench.settle();
      expect(client.take().at(-1)!.body.buffer()!.length).toBe(10_000);
    }
    const forOne = outBuffers.freeBytes;
    expect(forOne).toBeLessThan(40_000);
    for (const client of clients) client.request(3, OpCode.getData, readBody("/large"));
    expect(outBuffers.freeBytes).toBe(0);
    bench.settle();
    for (const client of clients) expect(client.take().map(({ xid }) => xid)).toEqual([3]);
    expect(outBuffers.freeBytes).toBeGreaterThan(99 * 10_000);
    for (const client of clients) client.events.onClose(null);
    bench.settle();
    expect(outBuffers.freeBytes).toBeGreaterThan(99 * 10_000);
  });

  test("of a client that disconnects during a reply are empty for the next one", () => {
    const bench = new HubBench();
    const [slow, other] = [bench.session(), bench.session()];
    slow.unsentBytes = limits.outboundBytesMax;
    slow.request(1, OpCode.exists, readBody("/"));
    slow.request(2, OpCode.create, createBody("/a"));
    slow.request(Xid.setWatches, OpCode.setWatches, (body) => {
      body.longNumber(0);
      body.vector(["/gone"], (writer, path) => writer.string(path));
      body.int(0);
      body.int(0);
    });
    bench.settle();
    expect(slow.destroyed).toBe(true);
    for (let xid = 1; xid <= 3; xid++) {
      other.request(xid, OpCode.exists, readBody("/a"));
      bench.settle();
      expect(other.take().map((sent) => [sent.xid, sent.error])).toEqual([[xid, 0]]);
    }
  });
});

test("the writes of a namespace include the ephemerals that a closed session leaves", () => {
  const bench = new HubBench();
  const client = bench.session();
  client.request(1, OpCode.create, createBody("/jobs"));
  client.request(2, OpCode.create, createBody("/jobs/one", 1));
  client.request(3, OpCode.closeSession);
  bench.settle();
  expect(bench.tree.traffic.summaries("writes").get("jobs")?.count).toBe(3);
});

test("a read counts for its namespace with the bytes of path, data and stat", () => {
  const bench = new HubBench();
  const client = bench.session();
  client.request(1, OpCode.create, createBody("/jobs"));
  bench.settle();
  const { store, traffic } = bench.tree;
  store.setData(store.findPath("/jobs"), new Uint8Array(10), 0, 10);
  client.request(2, OpCode.exists, readBody("/jobs"));
  client.request(3, OpCode.getData, readBody("/jobs"));
  bench.settle();
  expect(traffic.summaries("reads").get("jobs")).toMatchObject({
    count: 2,
    minimum: 5 + 68,
    maximum: 5 + 10 + 68,
  });
});
