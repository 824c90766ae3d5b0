/** Rolling migration under a load from a stock client: no acknowledged write and no session is lost. */
import { expect, test } from "bun:test";
import type { Flavor } from "../kit/processes/server.ts";
import { migrate, type MigrationPlan } from "./migration.ts";
import { stockClients } from "./stock_load.ts";
import { target } from "./target.ts";

const apacheFlavors: Flavor[] = ["apache-3.8", "apache-3.9", "apache-3.10"];

/** @returns A migration there and back from each release since 3.8, with each client. */
export function listMigrations(fresh: boolean): MigrationPlan[] {
  return apacheFlavors.flatMap((from) =>
    stockClients.map((client) => ({ from, to: target, fresh, back: true, client }))
  );
}

export function testMigrations(plans: readonly MigrationPlan[]): void {
  for (const plan of plans) {
    const directories = plan.fresh ? "on fresh data directories" : "on the same data directories";
    const guarded = plan.secured === true ? "secured " : "";
    const between = plan.between === undefined ? "" : ` with ${plan.between} between them`;
    test(`three ${guarded}${plan.from}${between} become ${target} one at a time ${directories} under ${plan.client}, and back in the same way`, async () => {
      const said: string[] = [];
      try {
        const report = await migrate(plan, (line) => said.push(line));
        expect(report.broken).toEqual([]);
        const { from, to } = plan;
        expect(report.steps.map((step) => step.to)).toEqual([to, to, to, from, from, from]);
        expect(report.load.reconnects).toBeGreaterThan(0);
      } catch (error) {
        console.error(said.join("\n"));
        throw error;
      }
    });
  }
}
