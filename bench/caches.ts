/** Three servers whose clients keep znodes in a cache, by watches: the load of most real ensembles. */
import type { Result } from "../cli/bench/result.ts";
import { roundsOf, startBench } from "./load.ts";
import { cpuUsOf, ratioTable, type Row } from "./ratio_table.ts";
import type { Rig } from "./rig.ts";
import { apacheVersion, startEnsemble } from "./servers.ts";

const flags = "--connections 2k --keys 10k --watches 100 --mix set --rate 500";
/** The rate is fixed, so it cannot show when a server is warm. Both compile for less than this. */
const warmUpSeconds = 60;
const roundSeconds = 10;
/** Each round fills its caches anew. The servers get this long to recover from that. */
const settleMs = 3_000;

const figures: Record<string, (rounds: Result[]) => number[]> = {
  "from a set to a watcher's read, median, ms": (rounds) => rounds.map(({ refreshes }) => refreshes!.p50Ms!),
  "from a set to a watcher's read, p99, ms": (rounds) => rounds.map(({ refreshes }) => refreshes!.p99Ms!),
  "CPU time for a set and its 20 reads, µs": cpuUsOf,
  "peak memory of the largest server, MB": (rounds) =>
    rounds.map(({ servers }) =>
      Math.max(...servers.map(({ peakMemoryBytes = NaN }) => peakMemoryBytes)) / 1e6
    ),
};

/** @returns The rows, and their table in Markdown. */
export async function measureCaches(rig: Rig, rounds: number): Promise<{ rows: Row[]; table: string }> {
  await using zoon = await startEnsemble(rig, "zoon");
  await using apache = await startEnsemble(rig, "apache", { version: apacheVersion });
  rig.say("caches: warming up");
  for (const side of rig.quick ? [] : [zoon, apache]) {
    await startBench(rig.binary, side, `${flags} --warmup 0 --duration ${warmUpSeconds}s`).report();
  }
  rig.say("caches");
  const sides = await roundsOf(rig, [zoon, apache], flags, rounds, roundSeconds, settleMs);
  const rows = Object.entries(figures).map(([measure, read]) => ({ measure, values: sides.map(read) }));
  return { rows, table: ratioTable("Apache", rows) };
}
