/** Root may prepare the data of a server that runs as another user. That user must own the result. */
import { lchownSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { statIfIntact } from "../kit/files/stat_if_intact.ts";
import { warnOnce } from "../kit/output.ts";
import { findExistingAncestor } from "../kit/files/emptied_directory.ts";

/** If root runs this process, gives paths to the owner of `dataDir`. */
export function chownToDataDirOwner(dataDir: string, paths: readonly string[]): void {
  const { uid, gid } = statSync(dataDir);
  if (process.getuid?.() !== 0 || uid === 0) return;
  try {
    // A link may lead out of the directory, as Debian's myid does.
    for (const path of paths) if (statIfIntact(path) !== undefined) lchownSync(path, uid, gid);
  } catch {
    // In a container, root may lack that right, or the owner may not be mapped. The server then often runs as
    // root, too.
    warnOnce(
      `the new files belong to root, since it may not give them to the owner of ${dataDir}: run chown if the server needs that`,
    );
  }
}

/**
 * Creates a directory and its missing parents for the owner of `dataDir`. While `dataDir` does not exist,
 * the owner of the directory above it counts.
 *
 * @throws {DiskError}
 */
export function makeDirectoryForServer(dataDir: string, directory: string, mode?: number): void {
  const owned = findExistingAncestor(dataDir);
  const existing = findExistingAncestor(directory);
  const missing: string[] = [];
  for (let path = resolve(directory); path !== existing; path = dirname(path)) missing.push(path);
  nodeDisk.makeDirectory(directory, mode);
  chownToDataDirOwner(owned, missing);
}
