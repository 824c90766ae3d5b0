import { describe, expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { closeSync, openSync, readdirSync, readFileSync, readlinkSync } from "node:fs";
import { nodeDisk } from "../../../../src/io/disk/node_disk.ts";
import { codeOf, testDisk } from "../../../kit/storage/disk_suite.ts";
import { LogThread, type WriteFailure } from "../../../../src/io/disk/txn_log_thread.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { until } from "../../../kit/wait.ts";

testDisk("the machine's disk", () => ({
  disk: nodeDisk,
  directory: makeTempDir(),
  settle: async (done) => {
    await until("the disk", done);
  },
}));

describe("the machine's disk", () => {
  test("a large buffer is written whole, now and later", async () => {
    const directory = makeTempDir();
    const bytes = new Uint8Array(3_000_000).map((_, at) => at * 7);
    const file = nodeDisk.open(`${directory}/a`, "create");
    file.writeAt(bytes, 0);
    await new Promise<void>((resolve) =>
      nodeDisk.start({ op: "write", file, chunks: [bytes], position: bytes.length }, () => resolve())
    );
    const read = new Uint8Array(bytes.length);
    for (const position of [0, bytes.length]) {
      expect(file.readAt(read, position)).toBe(bytes.length);
      expect(Bun.hash(read)).toBe(Bun.hash(bytes));
    }
    file.close();
  });

  test("a short write goes on where it ended, also within a chunk", async () => {
    const path = `${makeTempDir()}/a`;
    using file = nodeDisk.open(path, "create");
    const { writev } = fs;
    const writeThreeBytes = (descriptor: number, chunks: Uint8Array[], position: number, done: () => void) =>
      writev(descriptor, [Buffer.concat(chunks).subarray(0, 3)], position, done);
    using short = spyOn(fs, "writev");
    for (let call = 0; call < 2; call++) short.mockImplementationOnce(writeThreeBytes as never);
    const chunks = [Uint8Array.of(1, 2), Uint8Array.of(3, 4, 5, 6, 7), Uint8Array.of(8)];
    await new Promise((resolve) => nodeDisk.start({ op: "write", file, chunks, position: 1 }, resolve));
    expect([...readFileSync(path)]).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8]);
    expect(short).toHaveBeenCalledTimes(3);
  });

  test.skipIf(process.platform !== "linux")(
    "the log's thread writes, goes on after a short write, and tells a failed write from a failed fsync",
    async () => {
      const preload = `${makeTempDir()}/short_writes.js`;
      fs.writeFileSync(
        preload,
        `const fs = process.getBuiltinModule("node:fs"), { writeSync } = fs;
        fs.writeSync = (file, bytes, from, length, at) => writeSync(file, bytes, from, Math.min(length, 2), at);`,
      );
      const { Worker } = globalThis;
      const startWorker = (url: string) => new Worker(url, { preload } as WorkerOptions);
      using _workers = spyOn(globalThis, "Worker").mockImplementation(startWorker as never);
      const thread = new LogThread();
      const write = async (path: string) => {
        const descriptor = openSync(path, "w");
        const { promise, resolve } = Promise.withResolvers<WriteFailure>();
        const chunks = [Uint8Array.of(1, 2), Uint8Array.of(3)];
        await until(
          "the thread to take the write",
          () => thread.writeAndFsync(descriptor, chunks, 1, resolve),
        );
        return await promise.finally(() => {
          thread.onClose(descriptor);
          closeSync(descriptor);
        });
      };
      const path = `${makeTempDir()}/a`;
      expect([await write(path), ...readFileSync(path)]).toEqual([null, 0, 1, 2, 3]);
      expect(await write("/dev/full")).toEqual({ code: "ENOSPC", isWritten: false });
      expect(await write("/dev/null")).toEqual({ code: "EINVAL", isWritten: true });
    },
  );

  test.skipIf(process.platform !== "linux")(
    "a file that is closed during a call is closed after it",
    async () => {
      const directory = makeTempDir();
      const file = nodeDisk.open(`${directory}/a`, "create");
      const isOpen = () =>
        readdirSync("/proc/self/fd").some((fd) => {
          try {
            return readlinkSync(`/proc/self/fd/${fd}`) === `${directory}/a`;
          } catch {
            return false;
          }
        });
      const ended = new Promise<void>((resolve) => nodeDisk.start({ op: "fsync", file }, () => resolve()));
      file.close();
      expect(isOpen()).toBe(true);
      await ended;
      expect(isOpen()).toBe(false);
    },
  );

  test("a path is missing only if the system says so", async () => {
    const directory = makeTempDir();
    nodeDisk.open(`${directory}/file`, "create").close();
    fs.symlinkSync("loop", `${directory}/loop`);
    const paths = ["file", "none", "file/below", "loop"].map((name) => `${directory}/${name}`);
    expect(paths.slice(0, 3).map((path) => nodeDisk.exists(path))).toEqual([true, false, false]);
    expect(codeOf(() => nodeDisk.exists(paths[3]))).toBe("ELOOP");
    const later = paths.map((path) =>
      new Promise((done) => nodeDisk.start({ op: "exists", path }, (error, is) => done(error?.code ?? is)))
    );
    expect(await Promise.all(later)).toEqual([true, false, false, "ELOOP"]);
  });

  test("an error without an errno is not EIO", () => {
    using _ = spyOn(fs, "readdirSync").mockImplementation(() => {
      throw new RangeError("Out of memory");
    });
    expect(codeOf(() => nodeDisk.list("/"))).toBe("UNKNOWN");
  });

  test("errors keep their names", () => {
    const directory = makeTempDir();
    expect(codeOf(() => nodeDisk.open(directory, "write"))).toBe("EISDIR");
    expect(codeOf(() => nodeDisk.open(`${directory}/${"n".repeat(300)}`, "create"))).toBe("ENAMETOOLONG");
    expect(() => nodeDisk.open(`${directory}/none`, "read")).toThrow(
      `opening ${directory}/none: there is no such file or directory (ENOENT)`,
    );
  });
});
