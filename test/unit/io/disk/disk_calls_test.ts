/** A missing fsync or close changes nothing that a test could read back. So these tests watch the calls. */
import { afterEach, describe, expect, mock, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import type { Disk, DiskFile, FileCall } from "../../../../src/base/disk.ts";
import { DriveFlush } from "../../../../src/io/disk/drive_flush.ts";
import { LogThread, type WriteFailure } from "../../../../src/io/disk/txn_log_thread.ts";
import { nodeDisk } from "../../../../src/io/disk/node_disk.ts";
import { makeTempDir, makeTempPath } from "../../../kit/processes/temporary.ts";
import { patterned } from "../network/network_suite.ts";

afterEach(() => mock.restore());

/** @returns The disk as macOS gets it. The query makes the runtime load the module anew. */
async function loadDiskOfMacOs(): Promise<Disk> {
  const { platform } = process;
  Object.defineProperty(process, "platform", { value: "darwin" });
  try {
    return (await import(`${import.meta.dir}/../../../../src/io/disk/node_disk.ts?darwin`)).nodeDisk;
  } finally {
    Object.defineProperty(process, "platform", { value: platform });
  }
}

/**
 * Notes each fsync, flush of the drive's cache and close from now on.
 *
 * @param failing This call fails with EIO.
 */
function watchCalls(failing = ""): string[] {
  const calls: string[] = [];
  const watch = (owner: object, method: string, name: string, passesOn = true) => {
    const methods = owner as Record<string, (descriptor: number, done?: (error: unknown) => void) => void>;
    const original = methods[method];
    spyOn(methods, method).mockImplementation((descriptor, done) => {
      calls.push(name);
      const error = name === failing ? Object.assign(new Error(name), { code: "EIO" }) : null;
      if (passesOn && error === null) original(descriptor, done);
      else if (done !== undefined) setImmediate(done, error);
      else if (error !== null) throw error;
    });
  };
  for (const name of ["fsync", "fdatasync", "close"]) {
    for (const method of [name, `${name}Sync`]) watch(fs, method, name);
  }
  for (const method of ["flushSync", "flushAsync"]) watch(DriveFlush.prototype, method, "flush", false);
  return calls;
}

function start(call: FileCall, disk = nodeDisk): Promise<unknown> {
  return new Promise((resolve, reject) =>
    disk.start(call, (error, result) => error === null ? resolve(result) : reject(error))
  );
}

const describeEnd = (act: () => unknown) => Promise.try(act).then(() => "done", (error) => error.message);
const writeAndFsync = (file: DiskFile, chunks = [Uint8Array.of(1)]) =>
  ({ op: "writeAndFsync", file, chunks, position: 0 }) as const;

const diskOfMacOs = await loadDiskOfMacOs();

describe.skipIf(process.platform !== "linux").each([
  ["Linux", nodeDisk, []],
  ["macOS", diskOfMacOs, ["flush"]],
])("on %s", (_, disk, flush) => {
  const directory = makeTempDir();
  test.each<[string, string[], (file: DiskFile) => unknown]>([
    ["a blocking fsync", ["fdatasync", ...flush], (file) => file.fsync()],
    ["an fsync", ["fdatasync", ...flush], (file) => start({ op: "fsync", file }, disk)],
    ["a write with its fsync", ["fdatasync", ...flush], (file) => start(writeAndFsync(file), disk)],
    ["a blocking fsync of a directory", ["fsync", ...flush, "close"], () => disk.fsyncDirectory(directory)],
    [
      "an fsync of a directory",
      ["fsync", ...flush, "close"],
      () => start({ op: "fsyncDirectory", path: directory }, disk),
    ],
  ])("%s makes each of its calls, and fails if one does", async (_, expected, act) => {
    using file = disk.open(`${directory}/a`, "create");
    for (const failing of ["", ...expected.filter((name) => name !== "close")]) {
      spyOn(LogThread.prototype, "writeAndFsync").mockReturnValue(false);
      const calls = watchCalls(failing);
      const end = await describeEnd(() => act(file));
      mock.restore();
      expect(end).toStartWith(failing === "" ? "done" : `fsync of ${directory}`);
      expect(calls).toEqual(
        failing.endsWith("sync") ? expected.filter((name) => name !== "flush") : expected,
      );
    }
  });
});

test.skipIf(process.platform === "win32")("the fsync of a missing directory fails", async () => {
  const path = makeTempPath();
  for (const act of [() => nodeDisk.fsyncDirectory(path), () => start({ op: "fsyncDirectory", path })]) {
    expect(await describeEnd(act)).toBe(`fsync of ${path}: there is no such file or directory (ENOENT)`);
  }
});

test("short writes of every length go on where they ended", async () => {
  const { writev, writeSync } = fs;
  const bytes = patterned(9);
  const chunks = [[0, 2], [2, 2], [2, 8], [8, 9], [9, 9]].map(([from, to]) => bytes.subarray(from, to));
  for (let bytesMax = 1; bytesMax <= bytes.length; bytesMax++) {
    const writeSome = (descriptor: number, parts: Uint8Array[], position: number, done: () => void) =>
      writev(descriptor, [Buffer.concat(parts).subarray(0, bytesMax)], position, done);
    const writeSomeNow = (descriptor: number, source: Uint8Array, from: number, length: number, at: number) =>
      writeSync(descriptor, source, from, Math.min(length, bytesMax), at);
    spyOn(fs, "writev").mockImplementation(writeSome as never);
    spyOn(fs, "writeSync").mockImplementation(writeSomeNow as never);
    using file = nodeDisk.open(makeTempPath(), "create");
    await start({ op: "write", file, chunks, position: 1 });
    file.writeAt(bytes, 10);
    expect([...fs.readFileSync(file.path)]).toEqual([0, ...bytes, ...bytes]);
  }
});

test("a file is closed once, on a thread if it was opened on one, and the log's thread learns of it", async () => {
  const path = makeTempPath();
  const blocking = nodeDisk.open(path, "create");
  const openOnThread = () => start({ op: "open", path, mode: "read" }) as Promise<DiskFile>;
  const [onThread, closedByCall] = [await openOnThread(), await openOnThread()];
  const spies = [spyOn(fs, "closeSync"), spyOn(fs, "close"), spyOn(LogThread.prototype, "onClose")];
  const countCalls = () => spies.map((spy) => spy.mock.calls.length);
  blocking[Symbol.dispose]();
  expect(countCalls()).toEqual([1, 0, 1]);
  onThread.close();
  expect(countCalls()).toEqual([1, 1, 2]);
  await start({ op: "close", file: closedByCall });
  for (const file of [blocking, onThread, closedByCall]) file.close();
  expect(countCalls()).toEqual([1, 2, 3]);
});

test.each<[WriteFailure, string]>([
  [null, "done"],
  [{ code: "ENOSPC", isWritten: false }, "writing"],
  [{ code: "EIO", isWritten: true }, "fsync of"],
])("a write that the log's thread ends with %j keeps its file open until then: %s", async (failure, text) => {
  const take = spyOn(LogThread.prototype, "writeAndFsync").mockReturnValue(true);
  const file = nodeDisk.open(makeTempPath(), "create");
  const calls = watchCalls();
  const end = describeEnd(() => start(writeAndFsync(file)));
  file.close();
  expect(calls).toEqual([]);
  take.mock.calls[0][3](failure);
  expect(calls).toEqual(["close"]);
  expect(await end).toStartWith(text);
  expect(() => nodeDisk.start(writeAndFsync(file), () => {})).toThrow("a closed file is not used");
});
