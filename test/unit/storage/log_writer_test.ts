/**
 * The txn log as it is written: bytes, batches, rolls, full disks, failing syncs.
 *
 * @see apache/zookeeper FileTxnLog.java, FilePadding.java, SyncRequestProcessor.java
 */
import { describe, expect, test } from "bun:test";
import { seededRandom } from "../../../src/base/random.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import type { LogWriter, LogWriterOptions } from "../../../src/storage/log/log_writer.ts";
import { computePaddedLogBytes } from "../../../src/storage/log/txn_log_format.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { entryOf } from "../../kit/storage/txns.ts";
import {
  append,
  closeLog,
  dirs,
  entryFor,
  logFile,
  namesIn,
  openLog,
  readZxids,
  RecordedEffects,
  rollPolicy,
} from "../../kit/storage/log_files.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";

function setUp(): { disk: MemoryDisk; effects: RecordedEffects } {
  const disk = new MemoryDisk();
  disk.makeDirectory(dirs.logs);
  disk.fsyncDirectory("/data");
  disk.fsyncDirectory("/");
  return { disk, effects: new RecordedEffects() };
}

/**
 * Writes the first txn of a log. The fsyncs of the new file and of its name end; that of the txn is in
 * flight.
 */
function beginFsync(log: LogWriter, disk: MemoryDisk, zxid: number): void {
  append(log, zxid);
  log.flush();
  disk.runLater();
  disk.runLater();
}

const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");
const pathOf = (name: string) => `${dirs.logs}/${name}`;

describe("bytes of a log", () => {
  test("begin with the header and the entry that an Apache server wrote for the same session", () => {
    const { disk, effects } = setUp();
    const log = openLog(disk, effects);
    const entry = entryOf(
      { type: OpCode.createSession, timeoutMs: 30000 },
      { clientId: 0x01000016905d0000n, cxid: 0, zxid: 1, timeMs: 0x1a1fb563f0a },
      0x51c6d660n,
    );
    log.append(entry, 0, entry.length, 1);
    log.flush();
    expect(hex(disk.bytesOf(pathOf("log.1")).subarray(0, 77))).toBe(
      "5a4b4c47000000020000000000000000" + "00000000b9b20a29" + "00000030" +
        "01000016905d0000" + "00000000" + "0000000000000001" + "000001a1fb563f0a" + "fffffff6" +
        "00007530" + "00000002" + "0000000051c6d660" + "42",
    );
  });

  test("are followed by zeros up to the preallocated length", () => {
    const { disk, effects } = setUp();
    const log = openLog(disk, effects);
    append(log, 1);
    log.flush();
    const bytes = disk.bytesOf(pathOf("log.1"));
    expect(bytes.length).toBe(16 + 64 * 1024);
    const whole = logFile([1]);
    expect(hex(bytes.subarray(0, whole.length))).toBe(hex(whole));
    expect(bytes.subarray(whole.length).every((byte) => byte === 0)).toBe(true);
  });

  test("are preallocated as by FilePadding", () => {
    const mebi = 1024 * 1024;
    expect(computePaddedLogBytes(16, 16, 64 * mebi)).toBe(67108880);
    expect(computePaddedLogBytes(67108880 - 4097, 67108880, 64 * mebi)).toBe(67108880);
    expect(computePaddedLogBytes(67108880 - 4096, 67108880, 64 * mebi)).toBe(67108880 + 64 * mebi);
    expect(computePaddedLogBytes(70 * mebi, 67108880, 64 * mebi)).toBe(128 * mebi);
    expect(computePaddedLogBytes(1e9, 16, 0)).toBe(16);
  });

  test("stay readable if a batch is larger than the preallocated length", () => {
    const { disk, effects } = setUp();
    const log = openLog(disk, effects);
    for (let zxid = 1; zxid <= 40; zxid++) append(log, zxid, 9000);
    log.flush();
    for (let zxid = 41; zxid <= 60; zxid++) append(log, zxid);
    log.flush();
    expect(readZxids(disk)).toEqual(Array.from({ length: 60 }, (_, index) => index + 1));
  });

  test("are as long as the entries without preallocation", () => {
    const { disk, effects } = setUp();
    const log = openLog(disk, effects, { preallocBytes: 0 });
    append(log, 1);
    log.flush();
    append(log, 2);
    log.flush();
    expect(hex(disk.bytesOf(pathOf("log.1")))).toBe(hex(logFile([1, 2])));
  });
});

