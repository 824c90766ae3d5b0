/**
 * What a server makes of damaged and missing files: a member waits for a leader's data, and a standalone
 * server does not start.
 */
import { describe, expect, test } from "bun:test";
import { loadData } from "../../../cli/lib/server_data/load_data.ts";
import { silentLogger } from "../../../src/base/log.ts";
import { makeZxid, type Zxid } from "../../../src/protocol/zxid.ts";
import { compareHistories } from "../../../src/consensus/history.ts";
import { formatEpochFile } from "../../../src/storage/recovery/epoch_files.ts";
import { computeFingerprint, readHistoryFiles } from "../../../src/storage/recovery/history_file.ts";
import { applyOperatorDecision, findOldData, replaceData } from "../../../src/storage/recovery/restore.ts";
import { logHeader } from "../../../src/storage/log/txn_log_format.ts";
import { load } from "../../kit/config/load_config.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { create, entryOf, makeTree } from "../../kit/storage/txns.ts";
import { ManualClock } from "../../kit/memory/manual_clock.ts";
import {
  closeDatabase,
  emptyDisk,
  logTxns,
  openDatabase,
  saveEpoch,
  truncate,
} from "../../kit/storage/databases.ts";
import { dirs, join, pathFor, record, recoverFrom, writeSnapshotNow } from "../../kit/storage/log_files.ts";

const epochs = [[1, 2, 3], [1, 2, 3, 4]].map((counters, at) =>
  counters.map((counter) => makeZxid(at + 1, counter))
);
const last = epochs[1][3];

/** The data of a member: an empty snapshot, and a log of digested txns for each epoch. */
function memberDisk(isDigested = true): MemoryDisk {
  const disk = new MemoryDisk();
  disk.makeDirectory(dirs.snapshots);
  const tree = makeTree();
  const directory = dirs.snapshots;
  writeSnapshotNow({ disk, directory, tree, compression: "none", packer: null, withLastZxid: true });
  for (const zxids of epochs) {
    const entries = zxids.map((zxid) => {
      const bare = entryOf(create(pathFor(zxid)), { zxid });
      tree.apply(bare, 0, bare.length, null, null);
      return isDigested ? entryOf(create(pathFor(zxid)), { zxid }, tree.digest) : bare;
    });
    disk.put(logPath(zxids[0]), join(logHeader, ...entries.map(record)));
  }
  return disk;
}

const logPath = (zxid: Zxid) => `${dirs.logs}/log.${zxid.toString(16)}`;

test("a member cannot tell what it has acknowledged if its last log cannot be read", () => {
  const disk = memberDisk();
  const path = logPath(epochs[1][0]);
  disk.fault = (call) => call.operation === "read" && call.path === path ? "EIO" : null;
  expect(openDatabase(disk).database.damage).toMatchObject({ state: "damaged", isExact: false });
});

test.each([true, false])(
  "data that contradicts its digests is whole, with the alarm (member: %p)",
  (isMember) => {
    const disk = memberDisk();
    disk.remove(logPath(epochs[0][0]));
    const { verdict, tree } = recoverFrom(disk, { isMember });
    expect(verdict).toMatchObject({ state: "whole", zxid: last });
    expect(tree.digestAudit.contradiction?.zxid).toBe(last);
  },
);

test("a log without digests, as that of an older ZooKeeper, is whole", () => {
  expect(recoverFrom(memberDisk(false), { isMember: true }).verdict).toMatchObject({
    state: "whole",
    zxid: last,
  });
});

const text = (content: string) => new TextEncoder().encode(content);
const pathOf = (name: string) => `${dirs.snapshots}/${name}`;
const problemOf = (disk: MemoryDisk, ids?: number[]) =>
  openDatabase(disk, [], undefined, ids).database.damage?.problems[0];

/** A member that has followed a leader of epoch 2 to the end of its log. */
function diskWith(files: Readonly<Record<string, string>> = {}): MemoryDisk {
  const disk = memberDisk();
  for (const [name, content] of Object.entries({ acceptedEpoch: "2", currentEpoch: "2", ...files })) {
    disk.put(pathOf(name), text(content));
  }
  return disk;
}

