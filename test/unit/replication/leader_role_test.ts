/** The role of a leader. The test decides when its disk fsyncs, and when its followers ack. */
import { describe, expect, test } from "bun:test";
import { JuteReader } from "../../../src/jute/reader.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import type { WriteOp } from "../../../src/pipeline/op.ts";
import { findOp } from "../../../src/pipeline/op_table.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { sessionPassword } from "../../../src/protocol/session_id.ts";
import { noZnode } from "../../../src/tree/znode_store.ts";
import { type BenchClient, createBody, HubBench, readBody } from "../../kit/serving/hub_bench.ts";

const members = ["initLimit=5", "syncLimit=2", "server.1=h:1:2", "server.2=h:3:4", "server.3=h:5:6"];

/** A leader of three servers, with one client, whose session has a timeout of 10 s. */
function lead() {
  const bench = new HubBench(members, 1, [1, 2, 3]);
  const commit = () => {
    bench.settle();
    bench.role.onLearnerAck(2, bench.role.lastProposed);
    bench.settle();
  };
  const client = bench.open();
  client.connect();
  commit();
  client.takeFrames();
  const [session] = bench.sessions.sessions();
  const reconnect = (timeoutMs?: number) => {
    const next = bench.open();
    next.connect({ sessionId: session.id, password: sessionPassword(session.id), timeoutMs });
    bench.settle();
    return next;
  };
  return { bench, client, session, commit, reconnect };
}

const takeAnswers = (client: BenchClient) => client.take().map(({ xid, error }) => [xid, error]);

describe("a client that reconnects", () => {
  test("resumes its session before its move mark is committed", () => {
    expect(lead().reconnect().takeFrames()).toHaveLength(1);
  });

  test("waits for the commit if a write of its session is in flight", () => {
    const { client, commit, reconnect } = lead();
    client.request(1, OpCode.create, createBody("/a"));
    const next = reconnect();
    expect(next.takeFrames()).toEqual([]);
    commit();
    expect(next.takeFrames()).toHaveLength(1);
  });

  test("is held through an election only once the mark is committed", () => {
    for (const isCommitted of [false, true]) {
      const { bench, commit, reconnect } = lead();
      const next = reconnect();
      if (isCommitted) commit();
      bench.hub.becomeIdle({ heardMs: bench.clock.nowMs });
      expect(next.ended).toBe(!isCommitted);
    }
  });

  test("has a longer timeout recorded for the next leader, and no shorter one", () => {
    const { bench, session, commit, reconnect } = lead();
    for (const timeoutMs of [15_000, 5000]) {
      reconnect(timeoutMs);
      commit();
      expect(bench.tree.sessions.get(session.id)).toBe(15_000);
    }
  });
});

test("after a reconnect to a standalone server, reads wait until the session's write is done or refused", () => {
  for (const end of ["sync", "refuse"] as const) {
    const bench = new HubBench();
    bench.session().request(1, OpCode.create, createBody("/a"));
    bench.endTurn();
    const [{ id }] = bench.sessions.sessions();
    const [first, second] = [bench.open(), bench.open()];
    for (const next of [first, second]) next.connect({ sessionId: id, password: sessionPassword(id) });
    second.request(1, OpCode.exists, readBody("/a"));
    bench.endTurn();
    expect([first.ended, second.takeFrames().length]).toEqual([true, 1]);
    bench[end]();
    bench.settle();
    expect(takeAnswers(second)).toEqual([[1, end === "sync" ? ErrorCode.ok : ErrorCode.noNode]]);
  }
});

test("a client that reconnects after the disk has refused its write waits for nothing", () => {
  const bench = new HubBench();
  bench.session().request(1, OpCode.create, createBody("/a"));
  bench.endTurn();
  bench.refuse();
  const [{ id }] = bench.sessions.sessions();
  const next = bench.open();
  next.connect({ sessionId: id, password: sessionPassword(id) });
  bench.settle();
  next.takeFrames();
  next.request(1, OpCode.exists, readBody("/a"));
  bench.settle();
  expect(takeAnswers(next)).toEqual([[1, ErrorCode.noNode]]);
});

test("a client whose requests were dropped is disconnected if the disk refuses the end of its session", () => {
  const bench = new HubBench();
  const client = bench.session();
  bench.clock.nowMs += 12_000;
  bench.hub.turn.begin();
  bench.role.tick();
  bench.endTurn();
  client.request(1, OpCode.exists, readBody("/"));
  bench.refuse();
  bench.endTurn();
  expect([client.take(), client.ended]).toEqual([[], true]);
});

test("a session is forgotten if the disk refuses both its createSession and its closeSession", () => {
  const bench = new HubBench();
  bench.open().connect({});
  bench.endTurn();
  const expire = () => {
    bench.clock.nowMs += 60_000;
    bench.hub.turn.begin();
    bench.role.tick();
    bench.endTurn();
    return bench.role.outstandingCount;
  };
  expect(expire()).toBe(2);
  bench.refuse();
  expect(expire()).toBe(0);
  bench.sessions.checkInvariants();
});

test("a late write from a session's previous server is refused, also after its client has disconnected", () => {
  const { bench, client, session, commit } = lead();
  client.end();
  const body = new JuteWriter();
  createBody("/late")(body);
  bench.hub.turn.begin();
  bench.role.submitForwarded({
    from: 2,
    sessionId: session.id,
    session,
    mayBeLocal: false,
    cxid: -2,
    code: OpCode.create,
    op: findOp(OpCode.create) as WriteOp,
    authIds: [],
    body: new JuteReader(body.view()),
  });
  commit();
  expect([bench.role.outstandingCount, bench.tree.store.findPath("/late")]).toEqual([0, noZnode]);
});

test("a sync waits for txns that are committed and not applied yet", () => {
  const { bench, client, commit } = lead();
  const reader = bench.open();
  reader.connect();
  commit();
  reader.takeFrames();
  client.request(1, OpCode.create, createBody("/large", 0, undefined, "x".repeat(100_000)));
  client.request(2, OpCode.create, createBody("/a"));
  bench.settle();
  // Applying pauses after the large txn, as after long work.
  bench.hub.mustStopApplying = () => true;
  bench.role.onLearnerAck(2, bench.role.lastProposed);
  expect(bench.role.outstandingCount).toBe(1);
  reader.request(1, OpCode.sync, readBody("/"));
  reader.request(2, OpCode.exists, readBody("/a"));
  bench.settle();
  expect(takeAnswers(reader)).toEqual([[1, 0], [2, 0]]);
});

test("the end of a leadership stops a snapshot only if it applies txns that may be truncated", () => {
  for (const isCommitted of [false, true]) {
    const { bench, client, commit } = lead();
    client.request(1, OpCode.create, createBody("/a"));
    bench.settle();
    if (isCommitted) commit();
    let isStopped = false;
    bench.hub.becomeIdle();
    bench.role.finish({ cacheCommittedTxn() {}, snapshots: { stop: () => isStopped = true } as never });
    expect(isStopped).toBe(!isCommitted);
  }
});
