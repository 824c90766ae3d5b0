import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { ignoreDiskError } from "../../../src/base/disk.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { hasTxns } from "../../../src/storage/recovery/nearby_data.ts";
import { wrongUsage } from "../kit/errors.ts";

/**
 * A relative `dataDir` or `dataLogDir` starts at the current directory, as in Apache. If it has no data, this
 * tries the directory of zoo.cfg, and the one above it, as for `conf/zoo.cfg`.
 *
 * @returns What was found, and the remedy; undefined if nothing was.
 */
export function findDataNearConfig(
  { configFile, storage }: ServerConfig,
): { key: string; seen: string; advice: string } | undefined {
  if (configFile === undefined) return undefined;
  for (const key of ["dataDir", "dataLogDir"] as const) {
    const path = storage[key];
    if (hasData(path)) continue;
    const found = listPathsNearConfig(configFile, path).find(hasData);
    if (found === undefined) continue;
    return {
      key,
      seen: `${key}=${path} resolves to ${resolve(path)} here, which has no data, ` +
        `but there is ZooKeeper data nearby, in ${found}`,
      advice: `if it belongs to this server, write ${key}=${found} into ${configFile}`,
    };
  }
  return undefined;
}

export function listPathsNearConfig(configFile: string, path: string): string[] {
  return [".", ".."].map((up) => resolve(dirname(configFile), up, path));
}

/** @throws {CliError} If the server would serve an empty tree because it starts in another directory. */
export function refuseDataNearConfig(config: ServerConfig): void {
  const nearby = findDataNearConfig(config);
  if (nearby?.key !== "dataDir") return;
  const own = resolve(config.storage.dataDir);
  throw wrongUsage(`${nearby.seen}: ${nearby.advice}. For a new, empty database, write dataDir=${own}`);
}

/** @returns A line to add to an error about missing data; "" if there is no data nearby. */
export function formatNearbyDataHint(config: ServerConfig): string {
  const nearby = findDataNearConfig(config);
  return nearby === undefined ? "" : `\n${nearby.seen}: ${nearby.advice}`;
}

/** A version-2 that this user may not read counts as having data. */
function hasData(directory: string): boolean {
  const place = join(directory, "version-2");
  return ignoreDiskError(() => hasTxns(nodeDisk, { snapshots: place, logs: place })) ?? existsSync(place);
}
