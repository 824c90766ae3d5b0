import { userName } from "../../../../src/io/process/process_info.ts";
import { readWholeFile } from "../../../../src/io/disk/read_input.ts";

/**
 * Reads a file for a configuration.
 * @returns undefined if there is none.
 * @throws {Error} If it cannot be read.
 */
export function readFile(path: string): Uint8Array | undefined {
  try {
    return readWholeFile(path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "ENOTDIR") return undefined;
    if (code === "EACCES") throw new Error(`permission denied for user ${userName()}`);
    throw error;
  }
}
