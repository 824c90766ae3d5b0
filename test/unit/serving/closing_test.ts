/** A client behind a slow link must learn of a close before its session can end. */
import { expect, test } from "bun:test";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { HubBench } from "../../kit/serving/hub_bench.ts";

const members = ["initLimit=5", "syncLimit=20", "server.1=h:1:2", "server.2=h:3:4", "server.3=h:5:6"];
/** The session timeout is 10 s. */
const leaseMs = 3000;

/** @returns A leader with a client whose link is so slow that no FIN arrives. */
function serveSlowClient() {
  const bench = new HubBench(members, 1, [1, 2, 3]);
  const client = bench.session();
  bench.role.onLearnerAck(2, bench.role.lastProposed);
  bench.settle();
  client.takeFrames();
  client.end = () => void (client.ended = true);
  const pass = (ms: number) => {
    for (let passedMs = 0; passedMs < ms; passedMs += 100) {
      bench.clock.fireDue(bench.clock.nowMs += 100);
      bench.hub.tick();
      if (bench.followersAnswer && bench.hub.leads) bench.role.onLearnerAck(2, bench.role.lastProposed);
      bench.settle();
    }
  };
  return { bench, client, pass };
}

const causes: Record<string, (bench: HubBench) => void> = {
  "no quorum confirms its session": (bench) => bench.followersAnswer = false,
  "no leader is found in time": (bench) => bench.hub.becomeIdle({ heardMs: bench.clock.nowMs }),
  "the server has left its role": (bench) => bench.hub.becomeIdle(),
  "its session expires": () => {},
};

test.each(Object.keys(causes))(
  "unsent bytes are discarded by the end of a client's session if %s",
  (cause) => {
    const { bench, client, pass } = serveSlowClient();
    causes[cause](bench);
    // A session expires at the first tick after its timeout.
    pass(cause === "its session expires" ? 11_200 : 8200);
    expect([client.ended, client.destroyed]).toEqual([true, true]);
  },
);

test("a closed connection sends its last replies for as long as its lease lasts", () => {
  const { bench, client, pass } = serveSlowClient();
  bench.hub.becomeIdle();
  pass(leaseMs - 100);
  expect([client.ended, client.destroyed]).toEqual([true, false]);
});

test("the reply to a client's own closeSession needs no lease", () => {
  const { bench, client, pass } = serveSlowClient();
  client.request(1, OpCode.closeSession);
  pass(100);
  bench.followersAnswer = false;
  pass(20_000);
  expect([client.take().map(({ xid }) => xid), client.ended, client.destroyed]).toEqual([[1], true, false]);
});
