/** Keeps a bare `npm test` or `bun test` quick. CI tries everything, and so does `bun test PATH`. */
import { test } from "bun:test";
import { quickVariable } from "./run_variables.ts";

export const isQuickRun: boolean = process.env[quickVariable] === "1";

/** @returns How many random cases a test tries: a twentieth of them in the quick run. */
export function countCases(all: number): number {
  return isQuickRun ? Math.ceil(all / 20) : all;
}

/** @returns The rows of a table that a test tries: every third in the quick run. */
export function pickCases<T>(all: readonly T[]): T[] {
  return all.filter((_, at) => !isQuickRun || at % 3 === 0);
}

/** Declares a test that the quick run skips. It is for those that take over 0.2 s. */
export const slowTest = test.skipIf(isQuickRun);
