/**
 * The log file that is made ahead of its first txn, what remains of it if the disk fails, and how it takes up
 * the disk.
 */
import { expect, test } from "bun:test";
import { DiskError } from "../../../src/base/disk.ts";
import { NextLogFile } from "../../../src/storage/log/log_file.ts";
import { MemoryDisk } from "../../kit/memory_disk.ts";
import { dirs, logFile, namesIn } from "../../kit/log_files.ts";

const preallocBytes = 4 * 1024 * 1024;

function setUp() {
  const disk = new MemoryDisk();
  disk.makeDirectory(dirs.logs);
  return {
    disk,
    next: new NextLogFile({ disk, directory: dirs.logs, preallocBytes, forceSync: true }),
  };
}

test("the next log file has its header and its length, takes hardly any room, and gets the name of its first txn", () => {
  const { disk, next } = setUp();
  next.prepare();
  next.prepare();
  disk.settle();
  expect(disk.usedBytes).toBe(3 * 4096);
  const file = next.take(9)!;
  expect([file.path, file.fileBytes, file.isEmpty]).toEqual([`${dirs.logs}/log.9`, 16 + preallocBytes, true]);
  expect(Buffer.compare(disk.bytesOf(file.path), logFile([], preallocBytes))).toBe(0);
  expect(next.take(9)).toBeNull();
});

test("the next log file is given up if any disk call fails, and made if it is tried again", () => {
  for (let failing = 1; failing <= 4; failing++) {
    const { disk, next } = setUp();
    let calls = 0;
    disk.fault = () => ++calls === failing ? "ENOSPC" : null;
    next.prepare();
    disk.settle();
    expect(namesIn(disk)).toEqual([]);
    expect(disk.openFiles).toBe(0);
    next.prepare();
    expect(namesIn(disk)).toEqual([]);
    expect(next.take(1)).toBeNull();
    next.prepare();
    disk.settle();
    expect(next.take(1)).not.toBeNull();
  }
});

test("the next log file leaves nothing if it is needed or dropped before it is ready", () => {
  for (const end of [(next: NextLogFile) => next.drop(), (next: NextLogFile) => next.take(1)]) {
    const { disk, next } = setUp();
    next.prepare();
    end(next);
    disk.settle();
    expect(namesIn(disk)).toEqual([]);
    expect(disk.openFiles).toBe(0);
  }
});

function openFile() {
  const { disk, next } = setUp();
  next.prepare();
  disk.settle();
  return { disk, file: next.take(1)! };
}

test("a small write to a log finds room that an earlier one took up with zeros; a large one takes up its own", () => {
  const { disk, file } = openFile();
  const small = new Uint8Array(1024).fill(1);
  const used: number[] = [];
  for (let at = 0; at < 600; at++) {
    file.append(small);
    if (used.at(-1) !== disk.usedBytes) used.push(disk.usedBytes);
  }
  expect(used.length).toBe(3);
  const large = new Uint8Array(1024 * 1024).fill(1);
  file.append(large);
  expect(disk.usedBytes).toBeLessThan(600 * small.length + large.length + 5 * 4096);
  const entries = disk.bytesOf(file.path).subarray(16, 16 + 600 * small.length + large.length);
  expect(entries.every((byte) => byte === 1)).toBe(true);
});

test("a log takes entries until the disk is full, though the zeros behind them find no room", () => {
  const { disk, file } = openFile();
  disk.capacityBytes = disk.usedBytes + 10 * 4096;
  let written = 0;
  expect(() => {
    for (; written < 100; written++) file.append(new Uint8Array(1024).fill(1));
  }).toThrow(DiskError);
  // 11 blocks, as the header's has room for entries, too.
  expect(written).toBe(Math.floor((11 * 4096 - 16) / 1024));
});
