#!/usr/bin/env bun
/**
 * `npm run migrate`: replaces three Apache ZooKeeper servers by three of Zoon's under load, and checks the
 * result.
 */
import { existsSync } from "node:fs";
import { parseArgs } from "node:util";
import { binaryVariable } from "../kit/processes/ensemble.ts";
import type { Flavor } from "../kit/processes/server.ts";
import { apacheVersions } from "./apache_install.ts";
import { migrate, type MigrationReport } from "./migration.ts";
import { stockClients } from "./stock_load.ts";
import { flavors } from "./target.ts";
import { binary, buildHere } from "../../packaging/executable/build.ts";

const help = `Usage: npm run migrate [-- [--apache ${
  apacheVersions.join("|")
}] [--fresh] [--back] [--client CLIENT]]

Starts three Apache ZooKeeper servers on this machine and three stock clients that write all the time. Then it stops
one server, starts zoon in its place with the same zoo.cfg and myid, waits until it has caught up, and continues with
the next: followers first, the leader last. At the end all trees must be equal, with every acknowledged write, and no
session may have expired.

  --apache V   release to migrate from (default 3.10)
  --fresh      start each new server with an empty data directory (default: with that of the old server)
  --back       then migrate back in the same way
  --client C   client that writes: ${stockClients.join(", ")} (default kazoo)
  --secured    clients have certificates (a Java --client) and servers log in to each other
  --to FLAVOR  what to migrate to: ${flavors.join(", ")} (default zoon)
  --no-build   do not build dist/zoon, or use the executable that ${binaryVariable} names

Example: npm run migrate -- --apache 3.8 --fresh --back

The same by hand, with servers of your own:
  1. One server at a time: stop Apache's process, start "zoon server zoo.cfg" with the same zoo.cfg and user.
     With an empty dataDir keep (or write) its myid file.
  2. "zoon status -s HOSTS", or "srvr" at its client port, must say "Mode: follower" before you continue.
  3. Take the leader last, so that there is one election only.
The way back is the same, with the names exchanged.`;

const { values } = parseArgs({
  options: {
    apache: { type: "string", default: "3.10" },
    client: { type: "string", default: "kazoo" },
    secured: { type: "boolean", default: false },
    to: { type: "string", default: "zoon" },
    fresh: { type: "boolean", default: false },
    back: { type: "boolean", default: false },
    "no-build": { type: "boolean", default: false },
    help: { type: "boolean", short: "h", default: false },
  },
});
const from = flavors.find((flavor) => flavor === `apache-${values.apache}`);
const to = flavors.find((flavor) => flavor === values.to);
const client = stockClients.find((name) => name === values.client);
if (values.help || from === undefined || to === undefined || client === undefined) {
  (values.help ? console.log : console.error)(help);
  process.exit(values.help ? 0 : 2);
}
if (values.secured && client === "kazoo") {
  console.error("--secured needs a Java client, such as --client java-3.10");
  process.exit(2);
}
if (to === "zoon" && !(values["no-build"] && existsSync(process.env[binaryVariable] ?? binary))) buildHere();

const start = performance.now();
const say = (line: string) =>
  console.log(`${((performance.now() - start) / 1000).toFixed(1).padStart(6)} s  ${line}`);
try {
  const { fresh, back, secured } = values;
  const report = await migrate({ from, to, fresh, back, client, secured }, say);
  conclude(report, from, to);
  process.exit(report.broken.length === 0 ? 0 : 1);
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exit(1);
}

function conclude({ steps, load, broken }: MigrationReport, from: Flavor, to: Flavor): void {
  const rows = [
    ["server", "was", "from", "to", "data", "sync", "became", "ms down"],
    ...steps.map((step) => [
      String(step.id),
      step.role,
      step.from,
      step.to,
      values.fresh ? "fresh" : "the same",
      step.sync ?? "",
      step.became,
      String(step.downMs),
    ]),
  ];
  const widths = rows[0].map((_, column) => Math.max(...rows.map((row) => row[column].length)));
  console.log();
  for (const row of rows) {
    console.log(row.map((cell, column) => cell.padEnd(widths[column])).join("  ").trimEnd());
  }
  console.log(
    `\n${load.acknowledged} writes acknowledged, ${load.unknown} of unknown outcome, ` +
      `${load.reconnects} reconnects of ${load.sessions} sessions, ` +
      `longest time without an acknowledged write ${load.longestGapMs} ms`,
  );
  console.log(
    broken.length === 0
      ? `${from} → ${to}${values.back ? " → " + from : ""}: nothing acknowledged is lost, no session is lost`
      : `${broken.length} promises broken:\n${broken.slice(0, 50).join("\n")}`,
  );
}
