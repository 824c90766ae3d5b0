/** Runs `zoon bench`, which has the loads, rounds, series and faults, and measures the servers' CPU time. */
import type { JsonReport } from "../cli/bench/report/formats.ts";
import type { Result } from "../cli/bench/result.ts";
import { orderForRound } from "../cli/bench/statistics.ts";
import { connect } from "../mod.ts";
import { formatServer, type ServerAddress } from "../src/client/connection_string.ts";
import { type Rig, startChild } from "./rig.ts";

/** Flags of `zoon bench`, by the name of the load. */
export type Loads = Readonly<Record<string, string>>;

export const basicLoads: Loads = {
  "get, 48 clients, pipelined": "--mix get --connections 48 --in-flight 32",
  "get, 48 clients": "--mix get --connections 48",
  "set, 48 clients, pipelined": "--mix set --connections 48 --in-flight 32",
  "set, 48 clients": "--mix set --connections 48",
};
export const warmUpLoad = "--mix get=3,set=3,create,delete,multi --connections 48 --in-flight 4";

/** Servers under load. */
export interface Target {
  readonly servers: readonly ServerAddress[];
  /** Stands before the executable of the generator, such as `taskset -c 1`. */
  readonly generator?: readonly string[];
}

export function hostsOf({ servers }: Target): string {
  return servers.map(formatServer).join(",");
}

/** Starts `zoon bench`. @param flags A text is split at its blanks. */
export function startBench(binary: string, target: Target, flags: string | readonly string[]) {
  const words = typeof flags === "string" ? flags.split(" ").filter(Boolean) : flags;
  const child = startChild([
    ...target.generator ?? [],
    binary,
    "bench",
    "-s",
    hostsOf(target),
    "--json",
    ...words,
  ]);
  const report = async () => {
    const line = await child.line(/^\{"event":"report"/);
    await child.process.exited;
    return JSON.parse(line) as JsonReport;
  };
  return { ...child, report };
}

/**
 * Runs `zoon bench`.
 * @throws {Error} A request failed or a connection broke: the figures would mean something else.
 */
export async function resultsOf(binary: string, target: Target, flags: string | readonly string[]) {
  const { results } = await startBench(binary, target, flags).report();
  for (const { all, lostConnections, problem } of results) {
    if (problem === null && all.failed + lostConnections === 0) continue;
    throw new Error(problem ?? `${all.failed} requests failed, ${lostConnections} connections broke`);
  }
  return results;
}

/** As {@link resultsOf}, for a single round. */
export async function load(binary: string, target: Target, flags: string | readonly string[]) {
  const [{ all }] = await resultsOf(binary, target, flags);
  return { ...all, maxMs: all.maxMs! };
}

/** A rate that beats the best one so far by less than this factor no longer rises. */
const riseMin = 1.03;

/** Runs a load in steps until its rate no longer rises. A JVM compiles for a minute or more. */
export async function warmUp(
  rig: Rig,
  target: Target,
  flags: string,
  { secondsMin, stepSeconds }: { secondsMin: number; stepSeconds: number },
): Promise<void> {
  const bench = startBench(rig.binary, target, `${flags} --warmup 0 --duration 1h --ticks`);
  const nextSecond = async (): Promise<number> => JSON.parse(await bench.line(/"tick"/)).done;
  await nextSecond();
  for (let seconds = 1, best = 0; !rig.quick;) {
    let done = 0;
    for (const end = seconds + stepSeconds; seconds < end; seconds++) done += await nextSecond();
    if (seconds >= secondsMin && done <= riseMin * best) break;
    best = Math.max(best, done);
  }
  bench.process.kill("SIGINT");
  await bench.report();
}

const attemptsMax = 3;

/** Runs a load on two warm targets in turns, for `seconds` each time. @returns The rounds of each. */
export async function roundsOf(
  rig: Rig,
  sides: readonly [Target, Target],
  flags: string,
  rounds: number,
  seconds = 1,
  warmUpMs = 100,
): Promise<Result[][]> {
  const times = rig.quick
    ? "--duration 300ms --warmup 0 --rounds 2"
    : `--duration ${seconds}s --warmup ${warmUpMs}ms --rounds ${rounds}`;
  for (let attempt = 1;; attempt++) {
    try {
      const both = `${flags} --against ${hostsOf(sides[1])} ${times}`;
      const { results } = await startBench(rig.binary, sides[0], both).report();
      // A pause at the end of a round is part of the result. Apache's collector causes some.
      const broken = results.find(({ all, lostConnections }) =>
        all.count === 0 || all.failed + lostConnections > 0
      );
      if (broken !== undefined) throw new Error(broken.problem ?? broken.remarks.join(" "));
      if (results.some(({ refreshes }) => refreshes?.stale)) throw new Error("a cache was stale");
      return sides.map((_, side) => results.filter(({ clusterIndex }) => clusterIndex === side));
    } catch (error) {
      if (attempt === attemptsMax) throw error;
      rig.say(`${(error as Error).message}; trying again`);
    }
  }
}

/** Like {@link roundsOf}, after a warm-up of both targets. */
export async function against(
  rig: Rig,
  sides: readonly [Target, Target],
  flags: string,
  rounds: number,
): Promise<Result[][]> {
  rig.say(flags);
  for (const side of sides) await warmUp(rig, side, flags, { secondsMin: 3, stepSeconds: 1 });
  return roundsOf(rig, sides, flags, rounds);
}

/**
 * Measures something other than a load on two sides, in turns as `--against` does.
 * @returns The values of each side.
 */
export async function alternate<S, T>(
  sides: readonly S[],
  rounds: number,
  measure: (side: S) => Promise<T>,
): Promise<T[][]> {
  const values = sides.map((): T[] => []);
  for (let round = 1; round <= rounds; round++) {
    for (const side of orderForRound([...sides.keys()], round)) values[side].push(await measure(sides[side]));
  }
  return values;
}

/** Creates znodes of 100 bytes below `/filled`, up to 1,000 in a directory. */
export async function fillTree(target: Target, count: number): Promise<void> {
  await using client = await connect(hostsOf(target));
  const data = new Uint8Array(100).fill(0x78);
  await client.create("/filled");
  for (let from = 0; from < count; from += 1000) {
    const directory = `/filled/d${from / 1000}`;
    const multi = client.multi().create(directory);
    for (let child = 1; child < Math.min(1000, count - from); child++) {
      multi.create(`${directory}/znode-${child}`, data);
    }
    await multi.commit();
  }
}
