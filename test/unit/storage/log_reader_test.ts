/**
 * Reading logs back: every prefix of one, and every kind of damage.
 *
 * @see apache/zookeeper FileTxnLog.java (FileTxnIterator) of 3.9.5
 */
import { describe, expect, test } from "bun:test";
import { silentLogger } from "../../../src/base/log.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";
import { CorruptLogError } from "../../../src/storage/errors.ts";
import { listLogsFrom, LogReader, sumLogBytesFrom } from "../../../src/storage/log/log_reader.ts";
import { logHeader } from "../../../src/storage/log/txn_log_format.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { entryOf } from "../../kit/storage/txns.ts";
import {
  append,
  closeLog,
  dirs,
  entryFor,
  join,
  logFile,
  openLog,
  readZxids,
  record,
  RecordedEffects,
  RecordedLogger,
} from "../../kit/storage/log_files.ts";

function diskWith(files: Readonly<Record<string, Uint8Array | Readonly<Uint8Array>>>): MemoryDisk {
  const disk = new MemoryDisk();
  disk.put(`${dirs.logs}/myid`, new Uint8Array(1));
  for (const [name, bytes] of Object.entries(files)) disk.put(`${dirs.logs}/${name}`, bytes as Uint8Array);
  return disk;
}

function refusal(disk: MemoryDisk, fromZxid = 0): CorruptLogError {
  try {
    readZxids(disk, fromZxid);
  } catch (error) {
    if (error instanceof CorruptLogError) return error;
    throw error;
  }
  throw new Error("nothing was refused");
}

const interrupted = "warn A txn log ends with a partial write left by a crash";

const lengthOf = (zxid: number) => record(entryFor(zxid)).length;

describe("every prefix of a log", () => {
  const whole = logFile([1, 2, 3, 4, 5]);
  const ends = [1, 2, 3, 4, 5].map((zxid) => logFile(Array.from({ length: zxid }, (_, at) => at + 1)).length);

  for (const padding of [0, 100]) {
    test(`gives its whole entries, followed by ${padding} zeros`, () => {
      for (let length = 16; length <= whole.length; length++) {
        const cut = join(whole.subarray(0, length), new Uint8Array(padding));
        const expected = ends.filter((end) => end <= length).length;
        const disk = diskWith({ "log.1": cut });
        expect(readZxids(disk)).toEqual([1, 2, 3, 4, 5].slice(0, expected));
        expect(disk.openFiles).toBe(0);
      }
    });
  }

  test("ends quietly even where newer logs follow, as after a restart", () => {
    for (let length = 16; length < whole.length; length++) {
      const kept = ends.filter((end) => end <= length).length;
      const disk = diskWith({
        "log.1": whole.subarray(0, length),
        [`log.${kept + 1}`]: logFile([kept + 1, kept + 2]),
      });
      expect(readZxids(disk)).toEqual(Array.from({ length: kept + 2 }, (_, at) => at + 1));
    }
  });

  test("of a header is refused, but for an empty last file", () => {
    expect(readZxids(diskWith({ "log.1": new Uint8Array(0) }))).toEqual([]);
    expect(readZxids(diskWith({ "log.1": logFile([1]), "log.2": new Uint8Array(0) }))).toEqual([1]);
    for (let length = 1; length < 16; length++) {
      const disk = diskWith({ "log.1": logFile([1]), "log.2": logHeader.slice(0, length) });
      const error = refusal(disk);
      expect(error).toMatchObject({ file: `${dirs.logs}/log.2`, offset: length });
      expect(disk.openFiles).toBe(0);
    }
    expect(refusal(diskWith({ "log.1": new Uint8Array(0), "log.2": logFile([2]) })).file)
      .toBe(`${dirs.logs}/log.1`);
  });

  test("that is a whole header and nothing more is an empty log", () => {
    expect(readZxids(diskWith({ "log.1": logHeader, "log.2": logFile([2]) }))).toEqual([2]);
  });
});

