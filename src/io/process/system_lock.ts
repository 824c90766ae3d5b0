/**
 * Locks a directory by the operating system, which ends the lock with the process, however that ends. The
 * lock also holds against other containers on the same machine.
 */
import { closeSync, openSync, readdirSync, statSync } from "node:fs";
import { constants } from "node:os";
import { join, toNamespacedPath } from "node:path";
import type { SystemLock } from "../../storage/data_lock.ts";
import { type LibcCall, loadLibcFunction } from "./libc.ts";

/**
 * On Windows a directory cannot be locked. This file in it is held open, and the system deletes it
 * afterwards.
 */
export const windowsLockName = ".zoon.held";

/**
 * A killed process keeps its lock until its last thread has ended, and systemd-tmpfiles locks directories for
 * a moment.
 */
const waitMs = 200;
const retryMs = 20;

/** The directories that this process holds, by device and inode. */
const held = new Set<string>();

/** A process that holds a directory may lock it again. That second lock does nothing. */
export function takeSystemLock(directory: string): SystemLock {
  const { dev, ino } = statSync(directory, { bigint: true });
  const key = `${dev}:${ino}`;
  if (held.has(key)) return { release() {} };
  const take = process.platform === "win32" ? lockByOpenHandle : flockDirectory;
  let lock = take(directory);
  for (let waited = 0; lock === "taken" && waited < waitMs; waited += retryMs) {
    Bun.sleepSync(retryMs);
    lock = take(directory);
  }
  if (typeof lock === "string") return lock;
  held.add(key);
  const undo = new DisposableStack();
  undo.defer(lock.release);
  undo.defer(() => held.delete(key));
  return { release: () => undo.dispose() };
}

/** The `flock` flags LOCK_EX | LOCK_NB: take an exclusive lock without blocking. */
const exclusiveAtOnce = 2 | 4;
let flock: LibcCall | undefined;

/** Locks the directory itself with `flock`. This needs no lock file, so it works even on a full disk. */
function flockDirectory(directory: string): SystemLock {
  flock ??= loadLibcFunction("flock");
  if (flock === undefined) return "no ffi";
  let descriptor: number;
  try {
    descriptor = openSync(directory, "r");
  } catch (error) {
    // A server can use a directory that it may not list.
    if ((error as NodeJS.ErrnoException).code !== "EACCES") throw error;
    return "unsupported";
  }
  const errno = flock(descriptor, exclusiveAtOnce);
  if (errno === 0) return { release: () => closeSync(descriptor) };
  closeSync(descriptor);
  return errno === constants.errno.EAGAIN ? "taken" : "unsupported";
}

const [genericWrite, sharedWithNobody, openAlways, deleteOnClose] = [0x40000000, 0, 4, 0x04000000];

function lockByOpenHandle(directory: string): SystemLock {
  const { dlopen } = process.getBuiltinModule("bun:ffi") as typeof import("bun:ffi");
  const { CreateFileW, CloseHandle } = dlopen("kernel32.dll", {
    CreateFileW: { args: ["ptr", "u32", "u32", "u64", "u32", "u32", "u64"], returns: "i64" },
    CloseHandle: { args: ["i64"], returns: "i32" },
  }).symbols;
  const path = Buffer.from(`${toNamespacedPath(join(directory, windowsLockName))}\0`, "utf16le");
  const handle = CreateFileW(path, genericWrite, sharedWithNobody, 0, openAlways, deleteOnClose, 0);
  if (handle !== -1n) return { release: () => void CloseHandle(handle) };
  return readdirSync(directory).includes(windowsLockName) ? "taken" : "unsupported";
}
