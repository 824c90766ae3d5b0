#!/usr/bin/env bun
/** Sends bad input to the ports of Zoon servers and checks that they keep working. */
import { copyFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { startPrepared } from "../conformance/settings.ts";
import type { RunningServer } from "../kit/processes/server.ts";
import { keepTempDir, makeTempDir } from "../kit/processes/temporary.ts";
import { fuzzClientPort } from "./client_port_fuzz.ts";
import { electionCases } from "./election_cases.ts";
import { quorumCases } from "./quorum_cases.ts";
import { fuzzPeerPorts } from "./quorum_port_fuzz.ts";
import { binary, buildHere } from "../../packaging/executable/build.ts";

const help = `Usage: npm run test:fuzz -- [--port PORTS] [--seed N] [--seconds S] [--server HOST:PORT]

Sends random and damaged input to the ports of dist/zoon, or to the client port of a running Zoon server. The server must reply or close
the connection, keep running, and leak no memory. The ports between servers are tested with three servers under a light load: input
without a member's id must not cause an election, and input with one must not lose a write.

  --port PORTS         client, quorum, election, several with commas, or all (default: client)
  --seed N             seed of the input (default: random, and printed)
  --seconds S          duration (default: 30), for the client port and for the others
  --server HOST:PORT   test the client port of your own running Zoon server, which has no other clients
  --growth-mb N        limit for the growth of memory: with one server in the second half of the run, with three
                       at the end (default: 128)
  --cases WORDS        on the ports between servers, only cases whose name contains one of these words (a,b,…)
  --binary FILE        default dist/zoon
  --keep               keep data and logs of the three servers also after success

Cases between servers: ${[...quorumCases, ...electionCases].map(([, name]) => name).join(", ")}

Example: npm run test:fuzz -- --port quorum,election --seed 7 --seconds 60`;

const { values } = parseArgs({
  options: {
    port: { type: "string", default: "client" },
    seed: { type: "string" },
    seconds: { type: "string", default: "30" },
    server: { type: "string" },
    "growth-mb": { type: "string", default: "128" },
    cases: { type: "string", default: "" },
    binary: { type: "string", default: binary },
    keep: { type: "boolean", default: false },
    help: { type: "boolean", short: "h", default: false },
  },
});
if (values.help) {
  console.log(help);
  process.exit(0);
}
const known = ["client", "quorum", "election"];
const ports = values.port === "all" ? known : values.port.split(",");
const peerCases = [
  ...(ports.includes("quorum") ? quorumCases : []),
  ...(ports.includes("election") ? electionCases : []),
].filter(([, name]) => values.cases.split(",").some((word) => name.includes(word)));
const seed = values.seed === undefined ? Math.floor(Math.random() * 2 ** 31) : Number(values.seed);
const seconds = Number(values.seconds);
const growthMbMax = Number(values["growth-mb"]);
const isUsable = Number.isSafeInteger(seed) && seconds > 0 && growthMbMax > 0 &&
  ports.every((port) => known.includes(port)) &&
  (values.server === undefined || values.port === "client") &&
  (peerCases.length > 0 || values.port === "client");
if (!isUsable) {
  console.error(help);
  process.exit(2);
}

// exit() also stops the servers that were started here.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.once(signal, () => process.exit(130));

const tell = (line: string) => console.log(line);

function report(counts: ReadonlyMap<string, number>, faults: readonly string[], port: string): void {
  for (const [name, count] of [...counts].sort()) tell(`${String(count).padStart(8)} ${name}`);
  for (const fault of faults) tell(`FAULT ${fault}`);
  if (faults.length === 0) return tell("all servers kept working");
  const only = values.cases === "" ? "" : ` --cases ${JSON.stringify(values.cases)}`;
  tell(`replay: npm run test:fuzz -- --port ${port} --seed ${seed} --seconds ${seconds}${only}`);
}

/** @returns True if all checks passed. */
async function fuzzClients(): Promise<boolean> {
  let server: RunningServer | undefined;
  try {
    let target: { host: string; port: number };
    if (values.server === undefined) {
      server = await startPrepared("zoon", { cfg: { tickTime: "1000" } });
      target = server;
    } else {
      const at = values.server.lastIndexOf(":");
      target = { host: values.server.slice(0, at), port: Number(values.server.slice(at + 1)) };
    }
    tell(`client port: seed ${seed}, ${seconds} s on ${target.host}:${target.port}`);
    const { counts, faults, rssMb } = await fuzzClientPort({
      target,
      seed,
      seconds,
      pid: server?.pid,
      growthMbMax,
      tell,
    });
    if (rssMb !== undefined) {
      tell(`memory: ${rssMb.join(", ")} MiB at the start, in the middle, at the end`);
    }
    report(counts, faults, "client");
    if (faults.length > 0 && server !== undefined) {
      tell(`the server's log ends:\n${server.log().slice(-3000)}`);
    }
    return faults.length === 0;
  } catch (error) {
    if (server !== undefined) console.error(`the server's log ends:\n${server.log().slice(-3000)}`);
    throw error;
  } finally {
    await server?.kill();
  }
}

/** @returns True if all checks passed. */
async function fuzzPeers(): Promise<boolean> {
  const names = ports.filter((port) => port !== "client");
  if (values.binary === binary) buildHere();
  const dir = makeTempDir();
  // Copied, so that a build during the run does not change it.
  const copy = join(dir, "zoon");
  copyFileSync(values.binary, copy);
  tell(`${names.join(" and ")} ports: seed ${seed}, ${seconds} s, three servers below ${dir}`);
  const outcome = await fuzzPeerPorts({
    seed,
    seconds,
    cases: peerCases,
    binary: copy,
    dir,
    growthMbMax,
    tell,
  });
  const { gapsMs, rssMb, elections, writesAcknowledged, counts, faults } = outcome;
  tell(`${writesAcknowledged} writes were acknowledged; false members caused ${elections} elections`);
  for (const [stage, ms] of gapsMs) tell(`${stage}: ${ms} ms at most without an acknowledged write`);
  for (const [id, mb] of rssMb) {
    tell(`memory of server ${id}: ${mb.join(", ")} MiB at the start, at most, at the end`);
  }
  report(counts, faults, names.join(","));
  rmSync(copy);
  if (faults.length > 0 || values.keep) {
    keepTempDir(dir);
    tell(`data and logs are in ${dir}`);
  }
  return faults.length === 0;
}

try {
  let allPassed = true;
  if (ports.includes("client")) allPassed = await fuzzClients();
  if (peerCases.length > 0) allPassed = await fuzzPeers() && allPassed;
  process.exit(allPassed ? 0 : 1);
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exit(1);
}
