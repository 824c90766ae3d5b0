#!/usr/bin/env bun
/** Runs the conformance suite against a running server, Apache's, or the compiled Zoon. */
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { startProcess } from "../kit/processes/process.ts";
import { type Flavor, type RunningServer, waitForWorkers } from "../kit/processes/server.ts";
import { environment, startPrepared } from "./settings.ts";
import { buildHere } from "../../packaging/executable/build.ts";
import { flavors } from "../interop/target.ts";

const help = `Usage: npm run test:conformance -- [--server HOST:PORT | --apache 3.8|3.9|3.10] [-t PATTERN]

Tests a ZooKeeper server over TCP. Without a server it starts dist/zoon on a free port.

  --server HOST:PORT   test this server; tests that need special settings are skipped
  --flavor F           ${flavors.join(", ")}; default: found out with "srvr"
  --apache V           start and test this Apache release
  --workers N          start Zoon with N processes, and test what one does that is not the main process
  --prepared           the server at --server has the settings of test/conformance/settings.ts
  -t PATTERN           only tests whose title matches

Example: npm run test:conformance -- --apache 3.10 -t renegotiated`;

const { values } = parseArgs({
  options: {
    server: { type: "string" },
    flavor: { type: "string" },
    apache: { type: "string" },
    workers: { type: "string" },
    prepared: { type: "boolean", default: false },
    pattern: { type: "string", short: "t" },
    help: { type: "boolean", short: "h", default: false },
  },
});

if (values.help) {
  console.log(help);
  process.exit(0);
}

const refuse = (message: string): never => {
  console.error(message);
  process.exit(2);
};

const wanted = values.apache !== undefined ? `apache-${values.apache}` : values.flavor;
if (wanted !== undefined && !flavors.includes(wanted as Flavor)) {
  refuse(`Unknown flavour "${wanted}"; known: ${flavors.join(", ")}`);
}
if (values.server !== undefined && values.apache !== undefined) refuse("Give --server or --apache, not both");
if (values.workers !== undefined && (wanted ?? "zoon") !== "zoon") refuse("Only Zoon has --workers");

let server: RunningServer | undefined;
const env: Record<string, string> = {};
if (values.server !== undefined) {
  env[environment.server] = values.server;
  if (wanted !== undefined) env[environment.flavor] = wanted;
  if (values.prepared) env[environment.prepared] = "1";
} else {
  const flavor = (wanted ?? "zoon") as Flavor;
  if (flavor === "zoon") buildHere();
  try {
    const flags = values.workers === undefined ? [] : ["--workers", values.workers];
    server = await startPrepared(flavor, { flags });
    if (flags.length > 0) {
      await waitForWorkers(server, Number(values.workers) - 1);
      env[environment.process] = "1";
    }
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    process.exit(1);
  }
  env[environment.server] = server.address;
  env[environment.flavor] = flavor;
  env[environment.prepared] = "1";
  env[environment.launch] = "1";
}

/**
 * A worker replies to writes from the txns that the main process made, and to reads from a tree of its own.
 * These files have both. What else it does differently is tested in test/unit/workers.
 */
const workerTests = ["multi", "watch"];

const root = resolve(import.meta.dir, "../..");
const suite = join(root, "test", "conformance");
const files = values.workers === undefined
  ? [suite]
  : workerTests.map((name) => join(suite, `${name}_test.ts`));
const args = ["test", ...files, ...(values.pattern ? ["-t", values.pattern] : [])];
const child = startProcess([process.execPath, ...args], { output: "inherit", cwd: root, env });
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => child.signal(signal));
const { code } = await child.ended;
if (server !== undefined) {
  if (code !== 0 && await Promise.race([server.ended, Bun.sleep(0)]) !== undefined) {
    console.error(`The server did not survive the suite; its log ends with:\n${server.log().slice(-4000)}`);
  }
  await server.stop();
}
process.exit(code);