describe("damage", () => {
  test.each([0, 50])(
    "to any bit of any entry is refused with file and offset, before %d zeros",
    (padding) => {
      const whole = logFile([1, 2, 3], padding);
      const starts = [16, 16 + lengthOf(1), 16 + lengthOf(1) + lengthOf(2)];
      for (let at = 16; at < whole.length - padding; at++) {
        const index = starts.findLastIndex((start) => start <= at);
        const start = starts[index];
        const isFraming = (at >= start + 8 && at < start + 12) || at === start + lengthOf(index + 1) - 1;
        for (let bit = 0; bit < 8; bit++) {
          const damaged = whole.slice();
          damaged[at] ^= 1 << bit;
          const error = refusal(diskWith({ "log.1": damaged }));
          expect(error).toMatchObject({ file: `${dirs.logs}/log.1`, offset: start });
          expect(error.message).toContain(`${dirs.logs}/log.1 at byte ${start}`);
          if (!isFraming) expect(error.message).toContain("checksum");
        }
      }
    },
  );

  test("to the end byte of the last entry is refused, unless it is 0 and so may never have been written", () => {
    const bytes = logFile([1, 2], 50);
    const end = 16 + lengthOf(1) + lengthOf(2) - 1;
    bytes[end] = 0;
    const logger = new RecordedLogger();
    expect(readZxids(diskWith({ "log.1": bytes }), 0, logger)).toEqual([1]);
    expect(logger.lines).toEqual([interrupted]);
    bytes[end] = 0x43;
    expect(refusal(diskWith({ "log.1": bytes })).message).toContain("has no end marker");
  });

  test("to a length, negative or too large, is refused", () => {
    for (const length of [-1, -2, 2_097_151, 0x7fffffff]) {
      const bytes = logFile([1, 2]);
      new DataView(bytes.buffer).setInt32(16 + lengthOf(1) + 8, length);
      const error = refusal(diskWith({ "log.1": bytes }));
      expect(error.offset).toBe(16 + lengthOf(1));
      expect(error.message).toContain(`${length}`);
    }
  });

  test("to the magic is refused", () => {
    const bytes = logFile([1]);
    bytes[0] = 0;
    const error = refusal(diskWith({ "log.1": bytes }));
    expect(error).toMatchObject({ file: `${dirs.logs}/log.1`, offset: 0 });
    expect(error.message).toContain("0x004b4c47");
  });

  test("that is none, but a file of another kind, is refused with what to do", () => {
    const archive = new Uint8Array(1024);
    archive.set(new TextEncoder().encode("ustar"), 257);
    expect(refusal(diskWith({ "log.1": archive })).message).toContain("it is an archive (tar): unpack it");
    const packed = Uint8Array.of(0x1f, 0x8b, 8, ...new Uint8Array(20));
    expect(refusal(diskWith({ "log.1": packed })).message).toContain("it is compressed (gzip)");
  });

  test("to version and dbid is overlooked, as Apache does", () => {
    const bytes = logFile([1]);
    bytes.fill(0xff, 4, 16);
    expect(readZxids(diskWith({ "log.1": bytes }))).toEqual([1]);
  });

  test("that leaves an entry too short for a txn is refused though its checksum is right", () => {
    const disk = diskWith({ "log.1": join(logFile([1]), record(new Uint8Array(31).fill(7))) });
    expect(refusal(disk).message).toContain("31 bytes");
  });
});

