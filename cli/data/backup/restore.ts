import { existsSync, statSync } from "node:fs";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { zxidToHex } from "../../../src/protocol/zxid.ts";
import { findOldData } from "../../../src/storage/recovery/restore.ts";
import { ExitCode, failure, wrongUsage } from "../../lib/kit/errors.ts";
import { writeOut } from "../../lib/kit/output.ts";
import { refuseDataInUse } from "../../lib/server_data/data_user.ts";
import { readExactBackup } from "../../lib/server_data/read_backup.ts";
import {
  findDiscardedTxns,
  formatDiscardedTxns,
  replaceWithTree,
  type Target,
} from "../../lib/server_data/replace_data.ts";
import { findRunningMembers } from "./running_members.ts";
import { findStorage, getDataDirectory, type ServerStorage } from "../../lib/server_data/server_storage.ts";
import type { RestoreFlags } from "./command.ts";
import { formatCount } from "../../lib/kit/text/quantities.ts";

/**
 * Makes the data directories of a new ensemble.
 *
 * @returns The exit code.
 * @throws {CliError} If the file is no backup, or a directory has data or belongs to a running server. No
 *   file has changed then.
 */
export async function restoreBackup(
  file: string,
  words: readonly string[],
  { moveOld, json }: RestoreFlags,
): Promise<ExitCode> {
  if (existsSync(file) && statSync(file).isDirectory()) {
    throw wrongUsage(`${file} is a directory: name the backup first, then where to restore it`);
  }
  const targets = words.map((word): Target => {
    const storage = findStorage(word);
    return { ...storage, old: findOldData(nodeDisk, storage.dirs) };
  });
  const occupied = targets.find(({ old }) => old.files.length > 0);
  if (occupied !== undefined && !moveOld) {
    throw failure(
      `${getDataDirectory(occupied)} already has data, such as ${occupied.old.files.at(-1)}. ` +
        "Add --move-old to move the files to a directory beside it",
    );
  }
  await refuseIfRunning(
    targets,
    "Stop them, restore the same backup on all of them, and then start them. To recover the data of a single member, start it with an empty data directory instead",
  );
  const { tree, zxid, sessions, ephemerals } = readExactBackup(file);
  const moved = replaceWithTree(tree, targets);
  const restored = {
    file,
    directories: targets.map(getDataDirectory),
    backupZxid: `0x${zxidToHex(zxid)}`,
    zxid: `0x${zxidToHex(tree.lastProcessedZxid)}`,
    znodes: tree.store.size,
    closedSessions: sessions,
    deletedEphemerals: ephemerals,
    givenUp: findDiscardedTxns(zxid, targets.map(({ old }) => old)),
    oldData: moved,
  };
  const lines = [
    `Restored ${restored.znodes} znodes to ${restored.directories.join(", ")}`,
    `The backup was taken at zxid ${restored.backupZxid}; the new ensemble begins at ${restored.zxid}`,
    ...(sessions + ephemerals > 0
      ? [`Left out: ${formatCount(sessions, "session")} with ${formatCount(ephemerals, "ephemeral znode")}`]
      : []),
    ...formatDiscardedTxns(restored.givenUp),
    ...moved.map((directory) => `Old data: ${directory}`),
    "Next: restore the same file for all other servers, then start them",
  ];
  writeOut(`${json ? JSON.stringify(restored) : lines.join("\n")}\n`);
  return ExitCode.done;
}

/**
 * The operator's decision covers only the txns in the old files. Running members would write more txns, and
 * then this server could not join them.
 *
 * @throws {CliError} If one of the servers or another member runs.
 */
export async function refuseIfRunning(targets: readonly ServerStorage[], remedy: string): Promise<void> {
  refuseDataInUse(targets);
  const running = new Set(
    (await Promise.all(targets.map(({ config }) => findRunningMembers(config)))).flat(),
  );
  if (running.size === 0) return;
  throw failure(`Other members of the ensemble are running: ${[...running].join(", ")}. ${remedy}`);
}
