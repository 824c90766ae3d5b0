#!/usr/bin/env bun
/** `npm test`: runs every check and suite that needs neither Java nor root. It ends with `N passed, N failed`. */
import { parseArgs } from "node:util";
import { buildHere } from "./build.ts";
import { checks } from "./check.ts";
import { bunTestSuite, commandSuite, resultsOf, scriptSuite, type Suite, summarize } from "./suites.ts";

/** These run first, one after another. */
const preparation: Record<string, () => Suite[]> = {
  check: checks,
  build: () => [buildSuite()],
};

/** Two of these suites run at once. The end-to-end tests start first, since they take longest and mostly wait. */
const suites: Record<string, () => Suite[]> = {
  e2e: () => [
    bunTestSuite("e2e", "test/e2e", { processPerFile: true, testTimeoutMs: 120_000, rerunFailed: true }),
  ],
  unit: () => [
    // Long limits: on a slow machine only hanging tests fail.
    bunTestSuite("unit", "test/unit", { testTimeoutMs: 60_000 }),
    bunTestSuite("differential", "test/differential", { testTimeoutMs: 60_000 }),
  ],
  conformance: () => [
    scriptSuite("conformance", "scripts/conformance.ts", []),
    ...(process.platform === "linux"
      ? [scriptSuite("two processes", "scripts/conformance.ts", ["--workers", "2"])]
      : []),
  ],
  // A fixed seed, so that failures repeat. "bun scripts/fuzz.ts" uses new ones.
  fuzz: () => [
    commandSuite("fuzz", process.execPath, ["scripts/fuzz.ts", "--seed", "1", "--seconds", "10"]),
    commandSuite("fuzz between servers", process.execPath, [
      "scripts/fuzz.ts",
      "--port",
      "quorum,election",
      "--seed",
      "1",
      "--seconds",
      "15",
    ]),
  ],
  sim: () => [
    bunTestSuite("simulator", "test/simulation", { testTimeoutMs: 60_000 }),
    // Fixed seeds, so that no other commit turns red to green. "npm run sim" tries new ones.
    scriptSuite("simulation", "scripts/sim.ts", ["--seed", "1", "--seeds", "400"]),
    scriptSuite("bad days", "scripts/bad_days.ts", [
      "--steps",
      "3",
      "--no-small",
      "--every",
      "127",
      "--seeds",
      "60",
    ]),
  ],
};

/** Conformance, fuzz and e2e run the executable, so a failed build fails them too. */
function buildSuite(): Suite {
  return {
    name: "build",
    run() {
      buildHere();
      return Promise.resolve({ passed: 1, failed: 0, skipped: 0 });
    },
  };
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { help: { type: "boolean", short: "h", default: false } },
});
const names = [...Object.keys(preparation), ...Object.keys(suites)];
const unknown = positionals.filter((name) => !names.includes(name));
if (values.help || unknown.length > 0) {
  (values.help ? console.log : console.error)(`Usage: npm test [-- GROUP…]

Runs the groups in this order, all of them by default: ${names.join(", ")}.
Conformance, fuzz and e2e use the executable that build leaves in dist/.
Example: npm test -- check unit`);
  process.exit(values.help ? 0 : 2);
}
const chosen = (groups: Record<string, () => Suite[]>) =>
  Object.keys(groups).filter((name) => positionals.length === 0 || positionals.includes(name))
    .flatMap((name) => groups[name]());
process.exit(summarize([...await resultsOf(chosen(preparation)), ...await resultsOf(chosen(suites), 2)]));
