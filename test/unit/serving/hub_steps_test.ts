/** Small steps of the hub, which a later request would make up for if they were missing. */
import { expect, spyOn, test } from "bun:test";
import { JuteReader } from "../../../src/jute/reader.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import type { WriteOp } from "../../../src/pipeline/op.ts";
import { findOp } from "../../../src/pipeline/op_table.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";
import { createBody, HubBench, readBody } from "../../kit/serving/hub_bench.ts";
import { SmallServer, xidsOf } from "../../kit/serving/small_server.ts";

/** @returns A leader of three servers with one client. Its followers answer nothing from then on. */
function leadSilentFollowers() {
  const members = ["initLimit=5", "syncLimit=2", "server.1=h:1:2", "server.2=h:3:4", "server.3=h:5:6"];
  const bench = new HubBench(members, 1, [1, 2, 3]);
  const client = bench.session();
  bench.role.onLearnerAck(2, bench.role.lastProposed);
  bench.settle();
  client.takeFrames();
  bench.followersAnswer = false;
  const [connection] = bench.hub.connections.all();
  return { bench, client, connection };
}

test("only a server without a role reports a client that it refuses, with the zxid that it has seen", () => {
  const bench = new HubBench();
  bench.session();
  bench.hub.becomeIdle();
  bench.fireTimers();
  bench.open().connect({ lastZxidSeen: 7 });
  expect(bench.refusedZxids).toEqual([7]);
});

test("a request that is taken after a wait counts as heard, so its client has time to read the reply", () => {
  const server = new SmallServer();
  const client = server.session();
  const [holder] = server.fillReplies();
  client.request(1, OpCode.getData, readBody("/large"));
  server.pass(1000);
  server.drain(holder);
  expect([xidsOf(client), server.connectionOf(client).session!.heardMs]).toEqual([[1], server.clock.nowMs]);
});

test("a write of the server itself is applied without any input from a client", () => {
  const bench = new HubBench();
  const body = new JuteWriter();
  createBody("/own")(body);
  bench.hub.submitInternalWrite(findOp(OpCode.create) as WriteOp, new JuteReader(body.view()));
  bench.settle();
  expect(bench.tree.lastProcessedZxid).toBe(1);
});

test("a reply waits if the lease has ended during a pause between its request and the end of the turn", () => {
  const { bench, client } = leadSilentFollowers();
  client.request(1, OpCode.exists, readBody("/"));
  bench.clock.nowMs += 5000;
  bench.endTurn();
  expect([client.take(), client.isPaused]).toEqual([[], true]);
});

test("the body of a write that is refused at once is not kept", () => {
  const { bench, client } = leadSilentFollowers();
  const release = spyOn(bench.hub.writeBodies!, "release");
  client.request(1, OpCode.create, (body) => body.int(99));
  bench.settle();
  expect(client.take().map(({ error }) => error)).toEqual([ErrorCode.marshallingError]);
  expect(release).toHaveBeenCalledTimes(1);
});

test("a sync without an answer is done when the write behind it is about to be applied", () => {
  const { bench, client, connection } = leadSilentFollowers();
  client.request(1, OpCode.sync, (body) => body.string("/"));
  client.request(2, OpCode.create, createBody("/a"));
  bench.settle();
  expect(xidsOf(client)).toEqual([]);
  connection.requests.answerSyncsBeforeWrite(connection.requests.oldestWrite!, makeZxid(0, 2));
  bench.settle();
  expect(xidsOf(client)).toEqual([1]);
});
