/**
 * A short chaos test: three servers are killed, paused and isolated under load, and every reply is checked.
 * `npm run chaos` runs longer and with every kind of fault.
 */
import { describe, expect, test } from "bun:test";
import { randomInt } from "node:crypto";
import { resolve } from "node:path";
import type { ChaosReport } from "../../chaos/chaos_run.ts";
import { runLocks } from "../../chaos/lock_run.ts";
import { startProcess } from "../../kit/processes/process.ts";

const script = resolve(import.meta.dir, "../../chaos/main.ts");
const kinds = [
  "kill leader while a follower",
  "pause leader",
  "isolate leader from servers",
  "leader hears",
  "kill majority",
];
const runsMax = 6;
const timeoutMs = 900_000;

/** Runs chaos with a new seed, and expects that no promise is broken. */
async function expectGoodRun(flags: readonly string[]): Promise<ChaosReport> {
  const words = ["--seed", `${randomInt(2 ** 31)}`, "--minutes", "0.5", ...flags, "--faults"];
  const toRepeat = `npm run chaos -- ${words.join(" ")} "${kinds}"`;
  // It is printed first, in case the run hangs.
  console.log(toRepeat);
  const command = [process.execPath, script, ...words, `${kinds}`, "--json"];
  const { code, out, err } = await startProcess(command, { ownGroup: true }).ended;
  expect(code, `${toRepeat}\n${err}`).toBe(0);
  const report = JSON.parse(out) as ChaosReport;
  expect(report.violations).toEqual([]);
  expect(report.passed).toBeGreaterThan(8);
  return report;
}

/** Goes on until the checkers had enough to judge. A busy machine needs more than one run for that. */
async function expectPromisesKept(...flags: string[]): Promise<void> {
  const faults = new Set<string>();
  let [elections, writes] = [0, 0];
  for (let run = 0; run < runsMax; run++) {
    const report = await expectGoodRun(flags);
    for (const name of Object.keys(report.faults)) faults.add(name);
    elections += report.elections;
    writes += report.operations.writesAcknowledged;
    if (faults.size > 2 && elections > 1 && writes > 100) return;
  }
  throw new Error(
    `${runsMax} runs had ${faults.size} kinds of faults, ${elections} elections and ${writes} writes`,
  );
}

describe.skipIf(process.platform === "win32")("an ensemble of real processes keeps its promises", () => {
  test(
    "while they are killed and paused, and the links between them are cut",
    () => expectPromisesKept(),
    timeoutMs,
  );
  test.skipIf(process.platform !== "linux")(
    "with workers",
    () => expectPromisesKept("--workers", "2"),
    timeoutMs,
  );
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
    // At the end, the run waits until each holder has added ten times.
    expect(additions).toBeGreaterThanOrEqual(40);
  },
);
