/**
 * A server's state and its disk, and what a crash at any call to the disk leaves of them: the state before or
 * the one after, never some of each.
 */
import { describe, expect, test } from "bun:test";
import { DiskError } from "../../../src/base/disk.ts";
import { silentLogger } from "../../../src/base/log.ts";
import { seededRandom } from "../../../src/base/random.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import type { Zxid } from "../../../src/protocol/zxid.ts";
import { LogReader } from "../../../src/storage/log/log_reader.ts";
import { makeOldFilesDirName, redundantEnding } from "../../../src/storage/recovery/moved_files.ts";
import { loadPast } from "../../../cli/lib/server_data/look_back/past.ts";
import { logHeader } from "../../../src/storage/log/txn_log_format.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { TreeSnapshotCursor, TreeSnapshotLoader } from "../../../src/tree/tree_snapshot.ts";
import { planSync } from "../../../src/consensus/sync_plan.ts";
import { stillClock } from "../../kit/memory/manual_clock.ts";
import { type CrashLoss, MemoryDisk } from "../../kit/memory/memory_disk.ts";
import {
  dirs,
  join,
  namesIn,
  record,
  RecordedLogger,
  recoverFrom,
  writeSnapshotNow,
} from "../../kit/storage/log_files.ts";
import { makeTree } from "../../kit/storage/txns.ts";
import { packetsIn, show, showPacket, txn, zxid, zxids } from "../../kit/replication/zab.ts";
import {
  appendDurably,
  closeDatabase,
  emptyDisk,
  fill,
  finish,
  logTxns,
  type OpenDatabase,
  openDatabase,
  saveEpoch,
  treeOf,
  truncate,
} from "../../kit/storage/databases.ts";
import { runNow } from "../../../src/storage/disk_work.ts";
import { writeAtomically } from "../../../src/storage/small_files.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";

/** A snapshot file of a tree with these txns. */
function putSnapshot(disk: MemoryDisk, zxids: readonly Zxid[]): void {
  writeSnapshotNow({
    disk,
    directory: dirs.snapshots,
    tree: treeOf(zxids),
    compression: "none",
    packer: null,
    withLastZxid: true,
  });
}

/** @returns What makes disks that hold the same files. */
function copies(original: MemoryDisk): () => { disk: MemoryDisk; open: OpenDatabase } {
  const files = [...original.files()];
  return () => {
    const disk = new MemoryDisk();
    for (const [path, bytes] of files) disk.put(path, bytes);
    return { disk, open: openDatabase(disk) };
  };
}

/** A log file of these txns, named for the first. */
function putLog(disk: MemoryDisk, zxids: readonly Zxid[]): void {
  disk.put(
    `${dirs.logs}/log.${zxids[0].toString(16)}`,
    join(logHeader, ...zxids.map((zxid) => record(txn(zxid).bytes))),
  );
}

/** Where a database of {@link openDatabase} moves old data, by its clock. */
const movedDirectory = makeOldFilesDirName("replaced", stillClock.wallMs());
const movedDirs = { snapshots: `/data/${movedDirectory}`, logs: `/data/${movedDirectory}` };

/** The txns in logs that moved. */
function movedZxids(disk: MemoryDisk): string[] {
  if (!disk.exists(movedDirs.logs)) return [];
  const reader = new LogReader({ disk, directory: movedDirs.logs, fromZxid: 0, logger: silentLogger });
  const found: string[] = [];
  while (reader.next()) found.push(show(reader.zxid));
  reader.close();
  return found;
}

/** The newest state in moved files. */
function movedTree(disk: MemoryDisk): DataTree {
  const tree = makeTree();
  loadPast({ disk, dirs: movedDirs }, tree, Infinity);
  return tree;
}

/** How a state is told from others. */
const stateOf = (tree: DataTree) => `${show(tree.lastProcessedZxid)} ${tree.digest}`;

/** What a start makes of a disk. */
const recovered = (disk: MemoryDisk) => stateOf(recoverFrom(disk).tree);

/** The states after each of these txns, from the one before the first on. */
function statesOf(zxids: readonly Zxid[]): string[] {
  const tree = makeTree();
  return [
    stateOf(tree),
    ...zxids.map((zxid) => {
      fill(tree, [zxid]);
      return stateOf(tree);
    }),
  ];
}

/**
 * Does `run` on copies of a disk, and lets the machine stop at each of the calls in turn, losing what it may.
 *
 * @param check Looks at what a crash left, told how many calls went well.
 * @returns How many calls it takes.
 */
