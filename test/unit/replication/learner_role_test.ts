import { describe, expect, test } from "bun:test";
import { JuteReader } from "../../../src/jute/reader.ts";
import { decodeConnectResponse } from "../../../src/protocol/connect.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { LeaderFeature } from "../../../src/protocol/peer_features.ts";
import { PacketType, type QuorumPacket } from "../../../src/protocol/quorum_packet.ts";
import { moveMarkCxid } from "../../../src/protocol/session_move.ts";
import { create, setData } from "../../kit/storage/txns.ts";
import { show } from "../../kit/replication/zab.ts";
import { LearnerDesk } from "../../kit/replication/learner_desk.ts";
import { type BenchClient, createBody, readBody } from "../../kit/serving/hub_bench.ts";

const session = 0x300000000000001n;
const other = 0x300000000000002n;

/** What a client was answered: request number, zxid and error. */
const answers = (client: BenchClient) =>
  client.take().map(({ xid, zxid, error }) => `${xid} ${show(zxid)} ${error}`);

const large = (path: string) => ({ ...create(path), data: new Uint8Array(100_000) });

describe("a follower", () => {
  test("acks durable txns in order, committed or not", () => {
    const desk = new LearnerDesk();
    const [first, second, third] = ["/a", "/b", "/c"].map((path) => desk.propose(create(path)));
    expect(desk.sent()).toEqual([]);
    desk.role.onDurable(second);
    expect(desk.sent()).toEqual(["ACK 5.1", "ACK 5.2"]);
    desk.role.onDurable(second);
    desk.role.onCommit(first);
    expect(desk.sent()).toEqual([]);
    desk.role.onDurable(third);
    expect(desk.sent()).toEqual(["ACK 5.3"]);
    expect(desk.logged).toEqual(["5.1", "5.2", "5.3"]);
  });

  test("sends one of Zoon's leaders one ack for all txns of an fsync", () => {
    const desk = new LearnerDesk();
    desk.link.leaderInfo = { fieldBytesMax: 1000, features: LeaderFeature.keeperWrites };
    const [, second] = ["/a", "/b", "/c"].map((path) => desk.propose(create(path)));
    desk.role.onDurable(second);
    expect(desk.sent()).toEqual(["ACK 5.2"]);
  });

  test("applies txns when they are committed, and acks them when they are durable", () => {
    const desk = new LearnerDesk();
    const [first, second, third] = ["/a", "/b", "/c"].map((path) => desk.propose(create(path)));
    desk.role.onCommit(first);
    desk.role.onCommit(second);
    expect([desk.has("/b"), desk.role.outstandingCount, desk.sent()]).toEqual([true, 1, []]);
    desk.role.onDurable(third);
    expect([desk.has("/c"), desk.sent()]).toEqual([false, ["ACK 5.1", "ACK 5.2", "ACK 5.3"]]);
    expect(show(desk.bench.tree.lastProcessedZxid)).toBe("5.2");
    desk.role.onCommit(third);
    expect([desk.has("/c"), desk.role.outstandingCount]).toEqual([true, 0]);
    expect(desk.remembered).toEqual(["5.1", "5.2", "5.3"]);
  });
});

