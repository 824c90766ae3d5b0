import { existsSync, realpathSync, statfsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import type { ServerConfig } from "../../../../src/config/server_config.ts";

/** Directories that the system clears of old files, or empties at boot. The last is macOS's `TMPDIR`. */
const emptiedPlaces = ["/tmp", "/var/tmp", "/run", "/dev/shm", "/var/folders"];
/** Linux's statfs type numbers for in-memory file systems: tmpfs and ramfs. */
const memoryTypes: ReadonlySet<number> = new Set([0x01021994, 0x858458f6]);

/** A data directory whose files the system deletes at the next boot, or earlier. */
export interface EmptiedDirectory {
  readonly key: "dataDir" | "dataLogDir";
  readonly path: string;
  /** Why the files will be lost, as a clause for use in messages. */
  readonly reason: string;
}

/** @returns The directories of a server whose files the system deletes. */
export function findVolatileDirectories(
  { storage: { dataDir, dataLogDir } }: ServerConfig,
): EmptiedDirectory[] {
  const directories = [["dataDir", dataDir], ["dataLogDir", dataLogDir]] as const;
  return directories.filter(([key, path]) => key === "dataDir" || path !== dataDir).flatMap(([key, path]) => {
    const reason = explainWhyVolatile(path);
    return reason === undefined ? [] : [{ key, path, reason }];
  });
}

function explainWhyVolatile(directory: string): string | undefined {
  const real = realpathSync(findExistingAncestor(directory));
  // On macOS /tmp and /var are links.
  const place = emptiedPlaces.filter(existsSync).find((each) =>
    `${real}/`.startsWith(`${realpathSync(each)}/`)
  );
  if (place !== undefined) return `the system deletes files in ${place} at the next boot, or sooner`;
  return isInMemory(real) ? "it is in memory, and lost when the machine stops" : undefined;
}

/** @returns True if the directory's file system is in memory. Only Linux reports this. */
export function isInMemory(directory: string): boolean {
  return memoryTypes.has(statfsSync(findExistingAncestor(directory)).type);
}

/** @returns The path, or its nearest parent that exists. */
export function findExistingAncestor(path: string): string {
  let part = resolve(path);
  while (!existsSync(part) && dirname(part) !== part) part = dirname(part);
  return part;
}
