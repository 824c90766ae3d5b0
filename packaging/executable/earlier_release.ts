import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { root } from "../repository.ts";

/**
 * Builds the executable of a commit with that commit's own dependencies and build script, and keeps it in
 * .cache.
 *
 * @returns Its path.
 */
export function buildRelease(commit: string, say: (line: string) => void): string {
  const words = ["rev-parse", "--verify", "--short=12", `${commit}^{commit}`];
  const hash = spawnSync("git", words, { cwd: root, encoding: "utf8" }).stdout?.trim();
  if (!hash) {
    throw new Error(`There is no commit ${commit} here. In a shallow clone run "git fetch --unshallow"`);
  }
  const file = join(root, ".cache", "released", `zoon-${hash}`);
  if (existsSync(file)) return file;
  say(`building ${commit}`);
  const sources = `${file}.${process.pid}`;
  mkdirSync(sources, { recursive: true });
  try {
    execFileSync("git", ["archive", "--output", join(sources, "sources.tar"), hash], { cwd: root });
    execFileSync("tar", ["-xf", "sources.tar"], { cwd: sources });
    execFileSync("npm", ["run", "--silent", "build"], {
      cwd: sources,
      // Otherwise git finds this repository, and the executable would report today's commit as its own.
      env: { ...process.env, GIT_DIR: sources },
    });
    renameSync(join(sources, "dist", "zoon"), file);
  } finally {
    rmSync(sources, { recursive: true, force: true });
  }
  return file;
}