describe("a batch", () => {
  test("is durable with one fsync, and nothing is written before flush()", () => {
    const { disk, effects } = setUp();
    const log = openLog(disk, effects);
    for (let zxid = 1; zxid <= 5; zxid++) append(log, zxid);
    expect(namesIn(disk)).toEqual([]);
    expect(log.busy).toBe(true);
    log.flush();
    expect(effects.take()).toEqual(["durable 5"]);
    expect(log.counters).toMatchObject({ fsyncs: 1, txns: 5 });
    expect(log.busy).toBe(false);
    log.flush();
    expect(effects.take()).toEqual([]);
    expect(log.counters.fsyncs).toBe(1);
  });

  test("waits while an fsync is in flight, and the next fsync covers all txns that waited", () => {
    const { disk, effects } = setUp();
    const log = openLog(disk, effects, { fsyncEnd: "later" });
    beginFsync(log, disk, 1);
    append(log, 2);
    log.flush();
    append(log, 3);
    log.flush();
    append(log, 4);
    expect(effects.take()).toEqual([]);
    expect(disk.laterCount).toBe(1);
    disk.runLater();
    expect(effects.take()).toEqual(["durable 1"]);
    expect(disk.laterCount).toBe(1);
    disk.runLater();
    expect(effects.take()).toEqual(["durable 4"]);
    expect(log.busy).toBe(false);
  });

  test("without a flush() stays in the buffer when an fsync ends", () => {
    const { disk, effects } = setUp();
    const log = openLog(disk, effects, { fsyncEnd: "later" });
    beginFsync(log, disk, 1);
    append(log, 2);
    disk.settle();
    expect(effects.take()).toEqual(["durable 1"]);
    expect(readZxids(disk)).toEqual([1]);
  });

  test("is durable without an fsync under forceSync=no", () => {
    const { disk, effects } = setUp();
    const log = openLog(disk, effects, { forceSync: false });
    append(log, 1);
    log.flush();
    expect(effects.take()).toEqual(["durable 1"]);
    expect(log.counters.fsyncs).toBe(0);
  });
});

