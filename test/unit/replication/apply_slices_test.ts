import { expect, test } from "bun:test";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { createBody } from "../../kit/serving/hub_bench.ts";
import { LearnerBench } from "../../kit/replication/learner_bench.ts";

test("a follower applies committed txns for 10 ms per event-loop turn, and answers all writes in order", () => {
  const bench = new LearnerBench();
  const { follower } = bench;
  const client = follower.open();
  client.connect();
  client.request(0, OpCode.create, createBody("/w"));
  bench.settle();
  client.takeFrames();
  const { tree, hub } = follower;
  const apply = tree.apply.bind(tree);
  tree.apply = (...entry) => {
    follower.clock.nowMs += 3;
    apply(...entry);
  };
  // All writes are to be committed together.
  hub.flow.bulk.admits = () => true;
  const mustStopApplying = hub.mustStopApplying.bind(hub);
  let pauses = 0;
  hub.mustStopApplying = (sinceMs) => {
    const isOver = mustStopApplying(sinceMs);
    if (isOver) pauses++;
    return isOver;
  };
  const xids = Array.from({ length: 20 }, (_, index) => index + 1);
  for (const xid of xids) {
    client.request(xid, OpCode.setData, (body) => {
      body.string("/w");
      body.buffer(new Uint8Array(100_000));
      body.int(-1);
    });
  }
  bench.settle();
  expect(client.take().map(({ xid, error }) => [xid, error])).toEqual(xids.map((xid) => [xid, 0]));
  expect(pauses).toBe(5);
  expect(tree.digestMismatches).toBe(0);
});
