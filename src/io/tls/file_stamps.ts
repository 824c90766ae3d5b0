import { type Stats, statSync } from "node:fs";
import { stat } from "node:fs/promises";

/**
 * Makes a text that changes when one of some files does. A file that cannot be seen counts as "": loading it
 * reports the cause.
 */
export class FileStamps {
  readonly #paths: readonly string[];

  constructor(paths: readonly (string | undefined)[]) {
    this.#paths = [...new Set(paths)].filter((path) => path !== undefined);
  }

  readSync(): string {
    return this.#paths.map((path) => {
      try {
        return formatStamp(statSync(path));
      } catch {
        return "";
      }
    }).join();
  }

  /** Asks for one file at a time, so that a share that hangs holds only one thread of the pool. */
  async read(): Promise<string> {
    const stamps = [];
    for (const path of this.#paths) stamps.push(await stat(path).then(formatStamp, () => ""));
    return stamps.join();
  }
}

/**
 * Mode and owner count, since `chmod` or `chown` may make a file readable. The ctime does not: a kubelet
 * changes it often.
 */
function formatStamp({ ino, mtimeMs, size, mode, uid, gid }: Stats): string {
  return [ino, mtimeMs, size, mode, uid, gid].join(" ");
}
