/** How a log file takes up the disk. */
import { expect, test } from "bun:test";
import { DiskError } from "../../../src/base/disk.ts";
import { createLog, LogFile } from "../../../src/storage/log/log_file.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { logFile } from "../../kit/storage/log_files.ts";
import { runNow } from "../../../src/storage/disk_work.ts";

const preallocBytes = 4 * 1024 * 1024;

function openFile(bytesMax = Infinity) {
  const padding = { stepBytes: preallocBytes, bytesMax };
  const disk = new MemoryDisk();
  runNow(disk, createLog("/log.1", padding, true));
  const file = new LogFile(disk.open("/log.1", "write"), padding);
  const append = (entries: Uint8Array) => {
    const batch = { chunks: [entries], bytes: entries.length, txns: 1, firstZxid: 1, lastZxid: 1 };
    runNow(disk, file.append(batch, 0, false));
  };
  return { disk, file, append };
}

test("a new log file has its header and its length, and takes hardly any room", () => {
  const { disk, file } = openFile();
  expect([disk.usedBytes, file.usedBytes, file.isEmpty]).toEqual([3 * 4096, 16, true]);
  expect(Buffer.compare(disk.bytesOf(file.path), logFile([], preallocBytes))).toBe(0);
});

test("a small write to a log finds room that an earlier one took up with zeros; a large one takes up its own", () => {
  const { disk, file, append } = openFile();
  const small = new Uint8Array(1024).fill(1);
  const used: number[] = [];
  for (let at = 0; at < 600; at++) {
    append(small);
    if (used.at(-1) !== disk.usedBytes) used.push(disk.usedBytes);
  }
  expect(used.length).toBe(3);
  const large = new Uint8Array(1024 * 1024).fill(1);
  append(large);
  expect(disk.usedBytes).toBeLessThan(600 * small.length + large.length + 5 * 4096);
  const entries = disk.bytesOf(file.path).subarray(16, 16 + 600 * small.length + large.length);
  expect(entries.every((byte) => byte === 1)).toBe(true);
});

test("a log takes entries until the disk is full, though the zeros behind them find no room", () => {
  const { disk, append } = openFile();
  disk.capacityBytes = disk.usedBytes + 10 * 4096;
  let written = 0;
  expect(() => {
    for (; written < 100; written++) append(new Uint8Array(1024).fill(1));
  }).toThrow(DiskError);
  // 11 blocks, as the header's has room for entries, too.
  expect(written).toBe(Math.floor((11 * 4096 - 16) / 1024));
});

test("a log is padded no further than the size at which it rolls, and can still grow beyond that size", () => {
  const { disk, file, append } = openFile(1.5 * preallocBytes);
  const lengths = [0.5, 0.75, 0.5, 0.25].map((steps) => {
    append(new Uint8Array(steps * preallocBytes).fill(1));
    return disk.sizeOf(file.path);
  });
  expect(lengths).toEqual([1, 1.5, 1.75, 2].map((steps) => steps * preallocBytes + (steps === 1.5 ? 0 : 16)));
  expect(disk.bytesOf(file.path).includes(0, 16)).toBe(false);
  expect(openFile(5000).disk.sizeOf(file.path)).toBe(5000);
});
