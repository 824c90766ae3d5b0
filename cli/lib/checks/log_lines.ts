/** Reads the log of a server, Zoon's or Apache's, from a file or from a program such as `journalctl`. */
import { createReadStream } from "node:fs";
import { Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import { isStdinName, streamStdin } from "../../../src/io/disk/read_input.ts";
import { wrongUsage } from "../kit/errors.ts";
import { describeFileError } from "../kit/files/file_reason.ts";
import { decodeLines } from "../kit/text/lines.ts";

export type LogLevel = "info" | "warn" | "error";

/** The first such word of a line is its level. In JSON it may have small letters, and be quoted twice. */
const levelPattern = /\b(TRACE|DEBUG|INFO|WARN|ERROR|FATAL)\b|"level\\?":\\?"(debug|info|warn|error)/;
/** Lines without a level word. The first pattern that matches gives the level. */
const plainLines: readonly (readonly [RegExp, LogLevel])[] = [
  // A container with a supplied zoo.cfg prints the second text at each start.
  [/zoon: (?:ready|.* exists, so the variables)/, "info"],
  [/zoon: warning: /, "warn"],
  // A start that fails ends with such a line: Zoon's, or the JVM's.
  [/(?:^|[\s"])(?:zoon: |Exception in thread )/, "error"],
];
/** The audit log has the level ERROR for each request that fails. That is no fault of the server. */
const failedRequest = /\bresult\W{1,5}failure/;

/** @returns Undefined for a line without a level, such as one of a stack trace. */
export function readLogLevel(line: string): LogLevel | undefined {
  const [, word, inJson] = levelPattern.exec(line) ?? [];
  switch ((word ?? inJson)?.toLowerCase()) {
    case undefined:
      return plainLines.find(([pattern]) => pattern.test(line))?.[1];
    case "error":
    case "fatal":
      return failedRequest.test(line) ? "info" : "error";
    case "warn":
      return "warn";
    default:
      return "info";
  }
}

/** Reads to the end, also a pipe. A name that ends in `.gz` is unpacked. @throws {CliError} */
export async function* readLogLines(file: string): AsyncGenerator<string> {
  try {
    const stream = isStdinName(file) ? Readable.from(streamStdin()) : createReadStream(file);
    const bytes = file.endsWith(".gz") ? stream.compose(createGunzip()) : stream;
    for await (const line of decodeLines(bytes, { isLenient: true })) yield Bun.stripANSI(line);
  } catch (error) {
    throw wrongUsage(`cannot read the log ${file}: ${describeFileError(error)}`);
  }
}
