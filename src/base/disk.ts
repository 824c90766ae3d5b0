/** Why a disk call failed: the name of the errno, such as ENOSPC; UNKNOWN if there is none. */
export type DiskErrorCode = Uppercase<string>;

/**
 * The errors that mean damage. Others may pass, as ESTALE does, or are for the operator to correct, as
 * missing permissions are. For a damaged inode, ext4 and XFS give EBADMSG (a wrong checksum) or EUCLEAN. Such
 * a file cannot be renamed, replaced or removed either.
 */
const damageCodes: readonly unknown[] = ["EIO", "EBADMSG", "EUCLEAN"];
const needsRepair = "the file system is damaged, and needs fsck or xfs_repair";

/** Explanations of the errors that an operator can correct. */
const reasons: Readonly<Record<DiskErrorCode, string | undefined>> = {
  ENOENT: "there is no such file or directory",
  EACCES: "permission denied",
  EPERM: "permission denied",
  EROFS: "the file system is read-only",
  ENOSPC: "the disk is full",
  EDQUOT: "the disk quota is exceeded",
  ENOTDIR: "part of the path is a file, not a directory",
  EXDEV: "the target is on a different file system",
  EISDIR: "it is a directory, not a file",
  EMFILE: "too many files are open",
  EEXIST: "the path already exists, possibly as a dangling symlink",
  ELOOP: "the path has too many symbolic links",
  ENAMETOOLONG: "the name is too long",
  EBUSY: "the file or its target is in use, or is a mount point",
  ESTALE: "the network file system has a stale file handle",
  EBADMSG: needsRepair,
  EUCLEAN: needsRepair,
};

/** A disk call failed. This is not a bug in Zoon, so it must always be handled. */
export class DiskError extends Error {
  override name = "DiskError";
  readonly code: DiskErrorCode;
  readonly path: string;
  /** An fsync has failed, so the content of the file is unknown. */
  readonly isFromFsync: boolean;

  constructor(code: DiskErrorCode, path: string, what: string) {
    super(`${what} ${path}: ${describeDiskError(code)}`);
    this.code = code;
    this.path = path;
    this.isFromFsync = what === "fsync of";
  }

  /** A description of the error that includes its code but not the path. */
  get reason(): string {
    return describeDiskError(this.code);
  }
}

export function describeDiskError(code: DiskErrorCode): string {
  const text = reasons[code];
  return text === undefined ? code : `${text} (${code})`;
}

/** @returns What an operator can do about a disk error that has stopped a server's start. */
export function adviseOnDiskError(error: DiskError): string {
  if (isDiskFull(error)) return "Free some space, and try again";
  if (["EACCES", "EPERM", "EROFS"].includes(error.code)) {
    return "The user who runs the server must be able to write there";
  }
  if (reasons[error.code] === needsRepair) return "Unmount it for that repair, and try again";
  return "Try again. If the error stays, check the path, its mount and the system's log (dmesg)";
}

/** True if a {@link DiskError}, or an error of `node:fs`, says that a file is damaged. */
export function isDiskDamage(error: unknown): boolean {
  return error instanceof Error && "code" in error && damageCodes.includes(error.code);
}

/** True if the disk is full. The call may succeed when there is room again. */
export function isDiskFull(error: DiskError): boolean {
  return error.code === "ENOSPC" || error.code === "EDQUOT";
}

/** Runs disk calls whose failure is harmless. @returns The error thrown; null if they succeed. */
export function catchDiskError(calls: () => void): DiskError | null {
  try {
    calls();
    return null;
  } catch (error) {
    if (error instanceof DiskError) return error;
    throw error;
  }
}

/** @returns The result of `calls`; undefined if it fails with `code` (default: any code). */
export function ignoreDiskError<T>(calls: () => T, code?: DiskErrorCode): T | undefined {
  try {
    return calls();
  } catch (error) {
    if (error instanceof DiskError && error.code === (code ?? error.code)) return undefined;
    throw error;
  }
}

/**
 * How a file is opened:
 *
 * - `read`: an existing file, for reading
 * - `write`: an existing file, for reading and writing
 * - `create`: a new file; an existing one is emptied
 * - `private`: like `create`, but a new file gives access only to its owner
 * - `exclusive`: a new file; an existing one is an error (EEXIST)
 */
export type OpenMode = "read" | "write" | "create" | "private" | "exclusive";

/** An open file. */
export interface FileHandle extends Disposable {
  readonly path: string;
  /**
   * Calls in flight still finish and report. It does not block if {@link AsyncDisk.start} opened the file.
   */
  close(): void;
}

