/**
 * Prepares each test file, however `bun test` was called: see bunfig.toml.
 *
 * Without `--isolate` this file runs only once, so a plugin does what must happen for each file.
 */
import { afterAll, afterEach, beforeEach, setDefaultTimeout } from "bun:test";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { root } from "../../../packaging/repository.ts";
import { cleanUp } from "./clean_up.ts";
import { builtVariable, progressVariable, quickVariable } from "./run_variables.ts";
import { findUnmatchedNames, readTestCommand } from "./test_command.ts";
import { removeUserVariables } from "./user_variables.ts";

/** The limits of a test or hook. They are long, so that only what hangs fails on a slow machine. */
const timeoutMs = 180_000;
const serversTimeoutMs = 1_200_000;
const needsExecutable = /^test\/(conformance|e2e|interop|platforms)\//;
const testWithStderr = join(import.meta.dir, "test_with_stderr.ts");

removeUserVariables();
// Tests compare the modes of files, and let other users read their files.
process.umask(0o022);

const command = readTestCommand();
const progressDir = process.env[progressVariable];
const progressFile = progressDir && join(progressDir, String(process.pid));
/** A command that names nothing runs only the unit tests, since the others are slow, or need root. */
const isBare = command?.names.length === 0;
if (isBare) process.env[quickVariable] ??= "1";
// Only Linux tells where a name ends.
const [unmatched] = process.platform === "linux" ? findUnmatchedNames(command!.names) : [];
if (unmatched !== undefined) throw new Error(`${unmatched} matches no test file`);

Bun.plugin({
  name: "prepare test files",
  setup(plugin) {
    plugin.onLoad({ filter: /_test\.ts$/ }, async ({ path }) => {
      const file = relative(root, path).replaceAll("\\", "/");
      if (isBare && !file.startsWith("test/unit/")) return { contents: "", loader: "ts" };
      if (progressFile) writeFileSync(progressFile, file);
      if (!command?.hasTimeout) {
        setDefaultTimeout(needsExecutable.test(file) ? serversTimeoutMs : timeoutMs);
      }
      const contents = readFileSync(path, "utf8");
      if (!needsExecutable.test(file)) return { contents, loader: "ts" };
      if (process.env[builtVariable] !== "1") {
        const { buildHere } = await import("../../../packaging/executable/build.ts");
        buildHere(() => console.error("Building dist/zoon …"));
      }
      return { contents: contents.replace('"bun:test"', () => JSON.stringify(testWithStderr)), loader: "ts" };
    });
  },
});

// The tests' own servers are on loopback. Downloads may still need the machine's proxy.
process.env.no_proxy = [
  process.env.no_proxy || process.env.NO_PROXY || [],
  "localhost,127.0.0.1,127.0.0.0/8,::1",
].flat().join();

// Files may share a process, in an order that varies. A command's flag, such as `--tls`, sets a variable too.
let environment: NodeJS.ProcessEnv = {};
beforeEach(() => {
  environment = { ...process.env };
});
afterEach(() => {
  for (const name of Object.keys({ ...process.env, ...environment })) {
    if (environment[name] === undefined) delete process.env[name];
    else process.env[name] = environment[name];
  }
});

afterAll(() => {
  cleanUp();
  if (progressFile) rmSync(progressFile, { force: true });
}, timeoutMs);
