#!/usr/bin/env bun
/**
 * `npm run bench:failover`: how long no write succeeds after the leader is killed or falls silent, compared
 * with Apache.
 */
import { createWholeNumberParser } from "../cli/lib/kit/command_line/flags.ts";
import { benchCommand, runBench } from "./command.ts";
import { alternate, fillTree, startBench } from "./load.ts";
import type { Rig } from "./rig.ts";
import { apacheVersion, bothSides, type Sides, startEnsemble } from "./servers.ts";
import { ratioTable, type Row } from "./ratio_table.ts";

/** The signal for the leader, and how long the load lasts. */
const faults = {
  "killed": { signal: "KILL", seconds: 3 },
  "silent": { signal: "STOP", seconds: 15 },
};

/** Hits the leaders of an ensemble of three on each side in turns, and starts them again. */
export async function failoverRows(
  rig: Rig,
  sides: Sides,
  { kills, znodes = 0, fault = "killed" }: { kills: number; znodes?: number; fault?: keyof typeof faults },
): Promise<Row[]> {
  const { signal, seconds } = faults[fault];
  await using stack = new AsyncDisposableStack();
  const ensembles = [];
  for (const [side, options] of sides) ensembles.push(stack.use(await startEnsemble(rig, side, options)));
  if (znodes > 0) await Promise.all(ensembles.map((ensemble) => fillTree(ensemble, znodes)));
  const values = await alternate(ensembles, rig.quick ? 1 : kills, async ({ ensemble, servers }) => {
    const leader = await ensemble.settled();
    const hit = ["--fault", `run:kill -${signal} ${leader.pid}@500ms`, "--duration", `${seconds}s`];
    const flags = ["--mix", "set", "--connections", "2", "--rate", "1000", "--warmup", "200ms", ...hit];
    // The clients are on the survivors, so that the figure does not depend on their timeouts.
    const { faults: found } = await startBench(
      rig.binary,
      { servers: servers.toSpliced(leader.id - 1, 1) },
      flags,
    ).report();
    if (found?.writes.missing !== 0) {
      throw new Error(`acknowledged writes are missing: ${JSON.stringify(found?.writes)}`);
    }
    await leader.kill();
    await ensemble.start();
    rig.say(`leader ${fault}: no write for ${found.events[0].writeSilenceMs} ms`);
    return found.events[0].writeSilenceMs!;
  });
  const name = `leader ${fault} to the next acknowledged write`;
  return [
    { measure: `${name}, median, ms`, values },
    { measure: `${name}, worst, ms`, values: values.map((all) => [Math.max(...all)]) },
  ];
}

if (import.meta.main) {
  const about =
    "Kills the leader of three under writes, or stops it by SIGSTOP. Zoon and Apache ZooKeeper take turns, with " +
    "the timing of Apache's sample zoo.cfg.";
  const options = benchCommand("bench:failover", about, ["zoon"])
    .option("--kills <n>", "faults on each side", createWholeNumberParser(1, 1000), 20)
    .option("--znodes <n>", "znodes of 100 bytes in each ensemble", createWholeNumberParser(0, 1e7), 0)
    .option("--silent", "the leader falls silent, and is not killed").parse().opts();
  await runBench("bench:failover", options, async (rig) => {
    const sides = bothSides.filter(([side]) => rig.wants(side));
    const rows = await failoverRows(rig, sides, { ...options, fault: options.silent ? "silent" : "killed" });
    const surroundings = rig.surroundings(rig.wants("apache") ? apacheVersion : undefined);
    return {
      pages: {
        "": `${surroundings}\n\n${ratioTable("Apache", rows)}`,
      },
      figures: rows,
    };
  });
}
