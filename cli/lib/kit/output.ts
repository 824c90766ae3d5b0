import { writeSync } from "node:fs";
import { ExitCode } from "./errors.ts";
import { describeFileError } from "./files/file_reason.ts";

/**
 * Warnings that have been printed. The client library gives some of the same warnings as the shell, and must
 * not repeat them.
 */
export const printedWarnings = new Set<string>();

let hasFailed = false;
let isOnlyReport = false;

/**
 * True if output was lost, as on a full disk. The cause has been printed, and the exit code must not be 0.
 */
export function hasOutputFailed(): boolean {
  return hasFailed;
}

/**
 * Keeps the process running if stdout fails. Used by commands that make changes and must not stop halfway.
 */
export function continueIfOutputFails(): void {
  isOnlyReport = true;
}

/** @returns True if a write failed only because the reader has closed the pipe, as `head` does. */
export function isClosedPipe(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException;
  return code === "EPIPE" || code === "ECONNRESET" || code === "EOF";
}

/** @returns The message for a write to stdout that failed. */
export function describeStdoutError(error: unknown): string {
  return `cannot write to standard output: ${describeFileError(error)}`;
}

/** Handles a failed write to stdout. Prints the cause once, unless the reader has closed the pipe. */
export function reportStdoutFailure(error: unknown): void {
  if (isClosedPipe(error) || hasFailed) return;
  hasFailed = true;
  writeErr(`zoon: ${describeStdoutError(error)}\n`);
}

/**
 * Writes text to a file descriptor, synchronously: nothing is lost if the process ends right after. The
 * runtime's streams take some 15 ms to load, a large part of a short command's time.
 *
 * @returns False if the text was not written. For stdout the cause is printed once, unless the reader has
 *   closed the pipe.
 */
export function writeAll(descriptor: number, text: string): boolean {
  let rest = new TextEncoder().encode(text);
  while (rest.length > 0) {
    try {
      rest = rest.subarray(writeSync(descriptor, rest));
    } catch (error) {
      // The pipe is full, and another process made it non-blocking.
      if ((error as NodeJS.ErrnoException).code === "EAGAIN") {
        Bun.sleepSync(1);
        continue;
      }
      if (descriptor === 1) reportStdoutFailure(error);
      return false;
    }
  }
  return true;
}

/** Writes to stdout. If that fails, the process ends: see {@link continueIfOutputFails} for the exception. */
export function writeOut(text: string): void {
  if (!writeAll(1, text) && !isOnlyReport) process.exit(ExitCode.failed);
}

/** Writes to stderr. A failure is ignored: there is no other place to report it. */
export function writeErr(text: string): void {
  writeAll(2, text);
}

/** Prints a warning on stderr, unless there is none or it was printed before. */
export function warnOnce(message: string | undefined): void {
  if (message === undefined || printedWarnings.has(message)) return;
  printedWarnings.add(message);
  writeErr(`zoon: warning: ${message}\n`);
}

const chunkLength = 64 * 1024;
const heldMaxMs = 50;

/**
 * Writes many lines to stdout in few calls. The first line goes out at once, so that a long search shows
 * results early. Later lines wait until there are 64 KB of them, or until a line comes 50 ms after the last
 * write. {@link end} writes the rest.
 */
export class LineOutput {
  #text = "";
  #writtenMs = -Infinity;

  /** @param text One or more lines with their line feeds. */
  print(text: string): void {
    this.#text += text;
    if (this.#text.length >= chunkLength || performance.now() - this.#writtenMs > heldMaxMs) this.end();
  }

  end(): void {
    writeOut(this.#text);
    this.#text = "";
    this.#writtenMs = performance.now();
  }
}