describe("an entry that lacks a disk sector", () => {
  /** A log of txns 1 and 2 and `behind`; txn 2 is long, and sectors of it are zeros. */
  function holed(holes: (sector: number, sectors: number) => boolean, ...behind: Uint8Array[]): Uint8Array {
    const padding = new Uint8Array(4096);
    const bytes = join(logHeader, record(entryFor(1)), record(entryFor(2, 3000)), ...behind, padding);
    const start = 16 + lengthOf(1);
    const end = start + record(entryFor(2, 3000)).length;
    const first = Math.floor(start / 512);
    const last = Math.floor((end - 1) / 512);
    for (let sector = first; sector <= last; sector++) {
      if (!holes(sector - first, last - first)) continue;
      bytes.fill(0, Math.max(start, sector * 512), Math.min(end, (sector + 1) * 512));
    }
    return bytes;
  }

  test("ends the log", () => {
    const logger = new RecordedLogger();
    for (let hole = 0; hole <= 6; hole++) {
      expect(readZxids(diskWith({ "log.1": holed((sector) => sector === hole) }), 0, logger)).toEqual([1]);
    }
    expect(logger.lines).toContain(interrupted);
  });

  test("is damage if a whole entry follows, for then it may have been acknowledged", () => {
    const start = 16 + lengthOf(1);
    // The first and the last sector hold the length and the end byte, without which nothing can be told.
    for (let hole = 1; hole <= 5; hole++) {
      const damaged = record(entryFor(3));
      damaged[20] ^= 1;
      for (const behind of [[record(entryFor(3))], [damaged, record(entryFor(4))]]) {
        expect(refusal(diskWith({ "log.1": holed((sector) => sector === hole, ...behind) })).offset).toBe(
          start,
        );
      }
    }
  });

  test("is followed by the next file, unless that shows that txns are missing", () => {
    const torn = holed((sector) => sector === 2);
    expect(readZxids(diskWith({ "log.1": torn, "log.2": logFile([2, 3]) }))).toEqual([1, 2, 3]);
    expect(refusal(diskWith({ "log.1": torn, "log.4": logFile([4]) })).file).toBe(`${dirs.logs}/log.4`);
  });

  test("is not confused with damage, which leaves something in every sector", () => {
    const bytes = holed(() => false);
    bytes.fill(0, 1024, 1535);
    expect(refusal(diskWith({ "log.1": bytes })).message).toContain("checksum");
  });

  test("is found at any offset, but the four zeros at the start of an entry do not count", () => {
    // Entry 2 begins at each distance from the end of a sector; what lies before that end is lost.
    for (let before = 1; before <= 20; before++) {
      const filler = record(entryFor(1, 512 - before - 16 - record(entryFor(1, 0)).length));
      const bytes = join(logHeader, filler, record(entryFor(2, 60)), new Uint8Array(64));
      const start = 512 - before;
      expect(16 + filler.length).toBe(start);
      bytes.fill(0, start, 512);
      if (before > 4) expect(readZxids(diskWith({ "log.1": bytes }))).toEqual([1]);
      else expect(readZxids(diskWith({ "log.1": bytes }))).toEqual([1, 2]);
      bytes[600 - before] ^= 1;
      if (before <= 4) expect(refusal(diskWith({ "log.1": bytes })).offset).toBe(start);
    }
  });
});

