import { expect, spyOn, test } from "bun:test";
import { join } from "node:path";
import { nodeDisk } from "../../../../src/io/disk/node_disk.ts";
import { FsyncDelay } from "../../../../src/io/faults/slow_disk.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";

const directory = makeTempDir();

test("asynchronous fsyncs are held while the event loop runs, and end when the delay is taken away", async () => {
  const delay = new FsyncDelay();
  const disk = delay.wrapDiskWithDelay(nodeDisk);
  using file = disk.open(join(directory, "a"), "create");
  delay.set(3_600_000);
  const both = Promise.all([
    new Promise((done) => disk.start({ op: "fsync", file }, done)),
    new Promise((done) => disk.start({ op: "fsyncDirectory", path: directory }, done)),
  ].map((fsync) => fsync.finally(() => ended++)));
  let ended = 0;
  await Bun.sleep(50);
  expect(ended).toBe(0);
  delay.set(1);
  expect(await both).toEqual([null, null]);
});

test("blocking fsyncs block for the delay, and not without one", () => {
  const delay = new FsyncDelay();
  const disk = delay.wrapDiskWithDelay(nodeDisk);
  using file = disk.open(join(directory, "b"), "create");
  using sleep = spyOn(Bun, "sleepSync").mockImplementation(() => {});
  for (const delayMs of [0, 300]) {
    delay.set(delayMs);
    file.fsync();
    disk.fsyncDirectory(directory);
  }
  expect(sleep.mock.calls).toEqual([[300], [300]]);
});
