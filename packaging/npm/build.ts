#!/usr/bin/env bun
/**
 * Builds lib/, the whole content of the npm package: the modules that programs import as JavaScript with type
 * declarations, and the `zoon` command in one file.
 */
import { spawnSync } from "node:child_process";
import { copyFileSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import manifest from "../../package.json";
import { bundleFlags, mainFile } from "../executable/build.ts";
import { root, tsc } from "../repository.ts";

const lib = join(root, "lib");
const project = join(root, "packaging", "npm");

function run(command: string, args: readonly string[]): void {
  const { status, stdout, stderr, error } = spawnSync(command, args, { cwd: root, encoding: "utf8" });
  if (status !== 0) {
    throw new Error(`${command} ${args.join(" ")} failed: ${error?.message ?? stdout + stderr}`);
  }
}

/**
 * Deletes declarations that no entry point needs. The others then import each other as `.js`, which every
 * tool understands.
 */
function keepReachableTypes(entryPoints: readonly string[]): void {
  const reachable = new Set<string>();
  const visit = (file: string) => {
    if (reachable.has(file)) return;
    reachable.add(file);
    const text = readFileSync(file, "utf8").replace(
      /( from |import\()"(\.[^"]+)\.ts"/g,
      (_all, before: string, path: string) => {
        visit(resolve(dirname(file), `${path}.d.ts`));
        return `${before}"${path}.js"`;
      },
    );
    writeFileSync(file, text);
  };
  for (const entry of entryPoints) {
    visit(entry);
    // Programs with an older "lib", which lacks AsyncDisposable, must compile, too.
    writeFileSync(entry, `/// <reference lib="esnext.disposable" />\n${readFileSync(entry, "utf8")}`);
  }
  for (const name of readdirSync(lib, { recursive: true, encoding: "utf8" })) {
    const file = join(lib, name);
    if (name.endsWith(".d.ts") && !reachable.has(file)) rmSync(file);
  }
}

rmSync(lib, { recursive: true, force: true });
run(process.execPath, [tsc, "--project", project, "--declaration", "--emitDeclarationOnly"]);
// Editors read the comments of the declarations, so the JavaScript has none.
run(process.execPath, [tsc, "--project", project, "--removeComments"]);
// The compiler indents by four blanks, which is a tenth of its output.
for (const name of readdirSync(lib, { recursive: true, encoding: "utf8" })) {
  if (!name.endsWith(".js")) continue;
  const text = readFileSync(join(lib, name), "utf8");
  writeFileSync(join(lib, name), text.replace(/^(?: {4})+/gm, (blanks) => "\t".repeat(blanks.length / 4)));
}
const entryPoints = Object.values(manifest.exports).flatMap((entry) =>
  typeof entry === "string" ? [] : [entry.types]
);
keepReachableTypes(entryPoints.map((entry) => join(root, entry)));
run(process.execPath, [
  "build",
  "--target=bun",
  ...bundleFlags(),
  // Bun writes bytecode only for this format. It shortens the start from 160 ms to 40 ms.
  "--format=cjs",
  "--bytecode",
  // As in the executable. src/io/process/jit_policy.ts ends this policy when real work begins.
  "--banner=Bun.unsafe.setJITPolicy?.(16);",
  "--outdir",
  join(lib, "cli"),
  "--entry-naming=zoon.js",
  mainFile,
]);
copyFileSync(join(root, "cli", "bunfig.toml"), join(lib, "cli", "bunfig.toml"));
