/** Which old files a server keeps: all that Apache has kept, and no more than its volume can hold. */
import { describe, expect, test } from "bun:test";
import { seededRandom } from "../../../src/base/random.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";
import { parentOf } from "../../../src/storage/file_names.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import {
  appendDurably,
  closeDatabase,
  type OpenDatabase,
  openDatabase,
} from "../../kit/storage/databases.ts";
import { dirs, namesIn, RecordedLogger, recoverFrom } from "../../kit/storage/log_files.ts";
import { create, entryOf } from "../../kit/storage/txns.ts";

const marker = `${dirs.snapshots}/keepOldFiles`;
const mb = 2 ** 20;

/** A standalone server. */
class Server {
  readonly disk = new MemoryDisk();
  readonly logger = new RecordedLogger();
  open!: OpenDatabase;
  #counter = 0;

  constructor(volumeBytes = Infinity) {
    this.disk.capacityBytes = this.disk.volumeBytes = volumeBytes;
    this.disk.makeDirectory(dirs.snapshots);
    for (const path of ["/", parentOf(dirs.snapshots)]) this.disk.fsyncDirectory(path);
  }

  get snapshots(): number {
    return namesIn(this.disk).filter((name) => name.startsWith("snapshot.")).length;
  }

  start(...settings: string[]): this {
    this.open = openDatabase(this.disk, settings, this.logger, []);
    this.open.database.survey.refresh(0);
    this.open.database.beginServing();
    this.disk.settle();
    return this;
  }

  stop(): this {
    closeDatabase(this.open);
    return this;
  }

  get refusals(): string[] {
    return this.open.user.lines.filter((line) => !line.startsWith("durable"));
  }

  /** Adds znodes of 20 kB, until the tree has about this size. */
  fillTree(bytes: number): this {
    for (let done = 0; done < bytes; done += 20_000) {
      this.#commit(create(`/${done}`, { data: new Uint8Array(20_000) }));
    }
    return this;
  }

  /** Logs and applies txns that leave the tree small. */
  write(count: number, dataBytes = 1): this {
    for (let done = 0; done < count; done++) {
      this.#commit({ type: OpCode.setData, path: "/", data: new Uint8Array(dataBytes), version: 1 });
    }
    return this;
  }

  #commit(body: Parameters<typeof entryOf>[0]): void {
    const zxid = makeZxid(0, ++this.#counter);
    const bytes = entryOf(body, { zxid });
    appendDurably(this.open, [{ zxid, bytes, start: 0, end: bytes.length }]);
    this.open.tree.apply(bytes, 0, bytes.length, null, null);
  }

  /** Writes txns and snapshots until there are this many snapshots, or would be without a purge. */
  takeSnapshots(count: number): this {
    for (let taken = this.snapshots; taken < count; taken++) {
      this.write(1).open.database.snapshots.take();
      this.disk.settle();
    }
    return this;
  }

  /** Runs the purge that is due each hour. */
  purge(isConfigured?: true): this {
    this.open.database.snapshots.purge({ keepSnapshots: 3, everyMs: 3_600_000, isConfigured });
    this.disk.settle();
    return this;
  }

  /** Leaves this many snapshots, and none of the files that only Zoon writes. */
  leaveApacheData(snapshots: number): this {
    this.start().takeSnapshots(snapshots).stop();
    for (const name of [".zoon.epochs", "epochHistory"]) this.disk.remove(`${dirs.snapshots}/${name}`);
    this.disk.fsyncDirectory(dirs.snapshots);
    return this;
  }
}

