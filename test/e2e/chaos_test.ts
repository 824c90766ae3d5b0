/**
 * A short chaos test: three servers are killed, paused and isolated under load, and every reply is checked.
 * `npm run chaos` runs longer and with every kind of fault.
 */
import { describe, expect, test } from "bun:test";
import { resolve } from "node:path";
import type { ChaosReport } from "../chaos/chaos_run.ts";
import { runLocks } from "../chaos/lock_run.ts";
import { runProcess } from "../kit/process.ts";

const script = resolve(import.meta.dir, "../chaos/main.ts");
const kinds = [
  "kill leader while a follower",
  "pause leader",
  "isolate leader from servers",
  "leader hears",
  "kill majority",
];
const minutes = "0.5";

/** A slow machine does less in the same time, so a test may need several runs. Each of them must pass. */
const runsTimeoutMs = 600_000;

async function runChaos(...more: string[]): Promise<ChaosReport> {
  const args = ["--minutes", minutes, "--faults", kinds.join(","), "--json", ...more];
  const { code, out, err } = await runProcess([process.execPath, script, ...args]);
  expect(code, err + out).toBe(0);
  const report: ChaosReport = JSON.parse(out);
  expect(report.violations).toEqual([]);
  expect(report.passed).toBeGreaterThan(8);
  return report;
}

/** Goes on until the checkers have had enough to judge. */
async function runEnoughChaos(...more: string[]): Promise<void> {
  const faults = new Set<string>();
  let elections = 0;
  let writes = 0;
  while (faults.size < 3 || elections < 2 || writes < 100) {
    const report = await runChaos(...more);
    for (const name of Object.keys(report.faults)) faults.add(name);
    elections += report.elections;
    writes += report.operations.writesAcknowledged;
  }
}

describe.skipIf(process.platform === "win32")("an ensemble of real processes keeps its promises", () => {
  test("while they are killed and paused, and the links between them are cut", async () => {
    await runEnoughChaos();
  }, runsTimeoutMs);

  test.skipIf(process.platform !== "linux")("with workers", async () => {
    await runEnoughChaos("--workers", "2");
  }, runsTimeoutMs);
});

test.skipIf(process.platform === "win32")(
  "no write is lost under a lock whose holders are killed, paused and cut off",
  async () => {
    for (let seed = 3, additions = 0; additions <= 20; seed++) {
      const report = await runLocks({ seed, durationMs: 15_000, holders: 4, say: () => {} });
      expect(report.troubles).toEqual([]);
      additions += report.additions;
    }
  },
  runsTimeoutMs,
);
