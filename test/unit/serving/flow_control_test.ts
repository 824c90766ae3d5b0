import { describe, expect, test } from "bun:test";
import { limits } from "../../../src/base/limits.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { type BenchClient, createBody, HubBench, readBody } from "../../kit/serving/hub_bench.ts";
import { frame } from "../../kit/serving/frame.ts";

/** Requests that came together, as one chunk of bytes. */
function requests(count: number, code: number, write: ReturnType<typeof readBody>): Uint8Array {
  const one = frame((payload) => {
    payload.int(1);
    payload.int(code);
    write(payload);
  });
  const all = new Uint8Array(count * one.length);
  for (let index = 0; index < count; index++) all.set(one, index * one.length);
  return all;
}

/** A server whose clock moves by `ms` whenever /large is read, which has 100 KB. */
function benchWithSlowReads(ms: number): HubBench {
  const bench = new HubBench(["maxClientCnxns=0", "globalOutstandingLimit=100000"]);
  const client = bench.session();
  client.request(1, OpCode.create, createBody("/large"));
  client.request(2, OpCode.setData, (body) => {
    body.string("/large");
    body.buffer(new Uint8Array(100_000));
    body.int(-1);
  });
  bench.settle();
  const { store } = bench.tree;
  const writeDataAndStat = store.writeDataAndStat.bind(store);
  store.writeDataAndStat = (ref, writer) => {
    bench.clock.nowMs += ms;
    writeDataAndStat(ref, writer);
  };
  return bench;
}

describe("a client that asks for much at once", () => {
  test("is served for 10 ms, then others have their turn; all its requests are answered in the end", () => {
    const bench = benchWithSlowReads(2);
    const [greedy, small] = [bench.session(), bench.session()];
    greedy.sendRaw(requests(50, OpCode.getData, readBody("/large")));
    const began = bench.clock.nowMs;
    let answered = 0;
    let turns = 0;
    while (answered < 50) {
      const before = bench.clock.nowMs;
      small.request(7, OpCode.exists, readBody("/"));
      bench.endTurn();
      expect(small.take().map(({ xid }) => xid)).toEqual([7]);
      expect(bench.clock.nowMs - before).toBeLessThanOrEqual(12);
      answered += greedy.take().length;
      turns++;
    }
    expect(turns).toBeGreaterThan(5);
    expect(bench.clock.nowMs - began).toBe(90);
    bench.settle();
    expect(greedy.isPaused).toBe(false);
  });

  test("does not delay others, even together with many clients like it", () => {
    const bench = benchWithSlowReads(4);
    const small = bench.session();
    small.request(1, OpCode.exists, readBody("/"));
    bench.settle();
    small.take();
    const greedy = Array.from({ length: 40 }, () => bench.session());
    let answered = 0;
    for (let turn = 0; answered < 40 * 5; turn++) {
      const before = bench.clock.nowMs;
      if (turn === 0) {
        for (const one of greedy) one.sendRaw(requests(5, OpCode.getData, readBody("/large")));
      }
      small.request(turn, OpCode.exists, readBody("/"));
      bench.endTurn();
      expect(small.take().map(({ xid }) => xid)).toEqual([turn]);
      expect(bench.clock.nowMs - before).toBeLessThan(60);
      answered += greedy.reduce((sum, one) => sum + one.take().length, 0);
    }
    expect(greedy.some((one) => one.isPaused || one.destroyed)).toBe(false);
  });

  test("is not read while many of its reads wait for its own write", () => {
    const bench = benchWithSlowReads(0);
    const client = bench.session();
    client.request(1, OpCode.create, createBody("/w"));
    client.sendRaw(requests(1000, OpCode.exists, readBody("/")));
    expect(client.isPaused).toBe(true);
    expect(bench.hub.flow.pendingCount).toBe(1 + limits.connectionReadsPendingMax);
    bench.settle();
    expect(client.take().length).toBe(1001);
  });
});

