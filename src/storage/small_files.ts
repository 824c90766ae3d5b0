/** Files that are read and written in one piece. All functions may throw a `DiskError`. */
import { parentOf } from "./file_names.ts";
import { DiskError, type DiskReader, isDiskDamage, type OpenMode } from "../base/disk.ts";
import { attempt, type DiskWork, fileCall, fsyncDirectoryCall, readNow, type ReadWork } from "./disk_work.ts";

/** Maximum length of a text file in a data directory. A longer one is damaged. */
const textBytesMax = 64 * 1024;

/** @param from Offset at which to start reading. A negative offset counts from the end of the file. */
export function* readBytes(path: string, bytesMax = Infinity, from = 0): ReadWork<Uint8Array> {
  using file = yield* fileCall({ op: "open", path, mode: "read" });
  const size = yield* fileCall({ op: "size", file });
  const start = from < 0 ? Math.max(0, size + from) : Math.min(from, size);
  const bytes = new Uint8Array(Math.min(size - start, bytesMax));
  let length = 0;
  while (length < bytes.length) {
    const count = yield* fileCall({
      op: "read",
      file,
      target: bytes.subarray(length),
      position: start + length,
    });
    if (count === 0) break;
    length += count;
  }
  return bytes.subarray(0, length);
}

/** @returns Null if there is no such file. */
export function* readTextInSteps(path: string): ReadWork<string | null> {
  if (!(yield* fileCall({ op: "exists", path }))) return null;
  try {
    return new TextDecoder().decode(yield* readBytes(path, textBytesMax));
  } catch (error) {
    // Another process may have removed the file in the meantime.
    if (error instanceof DiskError && error.code === "ENOENT") return null;
    throw error;
  }
}

/** Reads a file that is never empty. @returns "" if the disk reports damage; null if it is missing. */
export function* readTextUnlessDamaged(path: string): ReadWork<string | null> {
  try {
    return yield* readTextInSteps(path);
  } catch (error) {
    if (isDiskDamage(error)) return "";
    throw error;
  }
}

/** Reads a text file synchronously. @returns The text; null if the file does not exist. */
export function readText(disk: DiskReader, path: string): string | null {
  return readNow(disk, readTextInSteps(path));
}

/** Writes a file, durably. After an error or a crash, the file is either unchanged or complete. */
export function* writeAtomically(path: string, content: string | Uint8Array): DiskWork {
  yield* createFile(`${path}.tmp`, content);
  yield* renameDurably(`${path}.tmp`, path);
}

/** Like {@link writeAtomically}, but with the permissions of `original`, which may keep passwords secret. */
export function* writeAtomicallyLike(original: string, path: string, content: Uint8Array): DiskWork {
  // A crash may have left a read-only file.
  yield* discardFile(`${path}.tmp`);
  yield* createFile(`${path}.tmp`, content, "private");
  // Some file systems have one mode for all files, and refuse this.
  yield* attempt({ op: "copyMode", path: original, to: `${path}.tmp` });
  yield* renameDurably(`${path}.tmp`, path);
}

/** Creates a file. Its content is then durable, but its name is not. */
export function* createFile(path: string, content: string | Uint8Array, mode: OpenMode = "create"): DiskWork {
  using file = yield* fileCall({ op: "open", path, mode });
  const bytes = typeof content === "string" ? new TextEncoder().encode(content) : content;
  yield { op: "write", file, chunks: [bytes], position: 0 };
  yield { op: "fsync", file };
  yield { op: "close", file };
}

/** Renames a file, and makes the new name durable. */
export function* renameDurably(path: string, to: string): DiskWork {
  yield { op: "rename", path, to };
  yield fsyncDirectoryCall(parentOf(to));
}

/**
 * Writes over a file without an fsync. It does not empty the file first, as that would wait for the disk.
 *
 * @param oldLength What the last call has returned, if nothing has written the file since. If the length
 *   stays the same, one call does it.
 * @returns The length of the file.
 */
export function* overwriteFile(path: string, text: string, oldLength?: number): DiskWork<number> {
  const bytes = new TextEncoder().encode(text);
  if (oldLength === bytes.length) {
    yield { op: "overwrite", path, bytes };
    return oldLength;
  }
  const exists = yield* fileCall({ op: "exists", path });
  using file = yield* fileCall({ op: "open", path, mode: exists ? "write" : "create" });
  yield { op: "write", file, chunks: [bytes], position: 0 };
  const length = yield* fileCall({ op: "size", file });
  if (length > bytes.length) yield { op: "truncate", file, bytes: bytes.length };
  return bytes.length;
}

/** Removes a file if it exists. @returns True if the file existed. */
export function* removeIfExists(path: string): DiskWork<boolean> {
  const error = yield* attempt({ op: "remove", path });
  if (error !== null && error.code !== "ENOENT") throw error;
  return error === null;
}

/** Removes an unfinished file, ignoring errors: the file is never read, and the next start removes it. */
export function* discardFile(path: string): DiskWork {
  yield* attempt({ op: "remove", path });
}
