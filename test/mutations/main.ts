#!/usr/bin/env bun
/** Puts small, wrong changes into a copy of the sources, one at a time, and shows which test notices each. */
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { parseArgs } from "node:util";
import { mutations } from "./all_mutations.ts";
import { drawMutants } from "./mechanical.ts";
import { mutated, type Mutation } from "./mutation.ts";
import { scenarios } from "../simulation/scenarios/all_scenarios.ts";
import type { SeedReport } from "../simulation/seed_run.ts";
import { runCommand } from "../kit/suites.ts";
import { root } from "../../packaging/repository.ts";

const help = `Usage: bun test/mutations/main.ts [--all] [--seeds N] [--jobs J] [--draw N] [WORD…]

Puts small, wrong changes (test/mutations/) into a copy of the sources, one at a time, and prints which test notices
each, and after how long. Fails if nothing notices one, or if one does not apply to the present sources.

  --all      run all tests named for a change, not only up to the first that notices it
  --by TEST  run this test instead of those, such as "seeds" or "liveness"
  --seeds N  most seeds of the simulator for one change (default: 200)
  --jobs J   changes at once (default: 1)
  --draw N   N mechanical mutants instead: a condition is negated, or a statement is dropped
  --seed N   with --draw: which ones (default: 1)
  --check    only check that every change applies; takes no time
  WORD       only changes whose area, file or description contains one of these words

Example: bun test/mutations/main.ts --all consensus`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    all: { type: "boolean", default: false },
    by: { type: "string" },
    seeds: { type: "string", default: "200" },
    jobs: { type: "string", default: "1" },
    draw: { type: "string" },
    seed: { type: "string", default: "1" },
    check: { type: "boolean", default: false },
    help: { type: "boolean", short: "h", default: false },
  },
});
/** A test that takes longer counts as failed; seeds just end. */
const testMsMax = 150_000;
const seedsMsMax = 120_000;
const seedsMax = Number(values.seeds);
const jobs = Number(values.jobs);
if (values.help || !(seedsMax > 0) || !(jobs > 0)) {
  (values.help ? console.log : console.error)(help);
  process.exit(values.help ? 0 : 2);
}

const areas = values.draw === undefined
  ? mutations
  : { drawn: drawMutants(root, Number(values.draw), Number(values.seed)) };
const chosen = Object.entries(areas).flatMap(([area, list]) =>
  list.filter(({ file, bug }) =>
    positionals.length === 0 || positionals.some((word) => `${area} ${file} ${bug}`.includes(word))
  )
).map((mutation) => values.by === undefined ? mutation : { ...mutation, noticedBy: [values.by] });
process.exit(await main());

async function main(): Promise<number> {
  const stale = chosen.flatMap((mutation) => problemOf(mutation) ?? []);
  for (const problem of stale) console.error(`${problem}\n`);
  if (stale.length > 0 || chosen.length === 0) {
    console.error(chosen.length === 0 ? "No change has such a word" : `${stale.length} changes do not apply`);
    return 1;
  }
  if (values.check) {
    console.log(`${chosen.length} changes apply`);
    return 0;
  }
  const waiting = [...chosen];
  let unnoticed = 0;
  await Promise.all(Array.from({ length: jobs }, async () => {
    const copy = copySources();
    try {
      for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
        if (!await isNoticed(next, copy)) unnoticed++;
      }
    } finally {
      rmSync(copy, { recursive: true, force: true });
    }
  }));
  console.log(`${chosen.length - unnoticed} passed, ${unnoticed} failed`);
  return unnoticed === 0 ? 0 : 1;
}

function problemOf(mutation: Mutation): string | null {
  try {
    mutated(readFileSync(join(root, mutation.file), "utf8"), mutation);
    const missing = mutation.noticedBy.find((name) => !exists(name));
    return missing === undefined ? null : `"${mutation.bug}" names a test that does not exist: ${missing}`;
  } catch (error) {
    return (error as Error).message;
  }
}

/** A test that does not exist would fail, and so seem to notice every change. */
function exists(test: string): boolean {
  if (!test.startsWith("test/")) {
    return ["seeds", "liveness", "operator", ...scenarios.map(({ name }) => name)].includes(test);
  }
  const [file, title] = test.split("#");
  const path = join(root, file);
  return existsSync(path) && (title === undefined || new RegExp(title).test(readFileSync(path, "utf8")));
}

