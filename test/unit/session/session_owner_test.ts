import { expect, test } from "bun:test";
import { HubBench } from "../../kit/serving/hub_bench.ts";

test("a session moves away from a learner with a negative id", () => {
  const bench = new HubBench();
  bench.session();
  const { clients } = bench.hub;
  const [session] = clients.global.sessions();
  for (const owner of [{ progress: { serverId: -1 } }, 2]) {
    clients.move(session, session.timeoutMs, owner);
    expect(session.owner).toBe(owner);
  }
});
