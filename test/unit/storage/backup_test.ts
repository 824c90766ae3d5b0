/** Backups: exact at one zxid, told from fuzzy snapshots, and the first state of a new ensemble. */
import { describe, expect, test } from "bun:test";
import { packerFor } from "../../../src/io/disk/packers.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";
import { bootstrapFrom, loadBackup, recordTreeDigest } from "../../../src/storage/snapshots/backup.ts";
import type { SnapshotSummary } from "../../../src/storage/snapshots/snapshot_check.ts";
import type { Compression } from "../../../src/storage/file_names.ts";
import { SnapshotWriter } from "../../../src/storage/snapshots/snapshot_writer.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { Applier, create, dump, makeTree, setData } from "../../kit/storage/txns.ts";
import { dirs, entryFor, logFile, recoverFrom, writeSnapshotNow } from "../../kit/storage/log_files.ts";

function snapshotOptions(disk: MemoryDisk, tree: DataTree, compression: Compression = "none") {
  const packer = packerFor(compression);
  return { disk, directory: dirs.snapshots, tree, compression, packer, withLastZxid: true };
}

/** Writes `tree` to a file that has a name of its own, and loads that. */
function backedUp(tree: DataTree, compression?: Compression): SnapshotSummary & { readonly tree: DataTree } {
  const disk = new MemoryDisk();
  disk.makeDirectory(dirs.snapshots);
  const writer = new SnapshotWriter(snapshotOptions(disk, tree, compression), () => {});
  writer.start();
  disk.settle();
  const path = `${dirs.snapshots}/monday`;
  disk.rename(writer.path, path);
  const loaded = makeTree();
  return { ...loadBackup(disk, path, loaded), tree: loaded };
}

function filledTree(): Applier {
  const applier = new Applier(makeTree());
  applier.apply({ type: OpCode.createSession, timeoutMs: 5000 });
  applier.apply(create("/a"));
  applier.apply(create("/a/mine", { ephemeral: true }));
  applier.apply(create("/b"));
  return applier;
}

test.each(["none", "gz", "snappy"] as const)("a backup packed as %s is exact at its zxid", (compression) => {
  const { tree } = filledTree();
  const backup = backedUp(tree, compression);
  expect(backup).toMatchObject({ zxid: 4, isExact: true, dataBytes: 3, newestChangeMs: 4000 });
  expect(dump(backup.tree)).toBe(dump(tree));
});

test("what a server recovers is exact, though it had no txn since its snapshot", () => {
  const { tree } = filledTree();
  const disk = new MemoryDisk();
  disk.makeDirectory(dirs.snapshots);
  writeSnapshotNow(snapshotOptions(disk, tree));
  const recovered = recoverFrom(disk);
  expect(recordTreeDigest(recovered.tree)).toBe(true);
  expect(backedUp(recovered.tree)).toMatchObject({ zxid: 4, isExact: true });
  expect(dump(recovered.tree)).toBe(dump(tree));
});

describe("a snapshot that was written while its tree changed", () => {
  function fuzzyDisk(): MemoryDisk {
    const tree = makeTree();
    for (let zxid = 1; zxid <= 300; zxid++) {
      tree.apply(entryFor(zxid, 2000), 0, entryFor(zxid, 2000).length, null, null);
    }
    const disk = new MemoryDisk();
    disk.makeDirectory(dirs.snapshots);
    const writer = new SnapshotWriter({ ...snapshotOptions(disk, tree), schedule: disk.schedule }, () => {});
    writer.start();
    for (let zxid = 301; disk.laterCount > 0; zxid++) {
      if (zxid <= 302) tree.apply(entryFor(zxid), 0, entryFor(zxid).length, null, null);
      disk.runLater();
    }
    return disk;
  }

  test("is no backup", () => {
    const { isExact, zxid } = loadBackup(fuzzyDisk(), `${dirs.snapshots}/snapshot.12c`, makeTree());
    expect({ isExact, zxid }).toEqual({ isExact: false, zxid: 302 });
  });

  test("becomes exact with the txn log, and with no part of it less", () => {
    const disk = fuzzyDisk();
    expect(() => recoverFrom(disk)).toThrow(/So txn logs are missing.*restore --move-old \S+snapshot.12c /);
    disk.put(`${dirs.logs}/log.12d`, logFile([301]));
    expect(() => recoverFrom(disk)).toThrow(/So txn logs are missing.*copied too early/);
    disk.put(`${dirs.logs}/log.12d`, logFile([301, 302]));
    const { tree } = recoverFrom(disk);
    expect(recordTreeDigest(tree)).toBe(true);
    expect(backedUp(tree)).toMatchObject({ zxid: 302, isExact: true });
  });
});

test("a new ensemble begins in a new epoch, without sessions, their znodes and the old members", () => {
  const applier = filledTree();
  const { tree } = applier;
  tree.setConfigData("server.1=old:2888:3888:participant\nversion=100000000", makeZxid(1, 0), 1);
  bootstrapFrom(tree, 1001, 9000);
  const backup = backedUp(tree);
  expect(backup).toMatchObject({ zxid: makeZxid(1001, 1), isExact: true });
  const paths = ["/a", "/a/mine", "/b"].filter((path) => backup.tree.store.findPath(path) !== 0);
  expect(paths).toEqual(["/a", "/b"]);
  expect([backup.tree.sessions.size, backup.tree.ephemerals.count]).toEqual([0, 0]);
  expect(backup.tree.configData()).toBe("");
  applier.zxid = tree.lastProcessedZxid;
  expect(applier.apply(setData("/b", "new", 1))).toEqual(["5 0 /b"]);
});

test("a new ensemble can keep the sessions", () => {
  const { tree } = filledTree();
  const before = [[...tree.sessions], tree.ephemerals.count];
  bootstrapFrom(tree, 1001, 9000, true);
  const backup = backedUp(tree);
  expect(backup).toMatchObject({ zxid: makeZxid(1001, 0), isExact: true });
  expect([[...backup.tree.sessions], backup.tree.ephemerals.count]).toEqual(before);
  expect(backup.tree.ephemerals.count).toBe(1);
});