describe("a file that is made ahead", () => {
  /** A log that has half filled its first file. */
  function halfFull(options: Parameters<typeof openLog>[2] = {}) {
    const { disk, effects } = setUp();
    const log = openLog(disk, effects, { fsyncEnd: "later", rollPolicy: rollPolicy(8), ...options });
    let zxid = 1;
    while (!namesIn(disk).includes(".log.next")) {
      append(log, zxid++);
      log.flush();
      while (log.busy) disk.runLater();
      if (zxid > 9) expect.unreachable("half full by now");
    }
    return { disk, effects, log, nextZxid: zxid };
  }

  test("gets its name without blocking, and its txns are durable when its name is", () => {
    const { disk, effects, log, nextZxid: halfFullZxid } = halfFull();
    let nextZxid = halfFullZxid;
    while (!effects.lines.includes("snapshot wanted")) {
      append(log, nextZxid++);
      log.flush();
      disk.settle();
    }
    disk.settle();
    effects.take();
    append(log, nextZxid);
    const calls: string[] = [];
    disk.fault = ({ operation, path }) => (calls.push(`${operation} ${path.slice(dirs.logs.length)}`), null);
    log.flush();
    const name = `/log.${nextZxid}`;
    expect(calls).toEqual([
      "rename /.log.next",
      `open ${name}`,
      "fsyncDirectory ",
      `write ${name}`, // Zeros,
      `write ${name}`, // and the txn.
      `fsync ${name}`,
    ]);
    expect(disk.laterCount).toBe(2);
    disk.runLater(1);
    expect(effects.take()).toEqual([]);
    disk.runLater(0);
    expect(effects.take()).toEqual([`durable ${nextZxid}`]);
    disk.loseUnsynced();
    expect(readZxids(disk)).toEqual(Array.from({ length: nextZxid }, (_, index) => index + 1));
  });

  test("has a durable name once the log is closed", () => {
    const { disk, effects, log, nextZxid } = halfFull();
    disk.settle();
    log.roll();
    append(log, nextZxid);
    closeLog(log, disk);
    expect(effects.durable).toBe(nextZxid);
    disk.loseUnsynced();
    expect(readZxids(disk).at(-1)).toBe(nextZxid);
  });

  test("is waited for if it is needed before it is ready", () => {
    const { disk, effects, log, nextZxid } = halfFull();
    log.roll();
    append(log, nextZxid);
    log.flush();
    disk.settle();
    expect(effects.durable).toBe(nextZxid);
    expect(readZxids(disk).at(-1)).toBe(nextZxid);
  });

  test("is tried again at the roll if the disk had no room for it", () => {
    const disk = new MemoryDisk();
    disk.makeDirectory(dirs.logs);
    const effects = new RecordedEffects();
    let attempts = 0;
    disk.fault = ({ operation, path }) =>
      operation === "open" && path.endsWith("/.log.next") && attempts++ % 2 === 1 ? "ENOSPC" : null;
    const log = openLog(disk, effects, { fsyncEnd: "later", rollPolicy: rollPolicy(8) });
    for (let zxid = 1; zxid <= 40; zxid++) {
      append(log, zxid);
      log.flush();
      disk.settle();
    }
    expect(effects.durable).toBe(40);
    expect(namesIn(disk).length).toBeGreaterThan(3);
    expect(effects.take().filter((line) => !/^(durable|snapshot)/.test(line))).toEqual([]);
    expect(readZxids(disk).length).toBe(40);
  });

  test("is removed when the log is closed", () => {
    for (const isSynced of [true, false]) {
      const { disk, log } = halfFull();
      if (isSynced) disk.settle();
      closeLog(log, disk);
      disk.settle();
      expect(namesIn(disk)).not.toContain(".log.next");
      expect(disk.openFiles).toBe(0);
    }
  });
});

