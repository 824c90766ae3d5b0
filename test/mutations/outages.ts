import type { Mutation } from "./mutation.ts";

const outageTest = "test/unit/cli/bench/outage_test.ts";

/** What the bench measures of a fault. */
export const outages: readonly Mutation[] = [
  {
    bug: "idle time between two failures counts as stopped writes",
    file: "cli/bench/load/silences.ts",
    from: "    this.#failingSinceMs = Infinity;\n",
    to: "",
    noticedBy: ["test/unit/cli/bench/silences_test.ts#not across a success"],
  },
  {
    bug: "reads count as signs that writes have not stopped",
    file: "cli/bench/outage.ts",
    from: "writeSilences ?? silences",
    to: "silences",
    noticedBy: [`${outageTest}#reads that go on`],
  },
  {
    bug: "a wait for one frozen server counts as a stop of all",
    file: "cli/bench/outage.ts",
    from: "2 * sharedMs >= waitedMs ? waitedMs : sharedMs",
    to: "waitedMs",
    noticedBy: [`${outageTest}#these servers hang`],
  },
  {
    bug: "a comparison trusts a pause that rare writes may have missed",
    file: "cli/bench/comparison.ts",
    from: " * pauseDoubt(b)",
    to: "",
    noticedBy: [`${outageTest}#a comparison`],
  },
];
