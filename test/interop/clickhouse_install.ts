/** Two ClickHouses, fetched once: the present one as a Python package, and an old server of Debian's. */
import { ensureCached, runApt, runPip, unpackDebianPackages } from "./install.ts";

/**
 * @returns The folder that Python's path needs for ClickHouse 26.12, which runs inside Python. It has no
 *   server: no replication.
 */
export function ensureEmbeddedClickHouse(): string {
  return ensureCached(
    "chdb-core-26.12.0",
    (directory) => runPip("install", "--no-deps", "--target", directory, "chdb-core==26.12.0"),
  );
}

/** @returns Where the files of ClickHouse's server 18.16 and its libraries are. */
export function ensureClickHouseServer(): string {
  return ensureCached("clickhouse-server-18.16", (directory) => {
    const plan = runApt(["install", "--simulate", "--no-install-recommends", "clickhouse-server"]);
    unpackDebianPackages(Array.from(plan.matchAll(/^Inst (\S+)/gm), ([, name]) => name), directory);
  });
}
