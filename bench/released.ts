#!/usr/bin/env bun
/**
 * `npm run bench:released`: compares this build with a release, to show whether a feature costs speed.
 * The baseline stays 0.6.0: small losses against each previous release would add up unseen.
 */
import { existsSync } from "node:fs";
import { createWholeNumberParser } from "../cli/lib/kit/command_line/flags.ts";
import { buildRelease } from "../packaging/executable/earlier_release.ts";
import { benchCommand, runBench } from "./command.ts";
import { failoverRows } from "./failover.ts";
import { largeTreeRows, memoryRows } from "./large_tree.ts";
import { against, alternate } from "./load.ts";
import { ratioText } from "./markdown.ts";
import type { Rig } from "./rig.ts";
import { readyMs, start, startServer } from "./servers.ts";
import { cpuUsOf, ratioTable, type Row } from "./ratio_table.ts";

const loads = {
  "gets, 32 in flight": "--mix get --in-flight 32",
  "gets, closed loop": "--mix get",
  "gets of 900 KiB, 3 clients": "--mix get --connections 3 --value-size 900k --keys 6",
  "gets of one znode of 900 KiB, 50 clients": "--mix get --value-size 900k --keys 1",
  "sets, 32 in flight": "--mix set --in-flight 32",
  "sets, closed loop": "--mix set",
  "sets, one client": "--mix set --connections 1",
  "sets of 100 KiB": "--mix set --connections 12 --value-size 100k --keys 20",
  "creates and deletes, 32 in flight": "--mix create,delete --in-flight 32",
};

const about =
  "Compares dist/zoon with a release, which it builds from git once: CPU time of requests, starts, a large tree, and failover.";
const options = benchCommand("bench:released", about, ["starts", "loads", "large", "failover"])
  .option("--release <commit>", "the release, or the path of its executable", "b04bee6a")
  .option(
    "--rounds <n>",
    "rounds of the large tree; each load gets three times as many",
    createWholeNumberParser(1, 1000),
    3,
  )
  .option(
    "--runs <n>",
    "how often the rounds are run, each time with new processes",
    createWholeNumberParser(1, 1000),
    1,
  )
  .option(
    "--servers <n>",
    "servers under load; more than one are an ensemble",
    createWholeNumberParser(1, 9),
    1,
  )
  .option("--starts <n>", "starts of each program", createWholeNumberParser(1, 1000), 15)
  .option("--kills <n>", "leaders that are killed on each side", createWholeNumberParser(1, 1000), 8).parse()
  .opts();

await runBench("bench:released", options, async (rig) => {
  const release = existsSync(options.release)
    ? options.release
    : buildRelease(options.release, (line) => rig.say(line));
  const binaries = [rig.binary, rig.copyOf(release)];
  const rows = rig.wants("starts") ? await startRows(rig, binaries) : [];
  const cpuUs = Object.keys(loads).map((name) => ({
    measure: `${name}, CPU µs/request`,
    values: [[], []] as number[][],
  }));
  for (let run = 0; run < options.runs && rig.wants("loads"); run++) {
    await using today = await start(rig, "zoon", { voters: options.servers });
    await using released = await start(rig, "zoon", { voters: options.servers, binary: binaries[1] });
    for (const [at, flags] of Object.values(loads).entries()) {
      const sides = await against(rig, [today, released], flags, 3 * options.rounds);
      sides.forEach((rounds, side) => cpuUs[at].values[side].push(...cpuUsOf(rounds)));
    }
  }
  if (rig.wants("loads")) rows.push(...cpuUs);
  const sides = binaries.map((binary) => ["zoon", { binary }] as const);
  if (rig.wants("large")) {
    rows.push(...await memoryRows(rig, sides), ...await largeTreeRows(rig, sides, options.rounds));
  }
  if (rig.wants("failover")) rows.push(...await failoverRows(rig, sides, options));
  // The range of so many rounds includes 1 even after a small loss, so "tie" would hide that loss.
  const table = ratioTable(options.release, rows, { formatRatio: ratioText });
  return { pages: { "": `${rig.surroundings()}\n\n${table}` }, figures: rows };
});

async function startRows(rig: Rig, binaries: readonly string[]): Promise<Row[]> {
  await using server = await startServer(rig, "zoon", { flags: [] });
  const count = rig.quick ? 5 : options.starts;
  const rows: Row[] = [];
  for (const words of ["--version", `shell -s ${server.address} ls /`]) {
    const sides = await alternate(binaries, count, (binary) => {
      const beganMs = performance.now();
      const { resourceUsage } = Bun.spawnSync([binary, ...words.split(" ")]);
      return Promise.resolve([Number(resourceUsage.cpuTime.total) / 1000, performance.now() - beganMs]);
    });
    for (const [at, unit] of ["CPU ms", "ms"].entries()) {
      rows.push({
        measure: `zoon ${words.replace(/ -s \S+/, "")}, ${unit}`,
        values: sides.map((all) => all.map((one) => one[at])),
      });
    }
  }
  const values = await alternate(binaries, count, (binary) => readyMs(rig, binary, "server --client-port 0"));
  return [...rows, { measure: "server to ready, ms", values }];
}
