import {
  access,
  accessSync,
  chmod,
  chmodSync,
  chown,
  chownSync,
  close,
  closeSync,
  fdatasync,
  fdatasyncSync,
  fstat,
  fstatSync,
  fsync,
  fsyncSync,
  ftruncate,
  ftruncateSync,
  mkdir,
  mkdirSync,
  open,
  openSync,
  read,
  readdir,
  readdirSync,
  readSync,
  rename,
  renameSync,
  rmdir,
  rmdirSync,
  stat,
  statfs,
  statfsSync,
  type StatsFs,
  statSync,
  unlink,
  unlinkSync,
  writeFile,
  writeSync,
  writev,
} from "node:fs";
import {
  type CallDone,
  type Disk,
  DiskError,
  type DiskErrorCode,
  type DiskFile,
  type FileCall,
  type OpenMode,
  type Volume,
  type WriteCall,
} from "../../base/disk.ts";
import { DriveFlush, fullFsync } from "./drive_flush.ts";
import { assert } from "../../base/assert.ts";
import { pathOf, writeThenFsync } from "../../base/file_calls.ts";
import { LogThread, type WriteFailure } from "./txn_log_thread.ts";
import { countTraffic } from "../process/garbage.ts";
import { countInput } from "../process/jit_policy.ts";

const openFlags: Readonly<Record<OpenMode, string>> = {
  read: "r",
  write: "r+",
  create: "w+",
  private: "w+",
  exclusive: "wx+",
};
const chooseFileMode = (mode: OpenMode) => mode === "private" ? 0o600 : 0o666;
/** Only root may give a file away. -1 keeps the owner. */
const chooseOwner = ({ uid }: { readonly uid: number }) => process.getuid?.() === 0 ? uid : -1;

/** Flushes the drive's cache after each fsync. Needed on macOS, where fsync does not do that. */
const driveFlush = process.platform === "darwin" ? new DriveFlush(fullFsync) : null;

const logThread = new LogThread();

/** Systems take at most 1,024 chunks in one write. */
const chunksMax = 1024;

/** The verb that an error message uses for each file call. */
const verbs: Readonly<Record<FileCall["op"], string>> = {
  list: "listing",
  exists: "looking for",
  sizeOf: "reading the size of",
  spaceOf: "reading the size of",
  volumeOf: "reading the size of the volume of",
  size: "reading the size of",
  open: "opening",
  read: "reading",
  write: "writing",
  writeAndFsync: "writing",
  overwrite: "writing",
  truncate: "truncating",
  fsync: "fsync of",
  fsyncDirectory: "fsync of",
  close: "closing",
  makeDirectory: "creating directory",
  copyMode: "copying the mode of",
  rename: "renaming",
  remove: "removing",
  removeDirectory: "removing",
};

/** The unit of `Stats.blocks`, on every file system. */
const statBlockBytes = 512;

/** Some FUSE file systems report 0 blocks. */
function readVolume({ blocks, bavail, frsize }: StatsFs): Volume {
  if (blocks === 0) return { bytes: Infinity, freeBytes: Infinity };
  return { bytes: blocks * frsize, freeBytes: bavail * frsize };
}

type Done = (error: Error | null, result?: unknown) => void;

/** @returns The callback for an fsync. It calls `done` once the drive has the data. */
function withDriveFlush(descriptor: number, done: Done): Done {
  if (driveFlush === null) return done;
  return (error) => error === null ? driveFlush.flushAsync(descriptor, done) : done(error);
}

