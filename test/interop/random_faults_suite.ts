/** Ensembles with random faults and changes of implementation under load. */
import { expect, test } from "bun:test";
import type { Flavor } from "../kit/processes/server.ts";
import { runRandomFaults } from "./random_faults.ts";

export function testRandomFaults(flavors: Flavor[], seeds: readonly number[], steps: number): void {
  for (const seed of seeds) {
    test(`members that are ${flavors.join(" or ")}, seed ${seed}: no acknowledged write is lost`, async () => {
      const said: string[] = [];
      try {
        const report = await runRandomFaults({ seed, steps, flavors, say: (line) => said.push(line) });
        expect(report.broken).toEqual([]);
        expect(report.load.acknowledged).toBeGreaterThan(steps);
      } catch (error) {
        console.error(said.join("\n"));
        throw error;
      }
    });
  }
}
