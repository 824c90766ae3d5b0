import { randomBytes } from "node:crypto";
import { chmodSync, realpathSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, format } from "node:path";

/**
 * Puts a new file in the place of `path`. Readers never see a part of it, and after a failure the earlier
 * file stays. The new file inherits nothing from the earlier one.
 *
 * @throws The system's error.
 */
export function writeAtomically(
  path: string,
  content: string | Uint8Array,
  { mode = 0o666, ignoresUmask = false } = {},
): void {
  // The file's own name may be as long as the system allows, so nothing is appended to it.
  const partial = format({ dir: dirname(path), base: `zoon-${randomBytes(6).toString("hex")}.part` });
  try {
    writeFileSync(partial, content, { mode, flag: "wx", flush: true });
    if (ignoresUmask) chmodSync(partial, mode);
    renameSync(partial, path);
  } catch (error) {
    rmSync(partial, { force: true });
    throw error;
  }
}

/**
 * Writes to a path that the user has named, atomically where that is possible. A symbolic link is followed,
 * and a device or pipe is written directly.
 *
 * @param mode For a new file. One that exists keeps its own.
 * @throws The system's error.
 */
export function replaceFile(path: string, text: string, mode: number): void {
  const present = statSync(path, { throwIfNoEntry: false });
  // Write in place to devices and to paths like /dev/stdout, whose file other processes may have open.
  if (present?.isFile() === false || /^\/(?:dev\/(?:std|fd\/)|proc\/)/.test(path)) {
    return writeFileSync(path, text);
  }
  const target = present === undefined ? path : realpathSync(path);
  try {
    writeAtomically(target, text, { mode: present?.mode ?? mode });
  } catch (error) {
    const { code = "" } = error as NodeJS.ErrnoException;
    // Fall back to writing in place: the directory may be read-only, or the file may be a bind mount.
    if (present === undefined || !["EACCES", "EROFS", "EBUSY"].includes(code)) throw error;
    writeFileSync(target, text);
  }
}
