import { describe, expect, test } from "bun:test";
import { JuteReader } from "../../../src/jute/reader.ts";
import { CreateFlag } from "../../../src/protocol/create_mode.ts";
import { decodeConnectResponse } from "../../../src/protocol/connect.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { sessionPassword } from "../../../src/protocol/session_id.ts";
import { needsGlobalSession } from "../../../src/serving/client_sessions.ts";
import { findOp } from "../../../src/pipeline/op_table.ts";
import type { WriteOp } from "../../../src/pipeline/op.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { noZnode } from "../../../src/tree/znode_store.ts";
import { checkAndCreateBody, leaderBench, LearnerBench } from "../../kit/replication/learner_bench.ts";
import { type BenchClient, createBody, type HubBench, readBody } from "../../kit/serving/hub_bench.ts";

const local = ["localSessionsEnabled=true"];
const upgradable = [...local, "localSessionsUpgradingEnabled=true"];

/** Opens a session and waits for nothing: a local one is there at once. */
function openLocal(bench: HubBench, timeoutMs = 10_000): { client: BenchClient; id: bigint } {
  const client = bench.open();
  client.connect({ timeoutMs });
  bench.endTurn();
  const answer = decodeConnectResponse(new JuteReader(client.takeFrames()[0]));
  return { client, id: answer.sessionId };
}

function codesOf(client: BenchClient): number[][] {
  return client.take().map(({ xid, error }) => [xid, error]);
}

describe("a local session of the leader", () => {
  test("cannot create ephemerals, alone or in a multi, without localSessionsUpgradingEnabled", () => {
    const bench = leaderBench(local);
    const { client } = openLocal(bench);
    client.request(1, OpCode.create, createBody("/a"));
    client.request(2, OpCode.create, createBody("/e", CreateFlag.ephemeral));
    client.request(3, OpCode.multi, checkAndCreateBody(createBody("/m", CreateFlag.ephemeralSequential)));
    client.request(4, OpCode.multi, checkAndCreateBody(createBody("/p")));
    bench.settle();
    expect(codesOf(client)).toEqual([
      [1, 0],
      [2, ErrorCode.ephemeralOnLocalSession],
      [3, ErrorCode.ephemeralOnLocalSession],
      [4, 0],
    ]);
    // Two creates, and nothing for what was refused.
    expect(bench.tree.lastProcessedZxid).toBe(2);
  });

  test("becomes global before its first ephemeral, with the same id", () => {
    const bench = leaderBench(upgradable);
    const { client, id } = openLocal(bench);
    client.request(1, OpCode.create, createBody("/a"));
    client.request(2, OpCode.create2, createBody("/e", CreateFlag.ephemeral));
    client.request(3, OpCode.create, createBody("/f", CreateFlag.ephemeral));
    bench.settle();
    expect(codesOf(client)).toEqual([[1, 0], [2, 0], [3, 0]]);
    expect(bench.tree.lastProcessedZxid).toBe(4);
    expect([...bench.tree.sessions]).toEqual([[id, 10_000]]);
    expect([...bench.tree.ephemerals.of(id)].sort()).toEqual(["/e", "/f"]);
    expect(bench.hub.clients.local.size).toBe(0);
    client.request(4, OpCode.closeSession);
    bench.settle();
    expect(codesOf(client)).toEqual([[4, 0]]);
    expect(bench.tree.store.findPath("/e")).toBe(noZnode);
  });

  test("continues on another connection with its password; the first connection ends", () => {
    const bench = leaderBench(local);
    const { client: first, id } = openLocal(bench);
    const stranger = bench.open();
    stranger.connect({ sessionId: id });
    bench.settle();
    expect(decodeConnectResponse(new JuteReader(stranger.takeFrames()[0])).timeoutMs).toBe(0);
    expect(first.ended).toBe(false);
    const second = bench.open();
    second.connect({ sessionId: id, password: sessionPassword(id), timeoutMs: 5000 });
    second.request(1, OpCode.create, createBody("/a"));
    bench.settle();
    const [answer, reply] = second.takeFrames();
    expect(decodeConnectResponse(new JuteReader(answer))).toMatchObject({ sessionId: id, timeoutMs: 5000 });
    expect(new JuteReader(reply).int()).toBe(1);
    expect(first.ended).toBe(true);
  });

  test("survives any time without a leader", () => {
    const bench = leaderBench(local);
    const { client, id } = openLocal(bench, 4000);
    bench.hub.becomeIdle();
    expect(client.ended).toBe(true);
    bench.clock.nowMs += 60_000;
    bench.hub.tick();
    bench.hub.startServing(bench.role);
    bench.hub.tick();
    const again = bench.open();
    again.connect({ sessionId: id, password: sessionPassword(id) });
    bench.endTurn();
    expect(decodeConnectResponse(new JuteReader(again.takeFrames()[0])).sessionId).toBe(id);
  });

  test("is shown as local by mntr and dump", () => {
    const bench = leaderBench(upgradable);
    openLocal(bench);
    const { client, id } = openLocal(bench);
    client.request(1, OpCode.create, createBody("/e", CreateFlag.ephemeral));
    bench.settle();
    const ask = (word: "mntr" | "dump") => bench.ask(word);
    expect(ask("mntr")).toContain("zk_local_sessions\t1\n");
    expect(ask("mntr")).toContain("zk_global_sessions\t1\n");
    expect(ask("dump")).toMatch(
      new RegExp(
        "^SessionTracker dump:\nLocal Session Sets \\(1\\)/\\(1\\):\n.*\n\t0x\\w+\n" +
          `Global Session Sets \\(1\\)/\\(1\\):\n.*\n\t0x${id.toString(16)}\n`,
      ),
    );
  });
});