describe("an error that may pass is no damage", () => {
  const names = [
    "snapshot.0",
    "log.100000001",
    "log.200000001",
    "acceptedEpoch",
    "currentEpoch",
    ".zoon.epochs",
    "epochHistory",
  ];

  test.each(names)("in %s, it ends the start, and the next start has all data", (name) => {
    const disk = diskWith();
    closeDatabase(openDatabase(disk));
    const before = disk.list(dirs.snapshots);
    for (const operation of ["open", "read"]) {
      disk.fault = (call) => call.operation === operation && call.path === pathOf(name) ? "ESTALE" : null;
      expect(() => openDatabase(disk)).toThrow(`${name}: the network file system has a stale file handle`);
      expect(() => loadData(load({ cfg: "dataDir=/data\nclientPort=2181" }).config, { dirs, disk }))
        .toThrow("ESTALE");
    }
    disk.fault = null;
    expect(disk.list(dirs.snapshots)).toEqual(before);
    expect(openDatabase(disk).database.summary).toMatchObject({
      state: "whole",
      zxid: last,
      isAcceptedKnown: true,
    });
  });

  test("in .zoon.heard, it ends the start of an empty member", () => {
    const disk = emptyDisk();
    disk.put(pathOf(".zoon.heard"), text("5"));
    disk.fault = ({ path }) => path === pathOf(".zoon.heard") ? "ESTALE" : null;
    expect(() => openDatabase(disk)).toThrow("ESTALE");
  });
});

describe("damaged epoch files", () => {
  test("leave the accepted epoch unknown at every start, until the server has followed a leader", () => {
    const disk = diskWith({ acceptedEpoch: "?" });
    for (const _ of ["first start", "second start"]) {
      const { database } = openDatabase(disk);
      expect(database.summary).toMatchObject({ state: "whole", zxid: last, isAcceptedKnown: false });
      closeDatabase({ disk, database });
    }
    saveEpoch(openDatabase(disk), "currentEpoch", 2);
    expect(openDatabase(disk).database.summary.isAcceptedKnown).toBe(true);
  });

  test("name the newest txn again after a start, so that its loss is noticed", () => {
    for (const currentEpoch of ["", "2", "2\n2000\0\0\0\0"]) {
      const disk = diskWith({ currentEpoch });
      expect(problemOf(disk)).toBeUndefined();
      disk.remove(logPath(epochs[1][0]));
      expect(problemOf(disk)).toContain(`had txns up to 0x${last.toString(16)}`);
    }
  });
});

test("a start that finds a log missing writes nothing, so the log can be put back", () => {
  const disk = diskWith();
  closeDatabase(openDatabase(disk));
  const [path, whole] = [logPath(epochs[1][0]), disk.files()];
  disk.remove(path);
  const before = disk.files();
  const { database } = openDatabase(disk);
  expect(database.summary).toMatchObject({ state: "damaged", zxid: epochs[0][2], hadAtLeast: last });
  closeDatabase({ disk, database });
  expect(disk.files()).toEqual(before);
  disk.put(path, whole.get(path)!);
  expect(problemOf(disk)).toBeUndefined();
});

test("txns that a leader has removed are not missed", () => {
  const disk = diskWith();
  const open = openDatabase(disk), { database } = open;
  database.beginServing();
  database.endServing();
  saveEpoch(open, "acceptedEpoch", 3);
  saveEpoch(open, "currentEpoch", 3);
  expect(truncate(open, epochs[0][1])).toBe(true);
  closeDatabase({ disk, database });
  expect(openDatabase(disk).database.summary).toMatchObject({
    state: "whole",
    currentEpoch: 3,
    zxid: epochs[0][1],
    committed: 0,
  });
});

describe("a server that has served a new txn", () => {
  const next = last + 1;

  function served(ids?: number[]) {
    const disk = diskWith();
    const clock = new ManualClock();
    const open = openDatabase(disk, [], undefined, ids, clock);
    open.database.beginServing();
    logTxns(open, [next]);
    clock.nowMs += 100;
    clock.fireDue();
    return { disk, database: open.database };
  }

  test("misses it after a kill, as a member and alone", () => {
    const [member, alone] = [served(), served([])];
    for (const { disk } of [member, alone]) disk.remove(logPath(next));
    expect(problemOf(member.disk)).toContain(
      `as ${pathOf(".zoon.epochs")} shows`,
    );
    expect(() => problemOf(alone.disk, [])).toThrow("txn logs are missing");
  });

  test("knows its epochs and that the txn was committed", () => {
    const { history, committed } = openDatabase(served().disk).database.summary;
    expect([history.map(({ epoch, follows }) => [epoch, follows]), committed]).toEqual([[
      [1, 0],
      [2, epochs[0][2]],
    ], next]);
  });

  test("is empty after `rm version-2/*`, whatever hidden files are left", () => {
    const { disk } = served();
    disk.put(pathOf(".zoon.doubt"), text("unknown"));
    for (const name of disk.list(dirs.snapshots)) if (!name.startsWith(".")) disk.remove(pathOf(name));
    for (const _ of ["first start", "second start"]) {
      expect(openDatabase(disk).database.summary).toMatchObject({
        state: "empty",
        history: [],
        committed: 0,
      });
    }
  });

  test.each([
    ["currentEpoch is damaged", { currentEpoch: "x" }],
    ["it is missing", { currentEpoch: null }],
    ["it is cut short, and looks like Apache's", { currentEpoch: "2", acceptedEpoch: formatEpochFile(2, 0) }],
    ["the copy of the history is damaged, too", {
      currentEpoch: "2\n20",
      acceptedEpoch: formatEpochFile(2, 0),
      epochHistory: "x",
    }],
    ["both epoch files are missing", { currentEpoch: null, acceptedEpoch: null }],
    ["an earlier release has left no copy of the history", { currentEpoch: "x", epochHistory: null }],
  ])("misses it after an orderly stop, if %s", (_what, changes) => {
    const { disk, database } = served([]);
    closeDatabase({ disk, database });
    disk.remove(logPath(next));
    change(disk, changes);
    expect(() => problemOf(disk, [])).toThrow("txn logs are missing");
  });

  test("takes older files that somebody copies over those of its orderly stop", () => {
    const { disk, database } = served();
    closeDatabase({ disk, database });
    disk.remove(logPath(next));
    for (const [path, bytes] of diskWith().files()) disk.put(path, bytes);
    expect(openDatabase(disk).database.summary).toMatchObject({ state: "whole", zxid: last, committed: 0 });
  });
});

