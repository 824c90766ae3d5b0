import { expect, test } from "bun:test";
import { runScenario } from "./seed_run.ts";
import { scenarios } from "./scenarios/all_scenarios.ts";
import { isQuickRun } from "../kit/quick_run.ts";

/** These three play dozens of runs each, and take almost as long as all others together. */
const long = ["power-fails-during-changes", "zookeeper-5094", "all-disks-damaged"];

for (const scenario of scenarios) {
  test.skipIf(isQuickRun && long.includes(scenario.name))(
    `${scenario.name}: ${scenario.summary}`,
    async () => {
      expect(await runScenario(scenario)).toBeNull();
    },
    60_000,
  );
}
