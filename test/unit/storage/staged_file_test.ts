import { expect, test } from "bun:test";
import { seededRandom } from "../../../src/base/random.ts";
import { createFile, readText, writeAtomically } from "../../../src/storage/small_files.ts";
import { StagedFile } from "../../../src/storage/staged_file.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import {
  type DiskWork,
  fsyncDirectoryCall,
  runLater,
  runNow,
  type WorkDone,
} from "../../../src/storage/disk_work.ts";
import { finish } from "../../kit/storage/databases.ts";

/** /data/epoch has the text "old". */
function setUp() {
  const disk = new MemoryDisk();
  disk.makeDirectory("/data");
  disk.fsyncDirectory("/");
  runNow(disk, writeAtomically("/data/epoch", "old"));
  const file = new StagedFile<string>(disk, "/data/.epoch.partial", createFile);
  function* replacing(text: string): DiskWork {
    yield* file.renameTo("/data/epoch", text);
    yield fsyncDirectoryCall("/data");
  }
  const begin = (text: string, done: WorkDone) => runLater(disk, replacing(text), done);
  /** @returns The number of fsyncs that it has waited for. */
  const replace = (text: string) => {
    let [fsyncs, isDone] = [0, false];
    begin(text, (error) => isDone = error === null);
    for (; !isDone; fsyncs++) disk.runLater();
    expect(readText(disk, "/data/epoch")).toBe(text);
    return fsyncs;
  };
  return { disk, file, begin, replace };
}

test("a text that was staged in time takes one fsync, and any other two", () => {
  const { disk, file, replace } = setUp();
  for (const [staged, text, fsyncs] of [["1", "1", 1], ["a wrong guess", "2", 2]] as const) {
    file.stage(staged);
    disk.settle();
    expect(replace(text)).toBe(fsyncs);
  }
  expect(disk.list("/data")).toEqual(["epoch"]);
});

test("a staged file that somebody has removed is written again", () => {
  const { disk, file, replace } = setUp();
  file.stage("new");
  disk.settle();
  disk.remove("/data/.epoch.partial");
  expect(replace("new")).toBe(2);
});

test("a later guess does not disturb a replacement that has begun", () => {
  const { disk, file, begin } = setUp();
  begin("first", () => {});
  file.stage("second");
  disk.settle();
  expect(readText(disk, "/data/epoch")).toBe("first");
});

test("a guess on a full disk leaves no file, and the replacement reports the error", () => {
  const { disk, file, begin } = setUp();
  disk.capacityBytes = 0;
  file.stage("new");
  expect(disk.list("/data")).toEqual(["epoch"]);
  expect(() => finish(disk, (done) => begin("new", done))).toThrow("/data/.epoch.partial");
});

test("after a power cut the file has the old text or the new one, and the new one once it is reported", () => {
  for (let seed = 1; seed <= 60; seed++) {
    const { disk, file, begin } = setUp();
    let isDone = false;
    file.stage("the wrong guess");
    begin("new", () => isDone = true);
    for (let fsyncs = seed % 4; fsyncs > 0; fsyncs--) disk.runLater();
    const allowed = isDone ? ["new"] : ["old", "new"];
    disk.crash(seededRandom(seed), "sectors");
    expect(allowed).toContain(readText(disk, "/data/epoch")!);
  }
});
