#!/usr/bin/env bun
/**
 * `npm run sim`: whole ensembles in one process, by seed. Ends with `N passed, N failed` and one line of
 * totals.
 */
import { closeSync, openSync, writeSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { parseArgs } from "node:util";
import { runProcessSync, startProcess } from "../kit/processes/process.ts";
import type { ParameterChanges } from "./parameters.ts";
import { searchedFiles } from "./rest/leftovers.ts";
import { revealFields } from "./rest/private_fields.ts";
import type { SeedOptions, SeedReport } from "./seed_run.ts";
import { root } from "../../packaging/repository.ts";

// A static import would load the server's files before this call.
revealFields(searchedFiles);
const { scenarios } = await import("./scenarios/all_scenarios.ts");
const { runScenario, runSeed } = await import("./seed_run.ts");

const help = `Usage: npm run sim -- [OPTIONS]

Runs ensembles of Zoon's own servers in virtual time, injects faults by seed, and checks that no acknowledged write is lost, the order is kept, and the ensemble recovers.

  --seed N         first seed, or "commit" for one that follows from the commit (default: random, and printed)
  --liveness       keep the faults of a minority for ever, and demand short waits and fresh reads
  --seeds K        number of seeds (default: 100)
  --seconds S      run seeds for this time instead of a number
  --trace FILE     record one seed or scenario as NDJSON: tick, server, role, epoch, zxid, message
  --scenario NAME  run a scenario instead of seeds; "all" runs all of them, "list" prints their names
  --servers N      number of servers (default: 3 to 7, by seed)
  --jobs J         processes at once (default: one for each core)

Example: npm run sim -- --seed 8841207 --trace out.ndjson`;

const { values } = parseArgs({
  options: {
    seed: { type: "string" },
    seeds: { type: "string" },
    seconds: { type: "string" },
    trace: { type: "string" },
    scenario: { type: "string" },
    servers: { type: "string" },
    jobs: { type: "string" },
    worker: { type: "string" },
    liveness: { type: "boolean", default: false },
    "always-fail": { type: "boolean", default: false },
    help: { type: "boolean", short: "h", default: false },
  },
});

/** Seeds of one process: `first`, `first + step` … */
interface Share {
  readonly first: number;
  readonly step: number;
  readonly count: number;
  /** No seed is started after this time, in Unix ms. */
  readonly untilMs: number;
  readonly options: SeedOptions;
}

const commit = gitCommit();

if (values.help) {
  console.log(help);
  process.exit(0);
}
if (values.worker !== undefined) await runSeeds(JSON.parse(values.worker) as Share);
else process.exit(await main());

async function main(): Promise<number> {
  const numbers = [values.seeds, values.seconds, values.servers, values.jobs].filter((text) =>
    text !== undefined
  );
  const seed = values.seed === undefined
    ? Math.floor(Math.random() * 2 ** 31)
    : values.seed === "commit"
    ? parseInt(commit.slice(0, 7), 16)
    : Number(values.seed);
  if (!Number.isSafeInteger(seed) || numbers.some((text) => !(Number(text) > 0))) {
    console.error(help);
    return 2;
  }
  if (values.scenario !== undefined) return await runScenarios(values.scenario);
  const servers = values.servers === undefined ? undefined : Number(values.servers);
  const changes: ParameterChanges = servers === undefined
    ? {}
    : { voters: servers, observers: 0, hierarchical: false };
  const count = values.trace !== undefined
    ? 1
    : values.seeds !== undefined
    ? Number(values.seeds)
    : values.seconds !== undefined
    ? Infinity
    : 100;
  const options = { changes, alwaysFail: values["always-fail"], isLiveness: values.liveness };
  const jobs = Math.min(Number(values.jobs ?? availableParallelism()), count);
  console.log(`seeds from ${seed}, commit ${commit.slice(0, 7)}`);

  const totals = new Totals();
  if (values.trace !== undefined) {
    const file = openSync(values.trace, "w");
    totals.add(await runSeed(seed, { ...options, trace: (line) => writeSync(file, `${line}\n`) }));
    closeSync(file);
  } else {
    const untilMs = values.seconds === undefined ? Infinity : Date.now() + Number(values.seconds) * 1000;
    await Promise.all(Array.from({ length: jobs }, (_, index) => {
      const share = count === Infinity ? 1e9 : Math.ceil((count - index) / jobs);
      return runShare(
        { first: seed + index, step: jobs, count: share, untilMs, options },
        totals,
      );
    }));
  }
  return totals.close();
}

/** Runs a part of the seeds in another process. */
function runShare(share: Share, totals: Totals): Promise<void> {
  const worker = JSON.stringify({ ...share, untilMs: Math.min(share.untilMs, Number.MAX_SAFE_INTEGER) });
  const child = startProcess([process.execPath, join(root, "test/simulation/main.ts"), "--worker", worker]);
  let seeds = 0;
  createInterface({ input: child.child.stdout! }).on("line", (line) => {
    seeds++;
    totals.add(JSON.parse(line) as SeedReport);
  });
  child.child.stderr!.pipe(process.stderr);
  return child.ended.then(({ code }) => {
    if (code !== 0) {
      totals.crash(
        `a process of seeds ${share.first}, ${share.first + share.step} … ended with ` +
          `code ${code} after ${seeds} of them`,
      );
    }
  });
}

async function runSeeds({ first, step, count, untilMs, options }: Share): Promise<void> {
  for (let index = 0; index < count && Date.now() < untilMs; index++) {
    console.log(JSON.stringify(await runSeed(first + index * step, options)));
  }
}

async function runScenarios(name: string): Promise<number> {
  if (name === "list") {
    for (const { name, summary } of scenarios) console.log(`${name.padEnd(32)} ${summary}`);
    return 0;
  }
  const chosen = scenarios.filter((scenario) => name === "all" || scenario.name === name);
  if (chosen.length === 0) {
    console.error(`There is no scenario "${name}". "--scenario list" shows the names.`);
    return 2;
  }
  let failed = 0;
  const file = values.trace === undefined ? null : openSync(values.trace, "w");
  for (const scenario of chosen) {
    const problem = await runScenario(
      scenario,
      file === null ? undefined : (line) => writeSync(file, `${line}\n`),
    );
    if (problem !== null) failed++;
    console.log(
      `${problem === null ? "ok  " : "FAIL"} ${scenario.name}${problem === null ? "" : `: ${problem}`}`,
    );
  }
  if (file !== null) closeSync(file);
  console.log(`${chosen.length - failed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}

/** Sums the results of the seeds and reports failures at once. */
class Totals {
  #passed = 0;
  #failed = 0;
  #simulatedMs = 0;
  #txns = 0;
  #epochs = 0;
  #hopeless = 0;
  readonly #faults = new Map<string, number>();

  add(report: SeedReport): void {
    this.#simulatedMs += report.simulatedMs;
    this.#txns += report.txns;
    this.#epochs += report.epochs;
    if (report.isHopeless) this.#hopeless++;
    for (const [kind, count] of report.faults) this.#faults.set(kind, (this.#faults.get(kind) ?? 0) + count);
    if (report.violation === null) {
      this.#passed++;
      return;
    }
    this.#failed++;
    const { property, message, atMs } = report.violation;
    const servers = values.servers === undefined ? "" : ` --servers ${values.servers}`;
    const mode = values.liveness ? "--liveness " : "";
    console.log(`FAIL ${property}: ${message}
  seed ${report.seed}   commit ${commit.slice(0, 7)}   tick ${Math.round(atMs)}
  replay: npm run sim -- ${mode}--seed ${report.seed}${servers} --trace out.ndjson
${report.parameters}`);
  }

  crash(message: string): void {
    this.#failed++;
    console.log(`FAIL ${message}`);
  }

  /** @returns The exit code. */
  close(): number {
    const faults = [...this.#faults].sort(([, one], [, other]) => other - one);
    const count = faults.reduce((sum, [, times]) => sum + times, 0);
    const seeds = this.#passed + this.#failed;
    console.log(`${this.#passed} passed, ${this.#failed} failed`);
    console.log(
      `${seeds} seeds, ${(this.#simulatedMs / 3_600_000).toFixed(2)} simulated hours, ${this.#txns} txns, ` +
        `${this.#epochs} leaders, ${this.#hopeless} without hope, ${count} faults: ` +
        (faults.map(([kind, times]) => `${kind} ${times}`).join(", ") || "none"),
    );
    return this.#failed === 0 && this.#passed > 0 ? 0 : 1;
  }
}

function gitCommit(): string {
  return runProcessSync(["git", "rev-parse", "HEAD"], { cwd: root }).out.trim() || "0000000";
}
