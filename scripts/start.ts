#!/usr/bin/env bun
/** `npm start`: builds dist/zoon and runs a local ensemble, which prints the next commands to try. */
import { spawn, spawnSync } from "node:child_process";
import { readdirSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { binary, buildHere } from "../packaging/executable/build.ts";
import { root } from "../packaging/repository.ts";

/** What the executable is made of. Folders count, too, since their time changes when a file is deleted. */
const sources = [
  "cli",
  "local_ensemble",
  "packaging",
  "src",
  "web",
  "scripts",
  "mod.ts",
  "recipes.ts",
  "package-lock.json",
];

/**
 * @returns True if the executable is newer than all its sources, and than the commit whose name it prints.
 */
function isBuilt(): boolean {
  const built = statSync(binary, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const isOlder = (path: string) => (statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0) < built;
  const log = spawnSync("git", ["rev-parse", "--git-path", "logs/HEAD"], { cwd: root, encoding: "utf8" });
  if (log.status === 0 && !isOlder(resolve(root, log.stdout.trim()))) return false;
  return sources.every((source) => {
    const path = join(root, source);
    if (!isOlder(path)) return false;
    return !statSync(path).isDirectory() ||
      readdirSync(path, { recursive: true, encoding: "utf8" }).every((name) => isOlder(join(path, name)));
  });
}

const args = process.argv.slice(2);
if (args.includes("--help") || args.includes("-h")) {
  console.log(`Usage: npm start [-- N] [FLAGS…]

Builds dist/zoon, unless nothing has changed, and runs "dist/zoon ensemble N FLAGS…": three servers on
127.0.0.1:2181, :2182 and :2183, their data in ./zoon-ensemble. "dist/zoon ensemble -h" lists the flags.
Example: npm start -- 5 --base-port 3181`);
  process.exit(0);
}

try {
  if (!isBuilt()) {
    console.error("Building dist/zoon …");
    buildHere();
  }
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exit(1);
}

const ensemble = spawn(binary, ["ensemble", "--exit-with-parent", ...args], { stdio: "inherit" });
for (const signal of ["SIGTERM", "SIGHUP", "SIGINT"] as const) {
  process.on(signal, () => {
    // On a terminal, Ctrl-C also reaches the ensemble.
    if (signal !== "SIGINT" || process.stdin.isTTY !== true) ensemble.kill(signal);
  });
}
ensemble.on("error", (error) => {
  console.error(error.message);
  process.exit(1);
});
ensemble.on("close", (code) => process.exit(code ?? 1));
