#!/usr/bin/env bun
/** Every check that reads the sources without running them: format, lint, types, imports, tags, mutations. */
import { entryPoints } from "./layers.ts";
import { bin, tsc } from "../packaging/repository.ts";
import { makeScriptSuite, runSuites, type Suite } from "../test/kit/runner/suites.ts";

export function listChecks(): Suite[] {
  return [
    { name: "format", command: [bin("deno"), "fmt", "--check"] },
    { name: "lint", command: [process.execPath, "lint", "--format", "unix"] },
    makeTypeCheck("types", "."),
    // The console's page runs in a browser.
    makeTypeCheck("web", "cli/console/web"),
    // A put-back bug that no longer fits the sources would silently prove nothing.
    makeScriptSuite("mutations", "test/mutations/main.ts --check"),
    makeScriptSuite("layers", "scripts/layers.ts"),
    makeScriptSuite("tags", "scripts/doc_tags.ts"),
    // The client must load in Deno, too, which is stricter about type imports.
    { name: "deno", command: [bin("deno"), "check", "--quiet", ...entryPoints] },
  ];
}

/** The cache is not set in tsconfig.json, because other projects extend that file and would share it. */
function makeTypeCheck(name: string, project: string): Suite {
  const cache = ["--incremental", "--tsBuildInfoFile", `.cache/${name}.tsbuildinfo`];
  return { name, command: [process.execPath, tsc, "--project", project, ...cache] };
}

const help = `Usage: npm run check [-- NAME…]

  format      deno fmt. "npm run fmt" repairs the format
  lint        bun lint, by the rules in bunfig.toml. It also finds import cycles
  types       tsc
  web         tsc, for the console's page
  mutations   the bugs of test/mutations/ still fit the sources
  layers      imports follow the rules of scripts/layers.ts
  tags        deno doc shows each tag of the library's comments as a tag
  deno        the package's types in Deno

Without a name it runs all of them.`;

if (import.meta.main) {
  const names = process.argv.slice(2);
  const checks = listChecks();
  if (!names.every((name) => checks.some((check) => check.name === name))) {
    const isAsked = names.includes("--help") || names.includes("-h");
    (isAsked ? console.log : console.error)(help);
    process.exit(isAsked ? 0 : 2);
  }
  const chosen = checks.filter(({ name }) => names.length === 0 || names.includes(name));
  process.exit(await runSuites([chosen]));
}
