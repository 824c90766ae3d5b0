#!/usr/bin/env bun
/** `npm test`: chooses suites, and runs them. The last line is `N passed, N failed`. */
import { existsSync } from "node:fs";
import { availableParallelism } from "node:os";
import { relative, resolve } from "node:path";
import { parseArgs } from "node:util";
import { listChecks } from "./check.ts";
import { root } from "../packaging/repository.ts";
import { longVariable } from "../test/interop/long.ts";
import { describeInterop } from "../test/interop/main.ts";
import { builtVariable, quickVariable } from "../test/kit/runner/run_variables.ts";
import {
  buildSuite,
  makeScriptSuite,
  runSuites,
  serverFlags,
  type Suite,
} from "../test/kit/runner/suites.ts";
import { launchedPlatforms, listPlatformSuites, listSuitesOn } from "../test/platforms/suites.ts";

const groups = ["check", "unit", "sim", "e2e", "conformance", "fuzz"];

const help = `Usage: npm test [-- [--all] [--interop] [--long] [--platform NAME] [GROUP…] [PATH…]]

Without arguments it makes a quick run of all groups, with fewer cases, seeds and end-to-end tests.
It builds dist/zoon if the sources have changed. The output of each suite is kept in .cache/test-output/.

  GROUP…      run these groups in full: ${groups.join(", ")}
  PATH…       run these test files and folders, and print their output
  --all       run every group in full, and print all output
  --interop   also run the suites of "npm run test:interop", and some tests with musl. CI gives both flags
  --long      for a release: both flags, more repeats of each case, the mutations, new seeds, and arm64
  --platform NAME
              test the executable for ${launchedPlatforms.join(" or ")} instead: with PATH…, or else with
              the tests that --long has for it. It needs root on Debian for x64

Example: npm test -- check unit test/e2e/server/audit_test.ts`;

/**
 * The end-to-end tests of a quick run. "smoke" runs an ensemble, a script and a benchmark, and
 * "plan_properties" the code that plans and applies deletes.
 */
const quickE2e = [
  "server/audit",
  "server/start_and_stop",
  "admin/http",
  "storage/kill9",
  "cli/shell/plan_properties",
  "smoke",
  "cli/monitor/top",
].map((name) => `test/e2e/${name}_test.ts`);
const quickConformance = ["acl", "multi", "quota", "session", "set_watches", "watch"].map((name) =>
  `test/conformance/${name}_test.ts`
);
/** The simulator's tests in a quick run. They run with the unit tests, and so share their JIT's work. */
const quickSimulator = ["checkers", "scenarios_test.ts", "simulation_test.ts"]
  .map((name) => `test/simulation/${name}`);

const { values, positionals } = readArguments();
const isLong = values.long;
const isAll = values.all || isLong;
const isQuick = !isAll && positionals.length === 0 && values.platform === undefined;
const env = { [quickVariable]: isQuick ? "1" : "", [longVariable]: isLong ? "1" : "" };
const interop = values.interop || isLong ? describeInterop("zoon", isLong) : undefined;

function readArguments() {
  const flag = { type: "boolean", default: false } as const;
  try {
    const args = parseArgs({
      allowPositionals: true,
      options: {
        all: flag,
        interop: flag,
        long: flag,
        platform: { type: "string" },
        help: { ...flag, short: "h" },
      },
    });
    if (args.values.help) {
      console.log(help);
      process.exit(0);
    }
    const unknown = args.positionals.find((name) => !groups.includes(name) && !existsSync(locate(name)));
    if (unknown !== undefined) throw new Error(`${unknown} is neither a group nor a file or folder`);
    const { platform, ...others } = args.values;
    if (platform !== undefined) {
      if (!launchedPlatforms.includes(platform)) throw new Error(`--platform cannot be ${platform}`);
      if (Object.values(others).includes(true) || args.positionals.some((name) => groups.includes(name))) {
        throw new Error("--platform takes paths, but no group and no other flag");
      }
    }
    return args;
  } catch (error) {
    console.error(`${(error as Error).message}\n\n${help}`);
    process.exit(2);
  }
}

/** npm runs scripts in the root of the repository, and names the user's directory in INIT_CWD. */
function locate(path: string): string {
  return resolve(process.env.INIT_CWD ?? ".", path);
}

