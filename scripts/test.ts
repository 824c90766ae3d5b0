#!/usr/bin/env bun
/**
 * `npm test`: a quick run that touches every part. With `--all` it runs every check and suite that needs
 * neither Java nor root. It ends with `N passed, N failed`.
 */
import { join } from "node:path";
import { parseArgs } from "node:util";
import { checks } from "./check.ts";
import { root } from "../packaging/repository.ts";
import { installSuite, interopSuites } from "../test/interop/main.ts";
import {
  buildSuite,
  bunTestSuite,
  commandSuite,
  fileSuites,
  markCpuBound,
  resultsOf,
  scriptSuite,
  type Suite,
  summarize,
} from "../test/kit/suites.ts";
import { quickVariable } from "../test/kit/quick_run.ts";

type Groups = Record<string, (isQuick: boolean) => Suite[]>;

/** The files of test/e2e/ in a quick run. */
const quickE2e = [
  "audit",
  "backup",
  "binary",
  "data_directory",
  "doctor",
  "ensemble",
  "http",
  "kill9",
  "offline_tools",
  "server_tls",
  "shell",
  "smoke",
  "testing",
  "top",
  "workers",
  "zk_scripts",
].map((name) => join("e2e", `${name}_test.ts`));
/** The files of test/simulation/ in a quick run. */
const quickSimulator = ["checkers_test", "scenarios_test", "simulation_test", "mutex_test"];

/** This runs first, since other suites use the executable. */
const preparation: Groups = { build: () => [buildSuite()] };

const e2eOptions = { testTimeoutMs: 120_000, rerunFailed: true };

/**
 * The checks come first, so that a slip in types or format shows early. Seeds come last: they can use all
 * cores when nothing else is left.
 */
const suites: Groups = {
  check: () => markCpuBound(...checks()),
  unit: (isQuick) =>
    markCpuBound(
      // Long limits: on a slow machine only hanging tests fail.
      bunTestSuite("unit", "test/unit", { testTimeoutMs: 180_000, env: environmentOf(isQuick) }),
      bunTestSuite("differential", "test/differential", { testTimeoutMs: 60_000 }),
      bunTestSuite("scripts", "scripts/tests", { testTimeoutMs: 60_000 }),
    ),
  e2e: (isQuick) =>
    isQuick
      ? [bunTestSuite("e2e", "test/e2e", { ...e2eOptions, only: quickE2e, processPerFile: true })]
      : fileSuites("test/e2e", e2eOptions),
  // The group e2e has it, too.
  smoke: () =>
    positionals.includes("smoke") ? [bunTestSuite("smoke", "test/e2e", { only: ["smoke_test"] })] : [],
  conformance: () => [
    scriptSuite("conformance", "test/conformance/main.ts", []),
    ...(process.platform === "linux"
      ? [scriptSuite("two processes", "test/conformance/main.ts", ["--workers", "2"])]
      : []),
  ],
  // A fixed seed, so that failures repeat. "npm run test:fuzz" uses new ones.
  fuzz: (isQuick) => [
    commandSuite("fuzz", process.execPath, [
      "test/fuzz/main.ts",
      "--seed",
      "1",
      "--seconds",
      isQuick ? "2" : "10",
    ]),
    commandSuite("fuzz between servers", process.execPath, [
      "test/fuzz/main.ts",
      "--port",
      "quorum,election",
      "--seed",
      "1",
      "--seconds",
      isQuick ? "3" : "15",
    ]),
  ],
  sim: (isQuick) =>
    markCpuBound(
      bunTestSuite("simulator", "test/simulation", {
        only: isQuick ? quickSimulator : [],
        env: environmentOf(isQuick),
        testTimeoutMs: 180_000,
      }),
      scriptSuite(
        "operator",
        "test/simulation/operator/main.ts",
        isQuick ? ["--seeds", "10"] : "--steps 3 --no-small --markers --every 127 --seeds 60".split(" "),
      ),
      // Fixed seeds, so that no other commit turns red to green. "npm run sim" tries new ones.
      scriptSuite("simulation", "test/simulation/main.ts", ["--seed", "1", "--seeds", isQuick ? "8" : "200"]),
      scriptSuite("standalone", "test/simulation/main.ts", [
        "--servers",
        "1",
        "--seed",
        "1",
        "--seeds",
        isQuick ? "2" : "20",
      ]),
      scriptSuite("liveness", "test/simulation/main.ts", [
        "--liveness",
        "--seed",
        "1",
        "--seeds",
        isQuick ? "2" : "50",
      ]),
    ),
};

function environmentOf(isQuick: boolean): Record<string, string> {
  return { [quickVariable]: isQuick ? "1" : "" };
}

/** @returns Both lists, evenly mixed. */
function interleave(...lists: Suite[][]): Suite[] {
  return lists.flatMap((list) => list.map((suite, at) => ({ suite, place: at / list.length })))
    .sort((one, other) => one.place - other.place).map(({ suite }) => suite);
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    all: { type: "boolean", default: false },
    interop: { type: "boolean", default: false },
    help: { type: "boolean", short: "h", default: false },
  },
});
const outputDir = ".cache/test-output";
const names = [...Object.keys(preparation), ...Object.keys(suites)];
const unknown = positionals.filter((name) => !names.includes(name));
if (values.help || unknown.length > 0) {
  (values.help ? console.log : console.error)(`Usage: npm test [-- [--all] [--interop] [GROUP…]]

Without arguments it makes a quick run of all groups, with fewer seeds and end-to-end tests.
It prints a line for each suite, and what failed. The whole output is in ${outputDir}/.

  GROUP…      run only these groups, each in full: ${names.join(", ")}
  --all       run every group in full, and print all output
  --interop   also run the suites of "npm run test:interop", at the same time. CI gives both flags

Conformance, fuzz and e2e use the executable that build leaves in dist/.
Example: npm test -- check unit`);
  process.exit(values.help ? 0 : 2);
}
const isQuick = !values.all && positionals.length === 0;
const choose = (groups: Groups) =>
  Object.keys(groups).filter((name) => positionals.length === 0 || positionals.includes(name))
    .flatMap((name) => groups[name](isQuick));
const run = (chosen: Suite[], atOnce: number) =>
  resultsOf(chosen, atOnce, values.all ? undefined : join(root, outputDir));
/** Suites with real servers wait much of the time, so it takes more suites than cores to keep two busy. */
const suitesAtOnce = values.all ? 4 : 3;
process.exit(summarize([
  ...await run([...choose(preparation), ...values.interop ? [installSuite()] : []], 1),
  // Mixed, so that few Java servers run at once.
  ...await run(interleave(choose(suites), values.interop ? interopSuites("zoon", false) : []), suitesAtOnce),
]));
