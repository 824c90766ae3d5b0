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

interface Ended {
  readonly code: number;
  readonly report: ChaosReport;
  readonly progress: string;
}

async function chaos(...more: string[]): Promise<Ended> {
  const args = ["--minutes", minutes, "--faults", kinds.join(","), "--json", ...more];
  const { code, out: stdout, err: progress } = await runProcess([process.execPath, script, ...args]);
  if (!stdout.startsWith("{")) throw new Error(`chaos ended with code ${code}:\n${progress}`);
  return { code, report: JSON.parse(stdout), progress };
}

function expectGood({ code, report, progress }: Ended): void {
  if (report.failed > 0) console.error(progress);
  expect(report.violations).toEqual([]);
  expect(code).toBe(0);
  expect(report.passed).toBeGreaterThan(8);
  expect(Object.keys(report.faults).length).toBeGreaterThan(2);
  expect(report.elections).toBeGreaterThan(1);
  // Enough that the checkers had something to judge. The number depends on the speed of the machine.
  expect(report.operations.writesAcknowledged).toBeGreaterThan(100);
}

describe.skipIf(process.platform === "win32")("an ensemble of real processes keeps its promises", () => {
  test("while they are killed and paused, and the links between them are cut", async () => {
    expectGood(await chaos());
  });

  test.skipIf(process.platform !== "linux")("with workers", async () => {
    expectGood(await chaos("--workers", "2"));
  });
});

test.skipIf(process.platform === "win32")(
  "no write is lost under a lock whose holders are killed, paused and cut off",
  async () => {
    const { troubles, additions } = await runLocks({
      seed: 3,
      durationMs: 15_000,
      holders: 4,
      say: () => {},
    });
    expect(troubles).toEqual([]);
    expect(additions).toBeGreaterThan(20);
  },
);
