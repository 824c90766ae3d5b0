/** Recipes under faults, and naive ones that the checkers must find. */
import { expect, test } from "bun:test";
import { runCommand } from "../../kit/suites.ts";
import { naivePlays } from "./naive.ts";
import { plays } from "./plays.ts";

async function run(name: string, seeds: number, seed = 1): Promise<string> {
  let output = "";
  await runCommand(process.execPath, [
    `${import.meta.dir}/run_seeds.ts`,
    name,
    ...["--seed", String(seed), "--seeds", String(seeds)],
  ], { print: (text) => output += text });
  return output;
}

for (const name of Object.keys(plays)) {
  test(`${name} holds`, async () => {
    expect(await run(name, 6)).toBe("all hold\n");
  }, 300_000);
}

for (const [name, { seed, breaks }] of Object.entries(naivePlays)) {
  test(`what ${name.replaceAll("-", " ")} is caught`, async () => {
    // Usually the first seed finds it. After a change of the simulator a later one may.
    expect(await run(name, 200, seed)).toContain(`FAIL ${breaks}: `);
  }, 300_000);
}
