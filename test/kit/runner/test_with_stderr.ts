/**
 * `bun:test`, except that the error of a failed test ends with the stderr of the last processes that it
 * started. preload.ts gives this module to the tests of the executable, in the place of `bun:test`.
 */
import { test as plainTest } from "bun:test";
import { type Started, startedByTest } from "../processes/process.ts";

export { afterAll, afterEach, beforeAll, beforeEach, describe, expect } from "bun:test";

/** An error shows this number of processes, and this number of lines of each. */
const shown = { processes: 3, lines: 10 };

export const test: typeof plainTest = wrapDeclaration(plainTest);

/** Wraps `test`, and each variant that it leads to, such as `test.skipIf(…).each(…)`. */
function wrapDeclaration<T>(declare: T, owner?: unknown): T {
  if (typeof declare !== "function") return declare;
  return new Proxy(declare, {
    get: (target, name) => wrapDeclaration(Reflect.get(target, name), target),
    apply: (target, _, args) =>
      wrapDeclaration(
        target.apply(owner, args.map((arg) => typeof arg === "function" ? wrapBody(arg) : arg)),
      ),
  });
}

function wrapBody(body: (...row: unknown[]) => unknown) {
  return async (...row: unknown[]) => {
    const started: Started[] = [];
    try {
      await startedByTest.run(started, body, ...row);
    } catch (error) {
      if (error instanceof Error) error.message += formatStderr(started);
      throw error;
    }
  };
}

function formatStderr(started: readonly Started[]): string {
  return started.filter(({ err }) => err !== "").slice(-shown.processes).reverse().map(({ command, err }) =>
    `\nStderr of ${command.join(" ")}:\n${err.trimEnd().split("\n").slice(-shown.lines).join("\n")}\n`
  ).join("");
}
