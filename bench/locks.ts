#!/usr/bin/env bun
/** `npm run bench:locks`: locks and elections of zoon/recipes compared with Curator's. */
import { resolve } from "node:path";
import { createWholeNumberParser } from "../cli/lib/kit/command_line/flags.ts";
import { javaProgram } from "../test/interop/client_programs.ts";
import { ensureCurator59 } from "../test/interop/recipe_clients.ts";
import { benchCommand, runBench } from "./command.ts";
import { alternate } from "./load.ts";
import { startChild } from "./rig.ts";
import { startServer } from "./servers.ts";
import { ratioTable, type Row } from "./ratio_table.ts";

/** By their names in lock_client.ts and LockBench.java. */
const measures = {
  cycles: "lock and unlock, free lock, one client",
  threads: "handovers among 50 waiters of one client",
  clients: "handovers among 50 clients",
  successions: "a leader closes, the next one leads",
};

const about =
  "Measures locks and elections of zoon/recipes and of Curator 5.9 on one Zoon server, in turns of 2 s. " +
  "Needs Java and Maven, and fetches Curator.";
const options = benchCommand("bench:locks", about).option(
  "--rounds <n>",
  "rounds of each",
  createWholeNumberParser(1, 1000),
  5,
)
  .parse().opts();

await runBench("bench:locks", options, async (rig) => {
  const lockBench = javaProgram("LockBench", ensureCurator59(), { jvmFlags: [] });
  await using server = await startServer(rig, "zoon", { cfg: { maxClientCnxns: "0" }, flags: [] });
  await using zoon = startChild([
    process.execPath,
    resolve(import.meta.dir, "lock_client.ts"),
    server.address,
  ]);
  await using curator = startChild([...lockBench, server.address]);
  for (const side of [zoon, curator]) await side.line(/^ready$/);
  const rows: Row[] = [];
  for (const [measure, name] of Object.entries(measures)) {
    rig.say(name);
    const rates = await alternate([zoon, curator], 1 + (rig.quick ? 1 : options.rounds), async (side) => {
      side.process.stdin.write(`${measure} 2000\n`);
      const [count, tookMs] = (await side.line(/^\d/)).split(" ").map(Number);
      return count / tookMs * 1000;
    });
    // The first round is not counted: Java compiles what it needs.
    rows.push({ measure: `${name}, /s`, values: rates.map((all) => all.slice(1)) });
  }
  return {
    pages: { "": `${rig.surroundings()}\n\n${ratioTable("Curator 5.9", rows)}` },
    figures: rows,
  };
});