function crashAtEachCall(
  make: () => { disk: MemoryDisk; open: OpenDatabase },
  /** Returns false if it has refused. */
  run: (open: OpenDatabase) => boolean | void,
  check: (disk: MemoryDisk, isDone: boolean) => void,
): number {
  const losses: readonly CrashLoss[] = ["order", "sectors"];
  for (let good = 0;; good++) {
    let isDone = false;
    for (const [seed, loss] of losses.entries()) {
      const { disk, open } = make();
      const before = disk.calls;
      disk.fault = ({ index }) => index >= before + good ? "EIO" : null;
      try {
        isDone = run(open) !== false;
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
      }
      disk.fault = null;
      disk.crash(seededRandom(good * 10 + seed), loss);
      check(disk, isDone);
    }
    if (isDone) return good;
  }
}

describe("a database", () => {
  test("opens its complete logs after the snapshot of an epoch without txns is lost", () => {
    const disk = emptyDisk();
    const first = openDatabase(disk);
    logTxns(first, zxids(["1.1-1.2"]));
    closeDatabase(first);
    const { tree } = first;
    tree.lastProcessedZxid = zxid("2.0");
    const directory = dirs.snapshots;
    writeSnapshotNow({ disk, directory, tree, compression: "none", packer: null, withLastZxid: true });
    const second = openDatabase(disk);
    logTxns(second, [zxid("3.1")]);
    closeDatabase(second);
    disk.remove(`${directory}/snapshot.200000000`);
    expect(recovered(disk)).toBe(stateOf(second.tree));
  });

  test("begins with a snapshot, and comes back with what was logged", () => {
    const disk = emptyDisk();
    const first = openDatabase(disk);
    expect(namesIn(disk)).toEqual(["acceptedEpoch", "currentEpoch", "snapshot.0"]);
    logTxns(first, zxids(["1.1-1.3"]));
    expect(first.user.take()).toEqual(["durable 1.3"]);
    closeDatabase(first);
    disk.loseUnsynced();
    const { tree, database } = openDatabase(disk);
    expect(stateOf(tree)).toBe(stateOf(first.tree));
    expect([database.committedLog.length, show(database.committedLog.base)]).toEqual([3, "0.0"]);
    expect(disk.openFiles).toBe(0);
  });

  test("loses on reload what is not on disk, and continues the log from there", () => {
    const disk = emptyDisk();
    const open = openDatabase(disk);
    const { database, tree } = open;
    logTxns(open, zxids(["1.1-1.3"]));
    fill(tree, zxids(["1.4-1.9"]));
    database.reload();
    expect(stateOf(tree)).toBe(statesOf(zxids(["1.1-1.3"])).at(-1)!);
    expect(show(database.committedLog.max)).toBe("1.3");
    logTxns(open, zxids(["1.4"]));
    expect(recovered(disk)).toBe(stateOf(tree));
  });

  test("has the same epochs in memory as on disk, whichever disk call fails", () => {
    const disk = emptyDisk();
    const open = openDatabase(disk), { database } = open;
    expect([database.acceptedEpoch, database.currentEpoch]).toEqual([9, 0]);
    saveEpoch(open, "currentEpoch", 9);
    disk.fault = () => "ENOSPC";
    expect(() => saveEpoch(open, "acceptedEpoch", 10)).toThrow(DiskError);
    expect([database.acceptedEpoch, database.currentEpoch]).toEqual([9, 9]);
  });

  test("keeps the txns of an fsync that has ended if the next write is fatal", () => {
    const disk = emptyDisk();
    const open = openDatabase(disk);
    logTxns(open, zxids(["1.1"]));
    open.user.take();
    for (const { bytes, start, end, zxid } of zxids(["1.2-1.3"]).map(txn)) {
      open.database.log.append(bytes, start, end, zxid);
      open.database.log.onTurnEnd();
    }
    // The write of 1.3 fails, and so does the first attempt to cut it off.
    const failing = new Set(["write", "truncate"]);
    disk.fault = ({ operation }) => failing.delete(operation) ? "EIO" : null;
    disk.settle();
    expect(open.user.take().sort()).toEqual(["durable 1.2", "fatal EIO"]);
    expect(recovered(disk)).toBe(statesOf(zxids(["1.1-1.2"])).at(-1)!);
  });
});

