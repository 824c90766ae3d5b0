/** Snapshots that are checked without a tree: Apache's, in pieces of any size, cut short and damaged. */
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { joinBlocks } from "../../../src/storage/byte_source.ts";
import { BadSnapshotError } from "../../../src/storage/errors.ts";
import { SnapshotCheck, type SnapshotSummary } from "../../../src/storage/snapshots/snapshot_check.ts";
import { SnapshotInput } from "../../../src/storage/snapshots/snapshot_input.ts";
import { loadSnapshot } from "../../../src/storage/snapshots/snapshot_reader.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { makeTree } from "../../kit/storage/txns.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";

const fixture = (version: string) =>
  new Uint8Array(readFileSync(join(import.meta.dir, "../tree/fixtures", `apache_${version}_snapshot.bin`)));

function check(bytes: Uint8Array, pieceBytes = bytes.length): SnapshotSummary {
  function* pieces() {
    for (let at = 0; at < bytes.length; at += pieceBytes) yield bytes.subarray(at, at + pieceBytes);
  }
  return new SnapshotCheck(new SnapshotInput(joinBlocks(pieces()), "none", 64)).finish();
}

test.each(["3_8", "3_9_5"])("a snapshot of Apache %s has what its tree has", (version) => {
  const bytes = fixture(version);
  const disk = new MemoryDisk();
  disk.put("/snapshot", bytes);
  const tree = makeTree();
  const { digest } = loadSnapshot(disk, { name: "snapshot.0", path: "/snapshot", zxid: 0 }, tree);
  const summary = check(bytes);
  expect(summary).toMatchObject({
    znodes: tree.store.size,
    sessions: tree.sessions.size,
    ephemerals: tree.ephemerals.count,
    isExact: digest!.digest === tree.digest,
  });
  expect(summary.znodes).toBeGreaterThan(10);
  for (const pieceBytes of [1, 7, 100]) expect(check(bytes, pieceBytes)).toEqual(summary);
});

test("a file that is cut short is no snapshot, except between its last parts", () => {
  const bytes = fixture("3_9_5");
  const whole: number[] = [];
  for (let length = 0; length < bytes.length; length += length < bytes.length - 80 ? 17 : 1) {
    try {
      check(bytes.subarray(0, length));
      whole.push(bytes.length - length);
    } catch (error) {
      expect(error).toBeInstanceOf(BadSnapshotError);
    }
  }
  // Without the last zxid, and without the digest, too: as older versions write it.
  expect(whole).toEqual([54, 21]);
});

slowTest("a changed byte is noticed", () => {
  const bytes = fixture("3_9_5");
  // Versions and ids in the header count in the checksum, too.
  for (let at = 0; at < bytes.length; at += 3) {
    const damaged = bytes.slice();
    damaged[at] ^= 0x10;
    expect(() => check(damaged)).toThrow(BadSnapshotError);
  }
});
