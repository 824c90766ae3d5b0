/** Counts the round trips between the servers that each kind of request takes. */
import type { SimSession } from "../clients/sim_session.ts";
import type { SimServer } from "../machine/sim_server.ts";
import { reconnect } from "../clients/bare_reconnect.ts";
import type { Scenario } from "./scenario.ts";
import { Stage, type StageOptions } from "./stage.ts";
import { set, usualTimes } from "./unnoticed_elections.ts";

const roundTripMs = 60;

/** The round trips of each request at a follower. Watch events are counted from the write. */
type Counts = Record<"write" | "session" | "close" | "sync" | "reconnect" | "event" | "leaderEvent", number>;

function expectCounts(options: StageOptions, isBusy: boolean, expected: Partial<Counts>): void {
  const stage = new Stage({ ...usualTimes, ...options }).start();
  const { leader, others: [follower, other], ensemble } = stage;
  stage.client(leader).create("/a");
  stage.client(leader).create("/watched");
  if (isBusy) { for (const server of ensemble.servers) keepBusy(stage, server); }
  for (const from of ensemble.servers) {
    for (const to of ensemble.servers) {
      if (from !== to) ensemble.network.link(from.host, to.host).latencyMs = roundTripMs / 2;
    }
  }
  const count = (what: keyof Counts, act: () => unknown) => {
    const beganMs = stage.pass(2.3 * roundTripMs).ensemble.nowMs;
    act();
    if (expected[what] === undefined) return;
    // The rest is the time of disks, and of the way to the client.
    const trips = Math.floor(4 * (ensemble.nowMs - beganMs) / roundTripMs) / 4;
    stage.expect(trips === expected[what], `${what}: ${trips} round trips, not ${expected[what]}`);
  };
  const [client, watcher] = [follower, other].map((server) => stage.client(server));
  const countEvent = (what: keyof Counts, writer: SimSession) => {
    watcher.ask({ kind: "getData", path: "/watched", watch: true });
    count(what, () => {
      writer.submit({ kind: "setData", path: "/watched", data: "", version: -1 });
      stage.until("the watch event", () => watcher.session.watches.data.size === 0);
    });
  };
  for (let round = 0; round < 3; round++) {
    count("write", () => client.create(`/${round}`));
    count("sync", () => client.ask({ kind: "sync", path: "/" }));
    count("session", () => stage.client(follower));
    const [closing, moving] = [follower, other].map((server) => stage.client(server).session);
    count("close", () => {
      closing.close();
      stage.until("the session to end", () => closing.isOver);
    });
    count("reconnect", () => {
      const outcome = reconnect(stage, moving, follower);
      stage.until("the session to go on", () => outcome.isResumed);
    });
    countEvent("event", client.session);
    countEvent("leaderEvent", stage.client(leader).session);
  }
}

/** Other clients of this server write, sync and reconnect, each more often than once in a round trip. */
function keepBusy(stage: Stage, server: SimServer): void {
  const [writer, syncer, ...moving] = Array.from({ length: 6 }, () => stage.client(server).session);
  const every = (ms: number, act: () => unknown) =>
    stage.ensemble.scheduler.after(ms, () => {
      act();
      every(ms, act);
    });
  every(23, () => set(writer));
  every(19, () => syncer.submit({ kind: "sync", path: "/" }));
  let moves = 0;
  every(41, () => reconnect(stage, moving[moves++ % moving.length], server));
}

export const roundTrips: Scenario = {
  name: "round-trips",
  summary: "With three voters each request takes one round trip, also beside other clients. With five, two",
  run(trace) {
    const one = { write: 1, session: 1, close: 1, sync: 1, reconnect: 1, event: 1, leaderEvent: 0.5 };
    expectCounts({ trace }, false, one);
    expectCounts({ trace }, true, one);
    expectCounts({ trace, workers: 2, serversWithWorkers: 3 }, false, one);
    // A sync or a reconnect also waits for a round of confirmation that has already begun.
    const two = { write: 2, session: 2, close: 2, event: 2, leaderEvent: 1.5 };
    expectCounts({ trace, voters: 5 }, false, two);
  },
};
