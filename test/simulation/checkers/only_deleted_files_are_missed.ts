import type { LogFields } from "../../../src/base/log.ts";
import {
  foreignFileText,
  missingDirectoryText,
  missingFileText,
  repairedText,
} from "../../../src/storage/needed_files.ts";
import type { Checker, Fail } from "./checker.ts";

/**
 * A server reports a file as missing only if another program has deleted it while that process ran. Its own
 * purges, truncations and snapshots cause no alarm. But while its snapshot is missing, it may also name the
 * logs of that snapshot: a purge removes them as soon as the next snapshot has its name.
 */
export class OnlyDeletedFilesAreMissed implements Checker {
  readonly property = "OnlyDeletedFilesAreMissed";
  readonly #fail: Fail;
  readonly #deleted = new Map<number, Set<unknown>>();
  readonly #lacksSnapshot = new Set<number>();

  constructor(fail: Fail) {
    this.#fail = fail;
  }

  onStarted(server: number): void {
    this.#deleted.delete(server);
    this.#lacksSnapshot.delete(server);
  }

  onFileDeleted(server: number, path: string): void {
    this.#deleted.set(server, (this.#deleted.get(server) ?? new Set()).add(path));
  }

  onLog(server: number, message: string, fields: LogFields): void {
    const isSnapshot = String(fields.file).includes("/snapshot.");
    if (message === repairedText) this.#lacksSnapshot.delete(server);
    if (message === missingFileText && isSnapshot) this.#lacksSnapshot.add(server);
    const mayBePurged = !isSnapshot && this.#lacksSnapshot.has(server);
    const isFalse = message === missingFileText
      ? !mayBePurged && !this.#deleted.get(server)?.has(fields.file)
      : message === missingDirectoryText || message === foreignFileText;
    if (isFalse) this.#fail(`server ${server} raises a false alarm: ${message} ${JSON.stringify(fields)}`);
  }
}