test("writes that are committed together are applied for 10 ms, then others' reads have their turn", () => {
  const bench = new HubBench();
  const [writer, small] = [bench.session(), bench.session()];
  writer.request(0, OpCode.create, createBody("/w"));
  bench.settle();
  writer.take();
  // A disk that has been fast lets all of the writes be pending at once.
  bench.hub.flow.bulk.window.onSent(10_000_000, bench.clock.nowMs);
  bench.hub.flow.bulk.window.onAcked(10_000_000, bench.clock.nowMs);
  const apply = bench.tree.apply.bind(bench.tree);
  bench.tree.apply = (...entry) => {
    bench.clock.nowMs += 3;
    apply(...entry);
  };
  const xids = Array.from({ length: 20 }, (_, index) => index + 1);
  for (const xid of xids) {
    writer.request(xid, OpCode.setData, (body) => {
      body.string("/w");
      body.buffer(new Uint8Array(100_000));
      body.int(-1);
    });
  }
  bench.endTurn();
  bench.sync();
  const answered: number[] = [];
  for (let turn = 1; answered.length < xids.length; turn++) {
    const replies = writer.take();
    expect(replies.length).toBeLessThanOrEqual(4);
    answered.push(...replies.map(({ xid }) => xid));
    small.request(turn, OpCode.exists, readBody("/"));
    bench.endTurn();
    expect(small.take().map(({ xid }) => xid)).toEqual([turn]);
  }
  expect(answered).toEqual(xids);
  expect(bench.tree.digestMismatches).toBe(0);
});

test("a long reply to a four-letter word is put together over several event-loop turns", () => {
  const bench = new HubBench();
  const client = bench.session();
  for (let index = 0; index < 2000; index++) {
    client.request(index, OpCode.exists, readBody(`/w${index}`, true));
  }
  bench.settle();
  const operator = bench.open();
  const texts: string[] = [];
  operator.write = (bytes) => {
    texts.push(new TextDecoder().decode(bytes));
    return 0;
  };
  bench.clock.monotonicMs = () => bench.clock.nowMs += 6;
  operator.sendRaw(new TextEncoder().encode("wchp"));
  let turns = 0;
  for (; !operator.ended; turns++) bench.endTurn();
  expect(turns).toBeGreaterThan(3);
  const lines = texts.join("").split("\n");
  expect(lines.filter((line) => line.startsWith("/w")).length).toBe(2000);
  expect(lines.slice(-2)).toEqual(["", ""]);
});

describe("a reply", () => {
  test("that is too long is refused with MARSHALLINGERROR, and the connection goes on", () => {
    const bench = benchWithSlowReads(0);
    const client = bench.session();
    const count = Math.ceil(bench.hub.budget.replyBytesMax / 100_000) + 1;
    client.request(1, OpCode.multiRead, (body) => {
      for (let part = 0; part < count; part++) {
        body.int(OpCode.getData);
        body.bool(false);
        body.int(-1);
        readBody("/large")(body);
      }
      body.int(-1);
      body.bool(true);
      body.int(-1);
    });
    client.request(2, OpCode.exists, readBody("/"));
    bench.settle();
    expect(client.take().map(({ xid, error }) => [xid, error])).toEqual([
      [1, ErrorCode.marshallingError],
      [2, 0],
    ]);
  });
});

describe("clients that do not take their replies", () => {
  test("get no further ones while their replies use much memory; over the limit, the one with most is disconnected", () => {
    const bench = benchWithSlowReads(0);
    const holding = (bytes: number): BenchClient => {
      const client = bench.session();
      client.unsentBytes = bytes;
      client.request(1, OpCode.exists, readBody("/"));
      bench.settle();
      return client;
    };
    const small = holding(1000);
    const most = holding(bench.hub.budget.clientUses.replies.share / 4);
    for (const xid of [2, 3]) small.request(xid, OpCode.exists, readBody("/"));
    bench.settle();
    expect(small.take().map(({ xid }) => xid)).toEqual([1, 2]);
    const others = Array.from({ length: 7 }, () => holding(bench.hub.budget.clientUses.replies.share / 8));
    expect([most, ...others].map((client) => client.destroyed)).toEqual([true, ...others.map(() => false)]);
    expect(bench.hub.memory.replies).toBeLessThanOrEqual(bench.hub.budget.clientUses.replies.share);
    for (const client of others) client.events.onClose(null);
    small.unsentBytes = 0;
    small.events.onDrain();
    bench.settle();
    expect(small.take().map(({ xid }) => xid)).toEqual([3]);
    expect(bench.hub.memory.replies).toBe(0);
  });
});
