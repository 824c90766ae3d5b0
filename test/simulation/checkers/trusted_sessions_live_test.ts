/** The excuse for a client that cannot reach its server must not hide a server that fails to close. */
import { expect, spyOn } from "bun:test";
import { Connection } from "../../../src/serving/connection.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";
import type { SimHost } from "../machine/sim_network.ts";
import { Stage } from "../scenarios/stage.ts";

/**
 * A follower is cut off from its leader, and stops reading a client that has no read timeout. The planted bug
 * leaves that connection open, so the client goes on trusting its session of 4 s.
 *
 * @param cut Of the link to the client, while a reply is on its way. It begins before the follower's trouble.
 * @returns What the checkers report until the session has ended.
 */
function playPlantedBug(cut: { readonly ms: number; readonly beforeMs: number } | null): string[] {
  const stage = new Stage({ tickMs: 200, syncLimit: 50, silentLeaderMs: 0 }).start();
  const { others: [follower], ensemble } = stage;
  const client = stage.client(follower, { hasReadTimeout: false });
  const { serverEnd, id } = client.session;
  const read = () => client.send({ kind: "exists", path: "/", watch: false });
  client.create("/lock", "", true);
  if (cut !== null) {
    const clientHost = serverEnd.peer.host as SimHost;
    ensemble.network.cut(follower.host, clientHost);
    ensemble.scheduler.after(cut.ms, () => ensemble.network.heal(follower.host, clientHost));
    read();
    stage.pass(cut.beforeMs);
  }
  using _close = spyOn(Connection.prototype, "close").mockImplementation(() => {});
  stage.cut(follower);
  client.send({ kind: "setData", path: "/lock", data: "", version: -1 });
  for (let left = 70; left > 0; left--) read();
  stage.until("the follower to stop reading", () => serverEnd.isReadPaused, 10);
  ensemble.run(6000);
  expect(ensemble.history.wasEndProposed(id)).toBe(true);
  return ensemble.violations.map(({ message }) => message);
}

slowTest.each([
  ["was never cut", null],
  ["was cut for 20 ms, long before", { ms: 20, beforeMs: 5000 }],
  ["was cut for most of the timeout, before", { ms: 3000, beforeMs: 3500 }],
  ["is cut for 20 ms meanwhile", { ms: 20, beforeMs: 1 }],
  ["is cut for a third of the timeout meanwhile", { ms: 1300, beforeMs: 1 }],
])("a connection that is left open is reported if its link %s", (_, cut) => {
  expect(playPlantedBug(cut)).toEqual([expect.stringContaining("has not closed its connection")]);
});

slowTest(
  "a connection that is left open is excused if its link is cut for over half of the timeout meanwhile",
  () => {
    expect(playPlantedBug({ ms: 2100, beforeMs: 1 })).toEqual([]);
  },
);
