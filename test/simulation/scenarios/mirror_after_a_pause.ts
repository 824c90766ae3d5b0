import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

/**
 * A mirror pauses for 500 ms if no voter leads. Its time for reaching the next voter must count from then,
 * and not from its last turn. With these times the pause always ends late in a tick.
 */
export const mirrorAfterAPause: Scenario = {
  name: "mirror-after-a-pause",
  summary: "A mirror finds a leader that it asks right after a pause",
  run(trace) {
    const options = { observers: 1, hasMirror: true, tickMs: 250, latencyMs: 60, preferredLeader: 1 };
    const stage = new Stage({ trace, ...options });
    const [mirror, ...members] = stage.ensemble.servers.toReversed();
    stage.start(...members).until("server 1 to lead", () => stage.ensemble.leader()?.id === 1);
    stage.cut(mirror);
    mirror.start();
    stage.pass(3000).heal(mirror);
    stage.until("the mirror to find the leader", () => mirror.isServing, 10_000);
  },
};
