/** Files that are read and written in one piece. */
import { type Disk, type DiskError, diskErrorOf, unlessDiskError } from "../base/disk.ts";
import { type DiskWork, namesIn, runNow } from "./disk_work.ts";
import { parentOf } from "./file_names.ts";

/** No text file of a data directory is longer, unless it is damaged. */
const textBytesMax = 64 * 1024;

/** @throws {DiskError} */
export function readBytes(disk: Disk, path: string, bytesMax = Infinity): Uint8Array {
  using file = disk.open(path, "read");
  const bytes = new Uint8Array(Math.min(file.size(), bytesMax));
  let length = 0;
  while (length < bytes.length) {
    const count = file.readAt(bytes.subarray(length), length);
    if (count === 0) break;
    length += count;
  }
  return bytes.subarray(0, length);
}

/** @returns Null if there is no such file. @throws {DiskError} */
export function readText(disk: Disk, path: string): string | null {
  if (!disk.exists(path)) return null;
  // Another process may remove it meanwhile.
  return unlessDiskError(() => new TextDecoder().decode(readBytes(disk, path, textBytesMax)), "ENOENT") ??
    null;
}

/** Writes a file, durably. After an error or a crash it is as before or complete. @throws {DiskError} */
export function* writingWhole(disk: Disk, path: string, content: string | Uint8Array): DiskWork {
  const next = `${path}.tmp`;
  {
    using file = disk.open(next, "create");
    file.writeAt(typeof content === "string" ? new TextEncoder().encode(content) : content, 0);
    yield file;
  }
  disk.rename(next, path);
  yield namesIn(disk, parentOf(path));
}

/** The same, blocking. @throws {DiskError} */
export function writeWhole(disk: Disk, path: string, content: string | Uint8Array): void {
  runNow(writingWhole(disk, path, content));
}

/**
 * Like {@link writeWhole}, without waiting for the disk. A crash soon after it may still leave the old file.
 *
 * @param isWanted Asked before the new file replaces the old one.
 * @param done Is called later, exactly once, unless this call throws.
 * @throws {DiskError}
 */
export function writeWholeLater(
  disk: Disk,
  path: string,
  text: string,
  isWanted: () => boolean,
  done: (error: DiskError | null) => void,
): void {
  const next = `${path}.tmp`;
  using file = disk.open(next, "create");
  file.writeAt(new TextEncoder().encode(text), 0);
  file.fsyncLater((error) => done(error ?? (isWanted() ? diskErrorOf(() => disk.rename(next, path)) : null)));
}

/**
 * Writes over a file without an fsync. It does not empty the file first, as that would wait for the disk.
 *
 * @throws {DiskError}
 */
export function overwrite(disk: Disk, path: string, text: string): void {
  const bytes = new TextEncoder().encode(text);
  using file = disk.open(path, disk.exists(path) ? "write" : "create");
  file.writeAt(bytes, 0);
  if (file.size() > bytes.length) file.truncate(bytes.length);
}

/** Removes a file if it exists. @returns True if it did. @throws {DiskError} */
export function removeIfThere(disk: Disk, path: string): boolean {
  const error = diskErrorOf(() => disk.remove(path));
  if (error !== null && error.code !== "ENOENT") throw error;
  return error === null;
}

/** Removes an unfinished file, which nobody reads. If that fails, the next start removes it. */
export function removeQuietly(disk: Disk, path: string): void {
  diskErrorOf(() => disk.remove(path));
}
