import {
  appendFileSync,
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname } from "node:path";
import { resolveStateFilePath } from "../../lib/kit/files/state_path.ts";

/** Number of lines kept. A file with twice as many is cut to the newest lines. */
export const historyLinesMax = 1000;

/** Longest line that is saved, in characters. A longer line is usually pasted data. */
const lineCharsMax = 4096;

/**
 * @returns Path of the history file: `ZOON_HISTORY` if set (empty: no history), else `zoon/history` in
 * `XDG_STATE_HOME` if set, else `~/.zoon_history`.
 */
export function historyPath(env: Readonly<Record<string, string | undefined>>): string | null {
  if (env.ZOON_HISTORY !== undefined) return env.ZOON_HISTORY === "" ? null : env.ZOON_HISTORY;
  return resolveStateFilePath("history", env);
}

/**
 * The history file. Several shells may share it: each appends its own lines. Errors are ignored: a missing
 * history must not disturb the shell.
 */
export class HistoryFile {
  readonly #path: string | null;

  /** @param path The history file. With null, a device or a pipe, no history is kept. */
  constructor(path: string | null) {
    this.#path = path !== null && existsSync(path) && !statSync(path).isFile() ? null : path;
  }

  /** @returns The lines, oldest first. */
  load(): string[] {
    if (this.#path === null) return [];
    try {
      const lines = readFileSync(this.#path, "utf8").split("\n").filter((line) => line !== "");
      const newest = lines.slice(-historyLinesMax);
      if (lines.length > 2 * historyLinesMax) {
        writeFileSync(this.#path, `${newest.join("\n")}\n`, { mode: 0o600 });
      }
      return newest;
    } catch {
      return [];
    }
  }

  /** Appends a line. The caller leaves out lines with secrets. */
  append(line: string): void {
    if (this.#path === null || line.trim() === "" || line.length > lineCharsMax || line.includes("\n")) {
      return;
    }
    try {
      mkdirSync(dirname(this.#path), { recursive: true });
      appendFileSync(this.#path, `${line}\n`, { mode: 0o600 });
      // If another program created the file, it may be readable by other users.
      chmodSync(this.#path, 0o600);
    } catch {
      // Ignore the error. The home directory may be read-only, for example.
    }
  }
}
