import { describe, expect, test } from "bun:test";
import { loadPast } from "../../../cli/lib/server_data/look_back/past.ts";
import { judgeCharset } from "../../../cli/monitor/upgrade_check/charset.ts";
import { statPersistedBytes } from "../../../src/protocol/stat.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";
import { MissingTxnsError } from "../../../src/storage/errors.ts";
import { snapshotName } from "../../../src/storage/file_names.ts";
import { logHeader, zxidBeforeOffset } from "../../../src/storage/log/txn_log_format.ts";
import { checkBackup, recordTreeDigest } from "../../../src/storage/snapshots/backup.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { znodeDigest } from "../../../src/tree/digest.ts";
import { flipDigest } from "../../kit/storage/bad_memory.ts";
import { dirs, join, record, recoverFrom, writeSnapshotNow } from "../../kit/storage/log_files.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { create, entryOf, makeTree, setData } from "../../kit/storage/txns.ts";

/**
 * Writes a server's files. The steps are:
 *
 * - `/path`: a create in the present log. `epoch`: a new epoch. `purge`: the logs so far are deleted.
 * - `log`, `linked`, `lost`: a new log without `zxidBefore`, with it, or one that is lost afterwards.
 * - `wrong`: the leader's digests are wrong from now on. `ascii`, `latin1`: it hashes /é in that charset.
 * - `snapshot` with the leader's digest, `own` with the right one, `bare` with none.
 */
function writeFiles(steps: string): MemoryDisk {
  const disk = new MemoryDisk();
  disk.makeDirectory(dirs.snapshots);
  const trees = { snapshot: makeTree(), own: makeTree(), bare: makeTree({ digestEnabled: false }) };
  const leader = trees.snapshot;
  const logs = new Map<number, Uint8Array[]>();
  let [epoch, counter, log]: [number, number, Uint8Array[]] = [1, 0, []];
  for (const step of `own ${steps}`.split(" ")) {
    if (step === "epoch") [epoch, counter] = [epoch + 1, 0];
    else if (step === "purge") logs.clear();
    else if (step === "wrong") flipDigest(leader);
    else if (step === "ascii" || step === "latin1") rehash(leader, step === "ascii" ? "/?" : "/é");
    else if (step === "snapshot" || step === "own" || step === "bare") {
      const [tree, directory] = [trees[step], dirs.snapshots];
      writeSnapshotNow({ disk, directory, tree, compression: "none", packer: null, withLastZxid: false });
    } else if (step.startsWith("/")) {
      const zxid = makeZxid(epoch, ++counter);
      const entry = entryOf(create(step), { zxid });
      for (const tree of Object.values(trees)) tree.apply(entry, 0, entry.length, null, null);
      log.push(record(entryOf(create(step), { zxid }, leader.digest)));
    } else {
      const header = Buffer.from(logHeader);
      if (step === "linked") header.writeBigInt64BE(BigInt(leader.lastProcessedZxid), zxidBeforeOffset);
      log = [header];
      if (step !== "lost") logs.set(makeZxid(epoch, counter + 1), log);
    }
  }
  for (const [zxid, parts] of logs) disk.put(`${dirs.logs}/log.${zxid.toString(16)}`, join(...parts));
  return disk;
}

/** Gives the tree the digest that it has if the path of /é is hashed as these single bytes. */
function rehash(tree: DataTree, path: string): void {
  const { store } = tree;
  const ref = store.findPath("/é");
  const stat = new DataView(new ArrayBuffer(statPersistedBytes));
  store.copyStat(ref, stat, 0);
  const content = Bun.hash.crc32(
    join(Buffer.from(path, "latin1"), store.copyDataOf(ref) ?? new Uint8Array()),
  );
  const digestOf = store.digestOf.bind(store);
  store.digestOf = (each) => each === ref ? znodeDigest(content | 0, stat, 0) : digestOf(each);
  // The tree hashes a znode again after a txn.
  const entry = entryOf(setData("/é", new TextDecoder().decode(store.copyDataOf(ref)!), 0), {
    zxid: store.mzxidOf(ref),
  });
  tree.apply(entry, 0, entry.length, null, null);
  store.setStat(ref, new Uint8Array(stat.buffer), 0);
}

// deno-fmt-ignore
test.each([
  ["right digests", "log /a epoch log /b", "whole"],
  ["a lost end of an epoch", "log /a lost /b epoch log /c /d", "mismatch"],
  ["a lost first log", "lost /a epoch log /b", "mismatch"],
  ["a lost log after a snapshot", "log /a snapshot lost /b epoch log /c", "mismatch"],
  ["the same without a digest in the snapshot", "log /a bare purge lost /b epoch log /c", "mismatch"],
  ["a lost log that the next one names", "log /a lost /b epoch linked /c", "damaged"],
  ["a new leader with another tree", "log /a wrong epoch log /b", "mismatch"],
  ["a mismatch within a log", "log /a wrong /b", "mismatch"],
  ["one at a new log of the same epoch", "log /a wrong log /b", "mismatch"],
  ["one at a new epoch in the same log", "log /a wrong epoch /b", "mismatch"],
  ["one at a log that names the txn before it", "log /a wrong epoch linked /b", "mismatch"],
  ["one that lasts into the next epoch", "log /a wrong /b epoch log /c", "mismatch"],
  ["one that the snapshot's digest shows", "log /a wrong snapshot purge epoch log /b", "mismatch"],
  ["one that only the snapshot's last txn shows", "log /a wrong /b own epoch log /c", "mismatch"],
  ["the same without a later txn", "log /a wrong /b own", "mismatch"],
  ["a restart of Apache without LANG", "log /é epoch ascii log /b", "mismatch"],
  ["another locale, and a snapshot without a digest", "log /é latin1 bare purge epoch log /b", "mismatch"],
  ["a lost log beside a path with an accent", "log /é lost /a epoch log /b", "mismatch"],
])("%s (%s): %s", (_, steps, expected) => {
  const disk = writeFiles(steps);
  const loaders = [
    (tree: DataTree) => recoverFrom(disk, { tree }),
    (tree: DataTree) => loadPast({ disk, dirs }, tree, Infinity),
  ];
  for (const load of loaders) {
    const tree = makeTree();
    if (expected === "damaged") expect(() => load(tree)).toThrow(MissingTxnsError);
    else load(tree);
    expect(tree.digestMismatches > 0).toBe(expected === "mismatch");
  }
});

