#!/usr/bin/env bun
/** Puts small, wrong changes into a copy of the sources, one at a time, and shows which test notices each. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { root } from "../../packaging/repository.ts";
import { Chance } from "../kit/memory/chance.ts";
import { scenarios } from "../simulation/scenarios/all_scenarios.ts";
import { mutations } from "./all_mutations.ts";
import { kinds } from "./code_changes.ts";
import { keepChanged, keepUnnoticed, listMutants, type Mutant } from "./mechanical.ts";
import { mutated, type Mutation } from "./mutation.ts";
import { seedOptions, SourceCopy } from "./source_copy.ts";
import { SwitchedCopy } from "./switched_copy.ts";
import { testsByPath } from "./tests_by_path.ts";

const help = `Usage: npm run test:mutations -- [OPTIONS] [WORD…]

Puts small, wrong changes (test/mutations/) into a copy of the sources, one at a time, and prints which test notices
each, and after how long. Fails if nothing notices one, or if one does not apply to the present sources.

  WORD            only changes whose area, file or description contains one of these words
  --all           run all tests named for a change, not only up to the first that notices it
  --by TEST       run this test instead of those, such as "seeds" or test/unit/serving/; may be repeated
  --seeds N       most seeds of the simulator for one change (default: 200)
  --jobs J        changes at once (default: 1)
  --check         only check that every change applies; takes no time

Mechanical mutants instead (Linux). docs/internals/testing.md explains their kinds:

  --kind KIND     those of this kind: ${kinds.join(", ")}; may be repeated
  --since COMMIT  those of the lines that differ from this commit
  --again FILE    those that nothing noticed, by this output of an earlier run
  --draw N        N random ones: of all, or of those that the other options choose
  --seed N        with --draw: which ones (default: 1)

Example: npm run test:mutations -- --since main --seeds 10 src/serving`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    all: { type: "boolean", default: false },
    by: { type: "string", multiple: true },
    seeds: { type: "string", default: "200" },
    jobs: { type: "string", default: "1" },
    check: { type: "boolean", default: false },
    kind: { type: "string", multiple: true },
    since: { type: "string" },
    again: { type: "string" },
    draw: { type: "string" },
    seed: { type: "string", default: "1" },
    help: { type: "boolean", short: "h", default: false },
  },
});
if (values.help || [values.seeds, values.jobs, values.draw ?? 1].some((text) => !(Number(text) > 0))) {
  (values.help ? console.log : console.error)(help);
  process.exit(values.help ? 0 : 2);
}

const isMechanical = [values.kind, values.since, values.again, values.draw].some((value) =>
  value !== undefined
);

try {
  const missing = Object.values(testsByPath).flatMap((tests) => tests ?? []).find((name) => !exists(name));
  if (missing !== undefined) throw new Error(`tests_by_path.ts names a test that does not exist: ${missing}`);
  const sources = [...new Bun.Glob("{src,cli}/**/*").scanSync(root)].map((file) =>
    file.replaceAll("\\", "/")
  );
  const unused = Object.keys(testsByPath).find((path) => !sources.some((file) => file.startsWith(path)));
  if (unused !== undefined) throw new Error(`tests_by_path.ts has a path that names no file: ${unused}`);
  process.exit(await (isMechanical ? tryMutants() : tryMutations()));
} catch (error) {
  console.error((error as Error).message);
  process.exit(2);
}

/** Runs a test with a change. @returns Its failure; null if it passes; undefined if it need not run. */
type Trial<T> = (change: T, test: string) => Promise<string | null | undefined>;

function tryMutations(): Promise<number> {
  return tryAll(chooseMutations(), () => {
    const copy = new SourceCopy(Number(values.seeds));
    return (mutation, test) => copy.runTest(test, mutation);
  });
}