/** @returns A directory with all sources, and with the packages of this one. */
function copySources(): string {
  const copy = mkdtempSync(join(tmpdir(), "zoon-mutations-"));
  const left = new Set([".git", ".cache", "dist", "lib", "node_modules"]);
  cpSync(root, copy, { recursive: true, filter: (path) => !left.has(relative(root, path)) });
  symlinkSync(join(root, "node_modules"), join(copy, "node_modules"), "dir");
  return copy;
}

async function isNoticed(mutation: Mutation, copy: string): Promise<boolean> {
  const path = join(copy, mutation.file);
  const source = readFileSync(path, "utf8");
  writeFileSync(path, mutated(source, mutation));
  const lines: string[] = [];
  let notices = 0;
  for (const name of mutation.noticedBy) {
    const beganMs = performance.now();
    const how = await noticedBy(name, copy);
    if (how !== null) notices++;
    const seconds = ((performance.now() - beganMs) / 1000).toFixed(1);
    lines.push(`  ${how === null ? "not by" : "by"} ${name} (${seconds} s)${how ? `: ${how}` : ""}`);
    if (how !== null && !values.all) break;
  }
  writeFileSync(path, source);
  console.log(`${notices > 0 ? "noticed  " : "UNNOTICED"} ${mutation.bug}\n${lines.join("\n")}`);
  return values.all ? notices === mutation.noticedBy.length : notices > 0;
}

/** @returns What a test says about the change; null if it passes. */
function noticedBy(name: string, copy: string): Promise<string | null> {
  if (name === "seeds" || name === "liveness") {
    const options = { isLiveness: name === "liveness" };
    const share = { first: 1, step: 1, count: seedsMax, untilMs: Date.now() + seedsMsMax, options };
    return firstProblem(copy, ["test/simulation/main.ts", "--worker", JSON.stringify(share)], (line) => {
      if (!line.startsWith("{")) return null;
      const { seed, violation } = JSON.parse(line) as SeedReport;
      return violation === null ? null : `seed ${seed}, ${violation.property}: ${violation.message}`;
    });
  }
  if (!name.startsWith("test/")) {
    return firstProblem(
      copy,
      name === "operator"
        ? ["test/simulation/operator/main.ts", "--steps", "2", "--no-small", "--every", "97", "--seeds", "20"]
        : ["test/simulation/main.ts", "--scenario", name],
      (line) => /^FAIL (.*)/.exec(line)?.[1] ?? null,
    );
  }
  if (name.startsWith("test/e2e/")) {
    execFileSync(process.execPath, ["packaging/executable/build.ts"], { cwd: copy });
  }
  const [file, title] = name.split("#");
  const only = title === undefined ? [] : ["--test-name-pattern", title];
  return firstProblem(
    copy,
    // On a busy machine a test may take long, although it notices nothing.
    ["test", "--bail", "--timeout", String(testMsMax / 5), `./${file}`, ...only],
    (line) => /^\(fail\) (.*)/.exec(line)?.[1] ?? null,
  );
}

/**
 * Runs a program until it prints a problem.
 * @returns The problem's first line; null if the program succeeds.
 */
async function firstProblem(
  cwd: string,
  args: string[],
  problemIn: (line: string) => string | null,
): Promise<string | null> {
  const found = new AbortController();
  let unfinishedLine = "";
  const print = (text: string) => {
    const lines = (unfinishedLine + text).split("\n");
    unfinishedLine = lines.pop()!;
    const problem = lines.map(problemIn).find((each) => each !== null);
    if (problem !== undefined) found.abort(problem.split("\n")[0].slice(0, 160));
  };
  const { signal } = found;
  const { code, timedOut } = await runCommand(process.execPath, args, {
    cwd,
    timeoutMs: testMsMax,
    signal,
    print,
  });
  if (signal.aborted) return signal.reason;
  if (timedOut) return `it did not end within ${testMsMax / 1000} s`;
  return code === 0 ? null : `it ended with code ${code}`;
}
