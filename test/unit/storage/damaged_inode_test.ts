/** A file whose inode is damaged: it is listed, but every other call with its name fails. */
import { describe, expect, test } from "bun:test";
import { loadPast } from "../../../cli/lib/server_data/look_back/past.ts";
import { adviseOnDiskError, DiskError, type DiskErrorCode } from "../../../src/base/disk.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";
import { runNow } from "../../../src/storage/disk_work.ts";
import { applyOperatorDecision, findOldData, replaceData } from "../../../src/storage/recovery/restore.ts";
import { salvageDataFiles } from "../../../src/storage/recovery/survivor.ts";
import { purgeFiles } from "../../../src/storage/snapshots/purge.ts";
import {
  closeDatabase,
  fill,
  finish,
  logTxns,
  openDatabase,
  saveEpoch,
  treeOf,
} from "../../kit/storage/databases.ts";
import { dirs, namesIn, writeSnapshotNow } from "../../kit/storage/log_files.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { makeTree, utf8 } from "../../kit/storage/txns.ts";
import { pickCases } from "../../kit/runner/quick_run.ts";

const pathOf = (name: string) => `${dirs.snapshots}/${name}`;
const zxidsUpTo = (last: number) => Array.from({ length: last }, (_, at) => makeZxid(1, at + 1));
const last = makeZxid(1, 5);

class DamagedDisk extends MemoryDisk {
  #damage: DiskError | undefined;

  damageInode(code: DiskErrorCode, name: string): this {
    this.#damage = new DiskError(code, pathOf(name), "looking for");
    this.fault = ({ path }) => path === pathOf(name) ? code : null;
    return this;
  }

  override exists(path: string): boolean {
    if (path === this.#damage?.path) throw this.#damage;
    return super.exists(path);
  }

  override rename(from: string, to: string): void {
    this.exists(to);
    super.rename(from, to);
  }
}

/** @returns The disk of a member with the txns 1.1 to 1.5: one in each log, and a snapshot after each. */
function makeDisk(): DamagedDisk {
  const disk = new DamagedDisk();
  disk.makeDirectory(dirs.snapshots);
  for (const zxid of zxidsUpTo(5)) {
    const open = openDatabase(disk);
    saveEpoch(open, "acceptedEpoch", 1);
    saveEpoch(open, "currentEpoch", 1);
    logTxns(open, [zxid]);
    closeDatabase(open);
    const { tree } = open;
    writeSnapshotNow({
      disk,
      directory: dirs.snapshots,
      tree,
      compression: "none",
      packer: null,
      withLastZxid: true,
    });
  }
  return disk;
}

function restore(disk: MemoryDisk): number {
  const [tree, old] = [treeOf(zxidsUpTo(2)), findOldData(disk, dirs)];
  const history = applyOperatorDecision(tree, { kind: "restore", seen: [old], wallMs: 1 });
  replaceData(disk, { dirs, tree, history, old, aside: "version-2.before-1" });
  return tree.lastProcessedZxid;
}

function copyLeader(disk: MemoryDisk, txns: number, replaces: boolean): void {
  const { database, tree } = openDatabase(disk);
  database.beginReceiving();
  tree.clear();
  fill(tree, zxidsUpTo(txns));
  finish(disk, (done) => database.replaceWithLeaderTree({ data: undefined, replaces }, done));
}

test.each(pickCases(
  [
    ["EBADMSG", "snapshot.100000005"],
    ["EUCLEAN", "snapshot.100000005"],
    ["EBADMSG", ".zoon.epochs"],
    ["EUCLEAN", "epochHistory"],
    ["EBADMSG", "currentEpoch"],
    ["EUCLEAN", "acceptedEpoch"],
  ] as const,
))("%s in %s costs no txn at a start, in a repair, or in a look back", (code, name) => {
  const disk = makeDisk().damageInode(code, name);
  const { data, damages } = salvageDataFiles(disk, dirs, makeTree(), 1 << 20);
  expect([data.zxid, damages]).toEqual([last, []]);
  expect(loadPast({ disk, dirs }, makeTree(), last)).toBe(true);
  expect(openDatabase(disk, [], undefined, []).tree.lastProcessedZxid).toBe(last);
  // A member must be able to write its epochs.
  if (name.endsWith("Epoch")) return;
  expect(openDatabase(disk).database.summary).toMatchObject({ state: "whole", zxid: last });
});

describe("a damaged inode", () => {
  const code = "EUCLEAN";

  test("in .zoon.heard still tells an empty member that its ensemble had data", () => {
    const disk = new DamagedDisk();
    disk.put(pathOf("acceptedEpoch"), utf8.encode("0"));
    disk.put(pathOf(".zoon.heard"), utf8.encode("5"));
    expect(openDatabase(disk.damageInode(code, ".zoon.heard")).database.highestZxidSeen).toBe(1);
  });

  test("in a txn log ends the start, since no leader's data could replace that file", () => {
    const disk = makeDisk();
    for (const counter of [2, 3, 4, 5]) disk.lose(pathOf(`snapshot.10000000${counter}`));
    expect(() => openDatabase(disk.damageInode(code, "log.100000003"))).toThrow(code);
    expect(adviseOnDiskError(new DiskError(code, "/a", "opening"))).toStartWith("Unmount");
  });

  test("in an old snapshot does not keep a purge from the other files", () => {
    const [whole, disk] = [makeDisk(), makeDisk().damageInode(code, "snapshot.100000001")];
    const purge = (each: MemoryDisk) => runNow(each, purgeFiles(dirs, { keep: 3, nowMs: 0 }));
    expect(purge(whole)).toContain(pathOf("log.100000001"));
    expect(() => purge(disk)).toThrow(`snapshot.100000001: the file system`);
    expect(namesIn(disk)).toEqual([...namesIn(whole), "snapshot.100000001"].sort());
  });

  test("in a snapshot does not stop a restore", () => {
    const disk = makeDisk().damageInode(code, "snapshot.100000005");
    const zxid = restore(disk);
    const { summary } = openDatabase(disk).database;
    expect([summary.state, summary.zxid, summary.history.at(-1)?.decision?.kind]).toEqual([
      "whole",
      zxid,
      "restore",
    ]);
  });

  test.each(["log.100000002", "epochHistory", "currentEpoch"])(
    "in %s stops a restore before any change",
    (name) => {
      const disk = makeDisk().damageInode(code, name);
      const before = disk.list(dirs.snapshots);
      expect(() => restore(disk)).toThrow(code);
      expect(disk.list(dirs.snapshots)).toEqual(before);
    },
  );

  test.each([false, true])(
    "in a snapshot does not stop the copy of a leader's newer tree (decision: %p)",
    (replaces) => {
      const disk = makeDisk().damageInode(code, "snapshot.100000005");
      copyLeader(disk, 7, replaces);
      expect(openDatabase(disk).database.summary).toMatchObject({ state: "whole", zxid: makeZxid(1, 7) });
    },
  );

  test("in a snapshot stops the copy of an older tree: after fsck, a start would prefer that snapshot", () => {
    expect(() => copyLeader(makeDisk().damageInode(code, "snapshot.100000005"), 3, true)).toThrow(code);
  });
});