describe("a roll", () => {
  test("begins a file named after the next txn", () => {
    const { disk, effects } = setUp();
    const log = openLog(disk, effects, { fsyncEnd: "later" });
    append(log, 1);
    append(log, 2);
    log.flush();
    disk.settle();
    log.roll();
    append(log, 3);
    log.flush();
    disk.settle();
    expect(effects.durable).toBe(3);
    expect(namesIn(disk)).toEqual(["log.1", "log.3"]);
    expect(readZxids(disk)).toEqual([1, 2, 3]);
    closeLog(log, disk);
    expect(disk.openFiles).toBe(0);
  });

  test("happens between half of snapCount and all of it, and asks for a snapshot", () => {
    const { disk, effects } = setUp();
    const log = openLog(disk, effects, { rollPolicy: rollPolicy(20) });
    const wishes: number[] = [];
    for (let zxid = 1; zxid <= 200; zxid++) {
      append(log, zxid);
      log.flush();
      if (effects.take().includes("snapshot wanted")) wishes.push(zxid);
    }
    expect(wishes.length).toBeGreaterThan(8);
    let before = 0;
    for (const zxid of wishes) {
      expect(zxid - before).toBeGreaterThan(10);
      expect(zxid - before).toBeLessThanOrEqual(20);
      before = zxid;
    }
    expect(namesIn(disk).filter((name) => name.startsWith("log.")).length).toBe(wishes.length + 1);
    expect(readZxids(disk).length).toBe(200);
  });

  describe.each([0, 64, 100, 1024])("with %d KB preallocated", (preallocKb) => {
    const limitBytes = 100 * 1024;

    /** Writes 60 txns of about 4 KB, one at a time. */
    function write(options: Partial<LogWriterOptions>) {
      const { disk, effects } = setUp();
      const log = openLog(disk, effects, { preallocBytes: preallocKb * 1024, ...options });
      for (let zxid = 1; zxid <= 60; zxid++) {
        append(log, zxid, 4000);
        log.flush();
      }
      const snapshots = effects.lines.filter((line) => line === "snapshot wanted").length;
      return { disk, snapshots, logs: namesIn(disk).filter((name) => name.startsWith("log.")) };
    }

    test("happens between half of snapSizeLimitInKb of txns and all of it, and asks for a snapshot", () => {
      const { snapshots } = write({ rollPolicy: rollPolicy(1e9, limitBytes) });
      expect(snapshots).toBeWithin(2, 5);
    });

    test("happens after txnLogSizeLimitInKb of txns, and asks for no snapshot", () => {
      const { disk, snapshots, logs } = write({ fileBytesLimit: limitBytes });
      expect([snapshots, logs]).toEqual([0, ["log.1", "log.1b", "log.35"]]);
      expect(readZxids(disk).length).toBe(60);
    });

    test("does not happen without a limit", () => {
      const { snapshots, logs } = write({});
      expect([snapshots, logs]).toEqual([0, ["log.1"]]);
    });
  });
});

describe("a full disk", () => {
  test("refuses the whole batch, keeps what was there, and takes writes again once there is room", () => {
    const { disk, effects } = setUp();
    const log = openLog(disk, effects, { preallocBytes: 0 });
    append(log, 1);
    append(log, 2);
    log.flush();
    const before = disk.bytesOf(pathOf("log.1"));
    disk.capacityBytes = disk.usedBytes;
    for (let zxid = 3; zxid <= 9; zxid++) append(log, zxid, 2000);
    log.flush();
    expect(effects.take()).toEqual(["durable 2", "refused 3 ENOSPC"]);
    expect(hex(disk.bytesOf(pathOf("log.1")))).toBe(hex(before));
    expect(log.busy).toBe(false);
    append(log, 3, 9000);
    log.flush();
    expect(effects.take()).toEqual(["refused 3 ENOSPC"]);
    disk.capacityBytes = Infinity;
    append(log, 3);
    log.flush();
    expect(effects.take()).toEqual(["durable 3"]);
    expect(readZxids(disk)).toEqual([1, 2, 3]);
  });

  test("refuses the first batch of all without leaving a file", () => {
    const { disk, effects } = setUp();
    const log = openLog(disk, effects);
    disk.capacityBytes = disk.usedBytes;
    append(log, 1);
    log.flush();
    expect(effects.take()).toEqual(["refused 1 ENOSPC"]);
    expect(namesIn(disk)).toEqual([]);
    expect(disk.openFiles).toBe(0);
    disk.capacityBytes = Infinity;
    append(log, 1);
    log.flush();
    expect(effects.take()).toEqual(["durable 1"]);
  });

  test("that fills during an fsync refuses only the txns that waited", () => {
    const { disk, effects } = setUp();
    const log = openLog(disk, effects, { preallocBytes: 0, fsyncEnd: "later" });
    beginFsync(log, disk, 1);
    disk.capacityBytes = disk.usedBytes;
    append(log, 2, 9000);
    log.flush();
    disk.settle();
    expect(effects.take().sort()).toEqual(["durable 1", "refused 2 ENOSPC"]);
    expect(readZxids(disk)).toEqual([1]);
  });

  test("refuses txns only when the cut is durable, and with them those that came meanwhile", () => {
    const { disk, effects } = setUp();
    const log = openLog(disk, effects, { preallocBytes: 0, fsyncEnd: "later" });
    beginFsync(log, disk, 1);
    disk.settle();
    disk.capacityBytes = disk.usedBytes;
    append(log, 2, 9000);
    log.flush();
    disk.capacityBytes = Infinity;
    append(log, 3);
    log.flush();
    expect([effects.take(), log.busy]).toEqual([["durable 1"], true]);
    disk.settle();
    expect([effects.take(), log.busy, readZxids(disk)]).toEqual([["refused 2 ENOSPC"], false, [1]]);
  });

  slowTest("never brings refused entries back, not even after a crash", () => {
    for (let seed = 0; seed < 100; seed++) {
      const { disk, effects } = setUp();
      const log = openLog(disk, effects, { preallocBytes: 0 });
      append(log, 1);
      log.flush();
      disk.capacityBytes = disk.usedBytes;
      for (let zxid = 2; zxid <= 40; zxid++) append(log, zxid, 300);
      log.flush();
      expect(effects.refusedFrom).toBe(2);
      disk.crash(seededRandom(seed), seed % 2 === 0 ? "order" : "sectors");
      expect(readZxids(disk)).toEqual([1]);
    }
  });
});