describe("the log", () => {
  test("throws if the disk is full, with nothing in the log, and works again when there is room", () => {
    const disk = emptyDisk();
    const open = openDatabase(disk);
    logTxns(open, zxids(["1.1-1.3"]));
    open.user.take();
    disk.capacityBytes = disk.usedBytes;
    const many = zxids(["1.4-1.2000"]).map(txn);
    expect(() => appendDurably(open, many)).toThrow("ENOSPC");
    expect(open.user.take()).toEqual(["refused 1.4 ENOSPC"]);
    expect([open.database.log.isBusy, open.database.log.hasFailed]).toEqual([false, false]);
    expect(open.database.diskError?.code).toBe("ENOSPC");
    disk.capacityBytes = Infinity;
    logTxns(open, zxids(["1.4-1.5"]));
    expect(open.database.diskError).toBeNull();
    expect(open.user.take()).toEqual(["durable 1.5"]);
    expect(recovered(disk)).toBe(statesOf(zxids(["1.1-1.5"])).at(-1)!);
  });

  test("is fatal if an fsync fails, and leaves nothing in the log that is not durable", () => {
    const disk = emptyDisk();
    const open = openDatabase(disk);
    logTxns(open, zxids(["1.1-1.3"]));
    open.user.take();
    disk.fault = ({ operation }) => operation === "fsync" ? "EIO" : null;
    expect(() => appendDurably(open, [txn(zxid("1.4"))])).toThrow("EIO");
    expect(open.user.take()).toEqual(["fatal EIO"]);
    expect(open.database.log.hasFailed).toBe(true);
    disk.fault = null;
    open.database.log.append(txn(zxid("1.4")).bytes, 0, 9, zxid("1.4"));
    open.database.log.onTurnEnd();
    expect(open.user.take()).toEqual([]);
    expect(recovered(disk)).toBe(statesOf(zxids(["1.1-1.3"])).at(-1)!);
  });

  test("leaves the first txns in the log if the machine stops meanwhile", () => {
    const states = statesOf(zxids(["1.1-1.3", "2.1-2.4"]));
    const calls = crashAtEachCall(
      () => {
        const disk = emptyDisk();
        const open = openDatabase(disk);
        logTxns(open, zxids(["1.1-1.3"]));
        return { disk, open };
      },
      (open) => logTxns(open, zxids(["2.1-2.4"])),
      (disk, isDone) => expect(isDone ? states.slice(-1) : states.slice(3)).toContain(recovered(disk)),
    );
    expect(calls).toBeGreaterThan(1);
  });
});

describe("a file that is no part of the data", () => {
  /** Begins to write it, and then appends a txn. */
  function begin(holdsLog: boolean, fault: MemoryDisk["fault"] = null) {
    const { disk, database, user } = openDatabase(emptyDisk());
    disk.fault = fault;
    database.writeOtherFiles(
      writeAtomically("/data/next", "text"),
      holdsLog,
      (error) => user.lines.push(`written ${error === null}`),
    );
    const { bytes, start, end } = txn(zxid("1.1"));
    database.log.append(bytes, start, end, zxid("1.1"));
    database.log.flush();
    database.whenFilesIdle(() => user.lines.push("at rest"));
    // The newest fsync ends first.
    while (disk.laterCount > 0) disk.runLater(disk.laterCount - 1);
    return user.take();
  }
  const refusesIt: MemoryDisk["fault"] = ({ operation }) => operation === "rename" ? "EACCES" : null;

  test("is durable before a later txn only if it holds the log", () => {
    expect(begin(true)).toEqual(["written true", "at rest", "durable 1.1"]);
    expect(begin(false)).toEqual(["durable 1.1", "written true", "at rest"]);
  });

  test("that holds the log and cannot be written has the later txn refused", () => {
    expect(begin(true, refusesIt)).toEqual(["written false", "refused 1.1 EACCES", "at rest"]);
  });
});

