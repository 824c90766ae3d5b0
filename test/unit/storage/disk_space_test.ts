/** Which old files a server keeps: all that Apache has kept, and no more than its volume can hold. */
import { describe, expect, test } from "bun:test";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";
import { findLogBytesMax } from "../../../src/storage/snapshots/volume_space.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import {
  appendDurably,
  closeDatabase,
  type OpenDatabase,
  openDatabase,
} from "../../kit/storage/databases.ts";
import { dirs, namesIn, RecordedLogger } from "../../kit/storage/log_files.ts";
import { entryOf } from "../../kit/storage/txns.ts";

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

  /** Logs and applies txns that leave the tree small. */
  write(count: number, dataBytes = 1): this {
    for (let done = 0; done < count; done++) {
      const zxid = makeZxid(0, ++this.#counter);
      const body = { type: OpCode.setData, path: "/", data: new Uint8Array(dataBytes), version: 1 } as const;
      const bytes = entryOf(body, { zxid });
      appendDurably(this.open, [{ zxid, bytes, start: 0, end: bytes.length }]);
      this.open.tree.apply(bytes, 0, bytes.length, null, null);
    }
    return this;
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
      const server = new Server(2 * mb).start(...settings).write(1000, 20_000);
      expect(server.open.user.lines.filter((line) => !line.startsWith("durable"))).toEqual([]);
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

  test("is not purged by a start, which leaves old files for an hour, but after the next snapshot", () => {
    const server = new Server(2 * mb).start().takeSnapshots(5).write(1).stop();
    server.disk.volumeBytes = 1.5 * server.disk.usedBytes;
    expect(server.start().snapshots).toBe(6);
    expect(server.takeSnapshots(7).snapshots).toBe(3);
  });

  test("limits the log to a sixteenth of its size, or to the size of a tree of up to an eighth", () => {
    const limits = [1, 100, 101].map((tree) => findLogBytesMax({ logs: 800, snapshots: 8000 }, tree));
    expect(limits).toEqual([50, 100, Infinity]);
    expect(findLogBytesMax({ logs: 8000, snapshots: 800 }, 101)).toBe(Infinity);
  });
});
