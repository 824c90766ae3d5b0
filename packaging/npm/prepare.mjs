/**
 * Builds the package when Zoon is installed by a git URL. npm runs this before it packs its clone, and Bun in
 * the installed package, which is the whole repository then. After an install in the repository it does
 * nothing.
 */
import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** @returns The exit code. */
function build(directory) {
  const command = ["scripts/bootstrap.mjs", "packaging/npm/build.ts"];
  return spawnSync(process.execPath, command, { cwd: directory, stdio: "inherit" }).status ?? 1;
}

/** Builds elsewhere: the compiler writes no JavaScript for modules below a folder named node_modules. */
function buildInstalled() {
  const copy = mkdtempSync(join(tmpdir(), "zoon-build-"));
  try {
    cpSync(".", copy, { recursive: true });
    const code = build(copy);
    if (code === 0) cpSync(join(copy, "lib"), "lib", { recursive: true });
    return code;
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
}

// npm sets the first one only while it packs; `npm pack` has run `prepack` already.
const { npm_package_resolved: packed, npm_command: command } = process.env;
if (/[\\/]node_modules[\\/]/.test(process.cwd())) process.exit(buildInstalled());
if (packed !== undefined && command !== "pack" && command !== "publish") process.exit(build("."));
