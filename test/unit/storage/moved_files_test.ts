import { expect, test } from "bun:test";
import { existsSync, mkdirSync, readdirSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import {
  findExpiredReplacedFiles,
  makeOldFilesDirName,
  MovedFiles,
  removeOldFile,
} from "../../../src/storage/recovery/moved_files.ts";
import { runNow } from "../../../src/storage/disk_work.ts";
import { makeTempDir } from "../../kit/processes/temporary.ts";

const memory = "/dev/shm";
const scratch = makeTempDir();
const elsewhere = existsSync(memory) ? makeTempDir(memory) : scratch;

test.skipIf(statSync(scratch).dev === statSync(elsewhere).dev)(
  "files move within version-2 if that is on another file system than the data directory",
  () => {
    const version2 = join(scratch, "version-2");
    mkdirSync(join(elsewhere, "version-2"));
    symlinkSync(join(elsewhere, "version-2"), version2);
    for (const name of ["log.1", "snapshot.0"]) writeFileSync(join(version2, name), "x");
    const name = makeOldFilesDirName("replaced", 0);
    const moved = new MovedFiles(name);
    runNow(nodeDisk, moved.move(join(version2, "log.1")));
    runNow(nodeDisk, moved.move(join(version2, "snapshot.0")));
    expect(moved.directories).toEqual([join(version2, name)]);
    expect(readdirSync(scratch)).toEqual(["version-2"]);
    expect(readdirSync(join(version2, name)).sort()).toEqual(["log.1", "snapshot.0"]);

    const old = runNow(
      nodeDisk,
      findExpiredReplacedFiles({ snapshots: version2, logs: version2 }, Date.now()),
    );
    for (const path of old) runNow(nodeDisk, removeOldFile(path));
    expect(readdirSync(version2)).toEqual([]);
  },
);
