#!/usr/bin/env bun
/**
 * `npm run bench:apache`: Zoon beside Apache ZooKeeper 3.8 on this machine, one server and three, with logs that are
 * fsynced. Both run all the time and are loaded in turn.
 */
import { statSync } from "node:fs";
import { resolve } from "node:path";
import { ensureApache } from "../test/interop/apache_install.ts";
import { endChild, lineOf, outputOf, startChild } from "./children.ts";
import { runBench } from "./command.ts";
import { measureFailover } from "./failover.ts";
import { alternate, type Figures, fillTree, load, type Rounds } from "./load.ts";
import { countText, megabytes, numberText, spreadText, tableText } from "./markdown.ts";
import { type Cores, coresApart, coresShared, movePid, rssBytesOf } from "./processes.ts";
import { javaVersion, type Rig } from "./rig.ts";
import { type Side, startEnsemble, startServer, stopServer, targetOf, withServer } from "./servers.ts";
import { medianOf, spreadOf } from "./statistics.ts";
import { belowRow, detailsText, failoverRows, rateRow, type TargetRow, targetsText } from "./targets.ts";

/** Name, flags of `zoon bench`, and how many times Apache's rate Zoon must reach. */
type Load = readonly [string, readonly string[], number];

const gets = ["--mix", "get"], sets = ["--mix", "set"], many = ["--in-flight", "32"];
const loadsOfOne: readonly Load[] = [
  ["gets, 32 in flight", [...gets, ...many], 10],
  ["gets, closed loop", gets, 1.8],
  ["sets, 32 in flight", [...sets, ...many], 4.5],
  ["sets, closed loop", sets, 1.5],
];
const loadsOfThree: readonly Load[] = [
  ["gets, 32 in flight", [...gets, ...many], 10],
  ["gets, closed loop", gets, 2.5],
  ["sets, 32 in flight", [...sets, ...many], 4.5],
  ["sets, closed loop", sets, 2.5],
  ["10:1 mix, 8 in flight", ["--in-flight", "8"], 5],
];

const sides = ["zoon", "apache"] as const;
const startMaxMs = 60_000;
/** Memory is read this long after the last request. */
const restMs = 10_000;

interface Part {
  readonly rows: readonly TargetRow[];
  readonly details: readonly string[];
  readonly figures: unknown;
}

async function measureOne(rig: Rig, rounds: Omit<Rounds, "command">, quick: boolean): Promise<Part> {
  const cores = coresApart();
  rig.say("one server: starts, memory, shell");
  const startMs = {
    zoon: await repeated(quick ? 5 : 20, () => startZoonMs(rig, ["server", "--client-port", "0"])),
    apache: await repeated(quick ? 1 : 3, async () => {
      const beganMs = performance.now();
      return await withServer(rig, "apache", {}, () => Promise.resolve(performance.now() - beganMs));
    }),
  };
  const idle = await ofBoth((side) =>
    withServer(rig, side, {}, async ({ pid }) => {
      await Bun.sleep(2000);
      return [megabytes(rssBytesOf(pid))];
    })
  );
  const shellMs = await withServer(rig, "zoon", {}, ({ address }) =>
    repeated(quick ? 5 : 20, async () => {
      const beganMs = performance.now();
      await outputOf([rig.binary, "shell", "-s", address, "ls", "/"], 10_000);
      return performance.now() - beganMs;
    }));

  const servers = await ofBoth((side) => startServer(rig, side, { cores: cores.server }));
  const targets = { zoon: targetOf(servers.zoon), apache: targetOf(servers.apache) };
  const command = cores.generator;
  const found = await alternate(rig, targets, flagsOf(loadsOfOne), { ...rounds, command });
  for (const side of sides) await stopServer(servers[side]);
  const responder = startChild([
    ...cores.server,
    process.execPath,
    resolve(import.meta.dir, "canned_responder.ts"),
  ]);
  const [, port] = await lineOf(responder, /(\d+)\n/, 10_000);
  const canned = { servers: [{ host: "127.0.0.1", port: Number(port) }], pids: [responder.pid!] };
  const ceiling = await alternate(rig, { canned }, flagsOf(loadsOfOne.slice(0, 2)), { ...rounds, command });
  await endChild(responder);

  const znodes = quick ? 100_000 : 1_000_000;
  const large = await ofBoth((side) => measureLargeTree(rig, side, znodes, cores));
  const memory = { zoon: [large.zoon.rssMb], apache: [large.apache.rssMb] };
  return {
    rows: [
      ...loadsOfOne.map(([name, , atLeast]) => rateRow(`one server: ${name}`, found[name], atLeast)),
      belowRow("one server: start to ready", "ms", startMs, 60),
      belowRow("memory, idle", "MB", idle, 70),
      belowRow(`memory with ${countText(znodes)} znodes of 100 bytes`, "MB", memory, 260),
      belowRow("zoon shell ls /, whole process", "ms", { zoon: shellMs, apache: null }, 60),
    ],
    details: [
      `### One server\n\n50 connections; ${cores.text}.`,
      detailsText(
        Object.fromEntries(loadsOfOne.map(([name]) => [name, { ...found[name], ...ceiling[name] }])),
      ),
      `The canned responder answers with prepared bytes and stores nothing: that is the most that machine and runtime allow. ${
        Object.entries(ceiling).map(([name, { canned }]) => {
          const [ours, most] = [found[name].zoon, canned].map((all) =>
            medianOf(all.map((one) => one.opsPerSecond))
          );
          return `Zoon reaches ${Math.round(ours / most * 100)}% of it (${name}).`;
        }).join(" ")
      }`,
      tableText(
        [`with ${countText(znodes)} znodes`, "Zoon", "Apache"],
        Object.keys(large.zoon).map((name) => [
          largeTreeNames[name as keyof LargeTree],
          ...sides.map((side) => numberText(large[side][name as keyof LargeTree])),
        ]),
      ),
      `The executable has ${numberText(megabytes(statSync(rig.binary).size))} MB.`,
    ],
    figures: { startMs, idle, shellMs, found, ceiling, large },
  };
}