describe("a client's write at a follower", () => {
  /** A forwarded request: its session, its number, the operation and the body. */
  const requestIn = (packet: QuorumPacket) => {
    const data = packet.data();
    const [id, cxid, code] = [data.long(), data.int(), data.int()];
    return { id, cxid, code, body: packet.bytes.slice(data.position, data.end), ids: packet.authIds() };
  };

  test("is forwarded unchanged under a number of its own, and answered from its txn", () => {
    const desk = new LearnerDesk();
    const client = desk.client(session);
    client.request(7, OpCode.create, createBody("/mine"));
    const [packet] = desk.packets();
    expect([packet.type, show(packet.zxid)]).toEqual([PacketType.request, "0.0"]);
    const request = requestIn(packet);
    expect([request.id, request.cxid, request.code]).toEqual([session, desk.forwardedAs[0], OpCode.create]);
    const body = new JuteReader(request.body);
    expect([body.string(), Buffer.from(body.buffer()!).toString()]).toEqual(["/mine", "d"]);

    const zxid = desk.propose(create("/mine"), session, desk.forwardedAs[0]);
    desk.role.onDurable(zxid);
    desk.bench.endTurn();
    expect(answers(client)).toEqual([]);
    desk.role.onCommit(zxid);
    desk.bench.endTurn();
    const [reply] = client.take();
    expect([reply.xid, show(reply.zxid), reply.error, reply.body.string()]).toEqual([7, "5.1", 0, "/mine"]);
  });

  test("is not answered by txns of other sessions, nor by txns of its session's earlier connections", () => {
    const desk = new LearnerDesk();
    let client = desk.client(session);
    client.request(7, OpCode.create, createBody("/before"));
    const [before] = desk.forwardedAs;
    // It comes back, and counts its requests anew.
    client = desk.client(session);
    client.request(7, OpCode.create, createBody("/mine"));
    const [, mine] = desk.forwardedAs;
    const commit = (zxid: number) => {
      desk.role.onDurable(zxid);
      desk.role.onCommit(zxid);
      desk.bench.endTurn();
    };
    commit(desk.propose(create("/theirs"), other, mine));
    commit(desk.propose(create("/before"), session, before));
    // As written through another server, which has other numbers, or through the leader, which keeps the
    // client's.
    commit(desk.propose(create("/elsewhere"), session, 7));
    expect([desk.has("/theirs"), desk.has("/before"), answers(client)]).toEqual([true, true, []]);
    commit(desk.propose(create("/mine"), session, mine));
    expect(answers(client)).toEqual(["7 5.4 0"]);
  });

  test("that the leader refused is answered with the error, and replies keep their order", () => {
    const desk = new LearnerDesk();
    const client = desk.client(session);
    client.request(1, OpCode.create, createBody("/x/y"));
    client.request(2, OpCode.exists, readBody("/a"));
    client.request(3, OpCode.create, createBody("/a"));
    expect(desk.sent()).toEqual(["REQUEST 0.0", "REQUEST 0.0"]);
    const refused = desk.propose(
      { type: OpCode.error, code: ErrorCode.noNode },
      session,
      desk.forwardedAs[0],
    );
    const done = desk.propose(create("/a"), session, desk.forwardedAs[1]);
    desk.role.onCommit(refused);
    desk.role.onCommit(done);
    desk.role.onDurable(done);
    desk.bench.endTurn();
    // The read ran between the two.
    expect(answers(client)).toEqual([`1 5.1 ${ErrorCode.noNode}`, `2 5.1 ${ErrorCode.noNode}`, "3 5.2 0"]);
  });

  test("is answered after the watch events that it causes", () => {
    const desk = new LearnerDesk();
    const client = desk.client(session);
    client.request(1, OpCode.exists, readBody("/a", true));
    client.request(2, OpCode.create, createBody("/a"));
    const zxid = desk.propose(create("/a"), session, desk.forwardedAs[0]);
    desk.role.onCommit(zxid);
    desk.role.onDurable(zxid);
    desk.bench.endTurn();
    expect(client.take().map(({ xid }) => xid)).toEqual([1, -1, 2]);
  });
});

