import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

export const lastAdviceApplies: Scenario = {
  name: "last-advice-applies",
  summary:
    "A server's reason for waiting changes, and changes back. Its last log line gives the present reason",
  run(trace) {
    const reasons: string[] = [];
    const stage = new Stage({
      voters: 5,
      trace(line) {
        trace?.(line);
        const [, reason] = /"server":1,.*not serving clients reason=(.*) has=/.exec(line) ?? [];
        if (reason !== undefined) reasons.push(reason);
      },
    }).start();
    for (const id of [3, 4, 5]) stage.server(id).kill();
    stage.pass(10_000).server(2).kill();
    stage.pass(10_000).server(2).start();
    const expected = ["3, 4, 5", "2, 3, 4, 5", "3, 4, 5"].map((ids) => `it waits for servers ${ids}`);
    stage.pass(60_000).expect(reasons.join("; ") === expected.join("; "), `it logs: ${reasons.join("; ")}`);
    stage.settle();
  },
};
