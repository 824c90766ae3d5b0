#!/usr/bin/env bun
/**
 * Plays recipes under faults, one seed after another, and stops at the first property that does not hold. A
 * process of its own, as killed servers leave promises behind that `bun test` takes for failures.
 *
 * Usage: bun test/simulation/recipes/run_seeds.ts NAME [--seed 1] [--seeds 8] [--trace]
 */
import { parseArgs } from "node:util";
import { withStrays } from "../seed_run.ts";
import { playWithFaults } from "./chaos.ts";
import { plays } from "./plays.ts";
import { naivePlays } from "./naive.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: "string", default: "1" },
    seeds: { type: "string", default: "8" },
    trace: { type: "boolean", default: false },
  },
});
const make = plays[positionals[0]] ?? naivePlays[positionals[0]]?.make;
if (make === undefined) {
  console.error(`Which play? ${[...Object.keys(plays), ...Object.keys(naivePlays)].join(" ")}`);
  process.exit(2);
}
const first = Number(values.seed);
for (let seed = first; seed < first + Number(values.seeds); seed++) {
  const trace = values.trace ? (line: string) => console.log(line) : undefined;
  const [{ violation, parameters, simulatedMs }, stray] = await withStrays(() =>
    playWithFaults(seed, make(), { trace })
  );
  const found = violation ??
    (stray === null ? null : { property: "assert", message: `unhandled: ${stray}`, atMs: simulatedMs });
  if (found === null) continue;
  console.log(`FAIL ${found.property}: ${found.message}`);
  console.log(`  seed ${seed}, at ${Math.round(found.atMs)} ms\n${parameters}`);
  process.exit(1);
}
console.log("all hold");
