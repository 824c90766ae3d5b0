import type { Scenario } from "./scenario.ts";
import { event, Stage } from "./stage.ts";

/** A client that has lost its connection reads, to find out whether its write has happened. */
export const readAfterALostReply: Scenario = {
  name: "read-after-a-lost-reply",
  summary: "A client reconnects while its write waits for slow disks; its next read shows that write",
  run(trace) {
    const ensembles = [false, true].flatMap((localSessions) =>
      [false, true].map((isAtFollower) => ({ voters: 3, localSessions, isAtFollower }))
    );
    const standalone = [0, 1].map((workers) => ({
      voters: 1,
      workers,
      serversWithWorkers: workers,
      isAtFollower: false,
    }));
    for (const { isAtFollower, ...options } of [...ensembles, ...standalone]) {
      const stage = new Stage({ trace, ...options }).start();
      const { servers, nowMs } = stage.ensemble;
      const server = servers.find(({ state }) => (state === "FOLLOWING") === isAtFollower)!;
      const client = stage.client(server, { ticks: 40 });
      client.create("/a", "old");
      for (const { diskTimes } of servers) diskTimes.slowed = { byMs: 300, untilMs: nowMs + 2000 };
      let isProposed = false;
      stage.at(event(null, "propose"), () => isProposed = true);
      const write = client.send({ kind: "setData", path: "/a", data: "new", version: -1 });
      stage.until("the proposal", () => isProposed);
      client.session.dropConnection();
      stage.until("a new connection", () => client.session.isEstablished);
      stage.expect(write.outcome === "lost", "the write was answered");
      client.read("/a");
      // ReadsSeeOwnWrites judges the read once the write is committed.
      stage.pass(1000).expect(client.read("/a") === "new", "the write was not carried out");
    }
  },
};
