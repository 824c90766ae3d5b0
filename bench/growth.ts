#!/usr/bin/env bun
/** `npm run bench:growth`: how rates, latencies, CPU time and memory change while one thing grows. */
import { readListValue } from "../cli/bench/report/variant_names.ts";
import type { JsonReport } from "../cli/bench/report/formats.ts";
import { benchCommand, runBench } from "./command.ts";
import { fillTree, resultsOf, type Target } from "./load.ts";
import { numberText, tableText } from "./markdown.ts";
import { watchesText, workersText } from "./pairs.ts";
import { pausesText, tlsCrowdText } from "./pauses.ts";
import type { Rig } from "./rig.ts";
import { coresText, memoryMb, type ServerOptions, start } from "./servers.ts";

/** Servers that are started for one row, or for all rows of a list. */
interface Setup extends ServerOptions {
  readonly at?: string;
  /** Further flags of `zoon bench`. */
  readonly load?: string;
  /** Runs before the loads. */
  prepare?(target: Target): Promise<void>;
}

interface Sweep {
  readonly about: string;
  /** Of `zoon bench`. */
  readonly flags: string;
  /** The flag that has a list. */
  readonly list?: string;
  readonly mixes?: readonly string[];
  readonly setups?: readonly Setup[];
}

const sweeps: Readonly<Record<string, Sweep>> = {
  connections: {
    about: "One request in flight on each.",
    list: "connections",
    flags: "--connections 100,1k,10k",
  },
  znodes: {
    about: "Further znodes of 100 bytes; 50 connections, 8 in flight.",
    flags: "--in-flight 8",
    setups: [1e4, 1e6].map((count) => ({
      at: numberText(count),
      prepare: (target) => fillTree(target, count),
    })),
  },
  servers: {
    about: "48 connections over all of them, 8 in flight; servers and generator share the cores.",
    flags: "--connections 48 --in-flight 8",
    setups: [[3, 0], [5, 0], [3, 2]].map(([voters, observers]) => (
      { at: `${voters}${observers > 0 ? ` and ${observers} observers` : ""}`, voters, observers, flags: [] }
    )),
  },
  "fan-out": {
    about:
      "Watchers of one znode. The latency is the time from the request to change it until the last of them has the event.",
    list: "connections",
    flags: "--connections 100,1k,10k",
    mixes: ["watch"],
  },
  sessions: {
    about:
      "Idle sessions with a timeout of 10 s, which ping every 2.5 s. CPU µs / 1000 is their cost in percent of a core.",
    flags: "--rate 10 --duration 5s",
    setups: [1, 10_000].map((count) => ({
      at: count.toLocaleString("en"),
      load: `--connections ${count}`,
    })),
    mixes: ["get"],
  },
};

/** Parts that take minutes, and run only if `--only` names them. */
const extras = { watches: watchesText, pauses: pausesText, "tls-crowd": tlsCrowdText };

const about = "Measures dist/zoon with zoon bench. A table that the system does not allow is left out. " +
  "The parts watches, pauses and tls-crowd run only with --only.";
const options = benchCommand("bench:growth", about, [
  ...Object.keys(sweeps),
  "workers",
  ...Object.keys(extras),
]).parse().opts();
const figures: Record<string, unknown> = {};

await runBench("bench:growth", options, async (rig) => {
  const parts: string[] = [];
  for (const [name, sweep] of Object.entries(sweeps).filter(([name]) => rig.wants(name))) {
    rig.say(`by ${name}`);
    const table = await tableOf(rig, name, sweep).catch(({ message }) =>
      `Left out: ${message.split("\n")[0]}`
    );
    parts.push(`**By ${name}.** ${sweep.about}`, table);
  }
  for (const [name, textOf] of Object.entries(extras)) {
    if ("only" in options && rig.wants(name)) parts.push(await textOf(rig));
  }
  const method =
    `One Zoon server; ${coresText}, unless a table says otherwise. 1,000 znodes of 100 bytes. CPU is the servers' ` +
    "CPU time for each request. \\* marks where the generator used nearly a whole core and may have been the limit.";
  const pages: Record<string, string> = {};
  // Each figure is from one short round, so the docs do not have these tables.
  if (parts.length > 0) pages[""] = [rig.surroundings(), method, ...parts].join("\n\n");
  if (rig.wants("workers")) {
    pages["measurements.md#workers"] = `${await workersText(rig)}\n\n${rig.surroundings()}`;
  }
  return { pages, figures };
});

async function tableOf(rig: Rig, name: string, sweep: Sweep): Promise<string> {
  const { list, mixes = ["get", "set"], setups = [{}] } = sweep;
  const flags = rig.quick
    ? `${sweep.flags.replace(/( \w+,\w+)\S*/, "$1")} --warmup 200ms --duration 500ms`
    : `--warmup 1s --duration 1500ms ${sweep.flags}`;
  const cells = (
    { all, generator, cpu }: JsonReport["results"][number],
  ) => [
    `${numberText(all.opsPerSecond)}${generator.saturated ? "\\*" : ""}`,
    all.p99Ms,
    cpu?.serverUsPerRequest ?? null,
  ];
  const rows = [];
  for (const setup of setups.slice(0, rig.quick ? 2 : undefined)) {
    await using target = await start(rig, "zoon", setup);
    await setup.prepare?.(target);
    // By then the server has returned the memory that filling used.
    if (setup.prepare !== undefined) await Bun.sleep(rig.quick ? 1000 : 4000);
    const byMix: JsonReport["results"][number][][] = figures[`${name} ${setup.at ?? ""}`.trim()] = [];
    for (const mix of mixes) {
      byMix.push(await resultsOf(rig.binary, target, `--mix ${mix} --rounds 1 ${flags} ${setup.load ?? ""}`));
    }
    rows.push(...byMix[0].map(({ parameters }, step) => [
      ...list === undefined
        ? [setup.at!, memoryMb(target.pids[0], "VmHWM")]
        : [Number(readListValue(list, parameters!)).toLocaleString("en")],
      ...byMix.flatMap((results) => cells(results[step])),
    ]));
  }
  const head = mixes.flatMap((
    mix,
  ) => [`${mix}/s`, "p99 ms", "CPU µs"]);
  return tableText([name, ...list === undefined ? ["peak MB"] : [], ...head], rows);
}
