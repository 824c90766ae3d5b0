/**
 * Tests of the `Disk` interface as the storage uses it. They run with the real disk and with the simulated
 * one.
 */
import { describe, expect, test } from "bun:test";
import { type Disk, DiskError } from "../../../src/base/disk.ts";
import { attempt, type DiskWork, fileCall, runLater } from "../../../src/storage/disk_work.ts";
import { readTextInSteps } from "../../../src/storage/small_files.ts";

/** A disk under test. */
export interface DiskFixture {
  readonly disk: Disk;
  /** An empty directory. */
  readonly directory: string;
  /** Lets pending calls end. */
  settle(done: () => boolean): Promise<void>;
}

const bytesOf = (text: string) => new TextEncoder().encode(text);

function textOf(disk: Disk, path: string): string {
  const file = disk.open(path, "read");
  const bytes = new Uint8Array(disk.sizeOf(path));
  const count = file.readAt(bytes, 0);
  file.close();
  return new TextDecoder().decode(bytes.subarray(0, count));
}

function write(disk: Disk, path: string, text: string): void {
  const file = disk.open(path, "create");
  file.writeAt(bytesOf(text), 0);
  file.close();
}

/** @returns The code of the error that a call throws; "none" if it throws none. */
export function codeOf(call: () => void): string {
  try {
    call();
  } catch (error) {
    if (error instanceof DiskError) return error.code;
    throw error;
  }
  return "none";
}

