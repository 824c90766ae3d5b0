#!/usr/bin/env bun
/**
 * `npm run bench:growth`: how rates, latencies, CPU time and memory change while one thing grows, and how long small reads
 * wait beside large requests of other clients.
 */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { outputOf } from "./children.ts";
import { runBench } from "./command.ts";
import { type Figures, fillTree, load, type Target } from "./load.ts";
import { countText, megabytes, numberText, tableText } from "./markdown.ts";
import { measurePauses, pausesText } from "./pauses.ts";
import { type Cores, coresApart, cpuSecondsOf, familyOf, raiseFilesMax, rssBytesOf } from "./processes.ts";
import type { Rig } from "./rig.ts";
import { type ServerOptions, startEnsemble, targetOf, withServer } from "./servers.ts";
import { slopeOf } from "./statistics.ts";
import { WatchHolder } from "./watch_holder.ts";

/** Each step gets these loads. */
const mixes = { gets: ["--mix", "get"], sets: ["--mix", "set"], "10:1": ["--mix", "get=10,set=1"] };

/** One step of something that grows. */
interface Step {
  readonly at: string;
  /** Flags of `zoon bench`. */
  readonly flags?: readonly string[];
  readonly server?: ServerOptions;
  readonly ensemble?: { readonly voters: number; readonly observers?: number };
  /** Runs before the loads. @returns Ends what it started. */
  readonly prepare?: (address: Target["servers"][number]) => Promise<void | (() => Promise<void>)>;
  /** Connections that it needs: a process may not be allowed to open that many files. */
  readonly connections?: number;
  /** How many things there are whose memory is measured. */
  readonly count?: number;
}

/** Something that grows. */
interface Sweep {
  readonly by: string;
  readonly about: string;
  /** What costs memory, such as `znode`. */
  readonly memoryOf?: string;
  readonly steps: readonly Step[];
}

const eight = ["--in-flight", "8"];
const sweeps: Readonly<Record<string, Sweep>> = {
  connections: {
    by: "connections",
    about: "One request in flight on each.",
    steps: [10, 100, 1000, 10_000].map((connections) => ({
      at: countText(connections),
      connections,
      flags: ["--connections", String(connections)],
    })),
  },
  "in-flight": {
    by: "requests in flight",
    about: "On each of 50 connections.",
    steps: [1, 2, 4, 8, 16, 32, 64, 128].map((count) => ({
      at: String(count),
      flags: ["--in-flight", String(count)],
    })),
  },
  values: {
    by: "bytes of data",
    about: "20 connections, one request in flight on each, 100 znodes.",
    steps: ["0", "100", "1k", "10k", "100k", "512k"].map((size) => ({
      at: size,
      flags: ["--connections", "20", "--keys", "100", "--value-size", size],
    })),
  },
  znodes: {
    by: "znodes",
    about: "50 connections, 8 in flight.",
    memoryOf: "znode of 100 bytes",
    steps: [1000, 10_000, 100_000, 1_000_000].map((count) => ({
      at: countText(count),
      flags: eight,
      count,
      prepare: (address) => fillTree(address, count),
    })),
  },
  watches: {
    by: "watches",
    about: "50 connections, 8 in flight; 100 other sessions hold the watches.",
    memoryOf: "watch",
    steps: [0, 25_000, 50_000, 100_000].map((count) => ({
      at: countText(count),
      flags: eight,
      count,
      prepare: async (address) => {
        const holder = await WatchHolder.open(address, count);
        return () => holder.close();
      },
    })),
  },
  servers: {
    by: "servers",
    about: "48 connections over all of them, 8 in flight; servers and generator share the cores.",
    steps: [[1, 0], [3, 0], [5, 0], [3, 2]].map(([voters, observers]) => ({
      at: observers === 0 ? String(voters) : `${voters} and ${observers} observers`,
      flags: ["--connections", "48", ...eight],
      ...(voters === 1 ? { server: { flags: [] } } : { ensemble: { voters, observers } }),
    })),
  },
  workers: {
    by: "processes of one server",
    about:
      "`zoon server --workers N`, 50 connections, 32 in flight; processes and generator share the cores.",
    steps: ["1", "2", "3"].map((workers) => ({
      at: workers,
      flags: ["--in-flight", "32"],
      server: { flags: ["--workers", workers] },
    })),
  },
};

/** Memory is read this long after the last change: what filling used has been returned. */
const restMs = 4000;
/** Files that a process opens besides its connections. */
const otherFiles = 200;