/** @param changes The new text of files by their names; null removes one. */
function change(disk: MemoryDisk, changes: Readonly<Record<string, string | null>>): void {
  for (const [name, content] of Object.entries(changes)) {
    if (content === null) disk.remove(pathOf(name));
    else disk.put(pathOf(name), text(content));
  }
}

describe("the history of restored data", () => {
  const other = openDatabase(diskWith()).database.summary;
  /** It has written a txn that the restore has not seen. */
  const wentOn = { ...other, zxid: last + 1, committed: last + 1, hadAtLeast: last + 1 };

  function restored(changes: Readonly<Record<string, string | null>>): MemoryDisk {
    const [disk, tree] = [diskWith(), makeTree()];
    const old = findOldData(disk, dirs);
    const history = applyOperatorDecision(tree, { kind: "restore", seen: [old], wallMs: 1 });
    replaceData(disk, { dirs, tree, history, old, aside: "version-2.before-1" });
    change(disk, changes);
    return disk;
  }

  const lines = "0 0 2 0 stopped 10\n1 97 0";
  const setBack = `${lines}\n${computeFingerprint(text(lines))}`;

  test.each([
    [{}, true],
    [{ ".zoon.epochs": "x" }, true],
    [{ ".zoon.epochs": null }, true],
    [{ ".zoon.epochs": setBack }, true],
    [{ epochHistory: "" }, true],
    [{ epochHistory: null }, true],
    [{ ".zoon.epochs": "x", epochHistory: null }, false],
    [{ ".zoon.epochs": null, epochHistory: null }, false],
    [{ ".zoon.epochs": setBack, epochHistory: setBack }, false],
  ])("after %j covers no later txn, at each start. It is known: %p", (changes, isKnown) => {
    const disk = restored(changes);
    for (const _ of ["first start", "second start"]) {
      const { summary } = openDatabase(disk).database;
      expect([summary.state, compareHistories(wentOn, summary), summary.history.at(-1)?.decision?.kind])
        .toEqual([
          "whole",
          "lacks",
          isKnown ? "restore" : undefined,
        ]);
    }
  });

  test.each([
    [{ ".zoon.epochs": "0 0 2" }, []],
    [{ ".zoon.epochs": "" }, []],
    [{ ".zoon.epochs": null }, []],
    [{ epochHistory: "0 0 2" }, ["Rewriting a history file"]],
  ])("after %j is written again, with a warning only if no power cut does that", (changes, expected) => {
    const disk = restored(changes);
    const warnings: string[] = [];
    openDatabase(disk, [], { ...silentLogger, warn: (message) => warnings.push(message) });
    expect(warnings).toEqual(expected);
    expect(readHistoryFiles(disk, dirs.snapshots).map(({ content }) => typeof content))
      .toEqual(["object", "object"]);
  });
});

test("Apache's data has no history and has lost none, also at its second start", () => {
  const disk = diskWith();
  const { tree } = recoverFrom(disk, { isMember: true });
  const directory = dirs.snapshots;
  writeSnapshotNow({ disk, directory, tree, compression: "none", packer: null, withLastZxid: true });
  for (const _ of ["first start", "second start"]) {
    expect(openDatabase(disk).database.summary.history).toEqual([]);
  }
});

test.each([["200000004", last, true], ["unknown epoch forgotten", null, false], ["?", null, false]])(
  "a marker that an earlier release left as %j is read",
  (content, exactly, isAcceptedKnown) => {
    const { verdict } = recoverFrom(diskWith({ ".zoon.doubt": content }), { isMember: true });
    expect([verdict.state, verdict.isExact ? verdict.had : null, verdict.isAcceptedKnown]).toEqual([
      "damaged",
      exactly,
      isAcceptedKnown,
    ]);
  },
);
