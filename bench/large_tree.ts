#!/usr/bin/env bun
/** `npm run bench:large`: starts and snapshots of a server with a million znodes, compared with Apache. */
import { cpSync, rmSync } from "node:fs";
import { readCpuMs } from "../cli/bench/machine.ts";
import { medianOf } from "../cli/bench/statistics.ts";
import { createWholeNumberParser } from "../cli/lib/kit/command_line/flags.ts";
import { connect } from "../mod.ts";
import { ensureApache } from "../test/interop/apache_install.ts";
import { benchCommand, runBench } from "./command.ts";
import { alternate, fillTree, load } from "./load.ts";
import { numberText } from "./markdown.ts";
import type { Rig } from "./rig.ts";
import { apacheVersion, bothSides, memoryMb, type Sides, startServer } from "./servers.ts";
import { hasRange, ratioTable, type Row } from "./ratio_table.ts";

type Server = Awaited<ReturnType<typeof startServer>>;
/** Values by their measure. */
type Figures = Record<string, number>;

/** One side, with a data directory that has all znodes in its logs, and one that has them in a snapshot. */
interface Tree {
  readonly logs: string;
  readonly snapshot: string;
  start(dataDir: string, snapCount?: number): Promise<Server>;
}

const never = 1e9;
const snapshotLine = /(?:Snapshot written .*\bms=|Snapshot taken in )(\d+)/g;
const znodesOf = (rig: Rig) => rig.quick ? 20_000 : 1_000_000;

/** Measures the sides in turns. The servers are not pinned to a core. */
export async function largeTreeRows(
  rig: Rig,
  sides: Sides,
  rounds: number,
): Promise<Row[]> {
  const znodes = znodesOf(rig);
  const trees = sides.map(([side, options]): Tree => ({
    logs: rig.directory(side),
    snapshot: rig.directory(side),
    start: (dataDir, snapCount = never) =>
      startServer(rig, side, { ...options, dataDir, flags: [], cfg: { snapCount: String(snapCount) } }),
  }));
  const rows: Row[] = [];
  const add = async (what: string, count: number, measure: (tree: Tree) => Promise<Figures>) => {
    rig.say(`${numberText(znodes)} znodes: ${what}`);
    const found = await alternate(trees, rig.quick ? 1 : count, measure);
    for (const measure of Object.keys(found[0][0])) {
      rows.push({ measure, values: found.map((all) => all.map((figures) => figures[measure])) });
    }
  };
  await Promise.all(trees.map(async (tree) => {
    await using server = await tree.start(tree.logs);
    await fillTree(server, znodes);
  }));
  await add("starts from logs", rounds, (tree) => startCopy(rig, tree, "logs"));
  await add("snapshots", 1, (tree) => snapshotIdle(rig, tree, rounds));
  await add("starts from a snapshot", rounds, (tree) => startCopy(rig, tree, "snapshot"));
  await add("one writer", rounds, (tree) => writeBesideSnapshots(rig, tree));
  return rows;
}

/** Measures the resident memory of a server on each side, empty and filled. */
export async function memoryRows(rig: Rig, sides: Sides, rounds = 1): Promise<Row[]> {
  rig.say("memory");
  const measure = async ([side, options]: Sides[number]) => {
    await using server = await startServer(rig, side, {
      ...options,
      flags: [],
      cfg: { snapCount: String(never) },
    });
    await Bun.sleep(2000);
    const idleMb = memoryMb(server.pid);
    await fillTree(server, znodesOf(rig));
    // By then the server has returned the memory that filling used.
    await Bun.sleep(rig.quick ? 2000 : 30_000);
    return [idleMb, memoryMb(server.pid)];
  };
  // No time is measured, so all servers run at once.
  const found = await Promise.all(
    sides.map((side) => Promise.all(Array.from({ length: rounds }, () => measure(side)))),
  );
  return ["memory, idle, MB", `memory with ${numberText(znodesOf(rig))} znodes of 100 bytes, MB`]
    .map((measure, at) => ({ measure, values: found.map((all) => all.map((figures) => figures[at])) }));
}

