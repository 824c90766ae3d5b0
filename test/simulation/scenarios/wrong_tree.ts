import { flipDigest, flipStat, flipValue } from "../../kit/storage/bad_memory.ts";
import type { SimServer } from "../machine/sim_server.ts";
import type { Scenario } from "./scenario.ts";
import { event, Stage, type StageOptions } from "./stage.ts";

/** With these, a learner that lags by two txns gets a snapshot. */
const sendsSnapshots = { committedTxnsKept: 1, snapshotSizeFactor: -1 };

function startWithZnode(options: StageOptions): Stage {
  const stage = new Stage(options).start();
  stage.client(stage.leader).create("/a", "right");
  return stage.pass(100);
}

function write(stage: Stage, ...paths: string[]): void {
  const client = stage.client(stage.leader);
  for (const path of paths) client.create(path);
  // The digests are compared once a second.
  stage.pass(1100);
}

function restartAll(stage: Stage): void {
  for (const server of stage.ensemble.servers) server.kill();
  stage.start();
}

function expectAllRight(stage: Stage): void {
  for (const server of stage.ensemble.servers) {
    const value = stage.client(server, { readOnlyAllowed: true }).read("/a");
    stage.expect(value === "right", `server ${server.id} has "${value}"`);
  }
}

function expectAlarm(stage: Stage, servers: readonly SimServer[]): void {
  for (const { id, tree, isServing } of servers) {
    stage.expect(isServing && tree!.digestMismatches > 0, `server ${id} does not serve, or has no alarm`);
  }
}

/** A leader takes the digests of its txns from the tree that it had when it was elected. */
function electWrongDigest(stage: Stage): void {
  const [wrong] = stage.others;
  stage.ensemble.changeMemory(wrong, flipDigest);
  stage.ensemble.sendWord(wrong, "rqld");
  stage.until("the wrong server to lead", () => stage.ensemble.leader() === wrong).start();
}

export const badMemoryInEachRole: Scenario = {
  name: "bad-memory-in-each-role",
  summary:
    "A server with a flipped value stops before the znode gets a child, and starts with the right value",
  run(trace) {
    const roles: [StageOptions, (stage: Stage) => SimServer][] = [
      [{}, ({ leader }) => leader],
      [{}, ({ others }) => others[0]],
      [{ voters: 1 }, ({ leader }) => leader],
      [{ observers: 1 }, (stage) => stage.server(4)],
      [{ observers: 1, hasMirror: true }, (stage) => stage.server(4)],
    ];
    for (const [options, choose] of roles) {
      const stage = startWithZnode({ trace, ...options });
      const server = choose(stage);
      stage.ensemble.changeMemory(server, (tree) => flipValue(tree, "/a"));
      stage.client(stage.leader).send({
        kind: "create",
        path: "/a/child",
        data: "",
        ephemeral: false,
        sequential: false,
      });
      stage.until("the server to stop", () => !server.isOn).settle();
      expectAllRight(stage);
      stage.expect(
        stage.ensemble.servers.every(({ tree }) => tree!.digestMismatches === 0),
        "a txn has a digest of the wrong value",
      );
    }
  },
};

export const badMemoryIsNotSent: Scenario = {
  name: "bad-memory-is-not-sent",
  summary: "A leader with a flipped value stops before it sends that in a snapshot",
  run(trace) {
    const stage = startWithZnode({ trace, ...sendsSnapshots });
    const { leader, others: [follower] } = stage;
    follower.kill();
    write(stage, "/b", "/c");
    stage.ensemble.changeMemory(leader, (tree) => flipValue(tree, "/a"));
    follower.start();
    expectAllRight(stage.until("the leader to stop", () => !leader.isOn).settle());
  },
};

export const wrongLeader: Scenario = {
  name: "wrong-leader",
  summary: "Under a leader with a wrong stat that it cannot notice, followers and mirrors keep the right one",
  run(trace) {
    const stage = startWithZnode({ trace, observers: 1, hasMirror: true });
    stage.ensemble.changeMemory(stage.leader, (tree) => flipStat(tree, "/a", "ctime"));
    stage.client(stage.leader).ask({ kind: "setData", path: "/a", data: "right", version: -1 });
    expectAlarm(stage.pass(3000).settle(), stage.others);
    // The alarm makes no server ineligible.
    const [follower] = stage.others;
    stage.ensemble.sendWord(follower, "rqld");
    stage.until("the follower to lead", () => stage.ensemble.leader() === follower).settle();
  },
};

export const wrongDigestsInAllLogs: Scenario = {
  name: "wrong-digests-in-all-logs",
  summary: "A leader writes wrong digests from the first txn of its epoch on; all servers restart, and serve",
  run(trace) {
    for (const snapCount of [2, 10_000]) {
      // The first log of a new ensemble does not name the txn before it.
      for (const stage of [startWithZnode({ trace, snapCount }), new Stage({ trace, snapCount }).start()]) {
        electWrongDigest(stage);
        write(stage, "/b", "/c");
        restartAll(stage);
        expectAlarm(stage, stage.ensemble.servers);
        stage.settle();
      }
    }
  },
};

export const wrongCopyIsReported: Scenario = {
  name: "wrong-copy-is-reported",
  summary: "A follower reports a mismatch even if no digest has matched since the leader's snapshot",
  run(trace) {
    const stage = startWithZnode({ trace, ...sendsSnapshots });
    electWrongDigest(stage);
    const [follower] = stage.others;
    follower.kill();
    write(stage, "/b", "/c");
    stage.start(follower).expect(hasRedundantFiles(follower), "the follower got no snapshot");
    write(stage, "/d");
    expectAlarm(stage, [follower]);
  },
};

export const differingFilesStay: Scenario = {
  name: "differing-files-stay",
  summary: "A follower with a mismatch lags, and gets a snapshot; its old files do not count as redundant",
  run(trace) {
    const stage = startWithZnode({ trace, ...sendsSnapshots });
    electWrongDigest(stage);
    write(stage, "/b");
    const [follower] = stage.others;
    follower.kill();
    write(stage, "/c", "/d");
    let gotSnapshot = false;
    stage.at(event(follower, "receive", "SNAP"), () => gotSnapshot = true).start(follower);
    stage.expect(gotSnapshot && !hasRedundantFiles(follower), "the old files may be deleted early");
  },
};

function hasRedundantFiles({ disk }: SimServer): boolean {
  return disk.list("/data").some((name) => name.endsWith("-redundant"));
}
