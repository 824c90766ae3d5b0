/** Reads the command line of `bun test`, which Bun does not pass on to tests. */
import { readFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { runProcessSync } from "./process.ts";

export interface TestCommand {
  /** The paths and filters. Values of flags may be among them. */
  readonly names: readonly string[];
  readonly hasTimeout: boolean;
}

/** @returns Undefined on Windows. */
export function readTestCommand(): TestCommand | undefined {
  if (process.platform === "win32") return undefined;
  const own = readArguments(process.pid);
  const args = own.includes("--test-worker") ? readArguments(process.ppid) : own;
  const { values, positionals } = parseArgs({
    args: args.slice(args.indexOf("test") + 1),
    strict: false,
    options: {
      "test-name-pattern": { type: "string", short: "t" },
      timeout: { type: "string" },
    },
  });
  return { names: positionals, hasTimeout: values.timeout !== undefined };
}

function readArguments(pid: number): string[] {
  const args = process.platform === "linux"
    ? readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0")
    : runProcessSync(["ps", "-ww", "-o", "args=", "-p", String(pid)], { mustSucceed: true }).out.split(/\s/);
  return args.filter((arg) => arg !== "");
}
