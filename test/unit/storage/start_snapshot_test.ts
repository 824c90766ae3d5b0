/** The snapshot that a start writes, and which of those snapshots stay. */
import { describe, expect, test } from "bun:test";
import { seededRandom } from "../../../src/base/random.ts";
import { runNow } from "../../../src/storage/disk_work.ts";
import { purgeFiles } from "../../../src/storage/snapshots/purge.ts";
import {
  emptyDisk,
  logTxns,
  type OpenDatabase,
  openDatabase,
  saveEpoch,
  truncate,
} from "../../kit/storage/databases.ts";
import { dirs, namesIn, recoverFrom } from "../../kit/storage/log_files.ts";
import type { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { show, zxid } from "../../kit/replication/zab.ts";

const hintPath = `${dirs.snapshots}/.zoon.interim`;
const pathOf = (counter: number) => `${dirs.snapshots}/snapshot.${zxid(`1.${counter}`).toString(16)}`;

/** A member that is always killed before it has written the history of its txns. */
class Member {
  readonly disk: MemoryDisk = emptyDisk();
  open: OpenDatabase = openDatabase(this.disk);
  #counter = 0;

  constructor() {
    saveEpoch(this.open, "currentEpoch", 1);
  }

  /** The counters of its snapshots. */
  get snapshots(): number[] {
    const names = namesIn(this.disk).filter((name) => name.startsWith("snapshot."));
    return names.map((name) => Number.parseInt(name.slice(9), 16) % 2 ** 32).sort((one, other) =>
      one - other
    );
  }

  write(): this {
    const { fault } = this.disk;
    this.disk.fault = ({ path }) => /epochs|epochHistory/.test(path) ? "ENOSPC" : null;
    logTxns(this.open, [zxid(`1.${++this.#counter}`)]);
    this.disk.fault = fault;
    return this;
  }

  kill(): this {
    this.disk.kill(seededRandom(1));
    this.open = openDatabase(this.disk);
    return this;
  }

  /** Logs one txn, and starts again. */
  restart(times = 1, isInterim = true): this {
    for (let count = 0; count < times; count++) {
      this.write().kill().open.database.snapshots.takeAfterReplay(isInterim);
      this.disk.settle();
    }
    return this;
  }

  takeSnapshot(): this {
    this.open.database.snapshots.take();
    this.disk.settle();
    return this;
  }

  /** Lets the server serve, and look at its files. */
  scan(nowMs = 0): this {
    this.open.database.beginServing();
    this.open.database.survey.refresh(nowMs);
    this.disk.settle();
    this.open.database.endServing();
    return this;
  }
}

describe("an interim snapshot", () => {
  test("is removed by the next start, but each twelfth stays", () => {
    const member = new Member();
    expect(member.restart(2).snapshots).toEqual([0, 2]);
    expect(new TextDecoder().decode(member.disk.bytesOf(hintPath))).toMatch(/^1 2 snapshot.100000002 \d+\n$/);
    expect(member.restart(23).snapshots).toEqual([0, 12, 24, 25]);
  });

  test("lets purges leave at least twelve starts, and a bounded number of files", () => {
    const member = new Member();
    for (let starts = 1; starts <= 50; starts++) {
      runNow(member.restart().disk, purgeFiles(dirs, { keep: 3, nowMs: 0 }));
      expect(member.snapshots[0]).toBeLessThanOrEqual(Math.max(0, starts - 12));
      expect(member.snapshots[0]).toBeGreaterThanOrEqual(starts - 24);
    }
  });

  test("is removed also behind a regular snapshot, which begins a new row", () => {
    const member = new Member().restart(5).write().takeSnapshot();
    expect(member.restart(13).snapshots).toEqual([0, 6, 18, 19]);
  });

  test.each<[string, (member: Member) => unknown]>([
    ["the hint is missing", ({ disk }) => disk.lose(hintPath)],
    ["the hint is torn", ({ disk }) => disk.put(hintPath, disk.bytesOf(hintPath).slice(0, -2))],
    ["the hint has another version", ({ disk }) => disk.put(hintPath, disk.bytesOf(hintPath).with(0, 0x32))],
    ["the hint cannot be read", ({ disk }) => disk.fault = ({ path }) => path === hintPath ? "EACCES" : null],
    ["an operator has written it again", (member) => member.takeSnapshot()],
    ["a rescue has written it again", (member) => {
      member.disk.lose(pathOf(1));
      member.scan();
    }],
    ["another program has written it again", ({ disk }) => {
      disk.put(pathOf(1), makeOtherSnapshot());
    }],
  ])("stays if %s", (_, change) => {
    const member = new Member().restart();
    change(member);
    expect(member.restart().snapshots).toEqual([0, 1, 2]);
  });

  test("stays if it is the oldest snapshot", () => {
    const member = new Member().restart();
    member.disk.lose(`${dirs.snapshots}/snapshot.0`);
    expect(member.restart(2).snapshots).toEqual([1, 3]);
  });

  test("stays if the next start cannot write its own", () => {
    const member = new Member().restart();
    member.disk.fault = ({ path }) => path.endsWith(".partial") ? "ENOSPC" : null;
    expect(member.restart().snapshots).toEqual([0, 1]);
    expect(member.open.database.snapshots.error?.code).toBe("ENOSPC");
  });
});

/** @returns A snapshot of txn 1.1 with other bytes than usual. */
function makeOtherSnapshot(): Uint8Array {
  const { disk } = new Member().write();
  openDatabase(disk, ["serializeLastProcessedZxid.enabled=false"]).database.snapshots.take();
  disk.settle();
  return disk.bytesOf(pathOf(1));
}

describe("the snapshot of a start", () => {
  test("stays if it is no interim one", () => {
    expect(new Member().restart(2, false).restart(2).snapshots).toEqual([0, 1, 2, 4]);
  });

  test("is written when the server serves again, if the end of a role has aborted it", () => {
    const member = new Member().restart().write().kill();
    member.open.database.beginServing();
    member.open.database.snapshots.stop();
    member.open.database.endServing();
    member.disk.settle();
    expect(member.snapshots).toEqual([0, 1]);
    expect(member.scan().snapshots).toEqual([0, 2]);
  });

  test("begins when the server first serves, so it has no txn that a TRUNC removes", () => {
    const member = new Member().write().write().kill();
    expect([truncate(member.open, zxid("1.1")), member.snapshots]).toEqual([true, [0]]);
    expect(member.scan().snapshots).toEqual([0, 1]);
    expect(member.write().scan().snapshots).toEqual([0, 1]);
  });

  test("is not written if a TRUNC leads back to a snapshot", () => {
    const member = new Member().write().takeSnapshot().write().kill();
    expect(truncate(member.open, zxid("1.1"))).toBe(true);
    expect([member.scan().snapshots, member.open.database.snapshots.last]).toEqual([[0, 1], undefined]);
  });

  test.each([false, true])("is named for the last txn, not the epoch. It was aborted: %p", (isAborted) => {
    const member = new Member().write().kill();
    const { database } = member.open;
    saveEpoch(member.open, "currentEpoch", 2);
    database.tree.lastProcessedZxid = zxid("2.0");
    database.beginServing();
    if (isAborted) database.snapshots.stop();
    member.disk.settle();
    database.endServing();
    expect(member.scan().snapshots).toEqual([0, 1]);
  });

  test("is not written by an observer that logs nothing", () => {
    const member = new Member().write().kill();
    member.open.database.beginServing(false);
    member.open.database.survey.refresh(0);
    member.disk.settle();
    expect(member.snapshots).toEqual([0]);
  });

  test("waits for the fingerprint that only the replay has found", () => {
    const member = new Member().write().kill();
    member.disk.fault = ({ path }) => path.endsWith("epochHistory.tmp") ? "ENOSPC" : null;
    expect(member.takeSnapshot().snapshots).toEqual([0]);
    member.disk.fault = null;
    expect(member.takeSnapshot().snapshots).toEqual([0, 1]);
  });

  test.each([0, 1, 11])("hides no txn or fingerprint, wherever the power fails after %d starts", (starts) => {
    for (let calls = 0, isOver = false; !isOver; calls++) {
      for (const seed of [0, 1, 2]) {
        const member = new Member().restart(starts).write().kill();
        const { disk, open: { database } } = member;
        const { history } = database.summary;
        expect(history[0].fingerprint).not.toBeNull();
        disk.defers = "all";
        database.snapshots.takeAfterReplay(true);
        for (let count = 0; count < calls && disk.laterCount > 0; count++) disk.runLater();
        isOver = disk.laterCount === 0;
        if (seed === 0) disk.loseUnsynced();
        else disk.crash(seededRandom(calls * 3 + seed), "sectors");
        disk.defers = "fsyncs";
        expect(show(recoverFrom(disk).lastZxid)).toBe(`1.${starts + 1}`);
        expect(member.snapshots.at(-1)).toBeGreaterThanOrEqual(starts);
        expect(member.kill().open.database.summary.history).toEqual(history);
        // The crash leaves at most one snapshot more for the purge.
        expect(member.restart(2).snapshots.length).toBeLessThanOrEqual(starts === 11 ? 4 : 3);
      }
    }
  });
});
