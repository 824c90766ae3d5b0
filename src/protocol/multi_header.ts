/**
 * The header of 9 bytes before each part of a multi or multiRead, in requests and replies: type, "done",
 * error (MultiHeader).
 */
import type { ErrorCode } from "./error_code.ts";
import type { JuteReader } from "../jute/reader.ts";
import type { JuteWriter } from "../jute/writer.ts";

export const multiHeaderBytes = 9;

/** @returns The type of the next part; null after the last one. @throws {JuteError} */
export function readMultiHeader(reader: JuteReader): number | null {
  const type = reader.int();
  const done = reader.bool();
  reader.skip(4);
  return done ? null : type;
}

/** @param error The error code; -1 in requests. */
export function writeMultiHeader(writer: JuteWriter, type: number, error = -1): void {
  writer.int(type);
  writer.bool(false);
  writer.int(error);
}

/** Writes the result of a failed part: type -1, and the error twice. */
export function writeMultiError(writer: JuteWriter, error: ErrorCode): void {
  writeMultiHeader(writer, -1, error);
  writer.int(error);
}

/** Writes the header that follows the last part. */
export function writeMultiEnd(writer: JuteWriter): void {
  writer.int(-1);
  writer.bool(true);
  writer.int(-1);
}
