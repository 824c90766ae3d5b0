/** What the simulator's clients cannot show of a hold: rights, refusals, missed epochs. */
import { describe, expect, test } from "bun:test";
import type { JuteWriter } from "../../../src/jute/writer.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode, Xid } from "../../../src/protocol/op_code.ts";
import { PacketType } from "../../../src/protocol/quorum_packet.ts";
import { createBody, readBody } from "../../kit/serving/hub_bench.ts";
import { create } from "../../kit/storage/txns.ts";
import { LearnerDesk } from "../../kit/replication/learner_desk.ts";

const session = 0x300000000000001n;

/** A follower in epoch 5, with a client whose session is in the tree. */
function following() {
  const desk = new LearnerDesk();
  const zxid = desk.propose({ type: OpCode.createSession, timeoutMs: 10_000 }, session);
  desk.role.onDurable(zxid);
  desk.role.onCommit(zxid);
  return { desk, client: desk.client(session) };
}

/**
 * The leader of `epoch` has this server up to date, and answers its sync.
 * @returns The requests that it gets after that.
 */
function rejoin(desk: LearnerDesk, epoch: number) {
  desk.follow(epoch);
  desk.packets();
  desk.role.onSynced(0);
  return desk.packets().filter(({ type }) => type === PacketType.request);
}

function login(body: JuteWriter): void {
  body.int(0);
  body.string("digest");
  body.buffer(new TextEncoder().encode("user:secret"));
}

describe("a held client", () => {
  test("gets no answer to a ping until its server has a leader again", () => {
    const { desk, client } = following();
    desk.loseLeader();
    client.request(Xid.ping, OpCode.ping);
    desk.bench.endTurn();
    expect([client.take(), client.ended]).toEqual([[], false]);
    rejoin(desk, 6);
    desk.bench.settle();
    expect(client.take().map(({ xid }) => xid)).toEqual([Xid.ping]);
  });

  test("is disconnected if an epoch lies between its two leaders", () => {
    const { desk, client } = following();
    desk.loseLeader();
    desk.follow(7);
    expect(client.ended).toBe(true);
  });

  test("is disconnected if the history does not have its session", () => {
    const desk = new LearnerDesk();
    const client = desk.client(session);
    desk.loseLeader();
    desk.follow(6);
    expect(client.ended).toBe(true);
  });

  test("has its write sent again with the rights that it had then", () => {
    const { desk, client } = following();
    client.request(1, OpCode.create, createBody("/a"));
    client.request(Xid.auth, OpCode.auth, login);
    client.request(2, OpCode.create, createBody("/b"));
    desk.loseLeader();
    // As leader, a server takes the rights from the connection.
    const schemes: unknown[] = [];
    desk.follow(5);
    desk.role.submit = ({ authIds }) => schemes.push(authIds.map(({ scheme }) => scheme)) && ErrorCode.ok;
    desk.role.onSynced(0);
    expect(schemes).toEqual([["ip"], ["ip", "digest"]]);
  });

  test("keeps the rights that it has added behind a write that is sent again", () => {
    const { desk, client } = following();
    client.request(1, OpCode.create, createBody("/a"));
    client.request(Xid.auth, OpCode.auth, login);
    desk.loseLeader();
    rejoin(desk, 5);
    desk.bench.settle();
    const schemes: unknown[] = [];
    desk.role.submit = ({ authIds }) => schemes.push(authIds.map(({ scheme }) => scheme)) && ErrorCode.ok;
    client.request(2, OpCode.create, createBody("/b"));
    expect(schemes).toEqual([["ip", "digest"]]);
  });

  test("gets the error in the place of a write that the new role refuses", () => {
    const { desk, client } = following();
    client.request(1, OpCode.create, createBody("/a"));
    client.request(2, OpCode.create, createBody("/large", 0, undefined, "x".repeat(5000)));
    client.request(3, OpCode.exists, readBody("/a"));
    desk.loseLeader();
    desk.link.peerFieldBytesMax = 1000;
    expect(rejoin(desk, 5).length).toBe(1);
    const zxid = desk.propose(create("/a"), session, desk.forwardedAs.at(-1));
    desk.role.onDurable(zxid);
    desk.role.onCommit(zxid);
    desk.bench.endTurn();
    expect(client.take().map(({ xid, error }) => [xid, error])).toEqual([
      [1, ErrorCode.ok],
      [2, ErrorCode.marshallingError],
      [3, ErrorCode.ok],
    ]);
    expect([client.ended, desk.bench.hub.flow.bulk.window.inFlight]).toEqual([false, 0]);
  });
});
