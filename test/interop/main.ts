#!/usr/bin/env bun
/**
 * `npm run test:interop`: tests with other clients, and with data directories that move between Zoon and
 * Apache.
 */
import { existsSync } from "node:fs";
import { parseArgs } from "node:util";
import type { Flavor } from "../kit/server.ts";
import { apacheVersions, ensureApache } from "./apache_install.ts";
import { ensureCShell, ensureCurator, ensureJavac, ensureKazoo } from "./client_programs.ts";
import { longVariable } from "./long.ts";
import { flavors, targetVariable } from "./target.ts";
import { binary } from "../../packaging/executable/build.ts";
import {
  buildSuite,
  commandSuite,
  fileSuites,
  markCpuBound,
  resultsOf,
  scriptSuite,
  type Suite,
  summarize,
} from "../kit/suites.ts";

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
  "interop mixed ensemble 38",
  "interop mixed ensemble 39",
  "interop reconfig 38",
  "interop reconfig 39",
  "interop java client 39",
  "interop mixed chaos",
];

/** @param words If there are any, only suites whose name contains one of them. */
export function interopSuites(target: Flavor, isLong: boolean, words: readonly string[] = []): Suite[] {
  const suites = fileSuites("test/interop", {
    rerunFailed: true,
    testTimeoutMs: isLong ? 1_200_000 : 180_000,
    timeoutMs: isLong ? 3_600_000 : undefined,
    env: { [targetVariable]: target, [longVariable]: isLong ? "1" : "" },
  });
  if (target === "zoon") {
    // Fixed seeds, so that failures repeat. "npm run test:differential" uses new ones.
    const differential = ["test/differential/main.ts", "--seed", "1", "--requests", "20000"];
    const specification = ["--seed", "1", "--seeds", "20"];
    suites.push(
      commandSuite("interop differential", process.execPath, differential),
      ...markCpuBound(scriptSuite("interop specification", "test/specification/main.ts", specification)),
    );
  }
  if (words.length === 0) return suites.filter(({ name }) => isLong || !longOnly.includes(name));
  // A word can also be part of the file's name.
  const parts = words.map((word) => word.replace(/^(\.\/)?test\//, "").replaceAll(/[_/]/g, " "));
  return suites.filter(({ name }) => parts.some((part) => `${name} test.ts`.includes(part)));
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
  const suites = interopSuites(values.target as Flavor, values.long, positionals);
  if (suites.length === 0) {
    console.error(`No test file in test/interop is named ${positionals.join(" or ")}`);
    return 2;
  }
  const needsBuild = values.target === "zoon" && !(values["no-build"] && existsSync(binary));
  const preparation = [installSuite(), ...needsBuild ? [buildSuite()] : []];
  // Servers and clients mostly wait for each other, so three suites take little longer than one.
  return summarize([...await resultsOf(preparation), ...await resultsOf(suites, 3)]);
}

/** Each requirement is a test: a missing one fails with its name. */
export function installSuite(): Suite {
  type Need = [name: string, ensure: () => void];
  const needs: Need[] = [
    ["Java compiler", ensureJavac],
    ...apacheVersions.map((each): Need => [`Apache ZooKeeper ${each}`, () => ensureApache(each)]),
    ["Curator", ensureCurator],
    ["C client", ensureCShell],
    ["kazoo", ensureKazoo],
  ];
  return {
    name: "install",
    run() {
      const tally = { passed: 0, failed: 0, skipped: 0 };
      for (const [name, ensure] of needs) {
        try {
          ensure();
          tally.passed++;
          console.log(`${name} is installed`);
        } catch (error) {
          tally.failed++;
          console.error(`${name} is not available: ${error instanceof Error ? error.message : error}`);
        }
      }
      return Promise.resolve(tally);
    },
  };
}

if (import.meta.main) process.exit(await main());
