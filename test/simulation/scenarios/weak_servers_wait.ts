import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import type { SimServer } from "../machine/sim_server.ts";
import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

/** How long the weak servers are alone, ms: much longer than an election. */
const aloneMs = 8000;

/** @returns An ensemble that is off. Servers 1 and 3 have `/a` and `/b`, server 2 has only `/a`. */
function stoppedEnsemble(trace?: (line: string) => void): Stage {
  const stage = new Stage({ trace }).start();
  const [one, two, three] = stage.ensemble.servers;
  stage.client(one).create("/a", "1");
  stage.pass(1000);
  two.kill();
  stage.until(
    "a leader without server 2",
    () => stage.ensemble.leader() !== undefined && one.isServing && three.isServing,
  );
  stage.client(one).create("/b", "2");
  for (const server of [one, three]) server.kill();
  return stage;
}

function expectNoLeader(stage: Stage, ...weak: SimServer[]): void {
  for (const server of weak) server.start();
  stage.pass(aloneMs);
  stage.expect(stage.ensemble.leader() === undefined, "weak servers elected a leader");
}

/** After a power cut the whole server may come seconds after the others. */
export const weakServersWait: Scenario = {
  name: "weak-servers-wait",
  summary:
    "Servers that are empty or behind elect nobody before the one with all data is there, and then lose nothing",
  run(trace) {
    // Server 1 is empty, server 2 is behind.
    const behind = stoppedEnsemble(trace);
    const [one, two, three] = behind.ensemble.servers;
    behind.ensemble.wipe(one);
    expectNoLeader(behind, one, two);
    behind.start(three);
    behind.start();
    behind.expect(behind.client(one).read("/b") === "2", "an acknowledged write is lost");
    behind.settle();

    // Servers 1 and 2 are empty. By default they would begin a new ensemble after 5 s.
    const empty = stoppedEnsemble(trace);
    empty.ensemble.tune = (_id, config) => ({
      ...config,
      storage: { ...config.storage, createDatabase: false },
    });
    const [first, second, last] = empty.ensemble.servers;
    empty.ensemble.wipe(first);
    empty.ensemble.wipe(second);
    expectNoLeader(empty, first, second);
    // Nor after another start: what they have written since does not look like data.
    first.kill();
    expectNoLeader(empty, first);
    empty.start(last);
    empty.start();
    empty.expect(empty.client(first).read("/b") === "2", "an acknowledged write is lost");
    empty.settle();
  },
};

/** A log in the middle is missing on two of three servers. */
export const twoDamagedOfThree: Scenario = {
  name: "two-damaged-of-three",
  summary: "Two servers with damaged data serve as soon as the whole one is there, and have its data",
  run(trace) {
    const stage = new Stage({ trace, snapCount: 10 }).start();
    const { ensemble } = stage;
    const [one, two, three] = ensemble.servers;
    const client = stage.client(one);
    for (let i = 0; i < 30; i++) client.create(`/a${i}`, "1");
    stage.pass(1000);
    for (const server of ensemble.servers) server.kill();
    for (const server of [one, two]) ensemble.damage(server, () => damage(server.disk));
    expectNoLeader(stage, one, two);
    stage.start(three);
    stage.start();
    stage.expect(stage.client(one).read("/a0") === "1", "an acknowledged write is lost");
    stage.settle();
  },
};

/** Overwrites the first half of the oldest log, and each snapshot. */
function damage(disk: MemoryDisk): void {
  for (const [path, bytes] of disk.files()) {
    if (!/\/(log|snapshot)\./.test(path)) continue;
    disk.put(path, bytes.fill(0x5a, 100, bytes.length / 2));
  }
}
