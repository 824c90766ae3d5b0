import { expect, test } from "bun:test";
import { runScenario } from "./seed_run.ts";
import { scenarios } from "./scenarios/all_scenarios.ts";
import { isQuickRun } from "../kit/runner/quick_run.ts";

/** The quick run plays these. They are short, and each is about another part of the server. */
const quick = [
  "zookeeper-4643",
  "acks-before-a-cut",
  "stalled-disk",
  "stopping-leader",
  "workers-keep-the-port",
];

for (const scenario of scenarios) {
  test.skipIf(isQuickRun && !quick.includes(scenario.name))(
    `${scenario.name}: ${scenario.summary}`,
    async () => {
      expect(await runScenario(scenario)).toBeNull();
    },
  );
}