/** @returns The items if the group is to run, or else none. */
function choose<T>(group: string, ...items: T[]): T[] {
  return isAll || isQuick || positionals.includes(group) ? items : [];
}

/** The suites with real servers. They mostly wait. */
function listServerSuites(): Suite[] {
  const paths = [
    ...choose("e2e", ...isQuick ? quickE2e : ["test/e2e"]),
    ...choose("conformance", ...isQuick ? quickConformance : ["test/conformance"]),
    ...interop?.tests.paths ?? [],
  ];
  const files: Suite = {
    name: "real servers",
    paths,
    flags: serverFlags,
    env: { ...interop?.tests.env, ...env, [builtVariable]: "1" },
    timeoutMs: interop?.tests.timeoutMs,
  };
  // The seed is fixed, so that failures repeat.
  const fuzz = "test/fuzz/main.ts --seed 1";
  const suites = [
    ...paths.length > 0 ? [files] : [],
    ...process.platform === "linux" && !isQuick
      ? choose("conformance", makeScriptSuite("two processes", "test/conformance/main.ts --workers 2"))
      : [],
    ...choose(
      "fuzz",
      makeScriptSuite("fuzz", `${fuzz} --seconds ${isQuick ? 1 : 10}`),
      ...isQuick
        ? []
        : [makeScriptSuite("fuzz between servers", `${fuzz} --port quorum,election --seconds 15`)],
    ),
    ...interop?.withServers ?? [],
    ...interop === undefined ? [] : listPlatformSuites(isLong),
  ];
  return suites.length > 0 ? [buildSuite, ...suites] : [];
}

/** The suites that keep `jobs` cores busy. The checks come first, so that a slip in types shows early. */
function listComputingSuites(jobs: number): Suite[] {
  // Isolation would load the sources again for each of several hundred files.
  const flags = [`--parallel=${jobs}`, "--no-isolate"];
  // The last tier of the JIT costs short tests more than it saves.
  const options = { flags, env: isQuick ? { ...env, BUN_JSC_useFTLJIT: "0" } : env };
  const sim = `test/simulation/main.ts --jobs ${jobs}`;
  const [seeds, sample] = isLong ? [50, "--every 127 --seeds 60"] : [20, "--every 381 --seeds 20"];
  const operator = `test/simulation/operator/main.ts --steps 3 --no-small --markers ${sample}`;
  return [
    // Deno's type check has no cache, and repeats most of tsc's.
    ...choose("check", ...listChecks().filter(({ name }) => !isQuick || name !== "deno")),
    ...choose("unit", {
      name: isQuick ? "unit and simulator" : "unit",
      paths: ["test/unit", "test/differential", "scripts/tests", ...isQuick ? quickSimulator : []],
      ...options,
    }),
    ...isQuick ? [] : choose<Suite>(
      "sim",
      { name: "simulator", paths: ["test/simulation"], ...options },
      // The seeds are fixed, so that no other commit turns red to green.
      makeScriptSuite("seeds", `${sim} --seed 1 --seeds ${seeds}`),
      makeScriptSuite("standalone", `${sim} --servers 1 --seed 1 --seeds 20`),
      makeScriptSuite("liveness", `${sim} --liveness --seed 1 --seeds ${seeds}`),
      makeScriptSuite("operator", operator),
    ),
    ...interop?.computing ?? [],
    ...isLong
      ? [
        makeScriptSuite("known bugs", `test/mutations/main.ts --jobs ${jobs}`, 7_200_000),
        makeScriptSuite("new seeds", `${sim} --seconds 1500`, 3_600_000),
      ]
      : [],
  ];
}

const paths = positionals.filter((name) => !groups.includes(name)).map((name) =>
  relative(root, locate(name))
);
const withServers = values.platform !== undefined ? [buildSuite, ...listSuitesOn(values.platform, paths)] : [
  ...listServerSuites(),
  ...paths.length > 0 ? [{ name: "files", paths, flags: serverFlags, env }] : [],
];
// In a full run the suites with servers last as long as the others, so they get half of the cores.
const jobs = Math.ceil(availableParallelism() / (isAll ? 2 : 1));
const remark = isQuick ? 'This was a selection of the tests. "npm test -- --all" also runs the rest.' : "";
const isVerbose = isAll || paths.length > 0 || values.platform !== undefined;
process.exit(await runSuites([withServers, listComputingSuites(jobs)], { isVerbose, remark }));
