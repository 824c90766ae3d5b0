/** A whole server on a disk in memory: what it makes of the data it finds, and what it leaves. */
import { describe, expect, test } from "bun:test";
import { type LogFields, silentLogger } from "../../../src/base/log.ts";
import { loadServerConfig } from "../../../src/config/zoo_cfg.ts";
import { type ServerEnvironment, startServer } from "../../../src/server/server.ts";
import { logName, snapshotName } from "../../../src/storage/file_names.ts";
import { logHeader } from "../../../src/storage/log/txn_log_format.ts";
import { expectFailure } from "../../kit/failure.ts";
import { viewOf } from "../../kit/serving/status.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { entryFor, join, record, RecordedLogger } from "../../kit/storage/log_files.ts";
import { ManualClock } from "../../kit/memory/manual_clock.ts";
import { environmentWithDisk, stopOn, workUntil } from "../../kit/memory/server_environment.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";

function start(
  disk: MemoryDisk,
  settings: readonly string[] = [],
  holder = "10 a",
  environment: Partial<ServerEnvironment> = {},
) {
  const text = ["dataDir=/data", ...settings].join("\n");
  const { config } = loadServerConfig({
    file: "zoo.cfg",
    overrides: [],
    serverId: undefined,
    readFile: (path) => path === "zoo.cfg" ? new TextEncoder().encode(text) : undefined,
  });
  return startServer(config, {
    ...environmentWithDisk(disk),
    ...environment,
    lockHolder: { identity: holder, isRunning: () => true, identifyDirectory: () => "here" },
  });
}

const namesIn = (disk: MemoryDisk) =>
  disk.list("/data/version-2").filter((name) => name !== ".zoon.epochs" && name !== "epochHistory").sort();

/** A server made its database and was killed after this number of txns. */
async function usedDisk(txns: number): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  await stopOn(disk, await start(disk));
  const entries = Array.from({ length: txns }, (_, at) => record(entryFor(at + 1)));
  disk.put("/data/version-2/log.1", join(logHeader, ...entries));
  return disk;
}

