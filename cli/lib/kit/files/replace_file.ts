import { realpathSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";

/**
 * Writes a file whole or not at all: on a full disk, the earlier content stays. A device or pipe is written
 * directly.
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
  const partial = `${target}.${process.pid}.part`;
  try {
    writeFileSync(partial, text, { mode: present?.mode ?? mode, flag: "wx", flush: true });
    renameSync(partial, target);
  } catch (error) {
    rmSync(partial, { force: true });
    const { code = "" } = error as NodeJS.ErrnoException;
    // Fall back to writing in place: the directory may be read-only, or the file may be a bind mount.
    if (present === undefined || !["EACCES", "EROFS", "EBUSY"].includes(code)) throw error;
    writeFileSync(target, text);
  }
}
