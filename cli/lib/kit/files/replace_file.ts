import { randomBytes } from "node:crypto";
import {
  closeSync,
  fchmodSync,
  fchownSync,
  fstatSync,
  fsyncSync,
  openSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname, format } from "node:path";

interface Owner {
  readonly uid: number;
  readonly gid: number;
}

interface FileOptions {
  readonly mode?: number;
  readonly ignoresUmask?: boolean;
  /** The owner and group that the file gets, if this user may give it away (default: this user). */
  readonly owner?: Owner;
  /** True if the write must fail rather than keep `owner` or the group from reading the file. */
  readonly mustStayReadable?: boolean;
}

/**
 * Puts a new file in the place of `path`. Readers never see a part of it, and after a failure the earlier
 * file stays. The new file inherits nothing from the earlier one.
 *
 * @throws The system's error, or an error that names an owner that cannot be kept.
 */
export function writeAtomically(path: string, content: string | Uint8Array, options: FileOptions = {}): void {
  const { mode = 0o666, ignoresUmask, owner, mustStayReadable } = options;
  // The file's own name may be as long as the system allows, so nothing is appended to it.
  const partial = format({ dir: dirname(path), base: `zoon-${randomBytes(6).toString("hex")}.part` });
  try {
    const file = openSync(partial, "wx", mode);
    try {
      // Only the owner may be allowed to change the mode, so that comes first. A share that gives all files
      // one owner and one mode refuses even a change to that same mode.
      if (ignoresUmask && (fstatSync(file).mode & 0o777) !== mode) fchmodSync(file, mode);
      if (owner && !giveAway(file, owner, mode) && mustStayReadable) {
        throw new Error(
          `this user cannot keep its owner ${owner.uid}:${owner.gid}; run as root, or as that user in that group`,
        );
      }
      writeFileSync(file, content);
      fsyncSync(file);
    } finally {
      closeSync(file);
    }
    renameSync(partial, path);
  } catch (error) {
    rmSync(partial, { force: true });
    throw error;
  }
}

/** Changes the owner of an open file. @returns False if that owner or group cannot read the file now. */
function giveAway(file: number, { uid, gid }: Owner, mode: number): boolean {
  const own = fstatSync(file);
  try {
    if (own.uid !== uid || own.gid !== gid) fchownSync(file, uid, gid);
    return true;
  } catch {
    const [isForGroup, isForAll] = [(mode & 0o040) !== 0, (mode & 0o004) !== 0];
    return isForAll || (own.uid === uid && !isForGroup);
  }
}

/**
 * Writes to a path that the user has named, atomically where that is possible. A symbolic link is followed,
 * and a device or pipe is written directly.
 *
 * @param mode For a new file. One that exists keeps its own, and its owner if that is permitted.
 * @throws The system's error.
 */
export function replaceFile(path: string, text: string | Uint8Array, mode: number): void {
  const present = statSync(path, { throwIfNoEntry: false });
  // Write in place to devices and to paths like /dev/stdout, whose file other processes may have open.
  if (present?.isFile() === false || /^\/(?:dev\/(?:std|fd\/)|proc\/)/.test(path)) {
    return writeFileSync(path, text);
  }
  const target = present === undefined ? path : realpathSync(path);
  try {
    writeAtomically(
      target,
      text,
      present ? { mode: present.mode & 0o777, ignoresUmask: true, owner: present } : { mode },
    );
  } catch (error) {
    const { code = "" } = error as NodeJS.ErrnoException;
    // Fall back to writing in place: the directory may be read-only, or the file may be a bind mount.
    if (present === undefined || !["EACCES", "EROFS", "EBUSY"].includes(code)) throw error;
    writeFileSync(target, text);
  }
}
