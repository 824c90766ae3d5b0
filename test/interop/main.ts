#!/usr/bin/env bun
/**
 * `npm run test:interop`: tests with other clients, and with data directories that move between Zoon and
 * Apache.
 */
import { readdirSync } from "node:fs";
import { parseArgs } from "node:util";
import { builtVariable } from "../kit/runner/run_variables.ts";
import type { Flavor } from "../kit/processes/server.ts";
import {
  buildSuite,
  makeScriptSuite,
  runSuites,
  serverFlags,
  type Suite,
  type TestSuite,
} from "../kit/runner/suites.ts";
import { longVariable } from "./long.ts";
import { flavors, targetVariable } from "./target.ts";

const help = `Usage: npm run test:interop [-- [--target FLAVOR] [--long] [WORD…]]

Apache's zkCli and Java client, Curator, the C client, kazoo, the Go client and ClickHouse drive a server; data
directories are swapped with Apache's server; ensembles are mixed with Apache's servers and migrated from and to
them under load; seeded streams of requests are compared; runs of the simulator are replayed in Apache's TLA+
specification. Installs what it needs: Debian packages by apt-get (as root), Apache 3.9 and 3.10 by Maven,
TLC and ClickHouse by pip.

  --target FLAVOR   server to test: ${flavors.join(", ")} (default zoon, from dist/, built first)
  --long            also every way to migrate, all suites with Apache 3.8 and 3.9, the conformance suite through
                    members of mixed ensembles, and random sequences of faults and migrations: about an hour
  --no-build        use dist/zoon as it is
  WORD              only suites whose name contains one of these words

Example: npm run test:interop -- --target apache-3.10 kazoo`;

/** Most repeat the suites for Apache 3.10. Each run still mixes Zoon with 3.8 and 3.9 in some suites. */
const longOnly = [
  "java_client_38",
  "java_client_39",
  "mixed_chaos",
  "mixed_ensemble_38",
  "mixed_ensemble_39",
  "mixed_random_faults_old",
  "reconfig_38",
  "reconfig_39",
].map((name) => `test/interop/${name}_test.ts`);

export interface Interop {
  readonly tests: TestSuite;
  /** Programs with real servers. */
  readonly withServers: Suite[];
  /** Programs that keep a core busy. */
  readonly computing: Suite[];
}

/** @param words If there are any, only the files and programs whose name contains one of them. */
export function describeInterop(target: Flavor, isLong: boolean, words: readonly string[] = []): Interop {
  const isChosen = (name: string) =>
    words.length === 0
      ? isLong || !longOnly.includes(name)
      : words.some((word) => name.includes(word.replace(/^\.\//, "").replaceAll(" ", "_")));
  const choose = (suite: Suite) => target === "zoon" && isChosen(suite.name) ? [suite] : [];
  const files = readdirSync(import.meta.dir).filter((name) => name.endsWith("_test.ts"));
  return {
    tests: {
      name: "interop",
      paths: files.map((name) => `test/interop/${name}`).filter(isChosen),
      flags: serverFlags,
      env: { [targetVariable]: target, [longVariable]: isLong ? "1" : "", [builtVariable]: "1" },
      timeoutMs: isLong ? 3_600_000 : undefined,
    },
    // The seeds are fixed, so that failures repeat.
    withServers: choose(
      makeScriptSuite("differential", "test/differential/main.ts --seed 1 --requests 20000"),
    ),
    computing: choose(
      makeScriptSuite("specification", `test/specification/main.ts --seed 1 --seeds ${isLong ? 20 : 10}`),
    ),
  };
}

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      target: { type: "string", default: "zoon" },
      long: { type: "boolean", default: false },
      "no-build": { type: "boolean", default: false },
      help: { type: "boolean", short: "h", default: false },
    },
  });
  if (values.help || !flavors.includes(values.target as Flavor)) {
    (values.help ? console.log : console.error)(help);
    return values.help ? 0 : 2;
  }
  const { tests, withServers, computing } = describeInterop(
    values.target as Flavor,
    values.long,
    positionals,
  );
  if (tests.paths.length > 0) withServers.unshift(tests);
  if (withServers.length + computing.length === 0) {
    console.error(`No test file in test/interop is named ${positionals.join(" or ")}`);
    return 2;
  }
  if (!values["no-build"]) withServers.unshift(buildSuite);
  return await runSuites([withServers, computing], { isVerbose: true });
}

if (import.meta.main) process.exit(await main());