describe("truncating the log (TRUNC)", () => {
  const all = zxids(["1.1-1.9"]);
  const states = statesOf(all);

  /** Three log files, and snapshots within. */
  const original = emptyDisk();
  putSnapshot(original, []);
  putSnapshot(original, all.slice(0, 2));
  putSnapshot(original, all.slice(0, 7));
  putLog(original, all.slice(0, 3));
  putLog(original, all.slice(3, 6));
  putLog(original, all.slice(6));
  const usedDisk = copies(original);

  test("returns tree, disk and the txns for learners to that txn", () => {
    for (let keep = 1; keep <= 9; keep++) {
      const { disk, open } = usedDisk();
      const { database, tree } = open;
      expect(truncate(open, all[keep - 1])).toBe(true);
      expect([stateOf(tree), recovered(disk)]).toEqual([states[keep], states[keep]]);
      const { committedLog } = database;
      const newest = committedLog.length === 0 ? committedLog.base : committedLog.max;
      expect(newest).toBe(all[keep - 1]);
      // Another leader's txns, of a later epoch.
      logTxns(open, zxids(["2.1-2.2"]));
      expect(recovered(disk)).toBe(statesOf([...all.slice(0, keep), ...zxids(["2.1-2.2"])]).at(-1)!);
      expect(disk.openFiles).toBe(1);
    }
  });

  test("tells others of the old data until it is done, and a stop waits for it", () => {
    const { disk, open: { database, user } } = usedDisk();
    const before = database.summary;
    database.truncate(all[2], undefined, () => user.lines.push("cut"));
    database.whenFilesIdle(() => user.lines.push("at rest"));
    for (; user.lines.length === 0; disk.runLater()) {
      expect([database.isChanging, database.summary]).toEqual([true, before]);
    }
    expect([user.take(), database.isChanging, database.summary.zxid]).toEqual([
      ["cut", "at rest"],
      false,
      all[2],
    ]);
  });

  test("moves what the leader lacks, so that no txn is lost", () => {
    for (let keep = 2; keep <= 9; keep++) {
      const { disk, open } = usedDisk();
      truncate(open, all[keep - 1]);
      const removed = movedZxids(disk);
      expect(removed).toEqual(all.slice(keep).map(show));
    }
  });

  test("warns if the leader lacks txns, and only then", () => {
    for (const [keep, warnings] of [[7, 1], [8, 0]]) {
      const logger = new RecordedLogger();
      truncate(openDatabase(usedDisk().disk, [], logger), all[keep]);
      expect(logger.lines.filter((line) => line.includes("The leader lacks txns"))).toHaveLength(warnings);
    }
  });

  test("changes nothing and leaves nothing if the disk has no room for what the leader lacks", () => {
    const { disk, open } = usedDisk();
    disk.capacityBytes = disk.usedBytes;
    expect(() => truncate(open, all[7])).toThrow("ENOSPC");
    expect([disk.list("/data"), recovered(disk)]).toEqual([["version-2"], states[9]]);
    disk.capacityBytes = Infinity;
    expect(truncate(open, all[7])).toBe(true);
  });

  test("is refused, with nothing changed, if the disk does not have that state", () => {
    for (const wanted of [zxid("0.9"), zxid("1.10"), zxid("2.0"), zxid("2.1")]) {
      const { disk, open } = usedDisk();
      const before = namesIn(disk);
      expect(truncate(open, wanted)).toBe(false);
      expect([stateOf(open.tree), recovered(disk), namesIn(disk)]).toEqual([states[9], states[9], before]);
      logTxns(open, zxids(["1.10"]));
    }
    // Everything before came by a snapshot.
    const disk = emptyDisk();
    putSnapshot(disk, all.slice(0, 5));
    putLog(disk, all.slice(5));
    const open = openDatabase(disk), { tree } = open;
    expect(truncate(open, all[3])).toBe(false);
    expect(truncate(open, all[4])).toBe(true);
    expect(stateOf(tree)).toBe(states[5]);
  });

  test("removes txns from every log that has them, if logs overlap", () => {
    const disk = emptyDisk();
    putSnapshot(disk, []);
    putLog(disk, all);
    putLog(disk, all.slice(2, 8));
    putLog(disk, all.slice(4, 6));
    const open = openDatabase(disk), { tree } = open;
    expect(truncate(open, all[4])).toBe(true);
    expect([stateOf(tree), recovered(disk)]).toEqual([states[5], states[5]]);
  });

  slowTest("leaves a valid state in between, whichever disk call is the last before a crash", () => {
    for (const keep of [2, 4, 8]) {
      crashAtEachCall(
        usedDisk,
        (open) => truncate(open, all[keep - 1]),
        (disk, isDone) => expect(isDone ? [states[keep]] : states.slice(keep)).toContain(recovered(disk)),
      );
    }
  });
});

