/**
 * Restoring a backup over old data: whichever call is the last before a crash, a server finds the old data or
 * the new.
 */
import { expect, test } from "bun:test";
import { cpSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Disk } from "../../../src/base/disk.ts";
import { silentLogger } from "../../../src/base/log.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";
import type { DataDirs } from "../../../src/storage/data_dirs.ts";
import { inspect } from "../../../src/storage/recovery/inspect.ts";
import { applyOperatorDecision, findOldData, replaceData } from "../../../src/storage/recovery/restore.ts";
import { makeTempDir } from "../../kit/processes/temporary.ts";
import { Applier, create, makeTree } from "../../kit/storage/txns.ts";
import { logFile, writeSnapshotNow } from "../../kit/storage/log_files.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";

const scratch = makeTempDir();

class Killed extends Error {}

/** A disk that stops with an error at its call number `last`, and does nothing after it. */
function diskUntil(last: number): Disk {
  let calls = 0;
  return new Proxy(nodeDisk, {
    get(disk, name: keyof Disk) {
      return (...words: never[]) => {
        if (calls++ >= last) throw new Killed();
        return (disk[name] as (...words: never[]) => unknown)(...words);
      };
    },
  });
}

const oldEpoch = 7;
const newEpoch = oldEpoch + 1000;

/** A server with a dataLogDir, whose data has /n1 to /n3. */
function oldServer(name: string): DataDirs {
  const dirs = {
    snapshots: join(scratch, name, "data", "version-2"),
    logs: join(scratch, name, "log", "version-2"),
  };
  for (const directory of [dirs.snapshots, dirs.logs]) mkdirSync(directory, { recursive: true });
  writeSnapshotNow({
    disk: nodeDisk,
    directory: dirs.snapshots,
    tree: makeTree(),
    compression: "none",
    packer: null,
    withLastZxid: true,
  });
  writeFileSync(join(dirs.logs, "log.1"), logFile([1, 2, 3]));
  writeFileSync(join(dirs.snapshots, "currentEpoch"), String(oldEpoch));
  writeFileSync(join(dirs.snapshots, "acceptedEpoch"), String(oldEpoch));
  return dirs;
}

/** Restores a backup that has only /restored. */
function restore(disk: Disk, dirs: DataDirs, aside: string): string[] {
  const applier = new Applier(makeTree());
  applier.apply(create("/restored"));
  const old = findOldData(nodeDisk, dirs);
  const history = applyOperatorDecision(applier.tree, { kind: "restore", seen: [old], wallMs: 5000 });
  return replaceData(disk, { dirs, tree: applier.tree, history, old, aside });
}

/** What a member of an ensemble finds at its start. */
function stateOf(dirs: DataDirs): "old" | "new" {
  const tree = makeTree();
  const { verdict } = inspect({
    disk: nodeDisk,
    dirs,
    tree,
    logger: silentLogger,
    trustEmptySnapshot: false,
    isMember: true,
    fieldBytesMax: 2_097_150,
  });
  const has = (path: string) => tree.store.findPath(path) !== 0;
  expect(has("/n1") && has("/n2") && has("/n3")).toBe(!has("/restored"));
  expect([verdict.state, verdict.currentEpoch >= newEpoch]).toEqual(["whole", has("/restored")]);
  return has("/restored") ? "new" : "old";
}

slowTest("a crash leaves the old data or the new, and a second try succeeds", () => {
  oldServer("template");
  const states: string[] = [];
  for (let last = 0; states.at(-1) !== "done"; last++) {
    const name = `crash${last}`;
    cpSync(join(scratch, "template"), join(scratch, name), { recursive: true });
    const dirs = {
      snapshots: join(scratch, name, "data/version-2"),
      logs: join(scratch, name, "log/version-2"),
    };
    try {
      restore(diskUntil(last), dirs, "aside");
      states.push("done");
    } catch (error) {
      if (!(error instanceof Killed)) throw error;
      cpSync(join(scratch, name), join(scratch, "looked"), { recursive: true });
      const looked = {
        snapshots: join(scratch, "looked/data/version-2"),
        logs: join(scratch, "looked/log/version-2"),
      };
      states.push(stateOf(looked));
      rmSync(join(scratch, "looked"), { recursive: true });
      restore(nodeDisk, dirs, "again");
    }
    expect(stateOf(dirs)).toBe("new");
  }
  expect([...new Set(states)]).toEqual(["old", "new", "done"]);
});

test("old files are kept, and their epoch is known", () => {
  const dirs = oldServer("kept");
  const aside = restore(nodeDisk, dirs, "aside");
  expect(aside.flatMap((directory) => readdirSync(directory)).sort()).toEqual(
    ["acceptedEpoch", "currentEpoch", "log.1", "snapshot.0"],
  );
  expect(readdirSync(dirs.snapshots).sort()).toEqual([
    ".zoon.epochs",
    "epochHistory",
    `snapshot.${makeZxid(newEpoch, 0).toString(16)}`,
  ]);
  expect(readdirSync(dirs.logs)).toEqual([]);
});
