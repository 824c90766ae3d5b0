#!/usr/bin/env bun
/**
 * `npm run test:interop`: tests with other clients, and with data directories that move between Zoon and
 * Apache.
 */
import { existsSync } from "node:fs";
import { parseArgs } from "node:util";
import { ensureApache } from "./apache_install.ts";
import { ensureCShell, ensureCurator, ensureJavac, ensureKazoo } from "./client_programs.ts";
import { longVariable } from "./long.ts";
import { type Flavor, flavors, targetVariable } from "./target.ts";
import { binary, buildHere } from "../../packaging/executable/build.ts";
import {
  bunTestSuite,
  commandSuite,
  resultsOf,
  scriptSuite,
  type Suite,
  summarize,
  testFiles,
} from "../kit/suites.ts";

const help = `Usage: npm run test:interop [-- [--target FLAVOR] [--long] [WORD…]]

Apache's zkCli and Java client, Curator, the C client, kazoo, the Go client and ClickHouse drive a server; data
directories are swapped with Apache's server; ensembles are mixed with Apache's servers and migrated from and to
them under load; seeded streams of requests are compared; runs of the simulator are replayed in Apache's TLA+
specification. Installs what it needs: Debian packages by apt-get (as root), Apache 3.9.5 by Maven,
TLC and ClickHouse by pip.

  --target FLAVOR   server to test: ${flavors.join(", ")} (default zoon, from dist/, built first)
  --long            also every way to migrate, the conformance suite through members of mixed ensembles, and
                    random sequences of faults and migrations: about an hour
  --no-build        use dist/zoon as it is
  WORD              only suites whose name contains one of these words

Example: npm run test:interop -- --target apache-3.9.5 kazoo`;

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
  process.exit(values.help ? 0 : 2);
}

const directory = "test/interop";
// A word can be part of the file's name or of the name in the table.
const isChosen = (name: string) =>
  positionals.length === 0 ||
  positionals.some((word) => name.includes(word) || name.replaceAll("_", " ").includes(word));
const chosen = testFiles(directory).filter(isChosen);
if (chosen.length === 0 && !isChosen("differential") && !isChosen("specification")) {
  console.error(`No test file in ${directory} is named ${positionals.join(" or ")}`);
  process.exit(2);
}

const preparation: Suite[] = [installSuite()];
if (values.target === "zoon" && !(values["no-build"] && existsSync(binary))) {
  preparation.push({
    name: "build",
    run() {
      buildHere();
      return Promise.resolve({ passed: 1, failed: 0, skipped: 0 });
    },
  });
}
const suites: Suite[] = [];
for (const file of chosen) {
  const name = file.slice(directory.length + 1, -"_test.ts".length).replaceAll("_", " ");
  suites.push(bunTestSuite(name, directory, {
    only: [file],
    rerunFailed: true,
    testTimeoutMs: values.long ? 1_200_000 : 180_000,
    timeoutMs: values.long ? 3_600_000 : undefined,
    env: { [targetVariable]: values.target, [longVariable]: values.long ? "1" : "" },
  }));
}
if (values.target === "zoon" && isChosen("differential")) {
  // A fixed seed, so that failures repeat. "npm run test:differential" uses new ones.
  const args = ["test/differential/main.ts", "--seed", "1", "--requests", "20000"];
  suites.push(commandSuite("differential", process.execPath, args));
}
if (values.target === "zoon" && isChosen("specification")) {
  suites.push(scriptSuite("specification", "test/specification/main.ts", ["--seed", "1", "--seeds", "20"]));
}
// Servers and clients mostly wait for each other, so two suites take little longer than one.
process.exit(summarize([...await resultsOf(preparation), ...await resultsOf(suites, 2)]));

/** Each requirement is a test: a missing one fails with its name. */
function installSuite(): Suite {
  const needs: [string, () => void][] = [
    ["Java compiler", ensureJavac],
    ["Apache ZooKeeper 3.8", () => ensureApache("3.8")],
    ["Apache ZooKeeper 3.9.5", () => ensureApache("3.9.5")],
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
