/** A restore into a running standalone server, on a disk whose fsyncs end when the test says so. */
import { expect, spyOn, test } from "bun:test";
import { startServer } from "../../../src/server/server.ts";
import { logHeader } from "../../../src/storage/log/txn_log_format.ts";
import { load } from "../../kit/config/load_config.ts";
import { entryFor, join, record } from "../../kit/storage/log_files.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { environmentWithDisk, stopOn } from "../../kit/memory/server_environment.ts";
import { viewOf } from "../../kit/serving/status.ts";
import { until } from "../../kit/wait.ts";

const start = (disk: MemoryDisk) =>
  startServer(load({ cfg: "dataDir=/data" }).config, environmentWithDisk(disk));

/** Starts a server with three txns, and sends it a backup of the empty tree. Its first fsync is pending. */
async function beginRestore(prepare: (disk: MemoryDisk) => void = () => {}) {
  const disk = new MemoryDisk();
  await stopOn(disk, await start(disk));
  const backup = disk.bytesOf("/data/version-2/snapshot.0");
  disk.put("/data/version-2/log.1", join(logHeader, ...[1, 2, 3].map((zxid) => record(entryFor(zxid)))));
  const server = await start(disk);
  disk.settle();
  prepare(disk);
  const outcome = server.admin.restore.restore!(new Blob([backup.slice()]).stream()).catch((error) => error);
  await until("the first fsync", () => disk.laterCount !== 0);
  return { disk, server, outcome };
}

test("no fsync blocks, and the server says meanwhile that it does not serve", async () => {
  const blocked: string[] = [];
  const { disk, server, outcome } = await beginRestore((disk) => {
    const open = disk.open.bind(disk);
    spyOn(disk, "fsyncDirectory").mockImplementation((path) => void blocked.push(path));
    spyOn(disk, "open").mockImplementation((path, mode) =>
      Object.assign(open(path, mode), { fsync: () => void blocked.push(path) })
    );
  });
  expect(viewOf(server).serving).toBe(false);
  disk.settle();
  const zxid = await outcome;
  disk.settle();
  expect(viewOf(server)).toMatchObject({ serving: true, lastZxid: zxid });
  expect(zxid).toBeGreaterThan(3);
  expect(blocked).toEqual([]);
});

test("a stop waits for the restore", async () => {
  const { disk, server, outcome } = await beginRestore();
  await stopOn(disk, server);
  disk.settle();
  expect(disk.openFiles).toBe(0);
  expect(viewOf(await start(disk)).lastZxid).toBe(await outcome);
});

test("if the new snapshot cannot be written, the server serves its old data again", async () => {
  const { disk, server, outcome } = await beginRestore();
  disk.fault = ({ operation, path }) => operation === "write" && path.includes("snapshot.") ? "ENOSPC" : null;
  disk.settle();
  expect(await outcome).toMatchObject({
    name: "RestoreError",
    message: expect.stringContaining("cannot use"),
  });
  expect(viewOf(server)).toMatchObject({ serving: true, lastZxid: 3 });
});

test("if the server cannot start again, its stop leaves the new data alone", async () => {
  const { disk, server, outcome } = await beginRestore();
  disk.settle();
  disk.fault = ({ operation }) => operation === "list" ? "EIO" : null;
  expect(await outcome).toMatchObject({ message: expect.stringContaining("could not start again") });
  disk.fault = null;
  const before = disk.files();
  await stopOn(disk, server);
  before.delete("/data/.zoon.lock");
  expect(disk.files()).toEqual(before);
});
