#!/usr/bin/env bun
/** `npm run bench:failover`: from kill -9 of the leader to the next acknowledged write, Zoon's beside Apache's. */
import { Cluster } from "../test/chaos/cluster.ts";
import { type Failover, FailoverRun, type LogSteps } from "../test/chaos/failover_run.ts";
import { LoopbackNetwork } from "../test/chaos/loopback_network.ts";
import { runBench } from "./command.ts";
import { fillTree } from "./load.ts";
import { numberText, spreadText, tableText } from "./markdown.ts";
import type { Rig } from "./rig.ts";
import type { Side } from "./servers.ts";
import { medianOf, spreadOf } from "./statistics.ts";
import { failoverMedianMs, failoverRows, failoverWorstMs } from "./targets.ts";

/** How long clients write before each kill, in ms. */
const warmUpMs = 700;

/** Lines of the servers' logs that show how far a failover is. */
const logSteps: Record<Side, LogSteps> = {
  zoon: {
    timeOf: timeOfDayMs,
    steps: [
      ["looking", /Now looking for a leader/],
      ["elected", /A leader is elected/],
      ["leading", /Now leading/],
      ["following", /Now following/],
    ],
  },
  apache: {
    timeOf: timeOfDayMs,
    steps: [
      ["looking", /PeerState set to LOOKING|- LOOKING$/],
      ["elected", /LEADER ELECTION TOOK/],
      ["leading", /Have quorum of supporters/],
    ],
  },
};

/** Kills the leaders of an ensemble of Zoon's and one of Apache's in turn, and starts them again. */
export async function measureFailover(
  rig: Rig,
  kills: number,
  { sides = ["zoon", "apache"], znodes = 0 }: { readonly sides?: readonly Side[]; readonly znodes?: number } =
    {},
): Promise<Record<Side, Failover[]>> {
  const ensembles = sides.map((side) => ({ name: side, side, binary: rig.binary }));
  return Object.assign({ zoon: [], apache: [] }, await killLeaders(rig, kills, ensembles, znodes));
}

/**
 * Kills the leaders of several ensembles in turn, and starts them again.
 *
 * @param ensembles `binary` is Zoon's executable.
 * @returns The results by the names of the ensembles.
 */
export async function killLeaders<Name extends string>(
  rig: Rig,
  kills: number,
  ensembles: readonly { readonly name: Name; readonly side: Side; readonly binary: string }[],
  znodes = 0,
): Promise<Record<Name, Failover[]>> {
  const found = Object.fromEntries(ensembles.map(({ name }) => [name, []])) as unknown as Record<
    Name,
    Failover[]
  >;
  const runs: (readonly [Name, FailoverRun])[] = [];
  for (const { name, side, binary } of ensembles) {
    rig.say(`starting three servers of ${name}`);
    const network = await LoopbackNetwork.open(3);
    const cluster = new Cluster({
      flavor: side,
      size: 3,
      dir: rig.directory(`failover-${name}`),
      binary,
      network,
      cfg: { tickTime: "2000", initLimit: "10", syncLimit: "5" },
      onDeath(id, how) {
        throw new Error(`${name}: server ${id} ${how}; its log:\n${cluster.log(id).slice(-2000)}`);
      },
    });
    const run = new FailoverRun(cluster, network, logSteps[side]);
    await run.open();
    if (znodes > 0) await fillTree(network.statusTarget(1), znodes);
    runs.push([name, run]);
  }
  for (let round = 1; round <= kills; round++) {
    for (const [name, run] of round % 2 === 0 ? runs.toReversed() : runs) {
      const one = await run.kill(warmUpMs);
      found[name].push(one);
      rig.say(`${round}/${kills} ${name}: next write ${numberText(one.survivorMs)} ms after the kill`);
    }
  }
  for (const [, run] of runs) await run.close();
  return found;
}

function timeOfDayMs(line: string): number | null {
  const found = /(\d\d):(\d\d):(\d\d)[.,](\d{3})/.exec(line);
  if (found === null) return null;
  const [hours, minutes, seconds, ms] = found.slice(1).map(Number);
  return ((hours * 60 + minutes) * 60 + seconds) * 1000 + ms;
}

function failoverText(found: Record<Side, readonly Failover[]>): string {
  const rows = (Object.entries(found) as [Side, readonly Failover[]][]).filter(([, all]) => all.length > 0);
  const measures = [
    ["next write on a survivor, ms", "survivorMs"],
    ["next write of a client that was on the leader, ms", "clientMs"],
    ["the same if it reconnects every 2 ms, ms", "orphanMs"],
  ] as const;
  const table = tableText(
    ["after the kill", ...rows.map(([side]) => side)],
    measures.map((
      [name, key],
    ) => [name, ...rows.map(([, all]) => spreadText(spreadOf(all.map((one) => one[key]))))]),
  );
  const steps = rows.map(([side, all]) => {
    const medians = logSteps[side].steps.map(([name]) =>
      `${name} ${numberText(medianOf(all.flatMap((one) => one.steps[name] ?? [])))}`
    );
    return `Steps in the logs of ${side}, median ms after the kill: ${medians.join(", ")}.`;
  });
  return [table, ...steps].join("\n\n");
}

if (import.meta.main) {
  await runBench({
    name: "bench:failover",
    about:
      `Kills the leader of an ensemble of three under writes, measures the time until the next write is acknowledged,
and starts the server again. Zoon and Apache ZooKeeper 3.8 take turns; both have the timing of Apache's sample zoo.cfg.
Exits with 1 if Zoon's median is not below ${failoverMedianMs} ms, or its worst not below ${failoverWorstMs} ms.`,
    numbers: { kills: [20, "kills on each side"], znodes: [0, "znodes of 100 bytes in each ensemble"] },
    parts: ["zoon", "apache"],
    minutesMax: 60,
    async run({ rig, numbers: { kills, znodes }, wants }) {
      const sides = (["zoon", "apache"] as const).filter(wants);
      const found = await measureFailover(rig, kills, { sides, znodes });
      const ours = found.zoon.map(({ survivorMs }) => survivorMs);
      const isMet = ours.length === 0 || failoverRows({ zoon: ours, apache: ours }).every((row) => row.isMet);
      return { text: `${rig.surroundings()}\n\n${failoverText(found)}`, figures: found, isMet };
    },
  });
}