describe("a server that starts", () => {
  test("makes a database where there is none, and leaves only that when it stops", async () => {
    const disk = new MemoryDisk();
    const server = await start(disk);
    expect(namesIn(disk)).toEqual(["snapshot.0"]);
    expect(disk.list("/data").sort()).toEqual([".zoon.lock", "version-2"]);
    await stopOn(disk, server);
    expect(disk.list("/data")).toEqual(["version-2"]);
    expect(disk.openFiles).toBe(0);
  });

  test("takes a snapshot in the background if it replayed a txn, and else none", async () => {
    const disk = await usedDisk(1);
    const server = await start(disk);
    expect([viewOf(server).lastZxid, disk.laterCount]).toEqual([1, 1]);
    disk.settle();
    expect(namesIn(disk)).toEqual([".zoon.interim", "log.1", "snapshot.0", "snapshot.1"]);
    await stopOn(disk, server);
    expect([viewOf(await start(disk)).lastZxid, disk.laterCount]).toEqual([1, 0]);
  });

  test.each([
    [9, "snapCount=20", true],
    [10, "snapCount=20", false],
    [1, "autopurge.purgeInterval=0", false],
  ])("replays %d txns with %s. Its snapshot is an interim one: %p", async (txns, setting, isInterim) => {
    const disk = await usedDisk(txns);
    await start(disk, [setting]);
    disk.settle();
    expect(namesIn(disk)).toContain(snapshotName(txns));
    expect(namesIn(disk).includes(".zoon.interim")).toBe(isInterim);
  });

  test("needs only the newest snapshot and the newest log", async () => {
    const disk = await usedDisk(1);
    for (let zxid = 1; zxid <= 4; zxid++) {
      disk.put(`/data/version-2/${logName(zxid)}`, join(logHeader, record(entryFor(zxid))));
      if (zxid > 1) {
        for (const name of [logName(zxid - 1), snapshotName(zxid - 2)]) {
          disk.lose(`/data/version-2/${name}`);
        }
      }
      const server = await start(disk);
      expect(viewOf(server).lastZxid).toBe(zxid);
      disk.settle();
      await stopOn(disk, server);
    }
  });

  test("reports a failure of that snapshot until a retry has written it", async () => {
    const disk = await usedDisk(1);
    const clock = new ManualClock();
    disk.fault = ({ path }) => path.includes(".snapshot.") ? "ENOSPC" : null;
    const server = await start(disk, [], undefined, { clock });
    disk.settle();
    expect(viewOf(server)).toMatchObject({ diskError: undefined, snapshotError: { code: "ENOSPC" } });
    disk.fault = null;
    for (const untilMs = clock.nowMs + 12_000; clock.fireNext(untilMs);) disk.settle();
    expect(viewOf(server).snapshotError).toBeUndefined();
    expect(namesIn(disk)).toEqual([".zoon.interim", "log.1", "snapshot.0", "snapshot.1"]);
    await stopOn(disk, server);
  });

  test("and stops while it writes a snapshot leaves no part of it", async () => {
    const disk = await usedDisk(10);
    const server = await start(disk, ["snapCount=20"]);
    await stopOn(disk, server);
    disk.settle();
    expect(namesIn(disk)).toEqual(["acceptedEpoch", "currentEpoch", "log.1", "snapshot.0"]);
    expect(disk.openFiles).toBe(0);
  });

  test("refuses data without the end that they had when it stopped", async () => {
    const disk = await usedDisk(3);
    const whole = disk.bytesOf("/data/version-2/log.1");
    await stopOn(disk, await start(disk));
    disk.put("/data/version-2/log.1", whole.slice(0, -1));
    await expectFailure(start(disk), "had txns up to 0x3, but the data in /data/version-2 ends at 0x2");
    disk.put("/data/version-2/log.1", whole);
    expect(viewOf(await start(disk)).lastZxid).toBe(3);
  });

  test("is refused if another server uses its data, or only its logs", async () => {
    const disk = new MemoryDisk();
    await start(disk, ["dataLogDir=/logs"]);
    await expectFailure(start(disk, [], "20 b"), "/data belongs to a running server");
    await expectFailure(
      start(disk, ["dataDir=/other", "dataLogDir=/logs"], "20 b"),
      "/logs belongs to a running server",
    );
    expect(disk.list("/other")).toEqual(["version-2"]);
  });

  slowTest(
    "removes no old file in the first hour by default, and says which ones will go and how to keep them",
    async () => {
      const disk = await usedDisk(9);
      const snapshot = disk.bytesOf("/data/version-2/snapshot.0");
      for (const name of ["snapshot.3", "snapshot.5", "snapshot.7"]) {
        disk.put(`/data/version-2/${name}`, snapshot);
      }
      const clock = new ManualClock();
      const logger = new RecordedLogger();
      const server = await start(disk, [], "10 a", { logger, clock });
      expect(logger.lines).toEqual([expect.stringContaining("To keep them, set autopurge.purgeInterval=0")]);
      const runTo = (ms: number) => {
        while (clock.fireNext(ms));
      };
      const startMs = clock.nowMs;
      runTo(startMs + 3_590_000);
      expect(namesIn(disk)).toContain("snapshot.0");
      runTo(startMs + 3_610_000);
      expect(namesIn(disk)).toEqual([
        ".snapshot.9.partial",
        "log.1",
        "snapshot.3",
        "snapshot.5",
        "snapshot.7",
      ]);
      expect(logger.infos.at(-1)).toBe("Old snapshots and txn logs removed");
      await stopOn(disk, server);
    },
  );

  slowTest("removes old files in the background, also while it writes a snapshot", async () => {
    const disk = await usedDisk(300);
    const snapshot = disk.bytesOf("/data/version-2/snapshot.0");
    for (let zxid = 1; zxid < 253; zxid++) {
      disk.put(`/data/version-2/snapshot.${zxid.toString(16)}`, snapshot);
    }
    const snapshots = () => namesIn(disk).filter((name) => name.startsWith("snapshot.")).length;
    const clock = new ManualClock();
    // It begins a snapshot, which does not end before the disk is settled.
    const server = await start(disk, ["snapCount=20"], "10 a", { clock });
    const startMs = clock.nowMs;
    const left = [3_599_000, 3_605_000].map((ms) => {
      while (clock.fireNext(startMs + ms));
      return snapshots();
    });
    expect([disk.laterCount, left]).toEqual([1, [253, 3]]);
    disk.settle();
    expect(namesIn(disk)).toContain("snapshot.12c");
    await stopOn(disk, server);
  });

  test("with an empty database names data that lies nearby", async () => {
    const nearby: Record<string, string[]> = {
      "/version-2/log.5": ["/version-2"],
      "/data/zookeeper/version-2/snapshot.5": ["/data/zookeeper/version-2"],
      "/Data /version-2/snapshot.5": ["/Data /version-2"],
      "/data/version-2/acceptedEpoch": ["/data/version-2/acceptedEpoch"],
      "/data/version-2/snapshot.5.bak": ["/data/version-2/snapshot.5.bak"],
      "/data/zookeeper_server.pid": [],
    };
    for (const [file, found] of Object.entries(nearby)) {
      const disk = new MemoryDisk();
      disk.put(file, new Uint8Array(9));
      const warnings: unknown[] = [];
      const warn = (_message: string, fields?: LogFields) => warnings.push(fields?.found);
      await stopOn(disk, await start(disk, [], "10 a", { logger: { ...silentLogger, warn } }));
      expect([file, warnings.filter((each) => each !== undefined)]).toEqual([file, found]);
    }
    // Other servers' data, a member's own id, and a database that is there are no reason.
    const logger = new RecordedLogger();
    const disk = new MemoryDisk();
    for (const path of ["/other/version-2/snapshot.5", "/data/myid"]) disk.put(path, new Uint8Array(9));
    await stopOn(disk, await start(disk, [], "10 a", { logger }));
    const used = await usedDisk(1);
    used.put("/version-2/log.5", new Uint8Array(9));
    await stopOn(used, await start(used, [], "10 a", { logger }));
    expect(logger.lines).toEqual([]);
  });

  test("without a txn log names those that a forgotten dataLogDir may have had", async () => {
    const disk = new MemoryDisk();
    await stopOn(disk, await start(disk));
    for (const file of ["/logs/version-2/log.1", "/other/version-2/log.1", "/other/version-2/snapshot.0"]) {
      disk.put(file, new Uint8Array(9));
    }
    const found: unknown[] = [];
    const warn = (_message: string, fields?: LogFields) => found.push(fields?.found);
    await stopOn(disk, await start(disk, [], "10 a", { logger: { ...silentLogger, warn } }));
    expect(found).toEqual(["/logs"]);
  });

  test("with files beside version-2 instead of in it refuses, with the command that moves them", async () => {
    const refusal = async (files: string[], lines: string[] = []) => {
      const disk = new MemoryDisk();
      for (const file of files) disk.put(file, new Uint8Array(9));
      return await start(disk, lines).then(() => "started", (error: Error) => error.message);
    };
    expect(await refusal(["/data/snapshot.5", "/data/log.1"])).toContain(
      "run: mv /data/log.* /data/snapshot.* /data/version-2/. If not",
    );
    expect(await refusal(["/data/snapshot.5", "/my logs/log.1"], ["dataLogDir=/my logs"])).toContain(
      "run: mv /data/snapshot.* /data/version-2/ && mv '/my logs'/log.* '/my logs/version-2'/. If not",
    );
    // Apache's first snapshot is empty.
    const disk = new MemoryDisk();
    await stopOn(disk, await start(disk));
    disk.put("/data/log.1", new Uint8Array(9));
    await expectFailure(start(disk), "run: mv /data/log.* /data/version-2/. If not");
  });

  test("continues with one warning if directories cannot be fsynced, and stops at any other error", async () => {
    for (const code of ["EINVAL", "ENOTSUP"] as const) {
      const disk = new MemoryDisk();
      disk.fault = ({ operation }) => operation === "fsyncDirectory" ? code : null;
      const logger = new RecordedLogger();
      const server = await start(disk, ["dataLogDir=/logs"], "10 a", { logger });
      await stopOn(disk, server);
      expect(logger.lines).toEqual([expect.stringContaining("cannot fsync a directory")]);
    }
    const disk = new MemoryDisk();
    disk.fault = ({ operation }) => operation === "fsyncDirectory" ? "EIO" : null;
    await expectFailure(start(disk), "EIO");
  });

  test("and fails unlocks the directory", async () => {
    const disk = await usedDisk(1);
    disk.remove("/data/version-2/snapshot.0");
    await expectFailure(start(disk), "no snapshot");
    expect(disk.list("/data")).toEqual(["version-2"]);
    const other = await usedDisk(1);
    await expectFailure(workUntil(other, start(other, ["clientPort=2181"])), "no port");
  });
});