test.each(
  [
    ["log /é ascii /a epoch log /b", "certain"],
    ["log /é latin1 /a own epoch log /b", "certain"],
    ["log /é ascii /a lost /b epoch log /c", "possible"],
    ["log /é wrong /a", "possible"],
    ["log /e wrong /a", "impossible"],
  ] as const,
)("a charset as the cause of the mismatch of %s is %s", (steps, verdict) => {
  const tree = makeTree();
  recoverFrom(writeFiles(steps), { tree });
  expect(tree.digestAudit.contradiction).not.toBeNull();
  expect(judgeCharset(tree)).toBe(verdict);
});

test.each([["ascii", true], ["latin1", true], ["wrong", false]])(
  "a backup with the digest %s is exact: %p",
  (step, isExact) => {
    const disk = writeFiles(`log /é ${step} snapshot`);
    expect(checkBackup(disk, `${dirs.snapshots}/snapshot.100000001`).isExact).toBe(isExact);
  },
);

test.each(["lost /a log /b", "lost /a epoch linked /b"])(
  "snapshot.trust.empty does not hide the gap in %s",
  (steps) => {
    const disk = writeFiles(steps);
    disk.remove(`${dirs.snapshots}/snapshot.0`);
    expect(() => recoverFrom(disk, { trustEmptySnapshot: true })).toThrow(MissingTxnsError);
  },
);

test("a start with digest.enabled=false counts no mismatch in files with digests", () => {
  const tree = makeTree({ digestEnabled: false });
  recoverFrom(writeFiles("log /a snapshot /b"), { tree });
  expect([tree.lastProcessedZxid, tree.digestMismatches]).toEqual([makeZxid(1, 2), 0]);
});

describe("a snapshot without a digest, and with parts of later txns", () => {
  /**
   * Writes a log of 200 txns with digests, and a snapshot that began at the 100th and has the first 150.
   *
   * @param wrongFrom The counter from which the digests in the txns are wrong.
   */
  function load(wrongFrom = Infinity): DataTree {
    const disk = new MemoryDisk();
    const directory = dirs.snapshots;
    disk.makeDirectory(directory);
    const [leader, tree] = [makeTree(), makeTree({ digestEnabled: false })];
    const log = Array.from({ length: 200 }, (_, at) => {
      const [txn, zxid] = [create(`/n${at}`, { parentCVersion: at + 1 }), at + 1];
      const entry = entryOf(txn, { zxid });
      for (const each of zxid <= 150 ? [leader, tree] : [leader]) {
        each.apply(entry, 0, entry.length, null, null);
      }
      return record(entryOf(txn, { zxid }, zxid < wrongFrom ? leader.digest : 7n));
    });
    disk.put(`${dirs.logs}/log.1`, join(logHeader, ...log));
    writeSnapshotNow({ disk, directory, tree, compression: "none", packer: null, withLastZxid: true });
    disk.rename(`${directory}/${snapshotName(150)}`, `${directory}/${snapshotName(100)}`);
    return recoverFrom(disk).tree;
  }

  test("causes no mismatch, and no digest of its incomplete tree is listed", () => {
    const { mismatches, agreedZxid, history } = load().digestAudit;
    expect([mismatches, agreedZxid, history]).toEqual([0, 200, []]);
  });

  test.each([1, 150, 200])("does not hide digests that are wrong from txn %i on", (wrongFrom) => {
    expect(load(wrongFrom).digestAudit.contradiction).toEqual({ zxid: 200, expected: 7n });
  });
});

describe("a snapshot without a digest", () => {
  /** Writes the files of `steps`, and a snapshot of /a that has this last zxid. */
  function load(steps: string, lastZxid: number): DataTree {
    const [disk, directory] = [writeFiles(steps), dirs.snapshots];
    const tree = recoverFrom(disk, { tree: makeTree({ digestEnabled: false }) }).tree;
    const name = snapshotName(tree.lastProcessedZxid);
    tree.lastProcessedZxid = lastZxid;
    writeSnapshotNow({ disk, directory, tree, compression: "none", packer: null, withLastZxid: true });
    if (name !== snapshotName(lastZxid)) {
      disk.rename(`${directory}/${snapshotName(lastZxid)}`, `${directory}/${name}`);
    }
    return recoverFrom(disk).tree;
  }

  test("is compared with its last txn, if it has no later ones", () => {
    const mismatches = ["log /a", "log wrong /a"].map((steps) =>
      load(steps, makeZxid(1, 1)).digestMismatches
    );
    expect(mismatches).toEqual([0, 1]);
  });

  test("can be saved as a backup if it was finished after an election, whose zxid names no txn", () => {
    expect(recordTreeDigest(load("log /a", makeZxid(2, 0)))).toBe(true);
  });
});