await runBench({
  name: "bench:growth",
  page: "measurements.md",
  about:
    "Measures dist/zoon with the load generator of zoon bench. A step that the system does not allow is left out.",
  parts: [...Object.keys(sweeps), "fan-out", "sessions", "churn", "pauses"],
  minutesMax: 40,
  async run({ rig, quick, wants }) {
    const seconds = ["--duration", quick ? "2s" : "4s"];
    const filesMax = raiseFilesMax();
    const cores = coresApart();
    const figures: Record<string, unknown> = {};
    const parts: string[] = [];
    /** Runs the steps, and says why one is left out. */
    const each = async <T>(
      steps: readonly T[],
      name: (step: T) => string,
      connections: (step: T) => number,
      run: (
        step: T,
      ) => Promise<readonly string[]>,
    ) => {
      const rows: (readonly string[])[] = [];
      const left: string[] = [];
      for (const step of quick ? steps.slice(0, 2) : steps) {
        try {
          if (connections(step) + otherFiles > filesMax) {
            throw new Error(`a process may open ${filesMax} files only`);
          }
          rows.push([name(step), ...await run(step)]);
          rig.say(`  ${rows.at(-1)!.join("  ")}`);
        } catch (error) {
          const [reason] = (error as Error).message.split("\n");
          left.push(`Left out: ${name(step)} (${reason}).`);
        }
      }
      return { rows, left };
    };

    for (const [name, { by, about, memoryOf, steps }] of Object.entries(sweeps)) {
      if (!wants(name)) continue;
      rig.say(`by ${by}`);
      const points: { x: number; y: number }[] = [];
      const { rows, left } = await each(
        steps,
        ({ at }) => at,
        ({ connections = 0 }) => connections,
        async (step) => {
          const { loads, rssBytes } = await measureStep(rig, cores, step, seconds);
          if (step.count !== undefined) points.push({ x: step.count, y: rssBytes });
          figures[`${name} ${step.at}`] = { loads, rssBytes };
          return loads.flatMap(({ opsPerSecond, p99Ms, p999Ms, cpuUsPerOp, generatorCpu }) => [
            `${countText(opsPerSecond)}${generatorCpu >= 0.9 ? "\\*" : ""}`,
            ...[p99Ms, p999Ms, cpuUsPerOp].map(numberText),
          ]);
        },
      );
      const head = Object.keys(mixes).flatMap((mix) => [`${mix}/s`, "p99 ms", "p99.9 ms", "CPU µs"]);
      parts.push(`**By ${by}.** ${about}`, tableText([by, ...head], rows), ...left);
      if (memoryOf !== undefined && points.length > 1) {
        parts.push(`One more ${memoryOf} takes ${countText(slopeOf(points))} bytes of memory.`);
      }
    }

    if (wants("fan-out")) {
      const { rows, left } = await each(
        [100, 1000, 10_000],
        countText,
        Number,
        (watchers) =>
          withServer(rig, "zoon", { cores: cores.server }, async (server) => {
            const flags = ["--mix", "watch", "--connections", String(watchers), ...seconds];
            const { count, p50Ms, maxMs } = await load(rig.binary, targetOf(server), flags, cores.generator);
            return [countText(count), numberText(p50Ms), numberText(maxMs)];
          }),
      );
      parts.push(
        "**Watch fan-out.** Time from the request to change a znode until the last of its watchers has the event.",
        tableText(["watchers", "changes", "median ms", "max ms"], rows),
        ...left,
      );
    }

    if (wants("sessions")) {
      const steps = [[0, 10], [2500, 10], [5000, 10], [10_000, 10], [10_000, 40]];
      const name = ([count, timeout]: number[]) => `${countText(count)} with a timeout of ${timeout} s`;
      const { rows, left } = await each(
        steps,
        name,
        ([count]) => count,
        ([count, timeout]) =>
          withServer(rig, "zoon", { cores: cores.server }, async (server) => {
            if (count === 0) {
              const before = cpuSecondsOf([server.pid]).all;
              await Bun.sleep(restMs);
              const cpu = (cpuSecondsOf([server.pid]).all - before) * 1000 / restMs;
              return [numberText(cpu * 100), numberText(megabytes(rssBytesOf(server.pid)))];
            }
            let rssBytes = 0;
            const look = setInterval(() => rssBytes = Math.max(rssBytes, rssBytesOf(server.pid)), 500);
            const flags = [
              "--mix",
              "get",
              "--connections",
              String(count),
              "--session-timeout",
              `${timeout}s`,
            ];
            const slow = ["--rate", "10", "--warmup", "3s", "--duration", quick ? "3s" : "10s"];
            const { serversCpu } = await load(
              rig.binary,
              targetOf(server),
              [...flags, ...slow],
              cores.generator,
            )
              .finally(() => clearInterval(look));
            return [numberText(serversCpu * 100), numberText(megabytes(rssBytes))];
          }),
      );
      parts.push(
        "**Idle sessions.** Each has a connection of its own and pings after a quarter of its session timeout.",
        tableText(["connected sessions", "CPU, % of a core", "memory MB"], rows),
        ...left,
      );
    }

    if (wants("churn")) parts.push(...await measureChurn(rig, cores, seconds));
    if (wants("pauses")) {
      const pauses = await measurePauses(rig, quick);
      figures.pauses = pauses;
      parts.push(pausesText(pauses));
    }
    const text = [
      rig.surroundings(),
      `One Zoon server; ${cores.text}, unless a table says otherwise. 1,000 znodes of 100 bytes. CPU is the servers' CPU time ` +
      "for each request. \\* marks where the generator used nearly a whole core and may have been the limit.",
      ...parts,
    ].join("\n\n");
    return { text, figures };
  },
});

