/**
 * An observer with `syncEnabled=false` applies txns without logging them. Whenever it logs again, its files
 * must first get those txns.
 */
import { noZnode } from "../../../src/tree/znode_record.ts";
import { imageOf, readImage } from "../operator/machines.ts";
import { noFaults } from "../parameters.ts";
import { ports, serverLine } from "../sim_config.ts";
import type { Scenario } from "./scenario.ts";
import { cutPowerInEachCall, event, Stage, type StageOptions } from "./stage.ts";

/** Three voters, and server 4, which has not logged the znode /a. It wins an election among equals. */
class ObservedStage extends Stage {
  readonly observer = this.server(4);
  readonly voters = this.ensemble.servers.slice(0, 3);
  readonly admin;

  constructor(options: StageOptions) {
    super({
      observers: 1,
      faults: { ...noFaults, reconfig: 1 },
      ownKeys: Array(4).fill({ syncEnabled: "false", standaloneEnabled: "false" }),
      ...options,
    });
    this.admin = this.start().client(this.leader, { ticks: 20 });
    this.admin.create("/a", "1");
    this.pass(10);
  }

  /** Does not wait for the reply. */
  promote(): this {
    this.admin.send({ kind: "reconfig", path: "", joining: serverLine(4, "participant"), leaving: null });
    return this;
  }

  /** @throws {ScenarioFailure} Unless a start of server 4 would find whole files with these znodes. */
  expectWholeFiles(...paths: string[]): this {
    const { data, tree } = readImage(imageOf(this.observer));
    this.expect(data.state === "whole", `the files of server 4 are ${data.state}`);
    for (const path of paths) {
      this.expect(tree.store.findPath(path) !== noZnode, `the files of server 4 lack ${path}`);
    }
    return this;
  }

  /** Writes at server 4, and restarts it. */
  expectDurableWrite(): this {
    this.client(this.observer).create("/b");
    this.pass(100).observer.kill();
    return this.expectWholeFiles("/a", "/b").settle();
  }
}

const promotedObserver: Scenario = {
  name: "promoted-observer",
  summary: "An observer without a log becomes the only voter, and restarts with all acknowledged writes",
  run(trace) {
    const stage = new ObservedStage({ trace });
    const { observer, voters } = stage;
    stage.promote().pass(200);
    stage.admin.send({ kind: "reconfig", path: "", joining: null, leaving: "1,2,3" });
    stage.until("server 4 to lead", () => stage.ensemble.leader() === observer);
    for (const voter of voters) voter.kill();
    stage.client(observer).create("/b");
    observer.kill();
    stage.expectWholeFiles("/a", "/b").start(observer);
    stage.expect(stage.client(observer).read("/a") === "1", "a write is lost");
  },
};

const observerWithoutLogHelps: Scenario = {
  name: "observer-without-log-helps",
  summary: "An observer without a log takes part in a long election, and logs as a follower for a moment",
  run(trace) {
    const stage = new ObservedStage({ trace });
    const { observer, voters } = stage;
    stage.cut(observer).admin.create("/missed");
    for (const voter of voters) voter.kill();
    stage.pass(3000).heal(observer).settle().expectWholeFiles("/a", "/missed");
  },
};

const observerWithoutLogStaysOut: Scenario = {
  name: "observer-without-log-stays-out",
  summary: "Without reconfig, an observer without a log stays out of a long election, and keeps its data",
  run(trace) {
    const stage = new ObservedStage({ trace, faults: noFaults });
    const { observer, voters } = stage;
    let hasSnapshot = false;
    stage.ifEver(event(observer, "receive", "SNAP"), () => hasSnapshot = true);
    for (const voter of voters) voter.kill();
    stage.pass(10_000).settle().expect(!hasSnapshot, "server 4 has fetched all data again");
  },
};

const leaderDiesAtAProposedPromotion: Scenario = {
  name: "leader-dies-at-a-proposed-promotion",
  summary: "The leader dies while a promotion is only proposed. The observer never saw it, and must vote",
  run(trace) {
    const stage = new ObservedStage({ trace });
    const { observer, leader, voters } = stage;
    const followers = voters.filter((voter) => voter !== leader);
    for (const { host } of followers) stage.ensemble.network.cut(host, leader.host);
    stage.promote().pass(50);
    leader.kill();
    stage.until("the election", () => [observer, ...followers].every(({ isServing }) => !isServing));
    stage.until("a leader", () => [observer, ...followers].every(({ isServing }) => isServing));
    stage.expect(observer.state === "FOLLOWING", `server 4 is ${observer.state}`).expectDurableWrite();
  },
};

const leaderDiesAtAPromotion: Scenario = {
  name: "leader-dies-at-a-promotion",
  summary: "The leader dies during a promotion. The former observer wins only if it has the snapshot",
  run(trace) {
    for (const packet of ["INFORMANDACTIVATE", "LEADERINFO", "SNAP"]) {
      const stage = new ObservedStage({ trace });
      const { observer, leader } = stage;
      stage.at(event(observer, "receive", packet), () => leader.cutPower("everything")).promote();
      stage.until("the leader's death", () => !leader.isOn);
      stage.until("a leader", () => stage.ensemble.leader() !== undefined && observer.isServing);
      // The whole snapshot arrives together with SNAP.
      const hasSnapshot = packet === "SNAP";
      stage.expect(
        (stage.leader === observer) === hasSnapshot,
        `server ${stage.leader.id} leads after ${packet}`,
      );
      stage.expectDurableWrite();
    }
  },
};

const promotedObserverMustLead: Scenario = {
  name: "promoted-observer-must-lead",
  summary:
    "No other voter can lead. A promoted observer writes its own snapshot first, also if disk or power fail",
  run(trace) {
    const promoteAlone = () => {
      const stage = new ObservedStage({ trace, hasHandshakes: true });
      const { observer, voters, ensemble } = stage;
      stage.at(event(observer, "receive", "INFORMANDACTIVATE"), () => {
        for (const { host } of voters) ensemble.network.blockPort(host, ports.quorum, "drops");
      });
      let hasSnapshot = false;
      ensemble.listeners.push({
        onLog: (_server, _level, message) => hasSnapshot ||= message.includes("writes a snapshot first"),
      });
      return stage.promote().until("server 4 to win", () => hasSnapshot, 60_000);
    };
    const stage = promoteAlone();
    stage.until("server 4 to lead", () => stage.ensemble.leader() === stage.observer).expectDurableWrite();

    const full = promoteAlone();
    full.observer.disk.capacityBytes = 0;
    full.pass(5000).expect(full.observer.isOn && !full.observer.isServing, "server 4 ended, or serves");
    full.observer.disk.capacityBytes = Infinity;
    full.until("server 4 to lead", () => full.ensemble.leader() === full.observer, 120_000)
      .expectDurableWrite();

    cutPowerInEachCall((calls) => {
      const stage = promoteAlone();
      const { observer } = stage;
      observer.callsUntilPowerCut = calls;
      stage.until("the snapshot", () => !observer.isOn || observer.state === "LEADING");
      const wasCut = !observer.isOn;
      observer.callsUntilPowerCut = -1;
      stage.expectWholeFiles().settle();
      return wasCut;
    });
  },
};

export const promotedObservers: readonly Scenario[] = [
  promotedObserver,
  observerWithoutLogHelps,
  observerWithoutLogStaysOut,
  leaderDiesAtAProposedPromotion,
  leaderDiesAtAPromotion,
  promotedObserverMustLead,
];
