import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

/**
 * Two of three servers lose their disks, and an operator lets them start a new history while the third is
 * off. It returns with the old data and a later epoch than theirs. Were it to lead, the two would cut their
 * logs at zxids that mean other txns to it, and no two trees would be equal again.
 */
export const quorumLostItsData: Scenario = {
  name: "quorum-lost-its-data",
  summary: "A server with data from before the others lost theirs stays out, and the others go on serving",
  run(trace) {
    const stage = new Stage({ trace, hasOneHistory: false }).start();
    const { ensemble } = stage;
    const [one, two, three] = ensemble.servers;
    // One more election, so that the old epoch is later than the first of the new history.
    stage.client(one).create("/old", "1");
    stage.leader.kill();
    stage.until("another leader", () => ensemble.leader() !== undefined);
    stage.start();
    stage.client(one).create("/older", "2");
    for (const server of ensemble.servers) server.kill();
    for (const server of [one, two]) {
      ensemble.wipe(server);
      // Without this they would wait for the third.
      server.disk.put("/data/initialize", new Uint8Array(0));
    }
    stage.start(one, two);
    const { leader } = stage;
    const client = stage.client(one);
    for (let i = 0; i < 20; i++) client.create(`/new${i}`, "3");

    const reasons = new Set<unknown>();
    let lines = 0;
    ensemble.listeners.push({
      onLog: (server, level, _message, fields) => {
        if (server === three) reasons.add(fields.reason);
        if (level !== "debug") lines++;
      },
    });
    three.start();
    stage.pass(5000);
    const linesAtFirst = lines;
    stage.pass(5000);
    stage.expect(lines === linesAtFirst, "the servers log again and again that one of them stays out");
    stage.expect(stage.leader === leader, "the leader changed");
    stage.expect(client.session.isEstablished, "a client lost its connection");
    stage.expect(!three.isServing, "the server with the old data serves");
    client.create("/after", "4");
    stage.expect(stage.client(two).read("/new0") === "3", "what was written is lost");
    const says = [...reasons].some((reason) => String(reason).includes("the history differs"));
    stage.expect(
      says,
      `the server with the old data does not say why it stays out, but: ${[...reasons].join("; ")}`,
    );

    // Started together, the two still do not take the old data, although its epoch is later than theirs.
    for (const server of ensemble.servers) server.kill();
    three.start();
    stage.pass(1000);
    stage.start(one, two);
    stage.pass(3000);
    stage.expect(!three.isServing, "the server with the old data serves");
    stage.expect(stage.client(two).read("/after") === "4", "what was written is lost");
    // An operator moves the old data away.
    three.kill();
    ensemble.wipe(three);
    stage.start(three);
    stage.expect(stage.client(three).read("/after") === "4", "the emptied server was not given the data");
  },
};
