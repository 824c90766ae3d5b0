import type { LogFields } from "../../../src/base/log.ts";
import { foreignFileText, missingDirectoryText, missingFileText } from "../../../src/storage/needed_files.ts";
import type { Checker, Fail } from "./checker.ts";

/**
 * A server reports a file as missing only if another program has deleted it while that process ran. Its own
 * purges, truncations and snapshots cause no alarm.
 */
export class OnlyDeletedFilesAreMissed implements Checker {
  readonly property = "OnlyDeletedFilesAreMissed";
  readonly #fail: Fail;
  readonly #deleted = new Map<number, Set<unknown>>();

  constructor(fail: Fail) {
    this.#fail = fail;
  }

  onStarted(server: number): void {
    this.#deleted.delete(server);
  }

  onFileDeleted(server: number, path: string): void {
    this.#deleted.set(server, (this.#deleted.get(server) ?? new Set()).add(path));
  }

  onLog(server: number, message: string, fields: LogFields): void {
    const isFalse = message === missingFileText
      ? !this.#deleted.get(server)?.has(fields.file)
      : message === missingDirectoryText || message === foreignFileText;
    if (isFalse) this.#fail(`server ${server} raises a false alarm: ${message} ${JSON.stringify(fields)}`);
  }
}