describe("a sync", () => {
  test("is answered by the txn of a later write, if the leader's answer is lost", () => {
    const desk = new LearnerDesk();
    const client = desk.client(session);
    client.request(1, OpCode.sync, (body) => body.string("/"));
    client.request(2, OpCode.create, createBody("/a"));
    desk.packets();
    desk.role.onCommit(desk.propose(create("/a"), session, desk.forwardedAs.at(-1)));
    desk.bench.endTurn();
    expect(answers(client)).toEqual(["1 5.0 0", "2 5.1 0"]);
  });

  test("is answered when all txns committed before the leader's answer are applied", () => {
    const desk = new LearnerDesk();
    const client = desk.client(session);
    client.request(1, OpCode.sync, (body) => body.string("/"));
    client.request(2, OpCode.exists, readBody("/a"));
    expect([desk.sent(), desk.role.pendingSyncs]).toEqual([["REQUEST -1"], 1]);
    const first = desk.propose(large("/a"));
    const second = desk.propose(create("/b"));
    // Applying is paused after the first txn, as after long work.
    desk.bench.hub.mustStopApplying = () => true;
    desk.role.onCommit(first);
    desk.role.onCommit(second);
    desk.role.onSynced(0);
    expect([desk.has("/b"), desk.role.pendingSyncs]).toEqual([false, 1]);
    // What is committed later it does not wait for.
    desk.role.onCommit(desk.propose(create("/c")));
    desk.role.onTurnEnd();
    desk.bench.endTurn();
    expect([answers(client), desk.role.pendingSyncs]).toEqual([["1 5.2 0", "2 5.2 0"], 0]);
  });

  test("is answered at once if nothing is left to apply, the oldest first", () => {
    const desk = new LearnerDesk();
    const clients = [desk.client(session), desk.client(other)];
    for (const client of clients) client.request(1, OpCode.sync, (body) => body.string("/"));
    desk.role.onSynced(0);
    desk.bench.endTurn();
    expect(clients.map(answers)).toEqual([["1 5.0 0"], []]);
    desk.role.onSynced(0);
    desk.bench.endTurn();
    expect(clients.map(answers)).toEqual([[], ["1 5.0 0"]]);
  });

  test("that waits for txns which the disk refused is never answered", () => {
    const desk = new LearnerDesk();
    const client = desk.client(session);
    const [first, second] = ["/a", "/b"].map((path) => desk.propose(create(path)));
    client.request(1, OpCode.sync, (body) => body.string("/"));
    desk.role.onCommit(first);
    desk.refuse(second);
    desk.role.onCommit(second);
    desk.role.onSynced(0);
    desk.bench.endTurn();
    expect([answers(client), show(desk.bench.tree.lastProcessedZxid)]).toEqual([[], "5.1"]);
  });

  test("that no client asked for is ignored", () => {
    const desk = new LearnerDesk();
    desk.role.onSynced(0);
    expect([desk.role.pendingSyncs, desk.sent()]).toEqual([0, []]);
  });
});

describe("a session that a client wants to continue", () => {
  const granted = (client: BenchClient) => {
    const frames = client.takeFrames();
    return frames.length === 0 ? null : decodeConnectResponse(new JuteReader(frames[0])).timeoutMs;
  };

  test("is looked up once for each client, and answered in that order", () => {
    const desk = new LearnerDesk();
    const [first, second, third] = [desk.takeUp(session), desk.takeUp(session), desk.takeUp(other)];
    expect(desk.sent()).toEqual(["REVALIDATE -1", "REVALIDATE -1", "REVALIDATE -1"]);
    desk.role.sessions.onRevalidated(other, false);
    desk.role.sessions.onRevalidated(session, true);
    desk.bench.endTurn();
    expect([granted(first), granted(second), granted(third)]).toEqual([10_000, null, 0]);
    desk.role.sessions.onRevalidated(session, true);
    desk.bench.endTurn();
    expect([granted(second), first.destroyed || first.ended]).toEqual([10_000, true]);
  });

  test("of a client that disconnected meanwhile has no owner", () => {
    const desk = new LearnerDesk();
    const client = desk.takeUp(session);
    client.events.onClose(null);
    desk.role.sessions.onRevalidated(session, true);
    desk.role.sessions.onRevalidated(session, true);
    desk.bench.endTurn();
    expect([granted(client), desk.bench.sessions.size]).toEqual([null, 0]);
  });
});

test("PING is answered with the sessions that were active since the last one; without any with empty data, not null", () => {
  const desk = new LearnerDesk();
  const client = desk.client(session);
  desk.role.sessions.onPing(0);
  desk.packets();
  desk.bench.clock.nowMs++;
  desk.bench.hub.turn.begin();
  desk.role.sessions.onPing(0);
  desk.packets();
  desk.role.sessions.onPing(0x500000003);
  const [empty] = desk.packets();
  expect([empty.type, show(empty.zxid), empty.dataLength]).toEqual([PacketType.ping, "5.3", 0]);
  desk.bench.clock.nowMs++;
  for (const xid of [1, 2]) client.request(xid, OpCode.exists, readBody("/"));
  desk.role.sessions.onPing(0);
  const [ping] = desk.packets();
  const data = ping.data();
  expect([ping.dataLength, data.long(), data.int()]).toEqual([12, session, 10_000]);
});

