/** Curator 5.9 and kazoo 2.11, fetched once from their registries. */
import { mavenJars } from "./apache_install.ts";
import { ensureCached, runPip } from "./install.ts";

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
  return ensureCached(
    "kazoo-2.11.0",
    (directory) => runPip("install", "--target", directory, "kazoo==2.11.0"),
  );
}
