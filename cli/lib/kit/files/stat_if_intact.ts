import { type Stats, statSync } from "node:fs";
import { isDiskDamage } from "../../../../src/base/disk.ts";

/** @returns Undefined if the file is missing, or its inode is damaged. */
export function statIfIntact(path: string, stat = statSync): Stats | undefined {
  try {
    return stat(path, { throwIfNoEntry: false });
  } catch (error) {
    if (isDiskDamage(error)) return undefined;
    throw error;
  }
}