test("a lease counts from the request for its renewal, however late the answer comes", () => {
  const desk = new LearnerDesk();
  const { bench } = desk;
  const renewals: ((ending: ReadonlySet<bigint>) => void)[] = [];
  desk.role.renew = (_sessions, done) => void renewals.push(done);
  const client = desk.client(session);
  renewals.pop()!(new Set());
  const isAnswered = () => {
    client.request(1, OpCode.exists, readBody("/"));
    bench.endTurn();
    return client.take().length > 0;
  };
  // The lease is 3 s long. Timers do not fire, so only a reply without a lease begins a renewal.
  bench.clock.nowMs += 3500;
  expect(isAnswered()).toBe(false);
  bench.settle();
  bench.clock.nowMs += 2500;
  bench.hub.turn.begin();
  renewals[0](new Set());
  bench.settle();
  expect(client.take()).toHaveLength(1);
  bench.clock.nowMs += 400;
  expect(isAnswered()).toBe(true);
  bench.clock.nowMs += 200;
  expect(isAnswered()).toBe(false);
});

describe("a full disk", () => {
  test("disconnects the leader, and refused txns are neither acked nor applied", () => {
    const desk = new LearnerDesk();
    const [first, second] = ["/a", "/b", "/c"].map((path) => desk.propose(create(path)));
    desk.role.onCommit(first);
    desk.role.onDurable(first);
    expect(desk.sent()).toEqual(["ACK 5.1"]);
    desk.refuse(second);
    expect(desk.owner.take()).toEqual(["closed: the disk does not take writes (ENOSPC)"]);
    expect([desk.socket.destroyed, desk.role.outstandingCount]).toEqual([1, 0]);
    desk.role.finish();
    expect([desk.has("/a"), desk.has("/b"), desk.has("/c")]).toEqual([true, false, false]);
    expect(desk.remembered).toEqual(["5.1"]);
  });
});

test("the mark of a move closes the session's old connection, and not the one for which it was made", () => {
  const desk = new LearnerDesk();
  const [old, next] = [desk.client(session), desk.takeUp(session)];
  // Applying is paused before the mark, as after long work.
  desk.bench.hub.mustStopApplying = () => true;
  desk.role.onCommit(desk.propose(large("/a")));
  const mark = desk.propose({ type: OpCode.error, code: ErrorCode.sessionMoved }, session, moveMarkCxid);
  desk.role.onCommit(mark);
  desk.role.onRevalidated(session, true);
  desk.role.onTurnEnd();
  desk.bench.endTurn();
  expect([old.ended, next.ended, next.takeFrames().length]).toEqual([true, false, 1]);
});

describe("the end of a learner's role", () => {
  test("applies all that is in the log, committed or not, and sends no reply", () => {
    const desk = new LearnerDesk();
    const client = desk.client(session);
    client.request(1, OpCode.create, createBody("/a"));
    desk.packets();
    const first = desk.propose(create("/a"), session, desk.forwardedAs[0]);
    desk.propose(create("/b"));
    desk.role.onDurable(first);
    desk.packets();
    desk.loseLeader();
    expect([desk.has("/a"), desk.has("/b"), show(desk.bench.tree.lastProcessedZxid)]).toEqual([
      true,
      true,
      "5.2",
    ]);
    expect([desk.remembered, desk.snapshotsStopped]).toEqual([["5.1", "5.2"], 1]);
    desk.role.onDurable(first + 1);
    expect([desk.sent(), client.takeFrames()]).toEqual([[], []]);
  });

  test("lets a snapshot be finished if nothing is left to apply", () => {
    const desk = new LearnerDesk();
    const zxid = desk.propose(create("/a"));
    desk.role.onCommit(zxid);
    desk.role.onDurable(zxid);
    desk.role.finish();
    expect(desk.snapshotsStopped).toBe(0);
  });
});

describe("an observer", () => {
  test("logs and applies committed txns, and acks nothing", () => {
    const desk = new LearnerDesk("observer");
    const zxid = desk.inform(create("/a"));
    expect([desk.logged, desk.has("/a")]).toEqual([["5.1"], true]);
    desk.role.onDurable(zxid);
    expect([desk.has("/a"), desk.sent()]).toEqual([true, []]);
    expect([desk.role.mode, desk.remembered]).toEqual(["observer", ["5.1"]]);
  });

  test("without a log applies them at once", () => {
    const desk = new LearnerDesk("observer", false);
    desk.inform(create("/a"));
    desk.inform(setData("/a", "new", 1));
    expect([desk.logged, desk.has("/a"), show(desk.bench.tree.lastProcessedZxid)]).toEqual([[], true, "5.2"]);
    desk.role.finish();
    expect(desk.snapshotsStopped).toBe(0);
  });
});
