/** Helpers shared by the implementations and wrappers of a disk. */
import {
  type AsyncDisk,
  type CallDone,
  type Disk,
  DiskError,
  type DiskFile,
  type DiskReader,
  type FileCall,
  type ReadableFile,
  type ReadCall,
  type WriteCall,
} from "./disk.ts";

export function pathOf(call: FileCall): string {
  return "file" in call ? call.file.path : call.path;
}

export function hasFsync({ op }: FileCall): boolean {
  return op === "fsync" || op === "writeAndFsync" || op === "fsyncDirectory";
}

/** Performs a disk call synchronously. @returns Its result. @throws {DiskError} */
export function runCallBlocking(disk: Disk, call: FileCall): unknown {
  switch (call.op) {
    case "open":
      return disk.open(call.path, call.mode);
    case "makeDirectory":
      return disk.makeDirectory(call.path, call.mode);
    case "remove":
    case "removeDirectory":
    case "fsyncDirectory":
      return disk[call.op](call.path);
    case "overwrite": {
      using file = disk.open(call.path, "write");
      return file.writeAt(call.bytes, 0);
    }
    case "rename":
    case "copyMode":
      return disk[call.op](call.path, call.to);
    case "truncate":
      return (call.file as DiskFile).truncate(call.bytes);
    case "fsync":
    case "close":
      return (call.file as DiskFile)[call.op]();
    case "write":
    case "writeAndFsync": {
      const file = call.file as DiskFile;
      let { position } = call;
      for (const chunk of call.chunks) {
        file.writeAt(chunk, position);
        position += chunk.length;
      }
      return call.op === "write" ? undefined : file.fsync();
    }
    default:
      return runReadCallBlocking(disk, call);
  }
}

/** Like {@link runCallBlocking}, for a read-only call. */
export function runReadCallBlocking(disk: DiskReader, call: ReadCall): unknown {
  if (call.op === "read") return (call.file as ReadableFile).readAt(call.target, call.position);
  if (call.op === "size") return (call.file as ReadableFile).size();
  return call.op === "open" ? disk.open(call.path, call.mode) : disk[call.op](call.path);
}

/** Passes the result of `call`, or its {@link DiskError}, to `done`. */
export function runAndPassResult(call: () => unknown, done: CallDone): void {
  let result: unknown;
  try {
    result = call();
  } catch (error) {
    if (error instanceof DiskError) return done(error);
    throw error;
  }
  done(null, result);
}

/** Performs a `writeAndFsync` as two separate calls. */
export function writeThenFsync(disk: Pick<AsyncDisk, "start">, call: WriteCall, done: CallDone): void {
  disk.start({ ...call, op: "write" }, (error) => {
    if (error === null) disk.start({ op: "fsync", file: call.file }, done);
    else done(error);
  });
}

/** @returns The same disk, with some of its methods replaced. */
export function wrapDisk<Kind extends AsyncDisk>(disk: Kind, replaced: Partial<Kind>): Kind {
  const rest = new Proxy({}, { get: (_, name: keyof AsyncDisk) => disk[name]?.bind(disk) });
  return Object.setPrototypeOf({ ...replaced }, rest);
}
