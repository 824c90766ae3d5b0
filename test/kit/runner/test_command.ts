/** Reads the command line of `bun test`, which Bun does not pass on to tests. */
import { readFileSync, statSync } from "node:fs";
import { parseArgs } from "node:util";
import { runProcessSync } from "../processes/process.ts";

export interface TestCommand {
  /** The paths and filters. */
  readonly names: readonly string[];
  readonly hasTimeout: boolean;
}

/** The flags of `bun test` that take the next word as their value. */
const valueFlags = "timeout rerun-each retry seed coverage-reporter coverage-dir reporter reporter-outfile " +
  "max-concurrency path-ignore-patterns parallel-delay shard timings preload env-file cwd define conditions";

/** @returns Undefined on Windows. */
export function readTestCommand(): TestCommand | undefined {
  if (process.platform === "win32") return undefined;
  const own = readArguments(process.pid);
  const args = own.includes("--test-worker") ? readArguments(process.ppid) : own;
  const { values, positionals } = parseArgs({
    args: args.slice(args.indexOf("test") + 1),
    strict: false,
    options: {
      ...Object.fromEntries(valueFlags.split(" ").map((flag) => [flag, { type: "string" } as const])),
      "test-name-pattern": { type: "string", short: "t" },
    },
  });
  return { names: positionals, hasTimeout: "timeout" in values };
}

/**
 * Bun ignores a name that selects no file, as long as another name selects one. If one name begins with "/",
 * "./" or "../", it takes all names for paths, and otherwise for parts of paths.
 *
 * @returns The names that select no file.
 */
export function findUnmatchedNames(names: readonly string[]): string[] {
  const arePaths = names.some((name) => /^\.{0,2}\//.test(name));
  return names.filter((name) => {
    const entry = statSync(name, { throwIfNoEntry: false });
    if (entry?.isFile()) return !arePaths && !name.endsWith("_test.ts");
    if (entry?.isDirectory()) return listTestFiles(name).length === 0;
    return arePaths || !["test", "scripts"].flatMap(listTestFiles).some((file) => file.includes(name));
  });
}

/** @returns The paths of the test files in a folder and below it. */
export function listTestFiles(folder: string): string[] {
  return [...new Bun.Glob("**/*_test.ts").scanSync(folder)].map((file) => `${folder}/${file}`);
}

/** Outside Linux, a word with spaces comes back as several words. */
function readArguments(pid: number): string[] {
  const args = process.platform === "linux"
    ? readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0")
    : runProcessSync(["ps", "-ww", "-o", "args=", "-p", String(pid)], { mustSucceed: true }).out.split(/\s/);
  return args.filter((arg) => arg !== "");
}
