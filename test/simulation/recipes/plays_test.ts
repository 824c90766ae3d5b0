/** Recipes under faults, and naive ones that the checkers must find. */
import { expect, test } from "bun:test";
import { isLong } from "../../interop/long.ts";
import { runProcess } from "../../kit/processes/process.ts";
import { naivePlays } from "./naive.ts";
import { plays } from "./plays.ts";

async function run(name: string, seeds: number, seed = 1): Promise<string> {
  const { out, err } = await runProcess([
    process.execPath,
    `${import.meta.dir}/run_seeds.ts`,
    name,
    ...["--seed", String(seed), "--seeds", String(seeds)],
  ], {
    // The last tier of the JIT costs a short run more than it saves.
    env: { BUN_JSC_useFTLJIT: "0" },
  });
  return out + err;
}

for (const name of Object.keys(plays)) {
  test(`${name} holds`, async () => {
    expect(await run(name, isLong ? 6 : 2)).toBe("all hold\n");
  }, 300_000);
}

for (const [name, { seed, breaks }] of Object.entries(naivePlays)) {
  test(`what ${name.replaceAll("-", " ")} is caught`, async () => {
    // After a change of the simulator a later seed may find it. Put that one into naive.ts.
    const output = await run(name, 200, seed);
    expect(output).toContain(`FAIL ${breaks}: `);
    console.log(`${name} begins with seed ${seed}, and is caught by ${/seed \d+/.exec(output)}`);
  }, 300_000);
}
