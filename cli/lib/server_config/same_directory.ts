import { lstatSync, readlinkSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";

/** True if both paths name one directory, as links or mounts of one volume do. It need not exist yet. */
export function isSameDirectory(one: string, other: string): boolean {
  try {
    return identifyPath(one) === identifyPath(other);
  } catch {
    // Whatever uses the path reports the error.
    return false;
  }
}

/** @returns Device and inode; for a missing path those of its nearest ancestor, and the rest of the path. */
function identifyPath(path: string): string {
  const stat = statSync(path, { bigint: true, throwIfNoEntry: false });
  // Some network file systems give all files the inode 0.
  if (stat !== undefined) return stat.ino === 0n ? realpathSync(path) : `${stat.dev}:${stat.ino}`;
  const parent = dirname(path);
  if (parent === path) return path;
  return lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink()
    ? identifyPath(resolve(realpathSync(parent), readlinkSync(path)))
    : `${identifyPath(parent)}/${basename(path)}`;
}
