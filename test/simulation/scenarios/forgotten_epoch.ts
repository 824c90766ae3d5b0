import type { Scenario } from "./scenario.ts";
import { event, Stage } from "./stage.ts";

/**
 * The next leader chooses its epoch as soon as a quorum has connected. The only other server that has
 * accepted the forgotten one may come later.
 */
export const forgottenEpoch: Scenario = {
  name: "forgotten-epoch",
  summary: "A server that has lost acceptedEpoch does not help a second leader to the same epoch",
  run(trace) {
    const stage = new Stage({ trace }).start();
    const { ensemble } = stage;
    const [one, two, three] = ensemble.servers;
    stage.expect(stage.leader === three, "server 3 does not lead");
    stage.client(one).create("/a");
    stage.settle();

    stage.at(event(two, "ackEpoch"), () => two.kill());
    three.kill();
    stage.until("server 2 to die with the epoch that server 1 has accepted", () => !two.isOn);
    one.kill();
    ensemble.damage(one, () => one.disk.lose("/data/version-2/acceptedEpoch"));

    stage.at((server) => server === two && two.state === "FOLLOWING", () => two.kill());
    for (const server of [one, two, three]) server.start();
    stage.until("a leader", () => one.isServing && three.isServing);
    stage.expect(!two.isOn, "server 2 has not died after its vote");
    stage.expect(three.currentEpoch === 3, `server 3 leads in epoch ${three.currentEpoch}`);
    stage.settle();
  },
};

/** Server 5 has begun epoch 2 and stays away. Of the others that had accepted it, only server 3 remembers. */
export const epochOfAnEmptiedDisk: Scenario = {
  name: "epoch-of-an-emptied-disk",
  summary: "A server that has lost all its files does not help a second leader to the same epoch",
  run(trace) {
    const stage = new Stage({ trace, voters: 5 }).start();
    const { ensemble } = stage;
    const [one, two, three, four, five] = ensemble.servers;
    stage.client(one).create("/a");
    stage.settle();

    for (const server of ensemble.servers) server.kill();
    stage.at(
      (server, event) => server === five && event.kind === "currentEpoch" && event.epoch === 2,
      () => five.kill(),
    );
    // Server 3 must not begin epoch 2 as well: it would then be the only possible leader.
    stage.at(event(three, "receive", "NEWLEADER"), () => three.kill());
    for (const server of [one, three, five]) server.start();
    stage.until("servers 3 and 5 to die at the beginning of the epoch", () => !five.isOn && !three.isOn);
    one.kill();
    ensemble.damage(one, () => one.disk.wipe());

    stage.cut(three, four);
    for (const server of [one, two, three, four]) server.start();
    stage.until("a leader", () => one.isServing && four.isServing);
    stage.expect(four.currentEpoch === 3, `server 4 leads in epoch ${four.currentEpoch}`);
    stage.settle();
  },
};
