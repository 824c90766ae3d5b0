/** A short `npm run chaos` on ensembles with one and with two Apache servers. Only in the long form. */
import { expect, test } from "bun:test";
import { join } from "node:path";
import type { ChaosReport } from "../chaos/chaos_run.ts";
import { startProcess } from "../kit/processes/process.ts";

for (const apacheServers of ["1", "2"]) {
  test(`all trees are equal after faults, with ${apacheServers} of three servers Apache's`, async () => {
    const script = join(import.meta.dir, "../chaos/main.ts");
    const flags = ["--mixed", apacheServers, "--minutes", "1.5", "--faults", "leader", "--json"];
    const { code, out, err } = await startProcess([process.execPath, script, ...flags], { ownGroup: true })
      .ended;
    expect(code, err).toBe(0);
    const report = JSON.parse(out) as ChaosReport;
    expect(report.violations).toEqual([]);
    expect(report.elections).toBeGreaterThan(1);
  });
}
