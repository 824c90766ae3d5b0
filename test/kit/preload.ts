/**
 * Prepares each test file, however `bun test` was called: see bunfig.toml.
 *
 * Without `--isolate` this file runs only once, so a plugin does what must happen for each file.
 */
import { afterAll, setDefaultTimeout } from "bun:test";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { root } from "../../packaging/repository.ts";
import { cleanUp } from "./clean_up.ts";
import { builtVariable, progressVariable, quickVariable } from "./run_variables.ts";
import { readTestCommand } from "./test_command.ts";

/** The limits of a test or hook. They are long, so that only what hangs fails on a slow machine. */
const timeoutMs = 180_000;
const serversTimeoutMs = 1_200_000;
const needsExecutable = /^test\/(conformance|e2e|interop)\//;

const command = readTestCommand();
const progressDir = process.env[progressVariable];
const progressFile = progressDir && join(progressDir, String(process.pid));
if (command?.names.length === 0) process.env[quickVariable] ??= "1";

/** Unit tests always run. Others run only if the command names them, since they are slow, or need root. */
function isWanted(file: string): boolean {
  return command === undefined || file.startsWith("test/unit/") ||
    command.names.some((name) => file.includes(name) || join(root, file).includes(resolve(name)));
}

Bun.plugin({
  name: "prepare test files",
  setup(plugin) {
    plugin.onLoad({ filter: /_test\.ts$/ }, async ({ path }) => {
      const file = relative(root, path).replaceAll("\\", "/");
      if (!isWanted(file)) return { contents: "", loader: "ts" };
      if (progressFile) writeFileSync(progressFile, file);
      if (!command?.hasTimeout) {
        setDefaultTimeout(needsExecutable.test(file) ? serversTimeoutMs : timeoutMs);
      }
      if (needsExecutable.test(file) && process.env[builtVariable] !== "1") {
        const { buildHere } = await import("../../packaging/executable/build.ts");
        buildHere(() => console.error("Building dist/zoon …"));
      }
      return { contents: readFileSync(path, "utf8"), loader: "ts" };
    });
  },
});

afterAll(() => {
  cleanUp();
  if (progressFile) rmSync(progressFile, { force: true });
}, timeoutMs);
