/** Another program deletes the txn logs of running servers. Times are those of Apache's sample zoo.cfg. */
import { listByZxid } from "../../../src/storage/file_names.ts";
import type { SimServer } from "../machine/sim_server.ts";
import type { Scenario } from "./scenario.ts";
import { event, Stage } from "./stage.ts";
import { usualTimes } from "./unnoticed_elections.ts";

/** An idle server looks for its files within this time, in ms. */
const lookMs = 11_000;

function listFiles({ disk }: SimServer, kind: "log" | "snapshot"): string[] {
  return listByZxid(disk, "/data/version-2", kind).map(({ path }) => path);
}

function deleteLogs({ ensemble }: Stage, ...servers: SimServer[]): void {
  for (const server of servers) {
    for (const path of listFiles(server, "log")) ensemble.deleteFile(server, path);
  }
}

/** The checkers fail if a server then distrusts its data, or if a write is lost. */
function cutAllPower(stage: Stage): void {
  for (const server of stage.ensemble.servers) server.cutPower("everything");
  stage.settle();
}

const onAllMembers: Scenario = {
  name: "logs-deleted-on-all-members",
  summary:
    "All members and a mirror lose their logs, and later the power. A follower that was down gets all data",
  run(trace) {
    const stage = new Stage({ ...usualTimes, trace, observers: 1, hasMirror: true, committedTxnsKept: 1 })
      .start();
    const { leader, others: [lagging, ...others] } = stage;
    const client = stage.client(leader);
    client.create("/a");
    stage.pass(100);
    lagging.kill();
    client.create("/b");
    deleteLogs(stage.pass(100), leader, ...others);
    client.create("/c");
    stage.pass(lookMs);
    client.create("/d");
    cutAllPower(stage.settle());
  },
};

const beforeAStop: Scenario = {
  name: "log-deleted-before-a-stop",
  summary: "A follower acks a write, loses its log, and stops before the commit. It does not start as whole",
  run(trace) {
    const stage = new Stage({ ...usualTimes, trace }).start();
    const { leader, others: [follower, other], ensemble } = stage;
    const client = stage.client(leader);
    client.create("/a");
    stage.pass(200);
    other.kill();
    stage.at(event(leader, "commit"), () => stage.cut(follower));
    client.create("/b");
    leader.kill();
    deleteLogs(stage, follower);
    // The follower looks at least once between two roles, and may not write a snapshot.
    stage.pass(lookMs);
    follower.stop();
    stage.until("the stop", () => !follower.isOn);
    stage.expect(listFiles(follower, "snapshot").length === 1, "the follower has written a snapshot");
    ensemble.damage(follower, () => follower.cutPower("everything"));
    stage.heal(follower);
    for (const server of [follower, other]) server.start();
    stage.pass(20_000).expect(ensemble.leader() === undefined, "a server without /b leads");
    stage.settle().expect(stage.client(other).read("/b") !== null, "/b is lost");
  },
};

const duringElections: Scenario = {
  name: "logs-deleted-during-elections",
  summary:
    "Members without a quorum lose their logs. They close them at once, and write a snapshot when they serve",
  run(trace) {
    const stage = new Stage({ ...usualTimes, trace }).start();
    const { servers } = stage.ensemble;
    stage.client(stage.leader).create("/a");
    for (const server of servers) stage.cut(server);
    stage.until("all roles to end", () => servers.every(({ state }) => state === "LOOKING"));
    deleteLogs(stage, ...servers);
    stage.pass(lookMs).expect(servers.every(({ disk }) => disk.openFiles === 0), "a deleted log is open");
    cutAllPower(stage.settle().pass(2000));
  },
};

const onAFrozenDisk: Scenario = {
  name: "logs-deleted-on-a-frozen-disk",
  summary: "All members lose their logs, and their volumes are frozen. Reads go on",
  run(trace) {
    const stage = new Stage({ ...usualTimes, trace }).start();
    const { ensemble } = stage;
    const client = stage.client(stage.leader);
    client.create("/a");
    deleteLogs(stage.pass(100), ...ensemble.servers);
    const untilMs = ensemble.nowMs + lookMs + 2000;
    for (const server of ensemble.servers) server.diskTimes.hung = { calls: "changes", untilMs };
    while (ensemble.nowMs < untilMs) {
      const read = client.send({ kind: "getData", path: "/a", watch: false });
      stage.pass(100).expect(read.outcome === "replied", "a read waits for the disk");
    }
    cutAllPower(stage.pass(2000));
  },
};

export const deletedLogs: readonly Scenario[] = [onAllMembers, beforeAStop, duringElections, onAFrozenDisk];
