#!/usr/bin/env bun
/** `npm run bench:apache`: Zoon compared with Apache ZooKeeper on this machine, under each kind of load. */
import type { Result } from "../cli/bench/result.ts";
import { createWholeNumberParser } from "../cli/lib/kit/command_line/flags.ts";
import { ensureApache } from "../test/interop/apache_install.ts";
import { measureCaches } from "./caches.ts";
import { benchCommand, runBench } from "./command.ts";
import { measureDistance } from "./distance.ts";
import { failoverRows } from "./failover.ts";
import { memoryRows } from "./large_tree.ts";
import { alternate, basicLoads, type Loads, roundsOf, startBench, warmUp, warmUpLoad } from "./load.ts";
import { tableText } from "./markdown.ts";
import { cpuUsOf, hasRange, rateRow, ratioCells, ratioTable, type Row } from "./ratio_table.ts";
import type { Rig } from "./rig.ts";
import { apacheVersion, bothSides, loadedHeapMb, readyMs, start } from "./servers.ts";
import { shellRows } from "./shell.ts";
import { SlowFsync } from "./slow_fsync.ts";

/** Large values come last, as they fill the page cache and Apache's heap. */
const allLoads: Loads = {
  ...basicLoads,
  "set, 12 clients": "--mix set --connections 12",
  "set, 3 clients": "--mix set --connections 3",
  "set, 1 client": "--mix set --connections 1",
  "get, 1 client": "--mix get --connections 1",
  "10 gets to 1 set, 48 clients": "--mix get=10,set=1 --connections 48",
  "create and delete, 48 clients": "--mix create,delete --connections 48",
  "multi, 48 clients": "--mix multi --connections 48",
  "set that 300 clients watch": "--mix watch --connections 300",
  "new session, 12 clients": "--mix connect --connections 12",
  "get of 100 KiB, 12 clients": "--mix get --connections 12 --value-size 100k --keys 20",
  "set of 10 KiB, 12 clients": "--mix set --connections 12 --value-size 10k --keys 20",
  "set of 100 KiB, 12 clients": "--mix set --connections 12 --value-size 100k --keys 20",
  "set of 900 KiB, 3 clients": "--mix set --connections 3 --value-size 900k --keys 6",
};
const shapes = {
  three: {
    title: "three servers",
    voters: 3,
    loads: allLoads,
    warmUpSeconds: 60,
    command: "ensemble --base-port 0",
  },
  one: {
    title: "one server",
    voters: 1,
    loads: basicLoads,
    warmUpSeconds: 20,
    command: "server --client-port 0",
  },
};
const slowDiskMs = 2;
/** Watch fan-out makes too few sets in 1 s for a p99. The tables have no p99 for the slow disk. */
const watchRoundSeconds = 5;

const about =
  `Compares dist/zoon with Apache ZooKeeper ${apacheVersion}, which it installs if it is missing. ` +
  "Takes about 30 minutes, and needs Linux, a C compiler, 12 GB of memory and 40 GB of disk.";
const options = benchCommand(
  "bench:apache",
  about,
  ["three", "one", "apart", "caches", "starts", "shell", "memory", "failover"],
  ["caches"],
)
  .option("--rounds <n>", "rounds of each load; an even number", createWholeNumberParser(2, 1000), 4)
  .option("--kills <n>", "leaders that are killed on each side", createWholeNumberParser(1, 1000), 5).parse()
  .opts();

await runBench("bench:apache", options, async (rig) => {
  ensureApache(apacheVersion);
  const slowFsync = new SlowFsync(rig.directory("fsync"));
  const rows = [
    ...rig.wants("starts") ? await startRows(rig) : [],
    ...rig.wants("shell") ? await shellRows(rig) : [],
    ...rig.wants("memory") ? await memoryRows(rig, bothSides, 3) : [],
    ...rig.wants("failover") ? await failoverRows(rig, bothSides, options) : [],
  ];
  const loads: [string, Measured[]][] = [];
  for (const [part, shape] of Object.entries(shapes).toReversed()) {
    if (rig.wants(part)) loads.unshift([shape.title, await measureLoads(rig, shape, slowFsync)]);
  }
  const apart = rig.wants("apart") ? await measureDistance(rig, options.rounds) : undefined;
  const caches = rig.wants("caches") ? await measureCaches(rig, options.rounds) : undefined;
  const surroundings = rig.surroundings(apacheVersion);
  const pages = {
    ...loads.length + rows.length > 0 && {
      "performance.md": [
        surroundings,
        ...loads.map(([title, measured]) => rateTable(title, measured)),
        ...rows.length > 0 ? [ratioTable("Apache", rows.filter(hasRange))] : [],
      ].join("\n\n"),
      "measurements.md": loads.map(([title, measured]) => costTable(title, measured)).join("\n\n"),
    },
    ...apart && { "performance.md#apart": apart.table },
    ...caches && { "performance.md#caches": `${surroundings}\n\n${caches.table}` },
  };
  return {
    pages,
    figures: { rows, loads: Object.fromEntries(loads), apart: apart?.rows, caches: caches?.rows },
  };
});

