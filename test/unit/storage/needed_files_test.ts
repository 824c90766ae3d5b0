/** What a running server does when another program deletes its logs and snapshots. */
import { describe, expect, test } from "bun:test";
import { type LogFields, silentLogger } from "../../../src/base/log.ts";
import { planSync } from "../../../src/consensus/sync_plan.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { TreeSnapshotCursor } from "../../../src/tree/tree_snapshot.ts";
import { missingDirectoryText, missingFileText, repairedText } from "../../../src/storage/needed_files.ts";
import { nameOf } from "../../../src/storage/file_names.ts";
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
} from "../../kit/storage/databases.ts";
import { dirs, logFile, namesIn, recoverFrom } from "../../kit/storage/log_files.ts";
import { stillClock } from "../../kit/memory/manual_clock.ts";
import { show, txn, zxid, zxids } from "../../kit/replication/zab.ts";

/** A member's database that serves, with the snapshot `snapshot.0`. */
class Server {
  readonly disk;
  readonly open: OpenDatabase;
  /** The names of the files reported as missing, and the beginning of each other warning or error. */
  readonly #lines: string[] = [];
  #nowMs = 0;

  constructor(settings: readonly string[] = [], disk = emptyDisk()) {
    this.disk = disk;
    const note = (message: string, { file }: LogFields = {}) =>
      void this.#lines.push(message === missingFileText ? nameOf(`${file}`) : message.split(/[,.;]/)[0]);
    const info = (message: string) => void (message === repairedText && this.#lines.push("repaired"));
    const logger = { ...silentLogger, info, warn: note, error: note };
    this.open = openDatabase(disk, settings, logger, [1, 2, 3], {
      ...stillClock,
      monotonicMs: () => this.#nowMs,
    });
    saveEpoch(this.open, "currentEpoch", 1);
    this.database.beginServing();
    this.#lines.length = 0;
  }

  get database() {
    return this.open.database;
  }

  /** Its logs and snapshots. */
  get files(): string[] {
    return namesIn(this.disk).filter((name) => /^(log|snapshot)\./.test(name));
  }

  /** Logs and applies txns. Each range but the first begins a log. */
  write(...ranges: string[]): this {
    for (const range of ranges) {
      if (range !== ranges[0]) this.database.log.releaseFiles();
      logTxns(this.open, zxids([range]));
    }
    return this;
  }

  takeSnapshot(): this {
    this.database.snapshots.take();
    this.disk.settle();
    return this;
  }

  remove(pattern: RegExp): this {
    for (const name of this.files) if (pattern.test(name)) this.disk.lose(`${dirs.logs}/${name}`);
    return this;
  }

  /** Lets time pass, and begins a scan if one is due. */
  beginScan(afterMs = 10_000): void {
    this.database.survey.refresh(this.#nowMs += afterMs);
  }

  /** Begins a scan. @returns A function that delivers the result of its first listing, which is made now. */
  beginScanAndHold(): () => void {
    const start = this.disk.start.bind(this.disk);
    let deliver = () => {};
    this.disk.start = (call, done) => start(call, (...end) => deliver = () => done(...end));
    this.beginScan();
    this.disk.start = start;
    return deliver;
  }

  /** @returns What was logged up to the end of the scan, and of all that follows from it. */
  scan(afterMs?: number): string[] {
    this.beginScan(afterMs);
    this.disk.settle();
    return this.#lines.splice(0);
  }

  /** @returns What a start finds after a power cut. */
  cutPower(): string {
    this.disk.loseUnsynced();
    const { lastZxid, tree } = recoverFrom(this.disk);
    expect(tree.digest).toBe(this.open.tree.digest);
    return show(lastZxid);
  }
}

const noSnapshot = "No snapshot is left";
const failed = "A snapshot could not be written";
const foreign = "The data directory has txns that this server did not write";

describe("a deleted file is named, and no txn is lost", () => {
  test.each([
    ["all logs", /^log/, ["log.100000004", "log.100000007"]],
    ["the open log", /^log.*7$/, ["log.100000007"]],
    ["an earlier log", /^log.*4$/, ["log.100000004"]],
    ["the newest snapshot", /^snapshot.*3$/, ["snapshot.100000003"]],
  ])("%s", (_what, pattern, missing) => {
    const server = new Server().write("1.1-1.3").takeSnapshot();
    server.database.log.releaseFiles();
    server.write("1.4-1.6", "1.7-1.8").remove(pattern).write("1.9");
    expect(server.scan()).toEqual([...missing, "repaired"]);
    expect(server.write("1.10").scan()).toEqual([]);
    expect(server.cutPower()).toBe("1.10");
  });

  test("logs that were loaded at the start", () => {
    const first = new Server().write("1.1-1.3", "1.4-1.6");
    closeDatabase(first.open);
    const server = new Server([], first.disk).remove(/^log/);
    expect(server.scan()).toEqual(["log.100000001", "log.100000004", "repaired"]);
    expect(server.cutPower()).toBe("1.6");
  });

  test("a log that gzip has replaced, even if it is unpacked again later", () => {
    const server = new Server().write("1.1-1.3");
    const path = `${dirs.logs}/log.100000001`;
    const bytes = server.disk.bytesOf(path);
    server.remove(/./).disk.put(`${path}.gz`, Bun.gzipSync(bytes.slice()));
    expect(server.write("1.4").scan()).toEqual(["snapshot.0", "log.100000001", noSnapshot]);
    server.disk.put(path, bytes);
    expect(server.write("1.5").scan(60_000)).toEqual(["repaired"]);
    expect(server.cutPower()).toBe("1.5");
  });

  test("the open log, while a batch is in flight at each scan", () => {
    const server = new Server().write("1.1").remove(/^log/);
    const lines = zxids(["1.2-1.3"]).flatMap((next) => {
      const { bytes, start, end } = txn(next);
      server.database.log.append(bytes, start, end, next);
      server.database.log.flush();
      const logged = server.scan(1000);
      fill(server.open.tree, [next]);
      return logged;
    });
    expect(lines).toEqual(["log.100000001", "repaired"]);
    expect(server.files).toEqual(["log.100000003", "snapshot.0", "snapshot.100000002"]);
    expect(server.cutPower()).toBe("1.3");
  });

  test("the open log, when the snapshot has all its txns", () => {
    const server = new Server().write("1.1").takeSnapshot().remove(/^log/);
    expect(server.scan()).toEqual(["log.100000001", "repaired"]);
    expect(server.disk.openFiles).toBe(0);
    expect(server.write("1.2").cutPower()).toBe("1.2");
  });
});

describe("after a regular snapshot has failed", () => {
  function failSnapshot(): Server {
    const server = new Server().write("1.1");
    server.disk.fault = ({ path }) => path.endsWith(".partial") ? "ENOSPC" : null;
    expect(server.takeSnapshot().scan(0)).toEqual([failed]);
    server.disk.fault = null;
    return server;
  }

  test("the error is reported while writes work, until a snapshot is written", () => {
    const server = failSnapshot().write("1.2");
    expect([server.scan(9000), server.database.snapshots.error?.code]).toEqual([[], "ENOSPC"]);
    expect(server.database.diskError).toBeNull();
    expect([server.scan(1000), server.database.snapshots.error]).toEqual([[], null]);
    expect(server.files).toContain("snapshot.100000002");
  });

  test("the pause before a retry doubles up to 10 minutes, and a success resets it", () => {
    const server = failSnapshot();
    const fault: typeof server.disk.fault = ({ path }) => path.endsWith(".partial") ? "ENOSPC" : null;
    server.disk.fault = fault;
    for (const seconds of [10, 20, 40, 80, 160, 320, 600, 600]) {
      expect([server.scan(seconds * 1000 - 1000), server.scan(1000)]).toEqual([[], [failed]]);
    }
    server.disk.fault = null;
    server.takeSnapshot().disk.fault = fault;
    expect(server.takeSnapshot().scan(10_000)).toEqual([failed, failed]);
  });

  test("a retry does not undo a wipe", () => {
    const server = failSnapshot().remove(/./);
    expect(server.scan()).toEqual(["snapshot.0", "log.100000001", noSnapshot]);
    expect([server.scan(50_000), server.files]).toEqual([[], []]);
  });

  test("a deleted log is repaired without a pause", () => {
    const server = failSnapshot().write("1.2").remove(/^log/);
    expect(server.scan(1000)).toEqual(["log.100000001", "repaired"]);
    expect(server.cutPower()).toBe("1.2");
  });
});

describe("the snapshot waits", () => {
  test("until the server has applied all of the deleted log", () => {
    const server = new Server().write("1.1");
    appendDurably(server.open, [txn(zxid("1.2"))]);
    expect(server.remove(/^log/).scan()).toEqual(["log.100000001"]);
    expect([server.scan(), server.files]).toEqual([[], ["snapshot.0"]]);
    fill(server.open.tree, zxids(["1.2"]));
    expect(server.scan(1000)).toEqual(["repaired"]);
    expect(server.cutPower()).toBe("1.2");
  });

  test("until the server serves. The log is closed meanwhile, and is never busy for that", () => {
    const server = new Server().write("1.1").remove(/^log/);
    server.database.endServing();
    server.disk.defers = "all";
    for (server.beginScan(); server.disk.laterCount > 0; server.disk.runLater()) {
      expect(server.database.log.isBusy).toBe(false);
    }
    expect([server.scan(), server.files, server.disk.openFiles]).toEqual([
      ["log.100000001"],
      ["snapshot.0"],
      0,
    ]);
    server.database.beginServing();
    expect(server.scan(1000)).toEqual(["repaired"]);
  });

  test("for the end of an earlier one", () => {
    const server = new Server().write("1.1").remove(/^log/);
    server.database.snapshots.take();
    fill(server.open.tree, zxids(["1.2"]));
    expect(server.scan()).toEqual(["log.100000001", "repaired"]);
    expect(server.files).toEqual(["snapshot.0", "snapshot.100000001"]);
  });

  test("a minute if no snapshot is left, and no log begins meanwhile", () => {
    const server = new Server().write("1.1").remove(/./);
    expect(server.scan()).toEqual(["snapshot.0", "log.100000001", noSnapshot]);
    expect([server.scan(59_000), server.write("1.2").files]).toEqual([[], []]);
    expect(server.scan(1000)).toEqual(["repaired"]);
    expect(server.cutPower()).toBe("1.2");
  });

  test("a minute after it has failed. A deleted log is closed meanwhile", () => {
    const server = new Server().write("1.1").remove(/^log/);
    server.disk.fault = ({ path }) => path.endsWith(".partial") ? "ENOSPC" : null;
    expect(server.scan()).toEqual(["log.100000001", failed]);
    server.disk.fault = null;
    expect(server.write("1.2").remove(/^log/).scan(59_000)).toEqual(["log.100000002"]);
    expect([server.files, server.disk.openFiles]).toEqual([["snapshot.0"], 0]);
    expect(server.scan(1000)).toEqual(["repaired"]);
  });

  test("no minute after the end of a role has aborted it", () => {
    const server = new Server().write("1.1").remove(/^log/);
    server.beginScan();
    server.database.snapshots.stop();
    server.disk.settle();
    expect(server.files).toEqual(["snapshot.0"]);
    expect(server.scan(1000)).toEqual(["log.100000001", "repaired"]);
  });
});

describe("nothing is written", () => {
  test("by a stop, also during a scan. The next start refuses the data", () => {
    for (let calls = 0; calls < 3; calls++) {
      const server = new Server().write("1.1");
      appendDurably(server.open, [txn(zxid("1.2"))]);
      server.remove(/^log/).disk.defers = "all";
      if (calls > 0) server.beginScan();
      if (calls > 1) server.disk.runLater();
      closeDatabase(server.open);
      expect([server.scan(), server.files]).toEqual([[], ["snapshot.0"]]);
      expect(openDatabase(server.disk).database.damage).toMatchObject({ had: zxid("1.2") });
    }
  });

  test.each([
    ["log.100000001", logFile(zxids(["1.1-1.5"]))],
    ["log.100000004", logFile(zxids(["1.4"]))],
    ["snapshot.100000004", new Uint8Array()],
  ])("while %s has txns that this server did not write", (name, bytes) => {
    const server = new Server().write("1.1", "1.2-1.3").remove(/^log.*2$/);
    server.disk.put(`${dirs.logs}/${name}`, bytes);
    const { files } = server;
    expect(server.scan()).toEqual(["log.100000002", foreign]);
    expect([server.write("1.4-1.6").scan(600_000), server.files]).toEqual([[], files]);
    server.disk.lose(`${dirs.logs}/${name}`);
    expect(server.scan()).toContain("repaired");
    expect(server.cutPower()).toBe("1.6");
  });

  test("if the directory is missing, which is reported once", () => {
    const server = new Server().write("1.1");
    for (const name of server.disk.list(dirs.logs)) server.disk.lose(`${dirs.logs}/${name}`);
    server.disk.removeDirectory(dirs.logs);
    expect([server.scan(), server.scan(600_000)]).toEqual([[missingDirectoryText.split(",")[0]], []]);
    expect(server.disk.exists(dirs.logs)).toBe(false);
  });
});

describe("no alarm comes", () => {
  test.each([[[]], [["snapshot.compression.method=gz"]], [["forceSync=no"]]])(
    "from snapshots and purges that overtake a scan, with %j",
    (settings) => {
      const server = new Server(["snapCount=2", ...settings]);
      for (let round = 0; round < 3; round++) {
        const deliver = server.beginScanAndHold();
        for (let txn = 1; txn <= 10; txn++) server.write(`1.${round * 10 + txn}`);
        server.database.snapshots.purge({ keepSnapshots: 3, everyMs: 1, isConfigured: true });
        deliver();
        expect(server.scan()).toEqual([]);
      }
      expect(server.files.filter((name) => name.startsWith("snapshot"))).toHaveLength(3);
    },
  );

  test("from logs that txnLogSizeLimitInKb has closed", () => {
    const server = new Server(["txnLogSizeLimitInKb=1"]).write("1.1-1.30").write("1.31-1.60");
    expect(server.scan()).toEqual([]);
    expect(server.files.filter((name) => name.startsWith("log")).length).toBeGreaterThan(1);
  });

  test("from a log that begins during a scan", () => {
    const server = new Server().write("1.1");
    const deliver = server.beginScanAndHold();
    server.write("1.2", "1.3");
    deliver();
    expect(server.scan()).toEqual([]);
  });

  test("from a txn that a scan has read in the log, and that was refused since", () => {
    const server = new Server().write("1.1", "1.2").remove(/^log.*1$/);
    const { log } = server.database;
    const path = `${dirs.logs}/log.100000002`;
    // As if a write had failed after this txn.
    server.disk.put(path, logFile(zxids(["1.2-1.3"])));
    server.disk.fault = ({ operation }) => operation === "write" ? "ENOSPC" : null;
    const { bytes, start, end } = txn(zxid("1.3"));
    log.append(bytes, start, end, zxid("1.3"));
    log.flush();
    server.disk.settle();
    server.disk.fault = null;
    expect([log.lastZxid, server.scan()]).toEqual([zxid("1.2"), ["log.100000001", "repaired"]]);
  });

  test("from the deletion of files that the newest snapshot has made unnecessary", () => {
    const server = new Server().write("1.1-1.3").takeSnapshot();
    server.database.log.releaseFiles();
    expect(server.write("1.4").remove(/^(snapshot\.0|log.*1)$/).scan()).toEqual([]);
  });

  test("from gzip on a snapshot, which a start can load", () => {
    const server = new Server().write("1.1");
    const path = `${dirs.snapshots}/snapshot.0`;
    server.disk.put(`${path}.gz`, Bun.gzipSync(server.disk.bytesOf(path).slice()));
    expect(server.remove(/^snapshot\.0$/).scan()).toEqual([]);
    expect(server.cutPower()).toBe("1.1");
  });

  test.each(["ESTALE", "EACCES"] as const)("from %s", (code) => {
    const server = new Server().write("1.1");
    server.disk.fault = () => code;
    expect(server.scan()).toEqual([]);
    server.disk.fault = null;
    expect([server.scan(), server.files]).toEqual([[], ["log.100000001", "snapshot.0"]]);
  });

  test("from a truncation, and the files that are left are looked for", () => {
    const server = new Server().write("1.1-1.2", "1.3").takeSnapshot();
    server.database.endServing();
    server.database.truncate(zxid("1.1"), undefined, () => {});
    for (; server.disk.laterCount > 0; server.disk.runLater()) server.beginScan();
    expect(show(server.open.tree.lastProcessedZxid)).toBe("1.1");
    expect(server.scan()).toEqual(["The leader lacks txns that this server had"]);
    expect(server.remove(/^log/).scan()).toEqual(["log.100000001"]);
  });

  test("from a leader's snapshot, and the new files are looked for", () => {
    const server = new Server().write("1.1-1.2");
    const { database, disk, open: { tree } } = server;
    database.endServing();
    database.beginReceiving();
    fill(tree, zxids(["1.3-1.5"]));
    const received = database.receiveTree(zxid("1.5"))!;
    const bytes = new JuteWriter();
    new TreeSnapshotCursor(tree).writeSome(bytes, Infinity);
    received.push(bytes.view(), 0, bytes.length);
    fill(tree, zxids(["1.6"]));
    received.addTxn(txn(zxid("1.6")));
    disk.defers = "all";
    server.beginScan();
    finish(disk, (done) => database.replaceWithLeaderTree({ data: undefined, replaces: false }, done));
    expect(server.scan()).toEqual([]);
    expect(server.remove(/./).scan()).toEqual(["snapshot.100000005", "log.100000006", noSnapshot]);
  });

  test("on an observer that applies txns and does not log them", () => {
    const server = new Server();
    fill(server.open.tree, zxids(["1.1-1.3"]));
    expect([server.scan(), server.files]).toEqual([[], ["snapshot.0"]]);
  });
});

test("a follower from before the gap, or from within it, gets a snapshot", () => {
  const server = new Server().write("1.1-1.3", "1.4-1.6", "2.1-2.4");
  expect(server.remove(/^log.100000004/).scan()).toEqual(["log.100000004", "repaired"]);
  const { database, open: { tree } } = server;
  database.committedLog.clear(zxid("2.3"));
  database.cacheCommittedTxn(txn(zxid("2.4")));
  const planFor = (learnerZxid: number) =>
    planSync({
      learnerZxid,
      canTruncate: true,
      lastCommitted: tree.lastProcessedZxid,
      committedLog: database.committedLog,
      openCatchUpLog: (from) => database.openCatchUpLog(from, true),
    }, new JuteWriter()).how;
  expect(zxids(["1.2-1.5", "2.1"]).map(planFor)).toEqual(["SNAP", "SNAP", "SNAP", "SNAP", "DIFF"]);
});
