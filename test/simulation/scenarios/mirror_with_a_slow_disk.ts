import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

/** The leader goes away while the mirror's disk is still writing the copy. */
export const mirrorWithASlowDisk: Scenario = {
  name: "mirror-with-a-slow-disk",
  summary: "A mirror keeps a copy that was not yet durable when the ensemble lost all its disks",
  run(trace) {
    const stage = new Stage({ trace, observers: 1, hasMirror: true, hasOneHistory: false });
    const [mirror, ...members] = stage.ensemble.servers.toReversed();
    stage.start(...members);
    const zxid = stage.client(stage.leader).create("/a");
    let hasRefused = false;
    stage.ensemble.listeners.push({
      onLog: (server, _level, message) => {
        hasRefused ||= server === mirror && message.endsWith("the copy is left unchanged");
      },
    });

    mirror.diskTimes.slowed = { byMs: 400, untilMs: stage.ensemble.nowMs + 20_000 };
    stage.start(mirror);
    for (const member of members) member.kill();
    for (const member of members) stage.ensemble.wipe(member);
    stage.start(...members).until("the mirror to refuse the new ensemble", () => hasRefused);
    stage.expect(mirror.zxid >= zxid, "the mirror has given up its copy");
  },
};