/** The rounds of one load, Zoon's and Apache's. Reads are not measured on the slow disk. */
interface Measured {
  readonly name: string;
  readonly local: Result[][];
  readonly slow: Result[][] | null;
}

async function measureLoads(rig: Rig, shape: typeof shapes.one, slowFsync: SlowFsync): Promise<Measured[]> {
  const { title, voters, loads, warmUpSeconds } = shape;
  await using zoon = await slowFsync.preload(async () => await start(rig, "zoon", { voters }));
  await using apache = await slowFsync.preload(async () =>
    await start(rig, "apache", { voters, heapMb: loadedHeapMb, version: apacheVersion })
  );
  rig.say(`${title}: warming up`);
  await warmUp(rig, zoon, warmUpLoad, { secondsMin: warmUpSeconds / 4, stepSeconds: 1 });
  await warmUp(rig, apache, warmUpLoad, { secondsMin: warmUpSeconds, stepSeconds: warmUpSeconds / 10 });
  const measured: Measured[] = [];
  for (const [name, flags] of Object.entries(loads)) {
    rig.say(`${title}: ${name}`);
    await warmUp(rig, apache, flags, { secondsMin: 3, stepSeconds: 1 });
    if (!rig.quick) await startBench(rig.binary, zoon, `${flags} --warmup 0 --duration 1s`).report();
    const measure = (seconds: number) => roundsOf(rig, [zoon, apache], flags, 2, seconds);
    const disks = [() => measure(flags.includes("--mix watch") ? watchRoundSeconds : 1)];
    if (!name.startsWith("get")) disks.push(() => slowFsync.during(slowDiskMs, () => measure(1)));
    // The disks take turns, too: the machine's speed changes more within a minute than they differ.
    const byDisk = await alternate(
      disks,
      rig.quick ? 1 : Math.ceil(options.rounds / 2),
      (measureOn) => measureOn(),
    );
    const [local, slow = null] = byDisk.map((runs) =>
      [0, 1].map((side) => runs.flatMap((sides) => sides[side]))
    );
    measured.push({ name, local, slow });
  }
  return measured;
}

function rateTable(title: string, measured: readonly Measured[]): string {
  return tableText(
    [`${title}, per second`, "Zoon", "Apache", "ratio", "slow disk: Zoon", "Apache", "ratio"],
    measured.map(({ name, local, slow }) => [
      name,
      ...[local, slow].flatMap((sides) =>
        sides === null ? ["-", "-", "-"] : ratioCells(rateRow(name, sides))
      ),
    ]),
  );
}

function costTable(title: string, measured: readonly Measured[]): string {
  const columns: Record<string, (rounds: Result[]) => number[]> = {
    "p99 ms": (rounds) => rounds.map(({ all }) => all.p99Ms!),
    "CPU µs": cpuUsOf,
  };
  return tableText(
    [title, ...Object.keys(columns).flatMap((column) => [`${column}: Zoon`, "Apache", "ratio"])],
    measured.map((
      { name, local },
    ) => [
      name,
      ...Object.values(columns).flatMap((of) => ratioCells({ measure: name, values: local.map(of) })),
    ]),
  );
}

async function startRows(rig: Rig): Promise<Row[]> {
  rig.say("starts");
  const rows: Row[] = [];
  for (const { title, voters, command } of [shapes.one, shapes.three]) {
    const startApache = async () => {
      await using started = await start(rig, "apache", { voters, version: apacheVersion });
      return started.startMs;
    };
    const sides = [() => readyMs(rig, rig.binary, command), startApache];
    const values = await alternate(sides, rig.quick ? 1 : 5, (startSide) => startSide());
    rows.push({ measure: `${title}: start to ready, ms`, values });
  }
  return rows;
}
