import { describeElection, makeElectionMetrics, readElection } from "../../../src/admin/election_text.ts";
import { viewOf } from "../../kit/serving/status.ts";
import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

export const explainedElections: Scenario = {
  name: "explained-elections",
  summary: "The winner's log and mntr say who voted for it, and whether epoch, zxid or id decided",
  run(trace) {
    const stage = new Stage({ trace });
    const [first, second, third] = stage.ensemble.servers;
    const lines: string[] = [];
    stage.ensemble.listeners.push({
      onLog: (_server, _level, message) => message.includes(" won ") && lines.push(message),
    });
    const expectLine = (winner: number, rest: string) => {
      const figures = makeElectionMetrics(viewOf(stage.pass(500).leader.running!).ensemble!.election!);
      const read = readElection(new Map(figures.map(([name, value]) => [name, String(value)])))!;
      const expected = `Server ${winner} won the election with the votes of ${rest}`;
      for (const line of [lines.splice(0).join(), describeElection(read)]) {
        stage.expect(line === expected, line);
      }
    };
    stage.start();
    expectLine(3, "1, 2 and 3: epochs and zxids were equal, and it had the highest id");
    second.kill();
    stage.client(first).create("/a");
    third.kill();
    stage.start(second);
    expectLine(1, "1 and 2: the epochs were equal, and it had the highest zxid");
    first.kill();
    stage.start(third);
    expectLine(2, "2 and 3: it had the latest epoch");
    stage.settle();
  },
};
