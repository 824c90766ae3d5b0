import { decodeApacheText, normalizeText } from "../../../../src/base/text_files.ts";
import { readWholeFile } from "../../../../src/io/disk/read_input.ts";
import { wrongUsage } from "../errors.ts";
import { describeFileError } from "./file_reason.ts";

/** Reads a file that the user named, and decodes it. @throws {CliError} If either step fails. */
export function decodeNamedFile<T>(path: string, decode: (bytes: Uint8Array) => T, bytesMax?: number): T {
  try {
    return decode(readWholeFile(path, bytesMax));
  } catch (error) {
    throw wrongUsage(`cannot read ${path}: ${describeFileError(error)}`);
  }
}

/** Reads a file that the user named. @throws {CliError} If it cannot be read. */
export function readNamedFile(path: string, bytesMax?: number): Uint8Array {
  return decodeNamedFile(path, (bytes) => bytes, bytesMax);
}

/** Reads a text file that Apache's client reads too. @throws {CliError} If it cannot be read. */
export function readApacheText(path: string): string {
  return normalizeText(decodeNamedFile(path, decodeApacheText));
}
