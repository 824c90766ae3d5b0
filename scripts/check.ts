#!/usr/bin/env bun
/** Every check that reads the sources without running them: format, lint, types, import layers, mutations. */
import { join } from "node:path";
import { parseArgs } from "node:util";
import { entryPoints } from "./layers.ts";
import { bin, root, tsc } from "../packaging/repository.ts";
import { commandSuite, runSuites, type Suite } from "../test/kit/suites.ts";

/** The cache is not set in tsconfig.json, because other projects extend that file and would share it. */
function listCompilerArgs(project: string, cache: string): string[] {
  return [tsc, "--project", project, "--incremental", "--tsBuildInfoFile", `.cache/${cache}.tsbuildinfo`];
}

export function checks(): Suite[] {
  return [
    commandSuite("format", bin("deno"), ["fmt", "--check"]),
    commandSuite("lint", process.execPath, ["scripts/lint.ts"]),
    commandSuite("types", process.execPath, listCompilerArgs(".", "types")),
    // The console's page runs in a browser.
    commandSuite("types of the page", process.execPath, listCompilerArgs("web", "web")),
    // A put-back bug that no longer fits the sources would silently prove nothing.
    commandSuite("mutations", process.execPath, ["test/mutations/main.ts", "--check"]),
    commandSuite("layers", process.execPath, [join(root, "scripts", "layers.ts")]),
    // The client must load in Deno, too, which is stricter about type imports.
    commandSuite("types in Deno", bin("deno"), [
      "check",
      "--quiet",
      ...entryPoints,
      "scripts/lint_plugin.ts",
    ]),
  ];
}

if (import.meta.main) {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { help: { type: "boolean", short: "h", default: false } },
  });
  if (values.help) {
    console.log(`Usage: npm run check [-- NAME…]

Checks format (deno fmt), lint (deno lint), types (tsc, deno check) and import layers (scripts/layers.ts),
and that the bugs of test/mutations/main.ts still fit the sources.
"npm run fmt" repairs the format.`);
    process.exit(0);
  }
  process.exit(
    await runSuites(checks().filter(({ name }) => positionals.length === 0 || positionals.includes(name))),
  );
}