describe("an owner that writes from a callback", () => {
  test("can append the refused zxid again from onRefused", () => {
    for (const fsyncEnd of ["at once", "later"] as const) {
      const { disk, effects } = setUp();
      const log = openLog(disk, effects, { preallocBytes: 0, fsyncEnd });
      append(log, 1);
      log.flush();
      disk.settle();
      disk.capacityBytes = disk.usedBytes;
      const refused = effects.onRefused.bind(effects);
      effects.onRefused = (firstZxid, error) => {
        refused(firstZxid, error);
        disk.capacityBytes = Infinity;
        append(log, firstZxid, 100);
      };
      append(log, 2, 9000);
      append(log, 3, 9000);
      log.flush();
      disk.settle();
      expect(effects.take()).toEqual(["durable 1", "refused 2 ENOSPC"]);
      expect(log.busy).toBe(true);
      log.flush();
      disk.settle();
      expect(effects.take()).toEqual(["durable 2"]);
      expect(readZxids(disk)).toEqual([1, 2]);
    }
  });

  test("can append and flush from onDurable", () => {
    for (const fsyncEnd of ["at once", "later"] as const) {
      const { disk, effects } = setUp();
      const log = openLog(disk, effects, { fsyncEnd });
      const durable = effects.onDurable.bind(effects);
      effects.onDurable = (zxid) => {
        durable(zxid);
        if (zxid >= 5) return;
        append(log, zxid + 1);
        log.flush();
      };
      append(log, 1);
      log.flush();
      disk.settle();
      expect(effects.take()).toEqual([1, 2, 3, 4, 5].map((zxid) => `durable ${zxid}`));
      expect(readZxids(disk)).toEqual([1, 2, 3, 4, 5]);
    }
  });

  test("gets the same new file again if opening it failed after the rename", () => {
    const { disk, effects } = setUp();
    const log = openLog(disk, effects);
    let opens = 0;
    disk.fault = ({ operation }) => operation === "open" && ++opens === 2 ? "EMFILE" : null;
    append(log, 1);
    log.flush();
    expect(effects.take()).toEqual(["refused 1 EMFILE"]);
    expect(readZxids(disk)).toEqual([]);
    append(log, 1);
    log.flush();
    expect(effects.take()).toEqual(["durable 1"]);
    expect(readZxids(disk)).toEqual([1]);
    expect(namesIn(disk)).toEqual(["log.1"]);
  });
});

