import { expect, test } from "bun:test";
import { crc32 } from "node:zlib";
import {
  computeFingerprint,
  noHistory,
  overwriteHistory,
  readHistoryFiles,
  type StoredHistory,
} from "../../../src/storage/recovery/history_file.ts";
import { dataOf, zxidOf } from "../../kit/replication/histories.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { runNow } from "../../../src/storage/disk_work.ts";

const path = "/v2/.zoon.epochs";
const stored: StoredHistory = {
  history: [
    { epoch: 1, fingerprint: null, follows: 0, isGap: true },
    ...dataOf("2a5 1001r0:repair:1.4 1002s3").history,
    {
      epoch: 1003,
      fingerprint: null,
      follows: zxidOf("1002.3"),
    },
  ],
  committed: zxidOf("1002.3"),
  isStopped: false,
};

const readHistory = (disk: MemoryDisk, directory: string) => readHistoryFiles(disk, directory)[0].content;

function diskWith(text: string): MemoryDisk {
  const disk = new MemoryDisk();
  disk.put(path, new TextEncoder().encode(text));
  return disk;
}

test("a history is read as it was written, also over a longer one", () => {
  const disk = diskWith("x".repeat(999));
  runNow(disk, overwriteHistory("/v2", stored));
  expect(readHistory(disk, "/v2")).toEqual(stored);
});

test("a file of version 1 gives its fingerprints, and leaves the ends of the epochs open", () => {
  const lines = "1 97\n3 4000000000";
  expect(readHistory(diskWith(`${lines}\n${crc32(lines)}`), "/v2")).toEqual({
    ...noHistory,
    history: [
      { epoch: 1, fingerprint: 97, follows: zxidOf("1.0") },
      { epoch: 3, fingerprint: 4_000_000_000, follows: zxidOf("3.0") },
    ],
  });
});

test("the file ends with its checksum, and its length does not depend on that checksum", () => {
  const disk = diskWith("");
  const lengths = new Set<number>();
  for (let counter = 16; counter < 60; counter++) {
    runNow(disk, overwriteHistory("/v2", { ...stored, committed: zxidOf(`1002.${counter}`) }));
    const lines = new TextDecoder().decode(disk.bytesOf(path)).split("\n");
    expect(lines.pop()).toBe(String(crc32(lines.join("\n"))));
    lengths.add(disk.bytesOf(path).length);
  }
  expect(lengths.size).toBe(1);
});

test("a file that is damaged or cannot be read counts as damaged", () => {
  const disk = diskWith("1 97\n12345");
  expect(readHistory(disk, "/v2")).toBe("damaged");
  runNow(disk, overwriteHistory("/v2", stored));
  disk.fault = () => "EIO";
  expect(readHistory(disk, "/v2")).toBe("damaged");
});

test("a fingerprint is unsigned, as earlier releases have stored it", () => {
  expect(computeFingerprint(new TextEncoder().encode("123456789"))).toBe(0xcbf43926);
});
