import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

/** The server has to guess its epoch. It must write no guess, and must not help an older server to lead. */
export const readErrorAtTheStart: Scenario = {
  name: "read-error-at-the-start",
  summary:
    "A server that cannot read its files at its start changes none, and is whole again at the next start",
  run(trace) {
    const stage = new Stage({ trace }).start();
    const [one, two, three] = stage.ensemble.servers;
    one.kill();
    stage.client(three).create("/a", "1");
    for (const server of [two, three]) server.kill();
    const epochOnDisk = () => two.disk.bytesOf("/data/version-2/currentEpoch").join();
    const before = epochOnDisk();

    stage.ensemble.mayRefuse.add(two.id);
    two.diskFault = ({ operation, path }) =>
      operation === "read" && path.includes("version-2/") ? "EIO" : null;
    for (const server of [one, two]) server.start();
    stage.pass(3000);
    stage.expect(stage.ensemble.leader() === undefined, "a server leads without the last write");
    stage.expect(epochOnDisk() === before, "the server has written the epoch that it guessed");

    two.kill();
    two.diskFault = null;
    stage.start(one, two);
    stage.expect(stage.client(one).read("/a") === "1", "the write is lost");
    stage.settle();
  },
};
