#!/usr/bin/env bun
/**
 * Runs `deno lint` on the files that have changed since they last passed. Deno turns its own cache off when
 * there is a plugin.
 */
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { z } from "zod";
import { bin, root } from "../packaging/repository.ts";

/** It has a line for each file that passed: a hash of the rules, the file's name and its content. */
const cacheFile = join(root, ".cache", "lint-passed.txt");
const ruleFiles = ["deno.json", "scripts/lint_plugin.ts", "node_modules/deno/package.json"];
/** Windows limits the length of a command line. With more changed files than this, all are checked. */
const namedFilesMax = 400;

const reportSchema = z.object({
  diagnostics: z.array(z.object({
    filename: z.string(),
    range: z.object({ start: z.object({ line: z.number() }) }).nullable(),
    message: z.string(),
    code: z.string(),
    hint: z.string().nullish(),
  })),
  errors: z.array(z.object({ file_path: z.string(), message: z.string() })),
});

interface Finding {
  readonly file: string;
  readonly text: string;
}

/** @returns The hash of each source file. Outside a git clone there are none. */
function hashSources(): Map<string, string> {
  const read = (file: string) => readFileSync(join(root, file));
  const rules = Bun.hash(ruleFiles.map(read).join());
  const list = spawnSync("git", ["ls-files", "-z", "--cached", "--others", "--exclude-standard"], {
    cwd: root,
    encoding: "utf8",
  });
  const files = (list.status === 0 ? list.stdout.split("\0") : [])
    .filter((file) => /\.[cm]?[jt]sx?$/.test(file) && existsSync(join(root, file)));
  return new Map(files.map((file) => [file, String(Bun.hash(read(file), Bun.hash(file, rules)))]));
}

/** @param files None stands for all. */
function runLint(files: readonly string[]): Finding[] {
  const run = spawnSync(bin("deno"), ["lint", "--json", ...files], {
    cwd: root,
    encoding: "utf8",
    maxBuffer: 2 ** 28,
  });
  const { diagnostics = [], errors = [] } = run.stdout?.startsWith("{")
    ? reportSchema.parse(JSON.parse(run.stdout))
    : {};
  if (run.status !== 0 && diagnostics.length + errors.length === 0) {
    console.error(`deno lint failed: ${run.error?.message ?? run.stderr}`);
    process.exit(1);
  }
  const describe = (path: string, rest: string) => {
    const file = relative(root, path.startsWith("file:") ? fileURLToPath(path) : path).replaceAll("\\", "/");
    return { file, text: `${file}${rest}` };
  };
  return [
    ...diagnostics.map(({ filename, range, message, code, hint }) =>
      describe(filename, `:${range?.start.line ?? 1}: ${message} (${code})${hint ? `\n  ${hint}` : ""}`)
    ),
    ...errors.map(({ file_path, message }) => describe(file_path, `: ${message}`)),
  ];
}

const hashes = hashSources();
const passed = new Set(existsSync(cacheFile) ? readFileSync(cacheFile, "utf8").split("\n") : []);
const changed = [...hashes].filter(([, hash]) => !passed.has(hash)).map(([file]) => file);
let findings: Finding[] = [];
if (hashes.size === 0 || changed.length > namedFilesMax) findings = runLint([]);
// Deno checks the types that the package exports only if it is given an entry point.
else if (changed.length > 0) findings = runLint([...new Set(["mod.ts", ...changed])]);

for (const { file, text } of findings) {
  console.error(text);
  hashes.delete(file);
}
mkdirSync(dirname(cacheFile), { recursive: true });
writeFileSync(cacheFile, [...hashes.values()].join("\n"));
process.exit(findings.length === 0 ? 0 : 1);