async function tryMutants(): Promise<number> {
  const all = await listMutants(root);
  const chosen = chooseMutants(all);
  // Switches slow the code down, so other files get none.
  const files = new Set(chosen.map(({ file }) => file));
  return await tryAll(chosen, () => {
    const copy = new SwitchedCopy(all.filter(({ file }) => files.has(file)), Number(values.seeds));
    return (mutant, test) => copy.tryMutant(mutant, test);
  });
}

async function tryAll<T extends Mutation | Mutant>(chosen: T[], startJob: () => Trial<T>): Promise<number> {
  const stale = chosen.flatMap((mutation) => problemOf(mutation) ?? []);
  for (const problem of stale) console.error(`${problem}\n`);
  if (stale.length > 0 || chosen.length === 0) {
    console.error(
      chosen.length === 0 ? "No change fits these options" : `${stale.length} changes do not apply`,
    );
    return 1;
  }
  if (values.check) {
    console.log(`${chosen.length} changes apply`);
    return 0;
  }
  const waiting = [...chosen];
  let unnoticed = 0;
  await Promise.all(Array.from({ length: Number(values.jobs) }, async () => {
    const trial = startJob();
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      if (!await isNoticed(next, trial)) unnoticed++;
    }
  }));
  console.log(`${chosen.length - unnoticed} passed, ${unnoticed} failed`);
  return unnoticed === 0 ? 0 : 1;
}

function hasWord(text: string): boolean {
  return positionals.length === 0 || positionals.some((word) => text.includes(word));
}

function chooseMutations(): Mutation[] {
  return Object.entries(mutations).flatMap(([area, list]) =>
    list.filter(({ file, bug }) => hasWord(`${area} ${file} ${bug}`))
  );
}

function chooseMutants(all: readonly Mutant[]): Mutant[] {
  let mutants = all.filter(({ bug, kind }) => hasWord(bug) && (values.kind?.includes(kind) ?? true));
  if (values.since !== undefined) mutants = keepChanged(mutants, root, values.since);
  if (values.again !== undefined) mutants = keepUnnoticed(mutants, readFileSync(values.again, "utf8"));
  if (values.draw === undefined) return mutants;
  const drawn = new Set(new Chance(Number(values.seed)).shuffled(mutants).slice(0, Number(values.draw)));
  return mutants.filter((mutant) => drawn.has(mutant));
}

function problemOf(mutation: Mutation | Mutant): string | null {
  try {
    if ("from" in mutation) mutated(readFileSync(join(root, mutation.file), "utf8"), mutation);
    const missing = (values.by ?? mutation.noticedBy).find((name) => !exists(name));
    return missing === undefined ? null : `"${mutation.bug}" names a test that does not exist: ${missing}`;
  } catch (error) {
    return (error as Error).message;
  }
}

/** A test that does not exist would fail, and so seem to notice every change. */
function exists(test: string): boolean {
  if (!test.startsWith("test/")) {
    return [...seedOptions.keys(), "operator", "all", ...scenarios.map(({ name }) => name)].includes(test);
  }
  const [file, title] = test.split("#");
  const path = join(root, file);
  return existsSync(path) && (title === undefined || new RegExp(title).test(readFileSync(path, "utf8")));
}

async function isNoticed<T extends Mutation | Mutant>(change: T, trial: Trial<T>): Promise<boolean> {
  const tests = values.by ?? change.noticedBy;
  let lines = "";
  let notices = 0;
  for (const name of tests) {
    const beganMs = performance.now();
    const how = await trial(change, name);
    if (how === undefined) continue;
    if (how !== null) notices++;
    const seconds = ((performance.now() - beganMs) / 1000).toFixed(1);
    lines += `\n  ${how === null ? "not by" : "by"} ${name} (${seconds} s)${
      how ? `: ${how.slice(0, 160)}` : ""
    }`;
    if (how !== null && !values.all) break;
  }
  console.log(`${notices > 0 ? "noticed  " : "UNNOTICED"} ${change.bug}${lines || "\n  no test reaches it"}`);
  return values.all ? notices === tests.length : notices > 0;
}