describe("replacing all data by the leader's tree (SNAP)", () => {
  const common = zxids(["1.1-1.5"]);
  /** What only this server has: its leader of epoch 2 told it, and nobody else. */
  const own = [...common, ...zxids(["2.1-2.4"])];
  const ownStates = statesOf(own);

  /** @param snapshotAt How many of its own txns its newer snapshot holds. */
  function ownDisk(snapshotAt: number): ReturnType<typeof copies> {
    const disk = emptyDisk();
    putSnapshot(disk, []);
    putSnapshot(disk, own.slice(0, snapshotAt));
    putLog(disk, own.slice(0, 3));
    putLog(disk, own.slice(3, 7));
    putLog(disk, own.slice(7));
    return copies(disk);
  }

  /** What the leader may have: less than this server, or other txns; its newest one older or newer. */
  const leaders: readonly (readonly Zxid[])[] = [
    common,
    common.slice(0, 4),
    [...common, ...zxids(["1.6-1.8"])],
    [...common, ...zxids(["3.1-3.2"])],
    [...common.slice(0, 2), ...zxids(["3.1"])],
  ];

  /** @param later Txns that the leader applies while it sends its tree, and sends next. */
  const replace = (
    { disk, database, tree }: OpenDatabase,
    txns: readonly Zxid[],
    later: readonly Zxid[] = [],
  ) => {
    const leader = treeOf(txns);
    const cursor = new TreeSnapshotCursor(leader);
    const bytes = new JuteWriter();
    cursor.writeSome(bytes, 100);
    fill(leader, later);
    while (!cursor.writeSome(bytes, 1000));
    database.beginReceiving();
    const received = database.receiveTree(cursor.zxid)!;
    new TreeSnapshotLoader(tree).push(bytes.bytes, 0, bytes.length);
    for (let at = 0; at < bytes.length; at += 50) {
      received.push(bytes.bytes, at, Math.min(at + 50, bytes.length));
    }
    tree.lastProcessedZxid = cursor.zxid;
    fill(tree, later);
    for (const zxid of later) received.addTxn(txn(zxid));
    const told = { data: { history: [], zxid: tree.lastProcessedZxid }, replaces: false };
    finish(disk, (done) => database.replaceWithLeaderTree(told, done));
  };

  test.each([2, 8])("heals a server whose TRUNC to its txn number %d met an unreadable log", (keep) => {
    const { disk } = ownDisk(9)();
    disk.fault = ({ operation, path }) =>
      operation === "read" && path.endsWith("/log.100000001") ? "EIO" : null;
    const logger = new RecordedLogger();
    const open = openDatabase(disk, [], logger);
    const before = namesIn(disk);
    expect(truncate(open, own[keep - 1])).toBe(false);
    expect(namesIn(disk)).toEqual(before);
    expect(logger.lines.at(-1)).toBe("error The txn log cannot be truncated, as it is damaged");
    replace(open, common);
    expect(recovered(disk)).toEqual(statesOf(common).at(-1)!);
  });

  test("leaves only that tree for the next start", () => {
    for (const txns of leaders) {
      const { disk, open } = ownDisk(7)();
      replace(open, txns);
      const state = statesOf(txns).at(-1)!;
      expect([stateOf(open.tree), recovered(disk)]).toEqual([state, state]);
      expect(namesIn(disk)).toEqual([
        "acceptedEpoch",
        "currentEpoch",
        `snapshot.${txns.at(-1)!.toString(16)}`,
      ]);
      expect([open.database.committedLog.length, open.database.committedLog.base]).toEqual([0, txns.at(-1)!]);
      logTxns(open, zxids(["4.1-4.2"]));
      expect(recovered(disk)).toBe(statesOf([...txns, ...zxids(["4.1-4.2"])]).at(-1)!);
    }
  });

  test("on an empty disk does not look like a lost history, if the server is killed before it serves", () => {
    const disk = new MemoryDisk();
    disk.makeDirectory(dirs.snapshots);
    const open = openDatabase(disk);
    expect(open.database.summary.state).toBe("empty");
    replace(open, common);
    for (const name of ["acceptedEpoch", "currentEpoch"] as const) saveEpoch(open, name, 2);
    expect(openDatabase(disk).database.summary.history).toEqual([]);
  });

  test("does not miss own txns that the tree replaced, if the txns after it begin an epoch", () => {
    const later = zxids(["3.1-3.2"]);
    const { disk, open } = ownDisk(7)();
    replace(open, common.slice(0, 2), later);
    expect(recovered(disk)).toBe(statesOf([...common.slice(0, 2), ...later]).at(-1)!);
  });

  test("keeps the txns that follow the tree in the log, and in memory for learners", () => {
    const sent = [...own, zxid("2.5")];
    const later = zxids(["3.1-3.4"]);
    const states = statesOf([...sent, ...later]);
    const { disk, open } = ownDisk(7)();
    replace(open, sent, later);
    expect([stateOf(open.tree), recovered(disk)]).toEqual([states.at(-1)!, states.at(-1)!]);
    expect(namesIn(disk)).toEqual([
      "acceptedEpoch",
      "currentEpoch",
      `log.${later[0].toString(16)}`,
      `snapshot.${sent.at(-1)!.toString(16)}`,
    ]);
    expect([open.database.committedLog.length, open.database.committedLog.base]).toEqual([4, sent.at(-1)!]);
    logTxns(open, zxids(["3.5"]));
    expect(recovered(disk)).toBe(statesOf([...sent, ...later, ...zxids(["3.5"])]).at(-1)!);
  });

  slowTest(
    "with txns that follow the tree leaves the old state or the new, whichever disk call is the last",
    () => {
      // The leader's snapshot is newer than the old data, or older.
      for (const [txns, later] of [[leaders[3], zxids(["3.3-3.6"])], [common, zxids(["3.1-3.4"])]]) {
        const newState = statesOf([...txns, ...later]).at(-1)!;
        crashAtEachCall(ownDisk(2), (open) => replace(open, txns, later), (disk, isDone) => {
          const readByTools = recovered(disk);
          expect(isDone ? [newState] : [newState, ownStates.at(-1)!]).toContain(readByTools);
          expect(stateOf(openDatabase(disk).tree)).toBe(readByTools);
          expect(namesIn(disk).filter((name) => name.startsWith("."))).toEqual([]);
        });
      }
    },
  );

  slowTest("writes the tree afterwards if the disk cannot keep up with it", () => {
    const { disk, open: { database, tree } } = ownDisk(2)();
    disk.defers = "all";
    database.beginReceiving();
    const received = database.receiveTree(leaders[3].at(-1)!)!;
    const bytes = new Uint8Array(1024 * 1024);
    for (let count = 0; count < 300; count++) received.push(bytes, 0, bytes.length);
    expect(received.isDiscarded).toBe(true);
    tree.clear();
    fill(tree, leaders[3]);
    finish(disk, (done) => database.replaceWithLeaderTree({ data: undefined, replaces: false }, done));
    expect(recovered(disk)).toBe(statesOf(leaders[3]).at(-1)!);
  });

  test("marks the old files as redundant only if the leader's history has all of their txns", () => {
    for (const [follows, ending] of [["2.4", redundantEnding], ["2.3", ""]]) {
      const { disk, open: { database, tree } } = ownDisk(2)();
      const history = [...database.summary.history, { epoch: 3, fingerprint: 1, follows: zxid(follows) }];
      fill(tree, zxids(["3.1"]));
      finish(
        disk,
        (done) =>
          database.replaceWithLeaderTree({ data: { history, zxid: zxid("3.1") }, replaces: false }, done),
      );
      expect(disk.list("/data")).toEqual(["version-2", movedDirectory + ending]);
    }
  });

  test("stops a snapshot of the old tree", () => {
    const { disk, open: { database } } = ownDisk(7)();
    const [files, { openFiles }] = [namesIn(disk), disk];
    database.snapshots.take();
    expect(disk.openFiles).toBe(openFiles + 1);
    database.beginReceiving();
    disk.settle();
    expect([namesIn(disk), disk.openFiles]).toEqual([files, openFiles]);
  });

  test("is not disturbed by a purge", () => {
    const { disk, open: { database } } = ownDisk(7)();
    database.beginReceiving();
    const received = database.receiveTree(common.at(-1)!)!;
    database.snapshots.purge({ keepSnapshots: 3, everyMs: 1 });
    runNow(disk, received.complete());
    runNow(disk, received.publishInSteps());
    expect(namesIn(disk)).toContain(`snapshot.${received.zxid.toString(16)}`);
  });

  test("writes nothing more after the connection to the leader broke", () => {
    const { disk, open: { database, tree } } = ownDisk(7)();
    database.beginReceiving();
    const bytes = new Uint8Array(1000);
    database.receiveTree(common.at(-1)!)!.push(bytes, 0, bytes.length);
    new TreeSnapshotLoader(tree);
    const files = namesIn(disk);
    database.reload();
    expect([stateOf(tree), files.length - namesIn(disk).length]).toEqual([ownStates.at(-1)!, 1]);
  });

  test("moves the old data to a directory that still has all of it", () => {
    for (const txns of leaders) {
      const { disk, open } = ownDisk(7)();
      replace(open, txns);
      expect(movedZxids(disk)).toEqual(own.map(show));
      disk.loseUnsynced();
      expect(stateOf(movedTree(disk))).toBe(ownStates.at(-1)!);
    }
  });

  test("moves nothing of a server that had no data", () => {
    const disk = emptyDisk();
    replace(openDatabase(disk), common);
    expect(disk.list("/data")).toEqual(["version-2"]);
  });

  test("a second time moves the data to a directory of its own", () => {
    const { disk, open } = ownDisk(7)();
    replace(open, common);
    replace(open, [...common, ...zxids(["3.1"])]);
    expect(disk.list("/data").sort()).toEqual(["version-2", `${movedDirectory}`, `${movedDirectory}-2`]);
  });

  slowTest("happens whole or not at all, whichever disk call is the last before a crash", () => {
    for (const snapshotAt of [2, 7]) {
      for (const txns of leaders) {
        const newState = statesOf(txns).at(-1)!;
        const newest = txns.at(-1)!;
        // What is behind the leader's newest txn may go first: the leader would have it if it was committed.
        const oldStates = ownStates.filter((_, index) => index === own.length || own[index] > newest);
        crashAtEachCall(
          ownDisk(snapshotAt),
          (open) => replace(open, txns),
          (disk, isDone) => {
            const open = openDatabase(disk, ["snapshotSizeFactor=0"]);
            expect(isDone ? [newState] : [newState, ...oldStates]).toContain(stateOf(open.tree));
            if (stateOf(open.tree) !== newState) return;
            logTxns(open, zxids(["4.1-4.2"]));
            const history = [...txns, ...zxids(["4.1-4.2"])];
            for (const count of own.keys()) expectRightSync(open, own.slice(0, count + 1), history);
          },
        );
      }
    }
  });

  /** One bit of a log is wrong, or a log is missing. */
  function damagedDisk(damage: (disk: MemoryDisk) => void): ReturnType<typeof copies> {
    const { disk } = ownDisk(2)();
    damage(disk);
    return copies(disk);
  }
  const damages = [
    (disk: MemoryDisk) => {
      const path = `${dirs.logs}/log.${own[3].toString(16)}`;
      const bytes = disk.bytesOf(path);
      bytes[60] ^= 1;
      disk.put(path, bytes);
    },
    (disk: MemoryDisk) => disk.remove(`${dirs.logs}/log.${own[3].toString(16)}`),
  ];

  test("ends a marker, and keeps all damaged files", () => {
    for (const damage of damages) {
      const { disk, open } = damagedDisk(damage)();
      expect(open.database.damage?.had).toBe(own.at(-1)!);
      const files = namesIn(disk).filter((name) => !name.endsWith("Epoch"));
      replace(open, leaders[2]);
      expect(open.database.damage).toBeNull();
      expect(disk.list(movedDirs.logs).sort()).toEqual(files);
      expect(recovered(disk)).toBe(statesOf(leaders[2]).at(-1)!);
    }
  });

  slowTest("is complete, or the marker remains, whichever disk call is the last before a crash", () => {
    for (const damage of damages) {
      for (const txns of leaders) {
        const newState = statesOf(txns).at(-1)!;
        crashAtEachCall(damagedDisk(damage), (open) => replace(open, txns), (disk, isDone) => {
          const { database, tree } = openDatabase(disk);
          if (isDone || database.damage === null) expect(stateOf(tree)).toBe(newState);
          else expect(database.damage.had).toBeGreaterThanOrEqual(own.at(-1)!);
        });
      }
    }
  });

  test("works if the log was damaged since the start", () => {
    for (const damage of damages) {
      const { disk, open } = ownDisk(2)();
      damage(disk);
      replace(open, leaders[3]);
      expect(recovered(disk)).toBe(statesOf(leaders[3]).at(-1)!);
    }
  });

  test("leaves the old state if the disk is full", () => {
    const { disk, open } = ownDisk(2)();
    disk.capacityBytes = disk.usedBytes;
    expect(() => replace(open, leaders[3])).toThrow("ENOSPC");
    disk.capacityBytes = Infinity;
    open.database.reload();
    expect(stateOf(open.tree)).toBe(ownStates.at(-1)!);
    logTxns(open, zxids(["2.5"]));
    expect(recovered(disk)).toBe(stateOf(open.tree));
  });

  test("leaves a gap if old logs remain, and no learner is truncated to before it", () => {
    // The machine stopped before the old log was gone; Apache's servers keep it always.
    const disk = emptyDisk();
    const sent = zxids(["1.1-1.8"]);
    putSnapshot(disk, []);
    putSnapshot(disk, sent);
    putLog(disk, sent.slice(0, 4));
    logTxns(openDatabase(disk), zxids(["2.1-2.4"]));
    // With this one the next start has nothing older in memory.
    putSnapshot(disk, [...sent, ...zxids(["2.1-2.4"])]);
    const open = openDatabase(disk, ["snapshotSizeFactor=0"]);
    logTxns(open, zxids(["2.5"]));
    const history = [...sent, ...zxids(["2.1-2.5"])];
    for (const newest of zxids(["1.1-1.9"])) expectRightSync(open, zxids([`1.1-${show(newest)}`]), history);
  });

  /** What a learner whose log holds these txns makes of what it is sent: this history, or nothing. */
  function expectRightSync(
    { database, tree }: OpenDatabase,
    held: readonly Zxid[],
    history: readonly Zxid[],
  ): void {
    const queue = new JuteWriter();
    const plan = planSync({
      learnerZxid: held.at(-1)!,
      canTruncate: true,
      lastCommitted: tree.lastProcessedZxid,
      committedLog: database.committedLog,
      openCatchUpLog: (zxid) => database.openCatchUpLog(zxid),
    }, queue);
    if (plan.how === "SNAP") return;
    const log = held.filter((zxid) => plan.how === "DIFF" || zxid <= plan.zxid);
    for (const packet of packetsIn(queue.view())) {
      if (showPacket(packet).startsWith("PROPOSAL")) log.push(packet.zxid);
    }
    expect(log.map(show)).toEqual(history.map(show));
  }
});