describe("Apache's old files", () => {
  test("are not purged, also after a restart, and each start says so", () => {
    const server = new Server().leaveApacheData(4).start().stop().start().takeSnapshots(6).purge();
    expect(server.snapshots).toBe(6);
    server.open.database.snapshots.planFirstPurge({ keepSnapshots: 3, everyMs: 1 }, () => {});
    expect(server.logger.lines).toEqual([expect.stringContaining("never removed, as with Apache")]);
  });

  test("are purged once the key is set, or the marker is removed", () => {
    expect(new Server().leaveApacheData(5).start().purge(true).snapshots).toBe(3);
    const server = new Server().leaveApacheData(5).start();
    server.disk.remove(marker);
    expect(server.purge().snapshots).toBe(3);
  });

  test.each<[string, boolean, number, string[]]>([
    ["four snapshots", true, 4, []],
    ["four snapshots, and purges are off", true, 4, ["autopurge.purgeInterval=0"]],
    ["four snapshots, and zoo.cfg asks for purges", false, 4, ["autopurge.purgeInterval=1"]],
    ["three snapshots", false, 3, []],
  ])("with %s, get the marker: %p", (_, isMarked, snapshots, settings) => {
    expect(new Server().leaveApacheData(snapshots).start(...settings).disk.exists(marker)).toBe(isMarked);
  });

  test("are not mistaken for those of Zoon", () => {
    expect(new Server().start().takeSnapshots(6).stop().start().purge().snapshots).toBe(3);
  });

  test("get the marker before any history file, so a start that cannot create it fails", () => {
    const server = new Server().leaveApacheData(4);
    server.disk.fault = ({ path }) => path === marker ? "ENOSPC" : null;
    expect(() => server.start()).toThrow("keepOldFiles: the disk is full");
    server.disk.fault = null;
    expect(server.start().purge().snapshots).toBe(4);
  });

  test("are joined by the snapshot of each start", () => {
    const server = new Server().leaveApacheData(4).start();
    for (let starts = 0; starts < 3; starts++) server.write(1).stop().start();
    expect(server.snapshots).toBe(7);
  });
});

