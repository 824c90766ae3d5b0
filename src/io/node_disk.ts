import {
  close,
  closeSync,
  existsSync,
  fdatasync,
  fdatasyncSync,
  fstatSync,
  fsync,
  fsyncSync,
  ftruncateSync,
  mkdirSync,
  open,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  rmdirSync,
  statSync,
  unlinkSync,
  write,
  writeSync,
} from "node:fs";
import { type Disk, DiskError, diskErrorCodeOf, type DiskFile, type OpenMode } from "../base/disk.ts";
import { DriveFlush, fullFsync } from "./drive_flush.ts";

const openFlags: Readonly<Record<OpenMode, string>> = {
  read: "r",
  write: "r+",
  create: "w+",
  exclusive: "wx+",
};

/** Follows each fsync where that leaves data in the drive's cache. */
const driveFlush = process.platform === "darwin" ? new DriveFlush(fullFsync) : null;

type Done = (error: Error | null) => void;

/** @returns The callback for an fsync. It calls `done` once the drive has the data. */
function afterFlush(descriptor: number, done: Done): Done {
  if (driveFlush === null) return done;
  return (error) => error === null ? driveFlush.later(descriptor, done) : done(error);
}

/** The machine's file system. */
export const nodeDisk: Disk = {
  list: (directory) => attempt(directory, "listing", () => readdirSync(directory)),
  exists: (path) => existsSync(path),
  makeDirectory: (path) =>
    attempt(path, "creating directory", () => void mkdirSync(path, { recursive: true })),
  open: (path, mode) => attempt(path, "opening", () => new NodeFile(path, openSync(path, openFlags[mode]))),
  sizeOf: (path) => attempt(path, "reading the size of", () => statSync(path).size),
  rename: (from, to) => attempt(from, "renaming", () => renameSync(from, to)),
  remove: (path) => attempt(path, "removing", () => removeFile(path)),
  removeDirectory: (path) => attempt(path, "removing", () => rmdirSync(path)),
  fsyncDirectory(path) {
    // Windows has no such call: its file system keeps names in a journal.
    if (process.platform === "win32") return;
    attempt(path, "fsync of", () => {
      const descriptor = openSync(path, "r");
      try {
        fsyncSync(descriptor);
        driveFlush?.now(descriptor);
      } finally {
        closeSync(descriptor);
      }
    });
  },
  fsyncDirectoryLater(path, done) {
    if (process.platform === "win32") return void setImmediate(() => done(null));
    open(path, "r", (openError, descriptor) => {
      if (openError !== null) return done(diskError(openError, path, "fsync of"));
      fsync(
        descriptor,
        afterFlush(descriptor, (error) => {
          closeSync(descriptor);
          done(error === null ? null : diskError(error, path, "fsync of"));
        }),
      );
    });
  },
};

/** Descriptors of removed files that are still open. The first one is being closed. */
const removed: number[] = [];

/**
 * Removes a file without blocking for its size. Freeing a file's blocks takes 0.3 ms for each MB on ext4, and
 * happens when the file has neither a name nor an open descriptor. So this function opens the file and
 * removes its name, and a thread closes it. One file at a time, so that the other threads stay free.
 */
function removeFile(path: string): void {
  let descriptor: number | null = null;
  try {
    descriptor = openSync(path, "r");
  } catch {
    // A file that cannot be opened may still be removable.
  }
  try {
    unlinkSync(path);
  } catch (error) {
    if (descriptor !== null) closeSync(descriptor);
    throw error;
  }
  if (descriptor !== null && removed.push(descriptor) === 1) closeRemoved();
}

function closeRemoved(): void {
  close(removed[0], () => {
    removed.shift();
    if (removed.length > 0) closeRemoved();
  });
}

class NodeFile implements DiskFile {
  readonly path: string;
  readonly #descriptor: number;
  /** Calls that other threads have not finished. The descriptor is closed after them. */
  #pending = 0;
  #closed = false;

  constructor(path: string, descriptor: number) {
    this.path = path;
    this.#descriptor = descriptor;
  }

  size(): number {
    return attempt(this.path, "reading the size of", () => fstatSync(this.#descriptor).size);
  }

  readAt(target: Uint8Array, position: number): number {
    return attempt(
      this.path,
      "reading",
      () => readSync(this.#descriptor, target, 0, target.length, position),
    );
  }

  writeAt(source: Uint8Array, position: number): void {
    attempt(this.path, "writing", () => {
      let done = 0;
      while (done < source.length) {
        done += writeSync(this.#descriptor, source, done, source.length - done, position + done);
      }
    });
  }

  truncate(bytes: number): void {
    attempt(this.path, "truncating", () => ftruncateSync(this.#descriptor, bytes));
  }

  fsync(): void {
    attempt(this.path, "fsync of", () => {
      fdatasyncSync(this.#descriptor);
      driveFlush?.now(this.#descriptor);
    });
  }

  fsyncLater(done: (error: DiskError | null) => void): void {
    this.#pending++;
    fdatasync(
      this.#descriptor,
      afterFlush(this.#descriptor, (error) => this.#finish(error, "fsync of", done)),
    );
  }

  writeLater(source: Uint8Array, position: number, done: (error: DiskError | null) => void): void {
    this.#pending++;
    const writeFrom = (from: number): void =>
      write(this.#descriptor, source, from, source.length - from, position + from, (error, count) => {
        if (error === null && from + count < source.length) writeFrom(from + count);
        else this.#finish(error, "writing", done);
      });
    writeFrom(0);
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    if (this.#pending === 0) closeSync(this.#descriptor);
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #finish(error: Error | null, what: string, done: (error: DiskError | null) => void): void {
    this.#pending--;
    if (this.#closed && this.#pending === 0) closeSync(this.#descriptor);
    done(error === null ? null : diskError(error, this.path, what));
  }
}

function attempt<T>(path: string, what: string, call: () => T): T {
  try {
    return call();
  } catch (error) {
    throw diskError(error as Error, path, what);
  }
}

function diskError(error: Error, path: string, what: string): DiskError {
  return new DiskError(diskErrorCodeOf((error as NodeJS.ErrnoException).code), path, what);
}
