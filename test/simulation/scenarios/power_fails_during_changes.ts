import { ConfigError } from "../../../src/config/config_error.ts";
import { noFaults } from "../parameters.ts";
import { serverLine } from "../sim_config.ts";
import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

/** A reconfiguration of voters 1 to 3 and observer 4, where server 5 can join. */
interface Change {
  readonly name: string;
  readonly joining: readonly string[];
  readonly leaving: readonly number[];
  /** Server 5 stays off after the power cut, so the vote of the former observer is needed. */
  readonly isFiveLost?: boolean;
}

const observerVotes = serverLine(4, "participant");
const fiveJoins = serverLine(5, "participant");

const changes: readonly Change[] = [
  { name: "two voters are replaced", joining: [observerVotes, fiveJoins], leaving: [2, 3] },
  {
    name: "two voters are replaced, one of them by a server that is lost",
    joining: [observerVotes, fiveJoins],
    leaving: [2, 3],
    isFiveLost: true,
  },
  { name: "an observer becomes a voter", joining: [observerVotes], leaving: [] },
  { name: "a new server becomes a voter", joining: [fiveJoins], leaving: [] },
  { name: "a voter becomes an observer", joining: [serverLine(1, "observer")], leaving: [] },
  { name: "a voter leaves", joining: [], leaving: [2] },
  {
    name: "a new server replaces a voter, which becomes an observer",
    joining: [serverLine(3, "observer"), fiveJoins],
    leaving: [],
  },
];

/** Bound of the events that are tried for each change. */
const pointsMax = 200;

/**
 * After a change was proposed, its old and its new voters are needed to elect a leader until it is committed.
 */
export const powerFailsDuringChanges: Scenario = {
  name: "power-fails-during-changes",
  summary:
    "Power fails everywhere at each durable step of each kind of reconfiguration, and the ensemble serves again",
  run(trace) {
    for (const change of changes) {
      let point = 1;
      while (failsAt(change, point, trace)) {
        if (++point > pointsMax) throw new Error(`${change.name} never ends`);
      }
    }
  },
};

/** @returns False if the change was over before this many events. */
function failsAt(change: Change, point: number, trace: ((line: string) => void) | undefined): boolean {
  const stage = new Stage({ trace, voters: 3, observers: 2, faults: { ...noFaults, reconfig: 1 } }).start();
  const { ensemble } = stage;
  const [one, two, three, four, five] = ensemble.servers;
  const client = stage.client(stage.leader);
  const removal = client.ask({ kind: "reconfig", path: "", joining: null, leaving: "5" });
  stage.expect(removal.error === 0, `the removal answers ${removal.error}`);
  five.kill();
  ensemble.writeIn(five, fiveJoins);
  stage.start(five);
  client.create("/a", "1");

  let left = point;
  let isOver = false;
  ensemble.listeners.push({
    onTrace: (_server, { kind }) => {
      if (isOver || (kind !== "durable" && kind !== "config") || --left > 0) return;
      isOver = true;
      ensemble.scheduler.after(0, () => {
        for (const server of ensemble.servers) server.cutPower("everything");
      });
    },
  });
  const request = client.send({
    kind: "reconfig",
    path: "",
    joining: change.joining.join() || null,
    leaving: change.leaving.join() || null,
  });
  const hasFailed = ensemble.run(3000, () => isOver && ensemble.servers.every((server) => !server.isOn));
  if (!hasFailed) {
    stage.expect(
      request.outcome === "replied" && request.error === 0,
      `${change.name}: answered ${request.error}`,
    );
    return false;
  }
  const returning = change.isFiveLost ? [one, two, three, four] : ensemble.servers;
  for (const server of returning) server.start();
  stage.pass(100);
  for (const server of returning) {
    // A server that is not on its own list starts only after an operator has written it there.
    if (!(server.refusal instanceof ConfigError)) continue;
    ensemble.writeIn(server, serverLine(server.id, "participant"));
    server.start();
  }
  stage.until(`a leader after ${change.name}, power cut ${point}`, () => ensemble.leader() !== undefined);
  stage.expect(stage.client(stage.leader).read("/a") === "1", "an acknowledged write is lost");
  return true;
}