/** The machine's file system. */
export const nodeDisk: Disk = {
  list: (directory) => attempt(directory, verbs.list, () => readdirSync(directory)),
  exists(path) {
    try {
      accessSync(path);
      return true;
    } catch (error) {
      if (isMissing(error as Error)) return false;
      throw makeDiskError(error as Error, path, verbs.exists);
    }
  },
  makeDirectory: (path, mode) =>
    attempt(path, verbs.makeDirectory, () => void mkdirSync(path, { recursive: true, mode })),
  copyMode: (from, to) =>
    attempt(from, verbs.copyMode, () => {
      const stats = statSync(from);
      try {
        chownSync(to, chooseOwner(stats), stats.gid);
      } catch {
        // This user is not in that group.
      }
      chmodSync(to, stats.mode & 0o7777);
    }),
  open: (path, mode) =>
    new NodeFile(
      path,
      attempt(path, verbs.open, () => openSync(path, openFlags[mode], chooseFileMode(mode))),
      "blocking",
    ),
  sizeOf: (path) => attempt(path, verbs.size, () => statSync(path).size),
  spaceOf: (path) => attempt(path, verbs.spaceOf, () => statSync(path).blocks * statBlockBytes),
  volumeOf: (path) => attempt(path, verbs.volumeOf, () => readVolume(statfsSync(path))),
  rename: (from, to) => attempt(from, verbs.rename, () => renameSync(from, to)),
  remove: (path) => attempt(path, verbs.remove, () => unlinkSync(path)),
  removeDirectory: (path) => attempt(path, verbs.remove, () => rmdirSync(path)),
  fsyncDirectory(path) {
    // Windows cannot fsync a directory. Its file system journals directory entries instead.
    if (process.platform === "win32") return;
    attempt(path, verbs.fsync, () => {
      const descriptor = openSync(path, "r");
      try {
        fsyncSync(descriptor);
        driveFlush?.flushSync(descriptor);
      } finally {
        closeSync(descriptor);
      }
    });
  },
  start(call, done) {
    if (call.op === "writeAndFsync") return (call.file as NodeFile).writeAndFsync(call, done);
    const end: Done = (error, result) =>
      error ? done(makeDiskError(error, pathOf(call), verbs[call.op])) : done(null, result);
    if ("file" in call) (call.file as NodeFile).start(call, end);
    else startPathCall(call, end);
  },
};

function startPathCall(call: Extract<FileCall, { path: string }>, done: Done): void {
  const { path } = call;
  switch (call.op) {
    case "list":
      return readdir(path, done);
    case "exists":
      return access(path, (error) => error && !isMissing(error) ? done(error) : done(null, !error));
    case "sizeOf":
      return stat(path, (error, stats) => done(error, stats?.size));
    case "spaceOf":
      return stat(path, (error, stats) => done(error, stats?.blocks * statBlockBytes));
    case "volumeOf":
      return statfs(path, (error, stats) => error ? done(error) : done(null, readVolume(stats)));
    case "open":
      return open(
        path,
        openFlags[call.mode],
        chooseFileMode(call.mode),
        (error, descriptor) =>
          error ? done(error) : done(null, new NodeFile(path, descriptor, "on a thread")),
      );
    case "makeDirectory":
      return mkdir(path, { recursive: true, mode: call.mode }, done);
    case "copyMode":
      return stat(path, (error, stats) => {
        if (error) done(error);
        else chown(call.to, chooseOwner(stats), stats.gid, () => chmod(call.to, stats.mode & 0o7777, done));
      });
    case "overwrite":
      return writeFile(path, call.bytes, { flag: openFlags.write }, done);
    case "rename":
      return rename(path, call.to, done);
    case "remove":
      return unlink(path, done);
    case "removeDirectory":
      return rmdir(path, done);
    case "fsyncDirectory":
      if (process.platform === "win32") return void setImmediate(() => done(null));
      return open(path, "r", (openError, descriptor) => {
        if (openError) return done(openError);
        fsync(
          descriptor,
          withDriveFlush(descriptor, (error) => {
            closeSync(descriptor);
            done(error);
          }),
        );
      });
  }
}

function writeChunks(descriptor: number, chunks: readonly Uint8Array[], position: number, done: Done): void {
  writev(descriptor, chunks.slice(0, chunksMax), position, (error, count) => {
    if (error) return done(error);
    let whole = 0, rest = count;
    while (whole < chunks.length && rest >= chunks[whole].length) rest -= chunks[whole++].length;
    if (whole === chunks.length) return done(null);
    writeChunks(
      descriptor,
      [chunks[whole].subarray(rest), ...chunks.slice(whole + 1)],
      position + count,
      done,
    );
  });
}