describe("the log on disk, for a learner", () => {
  const all = zxids(["1.1-1.9"]);

  const read = (open: OpenDatabase, from: string): string[] | null => {
    const history = open.database.openCatchUpLog(zxid(from));
    if (history === null) return null;
    const seen: string[] = [];
    for (let entry = history.next(); entry !== null; entry = history.next()) {
      expect(Buffer.compare(entry.bytes.subarray(entry.start, entry.end), txn(entry.zxid).bytes)).toBe(0);
      seen.push(`${show(history.before)} < ${show(entry.zxid)}`);
    }
    if (history.isBroken) seen.push("broken");
    history.close();
    return seen;
  };

  test("is read from the learner's last zxid on", () => {
    const disk = emptyDisk();
    putSnapshot(disk, []);
    putSnapshot(disk, all.slice(0, 4));
    putLog(disk, all.slice(0, 4));
    putLog(disk, all.slice(4));
    const open = openDatabase(disk);
    expect(read(open, "1.8")).toEqual(["1.7 < 1.8", "1.8 < 1.9"]);
    expect(read(open, "1.3")!.slice(0, 3)).toEqual(["1.2 < 1.3", "1.3 < 1.4", "1.4 < 1.5"]);
    expect(read(open, "1.9")).toEqual(["1.8 < 1.9"]);
    expect(read(open, "2.1")).toEqual([]);
    expect(read(open, "1.1")![0]).toBe("-1 < 1.1");
    expect(disk.openFiles).toBe(0);
  });

  test("ends at a gap, where a snapshot came from a leader", () => {
    // Apache's servers keep the old logs beside such a snapshot.
    const disk = emptyDisk();
    putSnapshot(disk, []);
    putSnapshot(disk, all.slice(0, 6));
    putLog(disk, all.slice(0, 2));
    putLog(disk, [...all.slice(6), ...zxids(["2.1"])]);
    const open = openDatabase(disk);
    expect(read(open, "1.1")).toEqual(["-1 < 1.1", "1.1 < 1.2", "broken"]);
    // Who stands at that snapshot, or has more of its leader, lacks nothing of what lies in the hole.
    expect(read(open, "1.6")).toEqual(["1.6 < 1.7", "1.7 < 1.8", "1.8 < 1.9", "1.9 < 2.1"]);

    // The zxids alone would not show it.
    const next = emptyDisk();
    putSnapshot(next, []);
    putSnapshot(next, all.slice(0, 6));
    putLog(next, all.slice(0, 2));
    putLog(next, zxids(["2.1-2.2"]));
    const other = openDatabase(next);
    expect(read(other, "1.2")).toEqual(["1.1 < 1.2", "broken"]);
    expect(read(other, "1.5")).toEqual(["broken"]);
    expect(read(other, "1.6")).toEqual(["1.6 < 2.1", "2.1 < 2.2"]);
    expect(read(other, "1.9")).toEqual(["1.6 < 2.1", "2.1 < 2.2"]);
  });

  test("is not used if the snapshot that would show a gap may be purged", () => {
    const disk = emptyDisk();
    putSnapshot(disk, all.slice(0, 4));
    putLog(disk, all.slice(0, 4));
    putLog(disk, all.slice(4));
    const open = openDatabase(disk);
    expect(read(open, "1.3")).toBeNull();
    expect(read(open, "1.4")).toHaveLength(6);
  });

  slowTest("is not used if a snapshot is shorter, or by configuration", () => {
    const disk = emptyDisk();
    const large = openDatabase(disk);
    logTxns(large, zxids(["1.1-1.3000"]));
    closeDatabase(large);
    expect(read(openDatabase(disk), "1.1")).toBeNull();
    expect(read(openDatabase(disk, ["snapshotSizeFactor=0"]), "1.1")).toHaveLength(3000);
    expect(read(openDatabase(disk, ["snapshotSizeFactor=-1"]), "1.1")).toBeNull();
    expect(read(openDatabase(disk, ["snapshotSizeFactor=0"]), "-1")).toBeNull();
  });

  test("is not used if it cannot be read, with a warning", () => {
    const disk = emptyDisk();
    putSnapshot(disk, []);
    putLog(disk, all);
    const open = openDatabase(disk);
    disk.fault = ({ operation }) => operation === "read" ? "EIO" : null;
    expect(read(open, "1.3")).toEqual(["broken"]);
    disk.fault = ({ operation }) => operation === "list" ? "EIO" : null;
    expect(read(open, "1.3")).toBeNull();
    disk.fault = null;
    const path = `${dirs.logs}/log.${all[0].toString(16)}`;
    const bytes = disk.bytesOf(path);
    bytes[bytes.length - 10] ^= 1;
    disk.put(path, bytes);
    expect(read(open, "1.8")).toEqual(["1.7 < 1.8", "broken"]);
    expect(disk.openFiles).toBe(0);
  });
});
