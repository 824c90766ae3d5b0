#!/usr/bin/env bun
/**
 * `npm run bench:released`: today's build beside the first release, in alternating rounds. It shows whether a feature costs speed.
 * CPU time counts most, as other work on the machine disturbs it least.
 */
import { buildRelease } from "./build_release.ts";
import { endChild, lineOf, startChild } from "./children.ts";
import { runBench } from "./command.ts";
import { killLeaders } from "./failover.ts";
import { alternate } from "./load.ts";
import { numberText, spreadText, tableText } from "./markdown.ts";
import { coresApart, coresShared } from "./processes.ts";
import type { Rig } from "./rig.ts";
import { startEnsemble, startServer, stopServer, targetOf } from "./servers.ts";
import { medianOf, spreadOf } from "./statistics.ts";

/** No later version was faster. */
const release = "5230de6";

const versions = ["today", "release"] as const;
type Version = typeof versions[number];
type Binaries = Readonly<Record<Version, string>>;
/** Measured values by what was measured. */
type Found = Record<string, Readonly<Record<Version, readonly number[]>>>;

const brief = ["--warmup", "200ms"];
const loads = {
  "gets, 32 in flight": [...brief, "--mix", "get", "--in-flight", "32"],
  "gets, closed loop": [...brief, "--mix", "get"],
  "sets, 32 in flight": [...brief, "--mix", "set", "--in-flight", "32"],
  "sets, closed loop": [...brief, "--mix", "set"],
  "creates and deletes, 32 in flight": [...brief, "--mix", "create,delete", "--in-flight", "32"],
};

await runBench({
  name: "bench:released",
  about: `Compares dist/zoon with the first release (${release}): CPU time of requests, starts, and failover.
Builds the release from git, once. Then it takes two minutes.`,
  numbers: {
    rounds: [3, "rounds of each load"],
    runs: [1, "how often the rounds are run, each time with new processes"],
    servers: [1, "servers under load; more than one are an ensemble"],
    starts: [15, "starts of each program"],
    kills: [8, "how many leaders are killed on each side"],
  },
  parts: ["starts", "loads", "failover"],
  minutesMax: 30,
  async run({ rig, quick, numbers: { rounds, runs, servers, starts, kills }, wants }) {
    const binaries = { today: rig.binary, release: buildRelease(release, (text) => rig.say(text)) };
    const found: Found = {};
    if (wants("starts")) Object.assign(found, await measureStarts(rig, binaries, quick ? 5 : starts));
    if (wants("loads")) {
      Object.assign(found, await measureLoads(rig, binaries, { servers, runs, rounds: quick ? 1 : rounds }));
    }
    if (wants("failover")) {
      const ensembles = versions.map((name) => ({ name, side: "zoon" as const, binary: binaries[name] }));
      const all = await killLeaders(rig, quick ? 3 : kills, ensembles);
      const times = (version: Version) => all[version].map(({ survivorMs }) => survivorMs);
      found["leader killed to the next write, ms"] = { today: times("today"), release: times("release") };
    }
    const rows = Object.entries(found).map(([name, { today, release }]) => {
      // By pairs of rounds, since the speed of a machine changes less within a pair than within the run.
      const ratio = medianOf(today.map((value, round) => value / release[round]));
      return [name, spreadText(spreadOf(today)), spreadText(spreadOf(release)), `${numberText(ratio)}×`];
    });
    const text = `${rig.surroundings()}\n\n${tableText(["median", "today", release, "ratio"], rows)}`;
    return { text, figures: found };
  },
});

/** CPU time of all servers for each request. */
async function measureLoads(
  rig: Rig,
  binaries: Binaries,
  { servers, runs, rounds }: { readonly servers: number; readonly runs: number; readonly rounds: number },
): Promise<Found> {
  const cores = servers === 1 ? coresApart() : coresShared();
  const start = async (binary: string) => {
    if (servers > 1) return await startEnsemble(rig, "zoon", { voters: servers, binary });
    const server = await startServer(rig, "zoon", { binary, cores: cores.server });
    return { ...targetOf(server), close: () => stopServer(server) };
  };
  const found: Record<string, Record<Version, number[]>> = {};
  for (let run = 0; run < runs; run++) {
    const targets = { today: await start(binaries.today), release: await start(binaries.release) };
    const all = await alternate(rig, targets, loads, { rounds, seconds: 2, command: cores.generator });
    for (const version of versions) await targets[version].close();
    for (const [name, figures] of Object.entries(all)) {
      const values = found[`${name}: CPU µs/request`] ??= { today: [], release: [] };
      for (const version of versions) {
        values[version].push(...figures[version].map(({ cpuUsPerOp }) => cpuUsPerOp));
      }
    }
  }
  return found;
}

/** CPU time and duration of two short commands, and the time until a server is ready. */
async function measureStarts(rig: Rig, binaries: Binaries, count: number): Promise<Found> {
  rig.say("starts");
  const server = await startServer(rig, "zoon");
  const found: Record<string, Record<Version, number[]>> = {};
  const add = (name: string, version: Version, value: number) =>
    (found[name] ??= { today: [], release: [] })[version].push(value);
  const commands = {
    "zoon --version": ["--version"],
    "zoon shell ls /": ["shell", "-s", server.address, "ls", "/"],
  };
  for (let round = 0; round < count; round++) {
    for (const version of round % 2 === 0 ? versions : versions.toReversed()) {
      for (const [name, words] of Object.entries(commands)) {
        const beganMs = performance.now();
        const { resourceUsage } = Bun.spawnSync([binaries[version], ...words]);
        add(`${name}: CPU ms`, version, Number(resourceUsage.cpuTime.total) / 1000);
        add(`${name}: ms`, version, performance.now() - beganMs);
      }
      const words = ["server", "--client-port", "0", "--data-dir", rig.directory("start")];
      const beganMs = performance.now();
      const child = startChild([binaries[version], ...words]);
      await lineOf(child, /^ready\b.*\n/m, 60_000);
      add("server to ready: ms", version, performance.now() - beganMs);
      await endChild(child);
    }
  }
  await stopServer(server);
  return found;
}
