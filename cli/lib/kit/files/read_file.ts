import { statSync } from "node:fs";
import { userName } from "../../../../src/io/process/process_info.ts";
import { readWholeFile } from "../../../../src/io/disk/read_input.ts";

/** The content of each pipe that was read, as in `zoon doctor <(cat zoo.cfg)`. A pipe gives it only once. */
const pipes = new Map<string, Uint8Array>();

/** Reads a configuration file. Commands do that several times. @throws {Error} */
export function readConfigBytes(path: string): Uint8Array {
  return statSync(path).isFile()
    ? readWholeFile(path)
    : pipes.getOrInsertComputed(path, () => readWholeFile(path));
}

/**
 * Reads a file for a configuration.
 * @returns undefined if there is none.
 * @throws {Error} If it cannot be read.
 */
export function readFile(path: string): Uint8Array | undefined {
  try {
    return readConfigBytes(path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "ENOTDIR") return undefined;
    if (code === "EACCES") throw new Error(`permission denied for user ${userName()}`);
    throw error;
  }
}
