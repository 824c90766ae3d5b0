import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { makeTempDir } from "../processes/temporary.ts";
import { logFile, writeSnapshotNow } from "./log_files.ts";
import { makeTree } from "./txns.ts";

/** @returns A data directory with `snapshot.0`, and a log of 15 txns from each zxid on. */
export function writeDataDir(...firstZxids: number[]): string {
  const dataDir = makeTempDir();
  const directory = join(dataDir, "version-2");
  mkdirSync(directory);
  writeSnapshotNow({
    disk: nodeDisk,
    directory,
    tree: makeTree(),
    compression: "none",
    packer: null,
    withLastZxid: true,
  });
  for (const first of firstZxids) {
    writeFileSync(
      join(directory, `log.${first.toString(16)}`),
      logFile(Array.from({ length: 15 }, (_, at) => first + at)),
    );
  }
  return dataDir;
}