describe("txns that were written together", () => {
  /** A log with a write for each of these groups of zxids. */
  function written(...writes: readonly (readonly number[])[]): { bytes: Uint8Array; starts: number[] } {
    const disk = diskWith({});
    const log = openLog(disk, new RecordedEffects());
    for (const zxids of writes) {
      for (const zxid of zxids) append(log, zxid);
      log.flush();
    }
    closeLog(log, disk);
    const bytes = disk.bytesOf(`${dirs.logs}/log.1`);
    const starts = [16];
    while (new DataView(bytes.buffer).getInt32(starts.at(-1)! + 8) > 0) {
      starts.push(starts.at(-1)! + new DataView(bytes.buffer).getInt32(starts.at(-1)! + 8) + 13);
    }
    return { bytes, starts };
  }

  test("are read as they were appended", () => {
    expect(readZxids(diskWith({ "log.1": written([1, 2, 3], [4], [5, 6]).bytes }))).toEqual([
      1,
      2,
      3,
      4,
      5,
      6,
    ]);
  });

  test("end the log where one of the last write is not whole, and are damage in an earlier write", () => {
    for (let first = 0; first < 6; first++) {
      for (let last = first; last < 6; last++) {
        const { bytes, starts } = written([1, 2], [3], [4, 5, 6]);
        bytes.fill(0, starts[first], starts[last + 1]);
        const disk = diskWith({ "log.1": bytes });
        // Nothing is left behind the gap, or only txns of the write in which it begins.
        const behind = new RegExp(`After it there (is|are) ${5 - last} intact txns?, up to 0x6`);
        if (first >= 3 || last === 5) expect(readZxids(disk)).toEqual([1, 2, 3, 4, 5, 6].slice(0, first));
        else expect(refusal(disk).message).toMatch(behind);
      }
    }
  });

  test("of the last write are read behind damage if the server is known to have had them all", () => {
    const { bytes, starts } = written([1], [2, 3, 4]);
    bytes.fill(0, starts[1], starts[2]);
    const read = (hadZxid: number, newer = {}) => {
      const disk = diskWith({ "log.1": bytes, ...newer });
      const reader = new LogReader({
        disk,
        directory: dirs.logs,
        fromZxid: 0,
        logger: silentLogger,
        hadZxid,
        onDamage() {},
      });
      const zxids: number[] = [];
      while (reader.next()) zxids.push(reader.zxid);
      return zxids;
    };
    expect(read(4)).toEqual([1, 3, 4]);
    expect(read(1)).toEqual([1]);
    // After a crash the same zxids were given to other txns.
    expect(read(4, { "log.2": logFile([2, 3, 4]) })).toEqual([1, 2, 3, 4]);
  });

  test("behind damage are read if the reader is to go on", () => {
    const { bytes, starts } = written([1], [2], [3, 4], [5]);
    bytes.fill(0, starts[1] + 9, starts[2] + 20);
    const damages: string[] = [];
    const options = { disk: diskWith({ "log.1": bytes }), directory: dirs.logs, fromZxid: 0, gapless: true };
    const reader = new LogReader({
      ...options,
      logger: silentLogger,
      onDamage: (damage) => damages.push(damage.name),
    });
    const zxids: number[] = [];
    while (reader.next()) zxids.push(reader.zxid);
    expect([zxids, damages]).toEqual([[1, 4, 5], ["CorruptLogError", "MissingTxnsError"]]);
  });
});

describe("an entry longer than any request", () => {
  const long = entryFor(2, 3_000_000);

  test("is read if its checksum is right, such as a closeSession with many ephemerals", () => {
    const bytes = join(logHeader, record(entryFor(1)), record(long), record(entryFor(3)));
    expect(readZxids(diskWith({ "log.1": bytes }))).toEqual([1, 2, 3]);
  });

  test("is refused as damage when anything of it is wrong, and left out if the end is missing", () => {
    const bytes = join(logHeader, record(entryFor(1)), record(long), record(entryFor(3)));
    const start = 16 + lengthOf(1);
    const wrongs: ((bytes: Uint8Array) => Uint8Array)[] = [
      (whole) => whole.fill(7, 1_000_000, 1_000_001),
      (whole) => whole.fill(0, start + long.length + 12, start + long.length + 13),
    ];
    for (const wrong of wrongs) {
      const error = refusal(diskWith({ "log.1": wrong(bytes.slice()) }));
      expect(error.offset).toBe(start);
      expect(error.message).toContain(`claims a length of ${long.length} bytes`);
    }
    expect(readZxids(diskWith({ "log.1": bytes.subarray(0, start + long.length + 12) }))).toEqual([1]);
  });
});