describe("a small volume", () => {
  test.each([[[]], [["autopurge.purgeInterval=1"]], [["autopurge.purgeInterval=10m"]]])(
    "takes ten times its size in large values, with %p",
    (settings) => {
      expect(new Server(2 * mb).start(...settings).write(1000, 20_000).refusals).toEqual([]);
    },
  );

  test.each([0.11, 0.14, 0.23])("takes twice its size beside a tree with %p of it", (share) => {
    const server = new Server(4 * mb).start().fillTree(share * 4 * mb).write(420, 20_000);
    expect([server.refusals, server.open.database.snapshots.error]).toEqual([[], null]);
  });

  test("loses its redundant old files, but none that may be the last copy of a txn", () => {
    const server = new Server(4 * mb).start();
    const [redundant, other] = ["-redundant", ""].map((ending) => {
      const directory = `${dirs.snapshots}.replaced-29990101T000000${ending}`;
      server.disk.makeDirectory(directory);
      server.disk.put(`${directory}/log.1`, new Uint8Array(ending === "" ? 1 : mb));
      return directory;
    });
    expect(server.takeSnapshots(2).disk.exists(redundant)).toBe(true);
    server.disk.put(`${redundant}/log.2`, new Uint8Array(1.5 * mb));
    server.takeSnapshots(3);
    expect([server.disk.exists(redundant), server.disk.exists(`${other}/log.1`)]).toEqual([false, true]);
  });

  test("with room gets its snapshot while the hourly purge hangs", () => {
    const server = new Server(2 * mb).start().takeSnapshots(5).write(1);
    const { disk, open: { database: { snapshots } } } = server;
    disk.defers = "all";
    snapshots.purge({ keepSnapshots: 3, everyMs: 3_600_000 });
    snapshots.take();
    // The purge's first call stays at the head of the queue.
    while (disk.laterCount > 1) disk.runLater(1);
    expect([server.snapshots, snapshots.isWriting]).toEqual([6, false]);
  });

  test("gets its snapshot even if the purge fails", () => {
    const server = new Server(2 * mb).start().takeSnapshots(5);
    server.disk.volumeBytes = server.disk.usedBytes;
    server.disk.fault = ({ operation }) => operation === "remove" ? "EACCES" : null;
    expect(server.takeSnapshots(6).snapshots).toBe(6);
    expect(server.logger.lines).toEqual([expect.stringContaining("Old files could not be removed")]);
  });

  test.each(["order", "sectors"] as const)(
    "has two whole snapshots and their logs after a power cut at any step (%s)",
    (loss) => {
      let calls = 0;
      for (let isWriting = true; isWriting; calls++) {
        const server = new Server(2 * mb).start("snapCount=4").write(16);
        const { disk, open: { database: { snapshots }, tree: { lastProcessedZxid } } } = server;
        expect(server.snapshots).toBeGreaterThan(3);
        disk.volumeBytes = disk.usedBytes;
        disk.defers = "all";
        snapshots.take();
        for (let done = 0; done < calls && snapshots.isWriting; done++) disk.runLater();
        isWriting = snapshots.isWriting;
        if (!isWriting) expect(server.snapshots).toBeLessThanOrEqual(3);
        disk.crash(seededRandom(calls), loss);
        disk.defers = "fsyncs";
        expect(recoverFrom(disk).lastZxid).toBe(lastProcessedZxid);
        const names = namesIn(disk).filter((name) => name.startsWith("snapshot."));
        const newest = Math.max(...names.map((name) => Number.parseInt(name.slice(9), 16)));
        disk.remove(`${dirs.snapshots}/snapshot.${newest.toString(16)}`);
        expect(server.snapshots).toBeGreaterThan(0);
        expect(recoverFrom(disk).lastZxid).toBe(lastProcessedZxid);
      }
      expect(calls).toBeGreaterThan(10);
    },
  );

  test("is purged only when the files take more than its free space; preallocation does not count", () => {
    const server = new Server(2 * mb).start("preAllocSize=4096").takeSnapshots(10);
    expect(server.snapshots).toBe(10);
    server.disk.put("/other", new Uint8Array(2 * mb - 1.8 * server.disk.usedBytes));
    expect(server.takeSnapshots(11).snapshots).toBe(3);
  });

  test("that others have filled brings no early snapshot", () => {
    const server = new Server(8 * mb);
    server.disk.put("/other", new Uint8Array(7.5 * mb));
    expect(server.start().write(10, 20_000).snapshots).toBe(1);
  });

  test.each([
    "autopurge.purgeInterval=0",
    "autopurge.purgeInterval=2",
    "autopurge.snapRetainCount=4",
    "autopurge.snapRetainDays=1",
    "keepOldFiles",
  ])("keeps its history with %s", (setting) => {
    const server = new Server(2 * mb);
    if (setting === "keepOldFiles") server.disk.put(marker, new Uint8Array());
    expect(server.start(...setting.includes("=") ? [setting] : []).write(60, 20_000).snapshots).toBe(1);
    expect(server.takeSnapshots(8).snapshots).toBe(8);
  });

  test("is not purged between two roles", () => {
    const server = new Server(2 * mb).start().takeSnapshots(5);
    server.disk.volumeBytes = server.disk.usedBytes;
    server.open.database.endServing();
    expect(server.takeSnapshots(6).snapshots).toBe(6);
  });

  test("is not purged by a start, which leaves old files for an hour, but before the next snapshot", () => {
    const server = new Server(2 * mb).start().takeSnapshots(5).write(1).stop();
    server.disk.volumeBytes = 1.5 * server.disk.usedBytes;
    expect(server.start().snapshots).toBe(6);
    expect(server.takeSnapshots(7).snapshots).toBe(3);
  });

  test("pads a log to no more than a sixteenth of it, since the padding may take space", () => {
    const { disk } = new Server(2 * mb).start("preAllocSize=65536").write(1);
    expect(disk.sizeOf(`${dirs.logs}/log.1`)).toBe(mb / 8);
  });

  test("that reports a size of 0 brings no early snapshot", () => {
    const server = new Server();
    server.disk.volumeBytes = 0;
    expect(server.start().write(10, 20_000).snapshots).toBe(1);
  });
});
