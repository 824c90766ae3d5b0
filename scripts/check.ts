#!/usr/bin/env bun
/** Every check that reads the sources without running them: format, lint, types, import layers, mutations. */
import { join } from "node:path";
import { parseArgs } from "node:util";
import { entryPoints } from "./layers.ts";
import { bin, root, tsc } from "../packaging/repository.ts";
import { commandSuite, runSuites, type Suite } from "../test/kit/suites.ts";

export function checks(): Suite[] {
  return [
    commandSuite("format", bin("deno"), ["fmt", "--check"]),
    commandSuite("lint", bin("deno"), ["lint", "--quiet"]),
    commandSuite("types", process.execPath, [tsc, "--project", "."]),
    // The console's page runs in a browser.
    commandSuite("types of the page", process.execPath, [tsc, "--project", "web"]),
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
  const { values } = parseArgs({ options: { help: { type: "boolean", short: "h", default: false } } });
  if (values.help) {
    console.log(`Usage: npm run check

Checks format (deno fmt), lint (deno lint), types (tsc, deno check) and import layers (scripts/layers.ts),
and that the bugs of test/mutations/main.ts still fit the sources.
"npm run fmt" repairs the format.`);
    process.exit(0);
  }
  process.exit(await runSuites(checks()));
}