class NodeFile implements DiskFile {
  readonly path: string;
  readonly #descriptor: number;
  readonly #closes: "blocking" | "on a thread";
  /** Number of unfinished calls on other threads. The descriptor is closed only after they finish. */
  #pending = 0;
  #closed = false;

  constructor(path: string, descriptor: number, closes: "blocking" | "on a thread") {
    this.path = path;
    this.#descriptor = descriptor;
    this.#closes = closes;
  }

  size(): number {
    return attempt(this.path, verbs.size, () => fstatSync(this.#descriptor).size);
  }

  readAt(target: Uint8Array, position: number): number {
    countTraffic(target.length);
    countInput(target.length);
    return attempt(
      this.path,
      verbs.read,
      () => readSync(this.#descriptor, target, 0, target.length, position),
    );
  }

  writeAt(source: Uint8Array, position: number): void {
    attempt(this.path, verbs.write, () => {
      let done = 0;
      while (done < source.length) {
        done += writeSync(this.#descriptor, source, done, source.length - done, position + done);
      }
    });
  }

  truncate(bytes: number): void {
    attempt(this.path, verbs.truncate, () => ftruncateSync(this.#descriptor, bytes));
  }

  fsync(): void {
    attempt(this.path, verbs.fsync, () => {
      fdatasyncSync(this.#descriptor);
      driveFlush?.flushSync(this.#descriptor);
    });
  }

  start(call: Extract<FileCall, { file: unknown }>, done: Done): void {
    assert(!this.#closed, "a closed file is not used: its descriptor may belong to another file by now");
    const descriptor = this.#descriptor;
    if (call.op === "close") {
      assert(this.#pending === 0, "a file is closed only after its calls have finished");
      this.#closed = true;
      logThread.onClose(descriptor);
      return close(descriptor, done);
    }
    this.#pending++;
    const end: Done = (error, result) => {
      this.#onCallEnd();
      done(error, result);
    };
    switch (call.op) {
      case "size":
        return fstat(descriptor, (error, stats) => end(error, stats?.size));
      case "read":
        return read(descriptor, call.target, 0, call.target.length, call.position, end);
      case "truncate":
        return ftruncate(descriptor, call.bytes, end);
      case "fsync":
        return fdatasync(descriptor, withDriveFlush(descriptor, end));
      default:
        return writeChunks(descriptor, call.chunks, call.position, end);
    }
  }

  writeAndFsync(call: WriteCall, done: CallDone): void {
    const end = (failure: WriteFailure) => {
      this.#onCallEnd();
      done(failure && makeDiskError(failure, this.path, failure.isWritten ? verbs.fsync : verbs.write));
    };
    const isTaken = !this.#closed &&
      logThread.writeAndFsync(this.#descriptor, call.chunks, call.position, end);
    if (isTaken) this.#pending++;
    else writeThenFsync(nodeDisk, call, done);
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#closeIfUnused();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #onCallEnd(): void {
    this.#pending--;
    this.#closeIfUnused();
  }

  #closeIfUnused(): void {
    if (!this.#closed || this.#pending > 0) return;
    logThread.onClose(this.#descriptor);
    if (this.#closes === "blocking") closeSync(this.#descriptor);
    else close(this.#descriptor, () => {});
  }
}

function attempt<T>(path: string, what: string, call: () => T): T {
  try {
    return call();
  } catch (error) {
    throw makeDiskError(error as Error, path, what);
  }
}

function isMissing({ code }: NodeJS.ErrnoException): boolean {
  return code === "ENOENT" || code === "ENOTDIR";
}

function makeDiskError(error: object, path: string, what: string): DiskError {
  return new DiskError((error as { readonly code?: DiskErrorCode }).code ?? "UNKNOWN", path, what);
}
