import { describeDiskError, DiskError, type DiskErrorCode } from "../../../../src/base/disk.ts";

/** System calls on an open file. Their errors have no path. */
const callsWithoutPath: ReadonlySet<string | undefined> = new Set(["read", "write", "fsync", "ftruncate"]);

/** @returns The cause of a file system error, in words and without the path; undefined for other errors. */
export function describeFileSystemError(error: unknown): string | undefined {
  if (error instanceof DiskError) return error.reason;
  const { code, path, syscall } = error as NodeJS.ErrnoException;
  // An error of ZooKeeper has a path, too, but its code is a number.
  if (typeof code !== "string" || !path && !callsWithoutPath.has(syscall)) return undefined;
  const reason = describeDiskError(code as DiskErrorCode);
  // Without a path, an error that has no explanation may be that of a socket or a pipe.
  return reason === code && !path ? undefined : reason;
}

/** Like {@link describeFileSystemError}, but returns the message of any other error. */
export function describeFileError(error: unknown): string {
  return describeFileSystemError(error) ?? (error as Error).message;
}
