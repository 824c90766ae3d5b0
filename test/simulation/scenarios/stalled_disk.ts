import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

/** A disk of a machine in the cloud is quick for weeks, and then takes seconds over one sync. */
export const stalledDisk: Scenario = {
  name: "stalled-disk",
  summary:
    "A leader with the slowest disk keeps its role. If the disk stalls beyond syncLimit, the followers commit without it",
  run(trace) {
    const stage = new Stage({ trace }).start();
    const { leader, others } = stage;
    const { tickMs, syncLimit } = stage.ensemble.parameters;
    const writer = stage.client(others[0]);
    // Enough writes for the server to learn that its disk is fast (FsyncPacer).
    for (let count = 0; count < 100; count++) writer.create(`/a${count}`);
    const quickMs = leader.diskTimes.syncMs;
    leader.diskTimes.syncMs = tickMs / 10;
    writer.create("/b");
    stage.pass(3 * tickMs * syncLimit);
    stage.expect(
      stage.leader === leader,
      "a leader that had its last txn later than its followers has stepped down",
    );
    leader.diskTimes.syncMs = 20 * tickMs * syncLimit;
    const write = writer.send({ kind: "setData", path: "/a0", data: "1", version: -1 });
    stage.until("a write that two others log", () => write.outcome === "replied", tickMs);
    stage.pass(4 * tickMs * syncLimit).expect(stage.leader === leader, "the leader has stepped down");
    stage.client(others[0]).create("/c");
    leader.diskTimes.syncMs = quickMs;
    stage.settle();
  },
};
