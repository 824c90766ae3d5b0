/** Curator 5.9 and kazoo 2.11, fetched once from their registries. */
import { spawnSync } from "node:child_process";
import { existsSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../packaging/repository.ts";
import { mavenJars } from "./apache_install.ts";

/** @returns Class path of Curator 5.9 with its recipes and discovery. */
export function ensureCurator59(): string {
  return mavenJars("curator-5.9.0", [
    "org.apache.curator:curator-recipes:5.9.0",
    "org.apache.curator:curator-x-discovery:5.9.0",
    "org.slf4j:slf4j-nop:1.7.36",
  ]);
}

/** @returns The folder that Python's path needs for kazoo 2.11. */
export function ensureKazoo211(): string {
  const home = join(root, ".cache", "kazoo-2.11.0");
  if (existsSync(home)) return home;
  const partial = `${home}.${process.pid}.part`;
  const args = ["-m", "pip", "install", "--quiet", "--target", partial, "kazoo==2.11.0"];
  const { status, stdout, stderr } = spawnSync("python3", args, { encoding: "utf8" });
  if (status !== 0) {
    rmSync(partial, { recursive: true, force: true });
    throw new Error(`pip could not fetch kazoo 2.11.0:\n${stdout}${stderr}`);
  }
  renameSync(partial, home);
  return home;
}
