/** Where a real Prometheus comes from: Debian's package. */
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../packaging/repository.ts";

/**
 * Finds Prometheus, or unpacks Debian's package into .cache. It is not installed: that would start a service
 * on port 9090.
 *
 * @returns Path of the executable.
 * @throws {Error} If apt-get is missing or fails.
 */
export function ensurePrometheus(): string {
  const installed = Bun.which("prometheus");
  if (installed !== null) return installed;
  const home = join(root, ".cache", "prometheus");
  const path = join(home, "usr", "bin", "prometheus");
  if (existsSync(path)) return path;
  const partial = `${home}.${process.pid}.part`;
  mkdirSync(partial, { recursive: true });
  try {
    const run = (command: string, args: string[]) =>
      spawnSync(command, args, { cwd: partial, encoding: "utf8" });
    const download = () => run("apt-get", ["download", "prometheus"]).status === 0;
    if (!download() && !(run("apt-get", ["update"]).status === 0 && download())) {
      throw new Error("apt-get cannot download Debian's package prometheus: install Prometheus by hand");
    }
    const file = readdirSync(partial).find((name) => name.endsWith(".deb"))!;
    const unpacked = run("dpkg-deb", ["--extract", file, "."]);
    if (unpacked.status !== 0) throw new Error(`dpkg-deb --extract ${file} failed:\n${unpacked.stderr}`);
    renameSync(partial, home);
  } finally {
    rmSync(partial, { recursive: true, force: true });
  }
  return path;
}
