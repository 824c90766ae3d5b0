import { describe, expect, test } from "bun:test";
import { JuteReader } from "../../../src/jute/reader.ts";
import { decodeConnectResponse } from "../../../src/protocol/connect.ts";
import { ReadOnlyRole } from "../../../src/serving/read_only_role.ts";
import type { BenchClient, HubBench } from "../../kit/serving/hub_bench.ts";
import { leaderBench } from "../../kit/replication/learner_bench.ts";

/** A server that has just lost its role. */
function electing(): HubBench {
  const bench = leaderBench(["tickTime=2000"]);
  bench.hub.becomeIdle();
  return bench;
}

function connect(bench: HubBench): BenchClient {
  const client = bench.open();
  client.connect();
  bench.settle();
  return client;
}

function pass(bench: HubBench, ms: number): void {
  bench.clock.nowMs += ms;
  bench.clock.fireDue();
  bench.settle();
}

describe("a client that connects during an election", () => {
  test("gets its session when the server has a role again", () => {
    const bench = electing();
    const client = connect(bench);
    pass(bench, 199);
    expect([client.ended, client.takeFrames()]).toEqual([false, []]);
    bench.hub.startServing(bench.role);
    bench.settle();
    expect(decodeConnectResponse(new JuteReader(client.takeFrames()[0])).timeoutMs).toBe(10_000);
    pass(bench, 1000);
    expect([client.ended, client.isPaused]).toEqual([false, false]);
  });

  test("is refused a tenth of a tick after the role ended, and later ones at once", () => {
    const bench = electing();
    pass(bench, 150);
    const client = connect(bench);
    pass(bench, 50);
    expect([client.ended, client.takeFrames()]).toEqual([true, []]);
    expect(connect(bench).ended).toBe(true);
  });

  test("does not wait again because one more election has failed", () => {
    const bench = electing();
    pass(bench, 200);
    bench.hub.becomeIdle();
    expect(connect(bench).ended).toBe(true);
  });

  test("is refused if the server becomes read-only, which it does not accept", () => {
    const bench = electing();
    const client = connect(bench);
    bench.hub.startServing(new ReadOnlyRole(bench.hub));
    bench.settle();
    expect([client.ended, client.takeFrames()]).toEqual([true, []]);
  });

  test("gets no session if it has left, or if the server stops", () => {
    for (
      const end of [(_: HubBench, client: BenchClient) => client.end(), ({ hub }: HubBench) => hub.stop()]
    ) {
      const bench = electing();
      const client = connect(bench);
      bench.hub.startServing(bench.role);
      end(bench, client);
      bench.settle();
      expect([client.ended, bench.tree.sessions.size]).toEqual([true, 0]);
    }
  });
});