async function measureThree(rig: Rig, rounds: Omit<Rounds, "command">, quick: boolean): Promise<Part> {
  rig.say("three servers");
  const words = ["ensemble", "3", "--base-port", "0", "--exit-with-parent"];
  const startMs = {
    zoon: await repeated(quick ? 5 : 20, () => startZoonMs(rig, words)),
    apache: await repeated(quick ? 1 : 3, async () => {
      const ensemble = await startEnsemble(rig, "apache", { voters: 3 });
      await ensemble.close();
      return ensemble.startMs;
    }),
  };
  const targets = await ofBoth((side) => startEnsemble(rig, side, { voters: 3 }));
  const flags = Object.fromEntries(
    loadsOfThree.map(([name, own]) => [name, [...own, "--connections", "48"]]),
  );
  const found = await alternate(rig, targets, flags, { ...rounds, command: [] });
  const memory = sides.map((side) => {
    const all = spreadOf(targets[side].pids.map((pid) => megabytes(rssBytesOf(pid))));
    return `${side} ${spreadText(all)} MB`;
  });
  for (const side of sides) await targets[side].close();
  return {
    rows: [
      ...loadsOfThree.map(([name, , atLeast]) => rateRow(`three servers: ${name}`, found[name], atLeast)),
      belowRow("three servers: nothing to ready", "ms", startMs, 500),
    ],
    details: [
      `### Three servers\n\n48 connections, 16 to each server; ${coresShared().text}, so their CPU time together is the limit.`,
      detailsText(found),
      `Memory of each server after it: ${memory.join(", ")}.`,
    ],
    figures: { startMs, found },
  };
}

const largeTreeNames = {
  rssMb: `memory ${restMs / 1000} s after the last create, MB`,
  restartMs: "start to ready, ms",
  rssRestartedMb: "memory after that, MB",
  quietP99Ms: "one writer, no snapshot: p99 ms",
  quietMaxMs: "longest ms",
  snapshotP99Ms: "one writer, during snapshots: p99 ms",
  snapshotMaxMs: "longest ms",
  snapshotMs: "one snapshot, ms",
};
type LargeTree = Record<keyof typeof largeTreeNames, number>;

/** How each server's log tells that a snapshot is done, and how long it took. */
const snapshotDone: Record<Side, RegExp> = {
  zoon: /Snapshot written .*\bms=(\d+)/g,
  apache: /Snapshot taken in (\d+) ms/g,
};

