/**
 * One copy of the sources has all mutants of a run, and a variable switches one on. So the executable is
 * built only once. The mutated files import this one.
 */

/** The number of the mutant that is on. */
export const mutantVariable = "ZOON_TEST_MUTANT";
/** It names a file. Each process appends `reached N` to it when mutant N would make a difference. */
export const traceVariable = "ZOON_TEST_TRACE";

// The console's page has no `process`.
const env = globalThis.process?.env ?? {};
const chosen = Number(env[mutantVariable] ?? -1);
const traceFile = env[traceVariable];
const reached = new Set<number>();

/** Lets the next test report the same mutants again. */
export function forgetReached(): void {
  reached.clear();
}

// A server outlives a test, and cannot know when the next one begins.
if (traceFile) setInterval(forgetReached, 100).unref();

export function isMutantOn(mutant: number): boolean {
  if (traceFile && !reached.has(mutant)) {
    reached.add(mutant);
    process.getBuiltinModule("node:fs").appendFileSync(traceFile, `reached ${mutant}\n`);
  }
  return mutant === chosen;
}

/** @param absent The value without the flag. Only a test that gives another one reaches the mutant. */
export function readMutatedFlag(mutant: number, value: unknown, absent?: unknown): unknown {
  const isGiven = value !== undefined && value !== false && !Bun.deepEquals(value, absent);
  return isGiven && isMutantOn(mutant) ? absent : value;
}
