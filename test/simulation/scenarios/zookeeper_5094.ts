import type { Scenario } from "./scenario.ts";
import { cutPowerInEachCall, event, Stage } from "./stage.ts";

/**
 * ZOOKEEPER-5094: a server was told to cut off its log and got committed txns right behind. It kept them in
 * memory alone, and its next start found a log with a hole.
 */
export const zookeeper5094: Scenario = {
  name: "zookeeper-5094",
  summary:
    "A server loses power in each disk call while it cuts off its log and catches up; it can always start",
  run(trace) {
    cutPowerInEachCall((calls) => crashesAt(calls, trace));
  },
};

/** @returns True if the synchronization made this number of disk calls. */
function crashesAt(calls: number, trace: ((line: string) => void) | undefined): boolean {
  const stage = new Stage({ trace }).start();
  const old = stage.leader;
  logAlone(stage);
  const client = stage.client(stage.leader);
  for (let index = 0; index < 3; index++) client.create(`/b${index}`, "1");
  let isCut = false;
  stage.at(event(old, "receive", "TRUNC"), () => {
    isCut = true;
    old.callsUntilPowerCut = calls;
  });
  stage.heal(old);
  stage.until("the old leader to lose power or to serve", () => !old.isOn || old.isServing);
  stage.expect(isCut, "the old leader was not told to cut off its log");
  const hasCrashed = !old.isOn;
  old.callsUntilPowerCut = -1;
  stage.settle();
  // It logs the next write, and has to start from that log.
  stage.client(stage.leader).create("/c", "1");
  old.kill();
  stage.settle();
  const reader = stage.client(old);
  stage.expect(reader.read("/lost") === null, "the old leader still has what was never committed");
  stage.expect(reader.read("/b2") === "1", "the old leader lacks a write");
  return hasCrashed;
}

/**
 * The second way of ZOOKEEPER-2846: the log of such a server lacked the txns, and it passed the hole on when
 * it led.
 */
export const zookeeper2846AfterCut: Scenario = {
  name: "zookeeper-2846-after-cut",
  summary: "A server that cut off its log and caught up leads, and synchronizes another one from that log",
  run(trace) {
    const stage = new Stage({ trace, voters: 5, committedTxnsKept: 1, snapshotSizeFactor: 1000 }).start();
    const old = stage.leader;
    const stale = stage.server(1);
    stage.client(old).create("/a", "1");
    stale.kill();
    logAlone(stage);
    const between = stage.leader;
    const client = stage.client(between);
    for (let index = 0; index < 3; index++) client.create(`/b${index}`, "1");
    let isCut = false;
    stage.at(event(old, "receive", "TRUNC"), () => isCut = true);
    stage.heal(old);
    stage.until("the old leader to serve", () => old.isServing && stage.leader === between);
    stage.expect(isCut, "the old leader was not told to cut off its log");
    stage.client(between).create("/c", "1");
    // It is eligible again once its leader has probed its port.
    stage.pass(200);
    between.kill();
    stage.until("the old leader to lead again", () => old.isServing && old.state === "LEADING");
    let how = "";
    stage.ensemble.listeners.push({
      onTrace: (server, happening) => {
        if (server === old && happening.kind === "sync" && happening.peer === stale.id) how = happening.how;
      },
    });
    stage.start(stale);
    stage.expect(how === "DIFF", `the stale server was synchronized by ${how}, not from the log`);
    stage.expect(stage.client(stale).read("/b1") === "1", "the stale server lacks a write");
    stage.settle();
  },
};

/** The leader logs a write that nobody else gets, and the others elect another one. */
function logAlone(stage: Stage): void {
  const old = stage.leader;
  const client = stage.client(old);
  stage.cut(old);
  client.send({ kind: "create", path: "/lost", data: "", ephemeral: false, sequential: false });
  stage.until("the others to elect", () => {
    const leader = stage.ensemble.leader();
    return leader !== undefined && leader !== old && !old.isServing;
  });
}