describe("a local session of a follower", () => {
  test("is unknown to the leader, which gets only its writes", () => {
    const bench = new LearnerBench(local);
    const { client } = openLocal(bench.follower);
    client.request(1, OpCode.create, createBody("/a"));
    client.request(2, OpCode.exists, readBody("/a"));
    bench.settle();
    expect(bench.takeSent()).toEqual([`REQUEST ${OpCode.create}`, "ACK"]);
    expect(codesOf(client)).toEqual([[1, 0], [2, 0]]);
    expect(bench.leader.sessions.size).toBe(0);
    client.request(3, OpCode.closeSession);
    bench.settle();
    expect(codesOf(client)).toEqual([[3, 0]]);
    expect(bench.takeSent()).toEqual([]);
  });

  test("is announced to the leader before the ephemeral that it creates", () => {
    const bench = new LearnerBench(upgradable);
    const { client, id } = openLocal(bench.follower);
    client.request(1, OpCode.create, createBody("/a"));
    client.request(2, OpCode.multi, checkAndCreateBody(createBody("/e", CreateFlag.ephemeral)));
    bench.settle();
    expect(bench.takeSent().filter((packet) => packet !== "ACK")).toEqual([
      `REQUEST ${OpCode.create}`,
      `REQUEST ${OpCode.createSession}`,
      `REQUEST ${OpCode.multi}`,
    ]);
    expect(codesOf(client)).toEqual([[1, 0], [2, 0]]);
    expect([...bench.leader.tree.ephemerals.of(id)]).toEqual(["/e"]);
    expect(bench.follower.tree.digest).toBe(bench.leader.tree.digest);
  });
});

describe("a write for a session that the leader does not know", () => {
  const own = (1n << 56n) | 5n;
  const foreign = (2n << 56n) | 5n;

  function forward(settings: readonly string[], sessionId: bigint, flags: number): number {
    const bench = leaderBench(settings);
    const body = new JuteWriter();
    createBody("/x", flags)(body);
    bench.role.submitForwarded({
      from: 2,
      sessionId,
      session: null,
      mayBeLocal: true,
      cxid: 1,
      code: OpCode.create,
      op: findOp(OpCode.create) as WriteOp,
      authIds: [],
      body: new JuteReader(body.copy()),
    });
    bench.hub.turn.begin();
    bench.settle();
    return bench.tree.store.size - leaderBench().tree.store.size;
  }

  test("is accepted if the session may be local at the follower, unless it creates an ephemeral", () => {
    expect(forward(local, foreign, CreateFlag.persistent)).toBe(1);
    expect(forward(local, foreign, CreateFlag.ephemeral)).toBe(0);
  });

  test("is refused as expired if this server created the session, or without local sessions", () => {
    expect(forward(local, own, CreateFlag.persistent)).toBe(0);
    expect(forward([], foreign, CreateFlag.persistent)).toBe(0);
  });
});

test("needsGlobalSession() finds ephemerals without moving the reader, and accepts malformed requests", () => {
  const needs = (code: number, write: (body: JuteWriter) => void, cut = 0) => {
    const body = new JuteWriter();
    write(body);
    const reader = new JuteReader(body.copy(), 0, body.length - cut);
    const found = needsGlobalSession(findOp(code) as WriteOp, reader);
    expect(reader.position).toBe(0);
    return found;
  };
  const ephemeral = createBody("/e", CreateFlag.ephemeral);
  expect(needs(OpCode.create, ephemeral)).toBe(true);
  expect(needs(OpCode.create, ephemeral, 1)).toBe(false);
  expect(needs(OpCode.create, createBody("/e", CreateFlag.persistentSequential))).toBe(false);
  expect(needs(OpCode.createContainer, ephemeral)).toBe(false);
  expect(needs(OpCode.multi, checkAndCreateBody(ephemeral))).toBe(true);
  expect(needs(OpCode.multi, checkAndCreateBody(ephemeral), 1)).toBe(false);
  expect(needs(OpCode.setData, ephemeral)).toBe(false);
});
