import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { ignoreDiskError } from "../../../src/base/disk.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { sameDirectoryAdvice } from "../../../src/storage/data_dirs.ts";
import { type FileKind, listByZxid } from "../../../src/storage/file_names.ts";
import { dataDirsOf } from "../server_data/load_data.ts";
import { findExistingAncestor } from "../kit/files/emptied_directory.ts";
import type { AddFinding } from "../status/finding.ts";
import { findOpenFileLimitProblem } from "../server_start/open_files.ts";
import { isWritable } from "./user_checks.ts";

/** Reports directories and limits that would stop a start by this user, from this shell. */
export function checkStart(config: ServerConfig, add: AddFinding): void {
  const { dataDir, dataLogDir, createDirectories, createDatabase } = config.storage;
  const { snapshots, logs } = dataDirsOf(config);
  for (const path of new Set([dataDir, snapshots, dataLogDir, logs].map(findExistingAncestor))) {
    if (!statSync(path).isDirectory()) {
      add(
        "error",
        "the server needs a directory here, but this is a file",
        "correct dataDir or dataLogDir",
        path,
      );
    } else if (!isWritable(path)) {
      add(
        "error",
        "this user cannot write here, so it cannot start the server",
        "choose another directory in zoo.cfg, or run server and doctor as a user who can write here",
        path,
      );
    }
  }
  for (const path of new Set([snapshots, logs])) {
    if (createDirectories || existsSync(path)) continue;
    add(
      "error",
      "it does not exist, and datadir.autocreate=false forbids creating it",
      `mkdir -p ${path}`,
      path,
    );
  }
  if (snapshots !== logs && (hasFiles(snapshots, "log") || hasFiles(logs, "snapshot"))) {
    add(
      "error",
      "dataDir has txn logs or dataLogDir has snapshots, so the server does not start",
      `move all log.* to ${logs}, and all snapshot.* to ${snapshots}` +
        (hasFiles(snapshots, "snapshot") && hasFiles(logs, "snapshot") ? `. ${sameDirectoryAdvice}` : ""),
    );
  }
  const marker = join(dataDir, "initialize");
  if (
    !createDatabase && config.ensemble === undefined && !hasFiles(snapshots, "snapshot") &&
    !existsSync(marker)
  ) {
    add(
      "error",
      "there is no database, and db.autocreate=false forbids creating one",
      `correct dataDir, or touch ${marker}`,
    );
  }
  const files = findOpenFileLimitProblem(config);
  if (files !== undefined) add("error", files.seen, files.advice);
}

function hasFiles(directory: string, kind: FileKind): boolean {
  return ignoreDiskError(() => listByZxid(nodeDisk, directory, kind).length > 0) === true;
}
