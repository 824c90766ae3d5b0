import { readFileSync } from "node:fs";
import { normalizeText } from "../../../../src/base/text.ts";
import { wrongUsage } from "../errors.ts";
import { describeFileError } from "./file_reason.ts";

/** Reads a file that the user named. @throws {CliError} If it cannot be read. */
export function readNamedFile(path: string): Uint8Array {
  try {
    return readFileSync(path);
  } catch (error) {
    throw wrongUsage(`cannot read ${path}: ${describeFileError(error)}`);
  }
}

/**
 * Reads a text file that the user named, as {@link normalizeText} does.
 * @throws {CliError} If it cannot be read.
 */
export function readNamedText(path: string): string {
  return normalizeText(readNamedFile(path));
}