/** Declares the tests of one kind of disk. */
export function testDisk(name: string, make: () => DiskFixture): void {
  describe(name, () => {
    test("a file is filled with zeros where nothing was written, can be truncated, and read in part", () => {
      const { disk, directory } = make();
      const path = `${directory}/a`;
      const file = disk.open(path, "create");
      file.writeAt(bytesOf("end"), 5);
      file.writeAt(bytesOf("be"), 0);
      expect(file.size()).toBe(8);
      const read = new Uint8Array(20);
      expect(file.readAt(read, 0)).toBe(8);
      expect([...read.subarray(0, 8)]).toEqual([...bytesOf("be\0\0\0end")]);
      expect(file.readAt(read, 6)).toBe(2);
      expect(file.readAt(read, 8)).toBe(0);
      file.truncate(2);
      file.truncate(4);
      file.fsync();
      file.close();
      file.close();
      expect(textOf(disk, path)).toBe("be\0\0");
    });

    test("open creates, keeps or refuses an existing or a missing file, by its mode", () => {
      const { disk, directory } = make();
      const path = `${directory}/a`;
      expect(codeOf(() => disk.open(path, "read"))).toBe("ENOENT");
      expect(codeOf(() => disk.open(path, "write"))).toBe("ENOENT");
      disk.open(path, "exclusive").close();
      expect(codeOf(() => disk.open(path, "exclusive"))).toBe("EEXIST");
      write(disk, path, "long text");
      const file = disk.open(path, "write");
      file.writeAt(bytesOf("L"), 0);
      file.close();
      expect(textOf(disk, path)).toBe("Long text");
      write(disk, path, "new");
      expect(textOf(disk, path)).toBe("new");
      expect(codeOf(() => disk.open(`${path}/below`, "create"))).toBe("ENOTDIR");
      expect(codeOf(() => disk.open(`${directory}/none/a`, "create"))).toBe("ENOENT");
    });

    test("names are listed, renamed over others and removed", () => {
      const { disk, directory } = make();
      write(disk, `${directory}/a`, "a");
      write(disk, `${directory}/b`, "b");
      expect(disk.list(directory).sort()).toEqual(["a", "b"]);
      disk.rename(`${directory}/a`, `${directory}/b`);
      expect(disk.list(directory)).toEqual(["b"]);
      expect(textOf(disk, `${directory}/b`)).toBe("a");
      expect(disk.exists(`${directory}/a`)).toBe(false);
      disk.remove(`${directory}/b`);
      disk.fsyncDirectory(directory);
      expect(disk.list(directory)).toEqual([]);
      expect(codeOf(() => disk.remove(`${directory}/b`))).toBe("ENOENT");
      expect(codeOf(() => disk.rename(`${directory}/b`, `${directory}/c`))).toBe("ENOENT");
      expect(codeOf(() => disk.sizeOf(`${directory}/b`))).toBe("ENOENT");
      expect(codeOf(() => disk.list(`${directory}/b`))).toBe("ENOENT");
    });

    test("a sparse file takes less space than its length, and a volume has no more free than its size", () => {
      const { disk, directory } = make();
      {
        using file = disk.open(`${directory}/a`, "create");
        file.writeAt(new Uint8Array(100_000).map((_, at) => Math.imul(at, at) >>> 7), 0);
        file.truncate(64 * 2 ** 20);
        file.fsync();
      }
      expect(disk.spaceOf(`${directory}/a`)).toBeGreaterThan(0);
      // Windows makes a file sparse only on request.
      if (process.platform !== "win32") expect(disk.spaceOf(`${directory}/a`)).toBeLessThan(2 ** 20);
      const { bytes, freeBytes } = disk.volumeOf(directory);
      expect(freeBytes).toBeGreaterThan(0);
      expect(freeBytes).toBeLessThanOrEqual(bytes);
    });

    test("makeDirectory creates missing parents, and accepts an existing directory", () => {
      const { disk, directory } = make();
      disk.makeDirectory(`${directory}/x/y`);
      disk.makeDirectory(`${directory}/x/y`);
      write(disk, `${directory}/x/y/a`, "a");
      expect(disk.exists(`${directory}/x`)).toBe(true);
      expect(codeOf(() => disk.makeDirectory(`${directory}/x/y/a`))).toBe("EEXIST");
      expect(codeOf(() => disk.makeDirectory(`${directory}/x/y/a/b`))).toBe("ENOTDIR");
    });

    test("files move to other directories, and only an empty directory is removed", () => {
      const { disk, directory } = make();
      disk.makeDirectory(`${directory}/x`);
      disk.makeDirectory(`${directory}/y`);
      write(disk, `${directory}/x/a`, "a");
      disk.rename(`${directory}/x/a`, `${directory}/y/b`);
      expect([disk.list(`${directory}/x`), textOf(disk, `${directory}/y/b`)]).toEqual([[], "a"]);
      expect(codeOf(() => disk.removeDirectory(`${directory}/y`))).not.toBe("none");
      disk.removeDirectory(`${directory}/x`);
      expect(disk.list(directory)).toEqual(["y"]);
      expect(codeOf(() => disk.removeDirectory(`${directory}/x`))).toBe("ENOENT");
    });

    test("a write and an fsync on a thread call back once, after they have returned, even if the file is closed", async () => {
      const { disk, directory, settle } = make();
      const path = `${directory}/a`;
      const file = disk.open(path, "create");
      const told: string[] = [];
      disk.start({ op: "write", file, chunks: [bytesOf("later")], position: 0 }, (error) => {
        told.push(`written ${error}`);
        disk.start({ op: "fsync", file }, (syncError) => told.push(`synced ${syncError}`));
        file.close();
      });
      expect(told).toEqual([]);
      await settle(() => told.length === 2);
      expect(told).toEqual(["written null", "synced null"]);
      expect(textOf(disk, path)).toBe("later");
    });

    test("the fsync of a directory on a thread calls back once, after it has returned", async () => {
      const { disk, directory, settle } = make();
      write(disk, `${directory}/a`, "a");
      const told: unknown[] = [];
      disk.start({ op: "fsyncDirectory", path: directory }, (error) => told.push(error));
      expect(told).toEqual([]);
      await settle(() => told.length === 1);
      expect(told).toEqual([null]);
    });

    test("each call on a thread does what the blocking one does", async () => {
      const { disk, directory, settle } = make();
      const [below, path, to] = ["x", "x/a", "x/b"].map((name) => `${directory}/${name}`);
      function* working(): DiskWork<unknown[]> {
        yield { op: "makeDirectory", path: below };
        const file = yield* fileCall({ op: "open", path, mode: "exclusive" });
        // More chunks than one system call takes.
        yield { op: "writeAndFsync", file, chunks: Array(1500).fill(bytesOf("ab")), position: 1 };
        const size = yield { op: "sizeOf", path };
        yield { op: "truncate", file, bytes: 4 };
        yield { op: "close", file };
        yield { op: "rename", path, to };
        const before = yield* readTextInSteps(to);
        yield { op: "overwrite", path: to, bytes: bytesOf("same") };
        expect((yield* attempt({ op: "overwrite", path, bytes: bytesOf("none") }))?.code).toBe("ENOENT");
        const seen = [size, yield { op: "list", path: below }, before, yield* readTextInSteps(to)];
        yield { op: "remove", path: to };
        yield { op: "removeDirectory", path: below };
        return [...seen, yield { op: "exists", path: below }, (yield* attempt({ op: "remove", path }))?.code];
      }
      let outcome: unknown;
      runLater(disk, working(), (error, result) => outcome = error ?? result);
      await settle(() => outcome !== undefined);
      expect(outcome).toEqual([3001, ["b"], "\0aba", "same", false, "ENOENT"]);
    });

    test("a file keeps its content under a new name while it is open", () => {
      const { disk, directory } = make();
      const file = disk.open(`${directory}/a`, "create");
      disk.rename(`${directory}/a`, `${directory}/b`);
      file.writeAt(bytesOf("x"), 0);
      file.close();
      expect(textOf(disk, `${directory}/b`)).toBe("x");
    });
  });
}
