/**
 * The errors that Zoon tells apart, by errno's names. Those that an operator can correct have an explanation.
 */
const reasons = {
  ENOENT: "there is no such file or directory",
  EACCES: "permission denied",
  EPERM: "permission denied",
  EROFS: "the file system is read-only",
  ENOSPC: "the disk is full",
  EDQUOT: "the disk quota is used up",
  ENOTDIR: "part of the path is a file, not a directory",
  EXDEV: "that is another file system",
  EISDIR: "it is a directory, not a file",
  EMFILE: "too many files are open",
  EEXIST: "something else has that name, such as a link to nothing",
  EINVAL: undefined,
  ENOTSUP: undefined,
  EIO: undefined,
};

/** Why a disk call failed. */
export type DiskErrorCode = keyof typeof reasons;

/** @returns The code for errno's name. Errors that Zoon does not tell apart become EIO. */
export function diskErrorCodeOf(name = "EIO"): DiskErrorCode {
  return Object.hasOwn(reasons, name) ? name as DiskErrorCode : "EIO";
}

/** A disk call failed. That is no bug of Zoon, so it must always be handled. */
export class DiskError extends Error {
  override name = "DiskError";
  readonly code: DiskErrorCode;
  readonly path: string;
  constructor(code: DiskErrorCode, path: string, what: string) {
    super(`${what} ${path}: ${reasonOf(code)}`);
    this.code = code;
    this.path = path;
  }

  /** The cause in words, with the code, without the path. */
  get reason(): string {
    return reasonOf(this.code);
  }
}

export function reasonOf(code: DiskErrorCode): string {
  const text = reasons[code];
  return text === undefined ? code : `${text} (${code})`;
}

/** True if the disk is full. The call may succeed when there is room again. */
export function isDiskFull(error: DiskError): boolean {
  return error.code === "ENOSPC" || error.code === "EDQUOT";
}

/** Makes disk calls that may fail without harm. @returns Their error; null if there is none. */
export function diskErrorOf(calls: () => void): DiskError | null {
  try {
    calls();
    return null;
  } catch (error) {
    if (error instanceof DiskError) return error;
    throw error;
  }
}

/** @returns What `calls` returns; undefined if it fails with that code, by default with any. */
export function unlessDiskError<T>(calls: () => T, code?: DiskErrorCode): T | undefined {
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
 * - `exclusive`: a new file; an existing one is an error (EEXIST)
 */
export type OpenMode = "read" | "write" | "create" | "exclusive";

/**
 * An open file. A write returns when the bytes are in the operating system's cache. Only an fsync makes them
 * durable.
 */
export interface DiskFile extends Disposable {
  readonly path: string;
  /** @returns Length in bytes. */
  size(): number;
  /** Reads up to `target.length` bytes at `position`. @returns Bytes read; 0 at the end of the file. */
  readAt(target: Uint8Array, position: number): number;
  /**
   * Writes all of `source` at `position`.
   * @throws {DiskError} ENOSPC and others. The first bytes may have been written.
   */
  writeAt(source: Uint8Array, position: number): void;
  /** Sets the length of the file. A longer one ends in zeros. */
  truncate(bytes: number): void;
  /**
   * Makes content and length durable; blocks.
   * @throws {DiskError} Then the content of the file is unknown.
   */
  fsync(): void;
  /** The same without blocking. `done` is called later, exactly once. */
  fsyncLater(done: (error: DiskError | null) => void): void;
  /** Like `writeAt` without blocking. `source` must not change until `done` is called. */
  writeLater(source: Uint8Array, position: number, done: (error: DiskError | null) => void): void;
  /** Closes the file. Calls of `fsyncLater` and `writeLater` in flight still finish and report. */
  close(): void;
}

/** A file system as storage sees it. Every call throws {@link DiskError} on failure. */
export interface Disk {
  /** Names (not paths) in a directory, in no particular order. */
  list(directory: string): string[];
  exists(path: string): boolean;
  /** Creates the directory and missing parents. An existing one is no error. */
  makeDirectory(path: string): void;
  open(path: string, mode: OpenMode): DiskFile;
  /** @returns File length in bytes. */
  sizeOf(path: string): number;
  rename(from: string, to: string): void;
  remove(path: string): void;
  removeDirectory(path: string): void;
  /**
   * Makes created, renamed and removed names in a directory durable.
   *
   * @throws {DiskError} EINVAL if the file system cannot do that.
   */
  fsyncDirectory(path: string): void;
  /** The same without blocking. `done` is called later, exactly once. */
  fsyncDirectoryLater(path: string, done: (error: DiskError | null) => void): void;
}