/** It starts from a copy, since a start can write a snapshot. */
async function startCopy(rig: Rig, tree: Tree, from: "logs" | "snapshot"): Promise<Figures> {
  const dataDir = rig.directory("copy");
  copyDurably(tree[from], dataDir);
  await using stack = new AsyncDisposableStack();
  stack.defer(() => rmSync(dataDir, { recursive: true }));
  const server = stack.use(await tree.start(dataDir));
  const name = `start from ${from === "logs" ? "logs" : "a snapshot"}`;
  return { [`${name}, ms`]: server.startMs, [`${name}, CPU ms`]: readCpuMs(server.pid).all };
}

/** A start fsyncs the data, which must not have to wait for the copy. */
function copyDurably(from: string, to: string): void {
  cpSync(from, to, { recursive: true });
  Bun.spawnSync(["sync", "-f", to]);
}

/** Makes a snapshot due by a few writes, and leaves the server alone until it is written. */
async function snapshotIdle(rig: Rig, tree: Tree, rounds: number): Promise<Figures> {
  copyDurably(tree.logs, tree.snapshot);
  await using server = await tree.start(tree.snapshot, 20);
  await using client = await connect(server.address);
  // Both take one snapshot because of the start. It does not count.
  while (snapshotTimes(server).length === 0) await Bun.sleep(100);
  for (let round = 0; round < rounds; round++) {
    const before = snapshotTimes(server).length;
    await Promise.all(Array.from({ length: 25 }, () => client.setData("/filled", "")));
    while (snapshotTimes(server).length === before) await Bun.sleep(100);
  }
  Bun.spawnSync([rig.binary, "purge", tree.snapshot, "-n", "3"]);
  return { "one snapshot on an idle server, ms": medianOf(snapshotTimes(server).slice(1)) };
}

async function writeBesideSnapshots(rig: Rig, tree: Tree): Promise<Figures> {
  const seconds = rig.quick ? 2 : 6;
  const figures: Figures = {};
  let snapCount = never;
  for (const when of ["no snapshot", "during snapshots"]) {
    await using server = await tree.start(tree.snapshot, snapCount);
    await waitUntilIdle(server);
    const before = snapshotTimes(server).length;
    const flags = `--mix set --connections 1 --duration ${seconds}s`;
    const { p99Ms, maxMs, opsPerSecond } = await load(rig.binary, server, flags);
    figures[`one writer, ${when}: p99 ms`] = p99Ms!;
    if (snapCount !== never) {
      figures[`one writer, ${when}: longest ms`] = maxMs;
      figures["one snapshot beside that writer, ms"] = medianOf(snapshotTimes(server).slice(before));
    }
    // A snapshot is due after half of snapCount to all of it: several times in these seconds.
    snapCount = Math.ceil(opsPerSecond * seconds * 0.3);
  }
  return figures;
}

/** Waits until the snapshot that a start writes in the background has ended. */
async function waitUntilIdle({ pid }: Server): Promise<void> {
  const intervalMs = 500;
  let cpuMs: number;
  do {
    cpuMs = readCpuMs(pid).all;
    await Bun.sleep(intervalMs);
  } while (readCpuMs(pid).all - cpuMs > intervalMs / 10);
}

function snapshotTimes(server: Server): number[] {
  return [...server.log().matchAll(snapshotLine)].map(([, ms]) => Number(ms));
}

if (import.meta.main) {
  const about = "Fills dist/zoon and Apache ZooKeeper with a million znodes. Measures starts and snapshots.";
  const options = benchCommand("bench:large", about)
    .option("--rounds <n>", "starts of each kind, and snapshots", createWholeNumberParser(1, 1000), 3).parse()
    .opts();
  await runBench("bench:large", options, async (rig) => {
    ensureApache(apacheVersion);
    const rows = await largeTreeRows(rig, bothSides, options.rounds);
    const table = ratioTable("Apache", rows.filter(hasRange));
    return {
      pages: {
        "performance.md": `${rig.surroundings(apacheVersion)}\n\n${table}`,
      },
      figures: rows,
    };
  });
}