/** An open file with blocking reads. */
export interface ReadableFile extends FileHandle {
  /** @returns Length in bytes. */
  size(): number;
  /** Reads up to `target.length` bytes at `position`. @returns Bytes read; 0 at the end of the file. */
  readAt(target: Uint8Array, position: number): number;
}

/**
 * An open file with blocking reads and writes. A write returns when the bytes are in the operating system's
 * cache. Only an fsync makes them durable.
 */
export interface DiskFile extends ReadableFile {
  /**
   * Writes all of `source` at `position`.
   * @throws {DiskError} ENOSPC and others. The first bytes may have been written.
   */
  writeAt(source: Uint8Array, position: number): void;
  /** Sets the length of the file. If the file grows, it is padded with zeros. */
  truncate(bytes: number): void;
  /**
   * Makes content and length durable; blocks.
   * @throws {DiskError} Then the content of the file is unknown.
   */
  fsync(): void;
}

/** The file system on which a path lies. Both numbers are Infinity if it reports no size. */
export interface Volume {
  readonly bytes: number;
  /** Without the space that is reserved for root. */
  readonly freeBytes: number;
}

/** A read-only {@link FileCall}. */
export type ReadCall = Readonly<
  | { op: "list" | "exists" | "sizeOf" | "spaceOf" | "volumeOf"; path: string }
  | { op: "open"; path: string; mode: "read" }
  | { op: "size"; file: FileHandle }
  | { op: "read"; file: FileHandle; target: Uint8Array; position: number }
>;

export interface WriteCall {
  /**
   * `writeAndFsync` is for the txn log alone, which has a thread of its own. {@link DiskError.isFromFsync}
   * tells which half has failed.
   */
  readonly op: "write" | "writeAndFsync";
  readonly file: FileHandle;
  /** The chunks are written back to back. They must not change until the call has ended. */
  readonly chunks: readonly Uint8Array[];
  readonly position: number;
}

/** Describes one method call on a {@link Disk} or a {@link DiskFile}: its name and arguments. */
export type FileCall =
  | ReadCall
  | WriteCall
  | Readonly<
    | { op: "makeDirectory"; path: string; mode?: number }
    | { op: "remove" | "removeDirectory" | "fsyncDirectory"; path: string }
    | { op: "open"; path: string; mode: OpenMode }
    /** Opens, overwrites and closes a file that already has the length of `bytes`. */
    | { op: "overwrite"; path: string; bytes: Uint8Array }
    | { op: "rename" | "copyMode"; path: string; to: string }
    | { op: "truncate"; file: FileHandle; bytes: number }
    | { op: "fsync"; file: FileHandle }
    | { op: "close"; file: FileHandle }
  >;

/** The result type of each disk call that returns a value. */
export interface CallResults {
  list: string[];
  exists: boolean;
  sizeOf: number;
  spaceOf: number;
  volumeOf: Volume;
  open: FileHandle;
  size: number;
  read: number;
}

export type CallDone = (error: DiskError | null, result?: unknown) => void;

/** Blocking reads of a file system. Every call throws {@link DiskError} on failure. */
export interface DiskReader {
  /** Names (not paths) in a directory, in no particular order. */
  list(directory: string): string[];
  /** False only if the path is known to be missing. If that cannot be found out, the call fails. */
  exists(path: string): boolean;
  /** @returns File length in bytes. */
  sizeOf(path: string): number;
  /** @returns The bytes that a file takes on its volume. For a sparse file, that is less than its length. */
  spaceOf(path: string): number;
  volumeOf(path: string): Volume;
  open(path: string, mode: "read"): ReadableFile;
}

/** The file system interface of a running server. It has no blocking writes. */
export interface AsyncDisk extends DiskReader {
  /**
   * Runs a call on a background thread, then calls `done` once. Concurrent calls may take effect in any
   * order.
   */
  start(call: FileCall, done: CallDone): void;
}

/** A file system that also offers blocking writes: for server startup and offline commands. */
export interface Disk extends AsyncDisk {
  /** Creates the directory and missing parents, with `mode` less the umask. Succeeds if it already exists. */
  makeDirectory(path: string, mode?: number): void;
  /** Gives one file or directory the permissions of another; also its owner and group, if this user may. */
  copyMode(from: string, to: string): void;
  open(path: string, mode: OpenMode): DiskFile;
  rename(from: string, to: string): void;
  remove(path: string): void;
  removeDirectory(path: string): void;
  /**
   * Makes created, renamed and removed names in a directory durable.
   *
   * @throws {DiskError} EINVAL if the file system cannot do that.
   */
  fsyncDirectory(path: string): void;
}