describe("an error that leaves the content of the file unknown", () => {
  for (const fsyncEnd of ["at once", "later"] as const) {
    test(`in an fsync is fatal, reported once, and nothing is written afterwards (${fsyncEnd})`, () => {
      const { disk, effects } = setUp();
      const log = openLog(disk, effects, { fsyncEnd });
      append(log, 1);
      log.flush();
      disk.settle();
      disk.fault = ({ operation }) => operation === "fsync" ? "EIO" : null;
      append(log, 2);
      log.flush();
      disk.settle();
      expect(effects.take()).toEqual(["durable 1", "fatal EIO"]);
      expect(disk.openFiles).toBe(0);
      disk.fault = null;
      const { calls } = disk;
      append(log, 3);
      log.flush();
      closeLog(log, disk);
      expect(disk.calls).toBe(calls);
      expect(effects.take()).toEqual([]);
    });
  }

  test("in cutting off a failed batch is fatal", () => {
    const { disk, effects } = setUp();
    const log = openLog(disk, effects);
    append(log, 1);
    log.flush();
    disk.fault = ({ operation }) => operation === "write" || operation === "truncate" ? "EIO" : null;
    append(log, 2);
    log.flush();
    expect(effects.take()).toEqual(["durable 1", "fatal EIO"]);
  });
});

describe("closing", () => {
  test("writes and fsyncs what was appended, and closes every file", () => {
    const { disk, effects } = setUp();
    const log = openLog(disk, effects);
    append(log, 1);
    log.flush();
    append(log, 2);
    closeLog(log, disk);
    expect(effects.take()).toEqual(["durable 1", "durable 2"]);
    disk.crash({ uint32: () => 0 });
    expect(readZxids(disk)).toEqual([1, 2]);
  });

  test("waits for the fsync in flight, and writes what waited for it", () => {
    const { disk, effects } = setUp();
    const log = openLog(disk, effects, { fsyncEnd: "later" });
    beginFsync(log, disk, 1);
    append(log, 2);
    closeLog(log, disk);
    expect(effects.take()).toEqual(["durable 1", "durable 2"]);
    expect(disk.openFiles).toBe(0);
    disk.crash({ uint32: () => 0 });
    expect(readZxids(disk)).toEqual([1, 2]);
  });
});

test("a file is complete before it has its name: a crash at its creation leaves no log without a header", () => {
  for (let failing = 0;; failing++) {
    const { disk, effects } = setUp();
    const log = openLog(disk, effects);
    const from = disk.calls;
    let reached = false;
    disk.fault = ({ index }) => {
      reached ||= index >= from + failing;
      return index >= from + failing ? "EIO" : null;
    };
    append(log, 1);
    log.flush();
    disk.fault = null;
    for (const name of namesIn(disk).filter((name) => name.startsWith("log."))) {
      expect(disk.bytesOf(pathOf(name)).length).toBeGreaterThanOrEqual(16);
    }
    if (!reached) {
      expect(effects.take()).toEqual(["durable 1"]);
      return;
    }
    expect(effects.durable).toBe(0);
  }
});

test("an entry is copied when it is appended", () => {
  const { disk, effects } = setUp();
  const log = openLog(disk, effects);
  const entry = entryFor(1, 500);
  log.append(entry, 0, entry.length, 1);
  entry.fill(0);
  log.flush();
  expect(readZxids(disk)).toEqual([1]);
});

slowTest("entries stay whole wherever a chunk of the buffer ends in them", () => {
  const overhead = logFile([1]).length - 16 - 5;
  for (let gap = -30; gap < overhead + 30; gap++) {
    const { disk, effects } = setUp();
    const log = openLog(disk, effects, { preallocBytes: 0 });
    [128 * 1024 - overhead - gap, 5, gap === 0 ? 900_000 : 5].forEach((bytes, at) =>
      append(log, at + 1, bytes)
    );
    log.flush();
    expect([readZxids(disk), log.bufferedBytes]).toEqual([[1, 2, 3], 0]);
  }
});
