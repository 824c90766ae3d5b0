#!/usr/bin/env bun
/**
 * `npm run bench:apache`: Zoon beside Apache ZooKeeper 3.8 on this machine, one server and three, with logs
 * that are fsynced.
 */
import { resolve } from "node:path";
import type { Result } from "../cli/bench/result.ts";
import { medianOf } from "../cli/bench/statistics.ts";
import { whole } from "../cli/kit/flags.ts";
import { ensureApache } from "../test/interop/apache_install.ts";
import { benchCommand, runBench } from "./command.ts";
import { failoverRows } from "./failover.ts";
import { against, alternate, resultsOf } from "./load.ts";
import { tableText } from "./markdown.ts";
import { type Rig, startChild } from "./rig.ts";
import { coresText, pin, readyMs, start, startServer } from "./servers.ts";
import { rateRow, ratioTable, type Row } from "./ratio_table.ts";

/** Name, flags of `zoon bench`, and the least number of servers that get the load. */
const loads = [
  ["gets, 32 in flight", "--mix get --in-flight 32", 1],
  ["gets, closed loop", "--mix get", 1],
  ["sets, 32 in flight", "--mix set --in-flight 32", 1],
  ["sets, closed loop", "--mix set", 1],
  ["10:1 mix, 8 in flight", "--in-flight 8", 3],
] as const;
const shapes = {
  one: { voters: 1, shape: "one server", connections: 50, words: "server --client-port 0" },
  three: { voters: 3, shape: "three servers", connections: 48, words: "ensemble --base-port 0" },
};

const about =
  "Compares dist/zoon with Apache ZooKeeper 3.8, which is installed if it is missing and this user is root.";
const options = benchCommand("bench:apache", about, ["one", "three", "shell", "failover"])
  .option("--rounds <n>", "rounds of each load", whole(1, 1000), 5)
  .option("--kills <n>", "leaders that are killed on each side", whole(1, 1000), 20).parse().opts();
const sides = ["zoon", "apache"] as const;
const rows: Row[] = [];
const details: (string | number)[][] = [];

await runBench("bench:apache", options, async (rig) => {
  ensureApache("3.8");
  for (const [part, shape] of Object.entries(shapes)) if (rig.wants(part)) await measureLoads(rig, shape);
  if (rig.wants("shell")) rows.push(await shellRow(rig));
  if (rig.wants("failover")) rows.push(...await failoverRows(rig, [["zoon"], ["apache"]], options));
  const method =
    "Rates are medians of rounds of 3 s. A ratio is the median over pairs of rounds, with its range in parentheses.";
  const head = [
    "load",
    "server",
    "p50 ms",
    "p99 ms",
    "p99.9 ms",
    "server CPU µs/request",
    "of it kernel, %",
    "generator CPU",
  ];
  const pages = {
    "performance.md": [rig.surroundings("3.8"), ratioTable("Apache", rows), method].join("\n\n"),
    "measurements.md": [
      `One server has 50 connections; ${coresText}. Three servers have 48, and share all cores with the generator. The canned ` +
      "server answers with prepared bytes and stores nothing: it shows the highest rate that this machine and runtime allow.",
      tableText(head, details),
    ].join("\n\n"),
  };
  return { pages, figures: { rows, details } };
});

async function measureLoads(
  rig: Rig,
  { voters, shape, connections, words }: typeof shapes.one,
): Promise<void> {
  const [ours] = await alternate([words], rig.quick ? 3 : 20, () => readyMs(rig, rig.binary, words));
  const [theirs] = await alternate([voters], rig.quick ? 1 : 3, async () => {
    await using started = await start(rig, "apache", { voters });
    return started.startMs;
  });
  await using zoon = await start(rig, "zoon", { voters });
  await using apache = await start(rig, "apache", { voters });
  for (const [name, flags] of loads.filter(([, , least]) => voters >= least)) {
    const found = await against(rig, [zoon, apache], `${flags} --connections ${connections}`, options.rounds);
    rows.push(rateRow(`${shape}: ${name}`, found));
    found.forEach((rounds, side) => addDetails(`${shape}: ${name}`, sides[side], rounds));
    if (voters > 1 || !name.startsWith("gets")) continue;
    await using canned = startChild([
      process.execPath,
      resolve(import.meta.dir, "../test/wire/canned_server.ts"),
    ]);
    const target = {
      servers: [{ host: "127.0.0.1", port: Number(await canned.line()) }],
      generator: pin(canned.process.pid),
    };
    addDetails(
      `${shape}: ${name}`,
      "canned",
      await resultsOf(rig.binary, target, `${flags} --duration 2s --rounds ${found[0].length}`),
    );
  }
  rows.push({ measure: `${shape}: start to ready, ms`, values: [ours, theirs] });
}

function addDetails(name: string, server: string, rounds: readonly Result[]): void {
  const figures = rounds.map((
    { all, cpu, generator },
  ) => [
    all.p50Ms,
    all.p99Ms,
    all.p999Ms,
    cpu?.serverUsPerRequest,
    100 * (cpu?.serverKernelShare ?? NaN),
    generator.cpu,
  ]);
  details.push([
    name,
    server,
    ...figures[0].map((_, at) => medianOf(figures.map((round) => round[at] ?? NaN))),
  ]);
}

async function shellRow(rig: Rig): Promise<Row> {
  await using server = await startServer(rig, "zoon", { flags: [] });
  const values = await alternate([server], rig.quick ? 3 : 20, async ({ address }) => {
    const beganMs = performance.now();
    await startChild([rig.binary, "shell", "-s", address, "ls", "/"]).process.exited;
    return performance.now() - beganMs;
  });
  return { measure: "zoon shell ls /, whole process, ms", values };
}