/** Fills a server, starts it again, and looks how its snapshots affect a single writer. */
async function measureLargeTree(rig: Rig, side: Side, znodes: number, cores: Cores): Promise<LargeTree> {
  rig.say(`${side}: ${znodes} znodes`);
  const dataDir = rig.directory(side);
  const rssMb = await withServer(rig, side, { dataDir, cores: cores.server }, async (server) => {
    await fillTree(server, znodes);
    await Bun.sleep(restMs);
    return megabytes(rssBytesOf(server.pid));
  });
  const writer = ["--mix", "set", "--connections", "1", "--duration", "10s"];
  const write = (server: Parameters<typeof targetOf>[0]) =>
    load(rig.binary, targetOf(server), writer, cores.generator);
  const beganMs = performance.now();
  const quiet = await withServer(rig, side, { dataDir, cfg: { snapCount: "1000000000" } }, async (server) => {
    const restartMs = performance.now() - beganMs;
    movePid(server.pid, cores.server);
    await Bun.sleep(restMs / 2);
    return { restartMs, rssRestartedMb: megabytes(rssBytesOf(server.pid)), figures: await write(server) };
  });
  // A snapshot is due after half of snapCount to all of it: several times in these seconds.
  const cfg = { snapCount: String(Math.ceil(quiet.figures.opsPerSecond * 3)) };
  return await withServer(rig, side, { dataDir, cfg, cores: cores.server }, async (server) => {
    const figures: Figures = await write(server);
    const times = [...server.log().matchAll(snapshotDone[side])].map(([, ms]) => Number(ms));
    return {
      rssMb,
      restartMs: quiet.restartMs,
      rssRestartedMb: quiet.rssRestartedMb,
      quietP99Ms: quiet.figures.p99Ms,
      quietMaxMs: quiet.figures.maxMs,
      snapshotP99Ms: figures.p99Ms,
      snapshotMaxMs: figures.maxMs,
      snapshotMs: medianOf(times),
    };
  });
}

/** @returns Time from the start of a command until it prints that it is ready. */
async function startZoonMs(rig: Rig, words: readonly string[]): Promise<number> {
  const beganMs = performance.now();
  const child = startChild([rig.binary, ...words, "--data-dir", rig.directory("start")]);
  await lineOf(child, /^ready\b.*\n/m, startMaxMs);
  const ms = performance.now() - beganMs;
  await endChild(child);
  return ms;
}

async function repeated(count: number, measure: () => Promise<number>): Promise<number[]> {
  const all: number[] = [];
  for (let run = 0; run < count; run++) all.push(await measure());
  return all;
}

async function ofBoth<T>(measure: (side: Side) => Promise<T>): Promise<Record<Side, T>> {
  return { zoon: await measure("zoon"), apache: await measure("apache") };
}

function flagsOf(loads: readonly Load[]): Record<string, readonly string[]> {
  return Object.fromEntries(loads.map(([name, flags]) => [name, flags]));
}

await runBench({
  name: "bench:apache",
  page: "performance.md",
  about:
    "Compares dist/zoon with Apache ZooKeeper 3.8, which is installed if it is missing and this user is root.",
  numbers: {
    rounds: [5, "rounds of each load"],
    kills: [20, "how many leaders are killed on each side"],
  },
  parts: ["one", "three", "failover"],
  minutesMax: 40,
  async run({ rig, quick, numbers, wants }) {
    ensureApache("3.8");
    const rounds = { rounds: quick ? 2 : numbers.rounds, seconds: quick ? 2 : 3 };
    const parts: Part[] = [];
    if (wants("one")) parts.push(await measureOne(rig, rounds, quick));
    if (wants("three")) parts.push(await measureThree(rig, rounds, quick));
    if (wants("failover")) {
      const found = await measureFailover(rig, quick ? 3 : numbers.kills);
      const times = (side: Side) => found[side].map(({ survivorMs }) => survivorMs);
      const rows = failoverRows({ zoon: times("zoon"), apache: times("apache") });
      parts.push({ rows, details: [], figures: found });
    }
    const text = [
      rig.surroundings(
        `Apache ZooKeeper 3.8 on ${javaVersion()} with 1000 MB of heap and the serial collector`,
      ),
      targetsText(parts.flatMap(({ rows }) => rows)),
      `Medians of ${rounds.rounds} rounds of ${rounds.seconds} s. Ratios (least to most) are those of each pair of rounds.`,
    ].join("\n\n");
    const details = parts.flatMap((part) => part.details).join("\n\n");
    return { text, details, figures: parts.map(({ figures }) => figures) };
  },
});