/** Starts what a step needs and runs all loads on it. */
async function measureStep(
  rig: Rig,
  cores: Cores,
  { server: options, ensemble, prepare, flags = [] }: Step,
  seconds: readonly string[],
): Promise<{ readonly loads: Figures[]; readonly rssBytes: number }> {
  const measure = async (target: Target, command: readonly string[]) => {
    const end = await prepare?.(target.servers[0]);
    if (prepare !== undefined) await Bun.sleep(restMs);
    const rssBytes = rssBytesOf(target.pids[0]);
    const loads: Figures[] = [];
    for (const mix of Object.values(mixes)) {
      loads.push(await load(rig.binary, target, [...mix, ...flags, "--warmup", "2s", ...seconds], command));
    }
    await end?.();
    return { loads, rssBytes };
  };
  if (ensemble !== undefined) {
    const running = await startEnsemble(rig, "zoon", ensemble);
    return await measure(running, []).finally(() => running.close());
  }
  // Several processes need all cores.
  const pinned = options?.flags === undefined ? cores : { server: [], generator: [] };
  return await withServer(rig, "zoon", { cores: pinned.server, ...options }, async (server) => {
    // Workers listen once they have the tree.
    if (options !== undefined) await Bun.sleep(1500);
    return await measure({ servers: [server], pids: familyOf(server.pid) }, pinned.generator);
  });
}

/** Loads a server that takes snapshots, begins logs and is purged all the time, and one that does none of it. */
async function measureChurn(rig: Rig, cores: Cores, seconds: readonly string[]): Promise<string[]> {
  const rows: string[][] = [];
  let files = 0;
  for (const [name, snapCount] of [["calm", "1000000000"], ["churning", "20000"]]) {
    const dataDir = rig.directory("churn");
    await withServer(rig, "zoon", { dataDir, cfg: { snapCount }, cores: cores.server }, async (server) => {
      const seen = new Set<string>();
      const purge = setInterval(() => {
        for (const file of readdirSync(join(dataDir, "version-2"))) seen.add(file);
        void outputOf([rig.binary, "purge", dataDir, "-n", "3"], 10_000).catch((error: Error) =>
          rig.say(error.message)
        );
      }, 2000);
      for (const [mix, flags] of Object.entries(mixes)) {
        const target = targetOf(server);
        const { opsPerSecond, p50Ms, p99Ms, p999Ms, maxMs } = await load(
          rig.binary,
          target,
          [...flags, ...eight, "--keys", "20000", ...seconds],
          cores.generator,
        );
        rows.push([mix, name, countText(opsPerSecond), ...[p50Ms, p99Ms, p999Ms, maxMs].map(numberText)]);
      }
      clearInterval(purge);
      files = seen.size;
    });
  }
  return [
    `**Through snapshots, new logs and purges.** 20,000 znodes, 50 connections, 8 in flight. The churning server wrote ${files} ` +
    "snapshots and logs meanwhile, and was purged every 2 s.",
    tableText(["load", "server", "requests/s", "p50 ms", "p99 ms", "p99.9 ms", "max ms"], rows),
  ];
}
