import { fstatSync } from "node:fs";
import type { LogLevel } from "../../base/log.ts";

/**
 * The journal takes a line's priority from these prefixes, and removes them. See sd-daemon(3).
 */
export const journalPriorities: Readonly<Record<LogLevel, string>> = {
  debug: "<7>",
  info: "<6>",
  warn: "<4>",
  error: "<3>",
};

/**
 * True if stderr is systemd's journal. `JOURNAL_STREAM` has the device and inode of that stream. The variable
 * alone proves nothing: a child process inherits it, even if its stderr is a file.
 */
export function isStderrJournal(): boolean {
  const stream = process.env.JOURNAL_STREAM;
  if (stream === undefined) return false;
  try {
    const { dev, ino } = fstatSync(2, { bigint: true });
    return stream === `${dev}:${ino}`;
  } catch {
    return false;
  }
}

/** @returns Lines for stderr, each with its priority if stderr is the journal. */
export function addPriority(level: LogLevel, lines: string): string {
  return isStderrJournal() ? lines.replace(/^(?=.)/gm, journalPriorities[level]) : lines;
}