describe("zxids", () => {
  test("that are missing within an epoch are refused", () => {
    expect(refusal(diskWith({ "log.1": logFile([1, 2, 4]) })).offset).toBe(16 + lengthOf(1) + lengthOf(2));
    expect(refusal(diskWith({ "log.1": logFile([1, 2]), "log.5": logFile([5]) }))).toMatchObject({
      file: `${dirs.logs}/log.5`,
      offset: 16,
    });
  });

  test("may skip to the beginning of a later epoch, and only there", () => {
    const next = makeZxid(3, 1);
    const disk = diskWith({ "log.1": logFile([1, 2]), "log.300000001": logFile([next, next + 1]) });
    expect(readZxids(disk)).toEqual([1, 2, next, next + 1]);
    const hole = diskWith({ "log.1": logFile([1, 2]), "log.300000002": logFile([next + 1]) });
    expect(refusal(hole)).toMatchObject({ file: `${dirs.logs}/log.300000002`, offset: 16 });
    // As where Apache's server was sent a snapshot of 0x300000001: who begins there does not see the hole.
    expect(readZxids(hole, next + 1)).toEqual([next + 1]);
  });

  test("that are missing at the end of an epoch are refused if the next log names the txn before it", () => {
    const next = makeZxid(3, 1);
    const written = diskWith({});
    const log = openLog(written, new RecordedEffects(), { loggedZxid: () => 3 });
    append(log, next);
    closeLog(log, written);
    const named = { "log.300000001": written.bytesOf(`${dirs.logs}/log.300000001`) };
    expect(readZxids(diskWith({ "log.1": logFile([1, 2, 3]), ...named }))).toEqual([1, 2, 3, next]);
    for (const rest of [logFile([1, 2]), logFile([1, 2], 500), logFile([1, 2, 3]).slice(0, -9)]) {
      const disk = diskWith({ "log.1": rest, ...named });
      expect(refusal(disk).message).toContain(
        "Txn 0x300000001 follows 0x2: the txns between them are missing",
      );
      expect(readZxids(disk, next)).toEqual([next]);
    }
  });

  test("that come again in a later file are skipped, and reported once for a file", () => {
    const logger = new RecordedLogger();
    const disk = diskWith({ "log.1": logFile([1, 2, 3, 4]), "log.3": logFile([3, 4, 5]) });
    expect(readZxids(disk, 0, logger)).toEqual([1, 2, 3, 4, 5]);
    expect(readZxids(disk, 4)).toEqual([4, 5]);
    expect(logger.lines).toEqual([
      "warn A txn log repeats txns that were read from an earlier file; they are skipped",
    ]);
  });
});

describe("the files to be read", () => {
  const files = { "log.1": logFile([1, 2]), "log.3": logFile([3, 4]), "log.5": logFile([5, 6]) };

  test("are those with the wanted zxid or a later one in their name, and the one before", () => {
    const names = (fromZxid: number) =>
      listLogsFrom(diskWith(files), dirs.logs, fromZxid).map((file) => file.name);
    expect(names(0)).toEqual(["log.1", "log.3", "log.5"]);
    expect(names(3)).toEqual(["log.1", "log.3", "log.5"]);
    expect(names(4)).toEqual(["log.3", "log.5"]);
    expect(names(6)).toEqual(["log.5"]);
    expect(names(99)).toEqual(["log.5"]);
    expect(readZxids(diskWith(files), 4)).toEqual([4, 5, 6]);
    expect(readZxids(diskWith(files), 99)).toEqual([]);
  });

  test("are those with a log's name: copies, and files being made, are passed over", () => {
    const disk = diskWith({
      "log.1": logFile([1, 2]),
      "log.1.bak": logFile([1, 2, 3]),
      "log.xyz": new Uint8Array(3),
      "log": new Uint8Array(3),
      "logs.2": new Uint8Array(3),
      ".log.3.partial": new Uint8Array(3),
      "snapshot.9": new Uint8Array(3),
    });
    expect(readZxids(disk)).toEqual([1, 2]);
  });

  test("are measured without those that are not needed", () => {
    expect(sumLogBytesFrom(diskWith(files), dirs.logs, 4)).toBe(
      files["log.3"].length + files["log.5"].length,
    );
  });
});

test("entries larger than the reader's window, and cut by its end, come out whole", () => {
  const big = (zxid: number) =>
    entryOf({ type: 5, path: "/big", data: new Uint8Array(300_000 + zxid).fill(zxid), version: 1 }, { zxid });
  const parts = [1, 2, 3, 4, 5].map((zxid) => zxid % 2 === 0 ? entryFor(zxid) : big(zxid));
  const disk = diskWith({ "log.1": join(logHeader, ...parts.map(record)) });
  const reader = new LogReader({ disk, directory: dirs.logs, fromZxid: 0, logger: silentLogger });
  for (const part of parts) {
    expect(reader.next()).toBe(true);
    expect(Buffer.compare(reader.bytes.subarray(reader.start, reader.end), part)).toBe(0);
  }
  expect(reader.next()).toBe(false);
});
