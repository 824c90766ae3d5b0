/** Loads the tree of a server as it was at a time or zxid, from its snapshots and txn logs. */
import { basename, join } from "node:path";
import { DiskError } from "../../../../src/base/disk.ts";
import { nodeDisk } from "../../../../src/io/disk/node_disk.ts";
import { counterOf, epochOf, type Zxid, zxidToHex } from "../../../../src/protocol/zxid.ts";
import {
  BadSnapshotError,
  CorruptLogError,
  MissingTxnsError,
  RecoveryError,
} from "../../../../src/storage/errors.ts";
import {
  findNewestMoment,
  findRecoverableRange,
  findZxidAtTime,
  loadPast,
  type Moment,
  type PastFiles,
} from "./past.ts";
import type { DataTree } from "../../../../src/tree/data_tree.ts";
import { findStorage, isMember, noDataError, type ServerStorage } from "../server_storage.ts";
import { reportMismatch } from "../digest_mismatch.ts";
import { newTree } from "../new_tree.ts";
import { readDisk } from "../reading_progress.ts";
import { readTime, readZxid, showTime, type TimeUse } from "../../kit/text/times.ts";
import { listByZxid } from "../../../../src/storage/file_names.ts";
import { guessMeaning } from "./mistyped_zxid.ts";
import { writeErr } from "../../kit/output.ts";
import { type CliError, failure } from "../../kit/errors.ts";
import { warnOfStaleData } from "../stale_data.ts";
import { chooseData } from "./target_data.ts";

/** @returns The files of the server that `--data-dir` names. @throws {CliError} If there are none. */
export function findPastFiles(path: string): PastFiles & { readonly storage: ServerStorage } {
  const storage = findStorage(path);
  const { dirs, config } = storage;
  const missing = [dirs.snapshots, dirs.logs].find((directory) => !nodeDisk.exists(directory));
  if (missing !== undefined) throw noDataError(missing, config);
  return { disk: readDisk, dirs, storage };
}

export function isNow(moment: string): boolean {
  return moment.trim().toLowerCase() === "now";
}

/**
 * Loads the tree as it was at a moment.
 *
 * @param dataDir Names a server, as for {@link findPastFiles}.
 * @param moment A time, a zxid, or `now`.
 * @param onLogEnd Is called if a member's logs end before the time, with their last zxid.
 * @throws {CliError} If it is none of these, or the files do not reach back to it. The message says how far
 *   they reach.
 */
export async function loadMoment(
  dataDir: string | undefined,
  moment: string,
  use: TimeUse = "show",
  onLogEnd: (storage: ServerStorage, zxid: Zxid) => Promise<void> | void = warnOfStaleData,
): Promise<DataTree> {
  const zxid = isNow(moment) ? Infinity : readZxid(moment);
  const timeMs = zxid === null ? await readTime(moment, use) : 0;
  const files = findPastFiles(await chooseData(dataDir));
  const tree = loadZxid(
    files,
    zxid ?? explainStorageErrors(files, () => findZxidAtTime(files, timeMs)),
    moment,
  );
  if (zxid !== null && zxid !== Infinity) {
    explainStorageErrors(files, () => checkLoadedZxid(files, moment.trim(), zxid, tree));
  }
  const { storage } = files;
  const findNewestZxid = () => explainStorageErrors(files, () => findNewestMoment(files))?.zxid ?? 0;
  const isAtEnd = zxid === null
    ? isMember(storage) && findNewestZxid() <= tree.lastProcessedZxid
    : zxid === Infinity;
  if (isAtEnd) await onLogEnd(storage, tree.lastProcessedZxid);
  else warnOfStaleData(storage);
  return tree;
}

/**
 * Warns if the tree may not be the one that the user meant by a zxid.
 *
 * @throws {CliError} If the files have no txn of that zxid's epoch.
 */
function checkLoadedZxid(files: PastFiles, typed: string, zxid: Zxid, tree: DataTree): void {
  const loaded = tree.lastProcessedZxid;
  if (loaded === zxid || counterOf(zxid) === 0) {
    const { disk, dirs } = files;
    const namesake = [...listByZxid(disk, dirs.snapshots, "snapshot"), ...listByZxid(disk, dirs.logs, "log")]
      .find((file) => zxidToHex(file.zxid) === typed && file.zxid !== zxid);
    if (namesake === undefined) return;
    writeErr(
      `zoon: warning: ${typed} is read as a decimal number, which is 0x${zxidToHex(zxid)}. ` +
        `For the zxid in the name of ${basename(namesake.path)}, write 0x${typed}\n`,
    );
  } else if (loaded === 0 || epochOf(loaded) !== epochOf(zxid)) {
    throw notContainedError(files, tree, typed, `, since they have no txn of its epoch ${epochOf(zxid)}`);
  } else {
    writeErr(
      `zoon: warning: there is no txn ${typed}, so this is the state after 0x${zxidToHex(loaded)}, ` +
        `the last txn of that epoch${guessMeaning(typed, loaded, findNewestMoment(files)?.zxid ?? loaded)}\n`,
    );
  }
}

/**
 * Loads the tree as it was after a txn.
 *
 * @param zxid Null if there is none at that moment.
 * @param moment As the user wrote it, for the message.
 * @throws {CliError}
 */
export function loadZxid(files: PastFiles, zxid: Zxid | null, moment: string): DataTree {
  return explainStorageErrors(files, () => {
    const tree = newTree();
    if (zxid !== null && loadPast(files, tree, zxid)) {
      reportMismatch(tree, files.dirs);
      return tree;
    }
    throw notContainedError(files, tree, moment);
  });
}

/** @param tree Is emptied, and used for the search. */
function notContainedError(files: PastFiles, tree: DataTree, moment: string, reason = ""): CliError {
  const reach = findRecoverableRange(files, tree);
  if (reach === null) return failure(`There is no complete snapshot in ${files.dirs.snapshots}`);
  const { oldest, newest } = reach;
  return failure(
    `The snapshots and logs in ${formatDataDirs(files)} do not contain the state at ${moment}${reason}. ` +
      `They cover ${formatMoment(oldest)} to ${formatMoment(newest)}` +
      guessMeaning(moment, oldest.zxid, newest.zxid),
  );
}

/** Runs `work`, and converts storage errors into errors with a message for the user. */
export function explainStorageErrors<T>(files: PastFiles, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (error instanceof MissingTxnsError) {
      throw failure(
        `The logs in ${files.dirs.logs} lack the txns after 0x${zxidToHex(error.before)}: ` +
          "this server received a snapshot from its leader at that point, or a log was deleted. " +
          "Another member may have them",
      );
    }
    const isKnown = error instanceof CorruptLogError || error instanceof DiskError ||
      error instanceof BadSnapshotError || error instanceof RecoveryError;
    throw isKnown ? failure(error.message) : error;
  }
}

export function formatMoment({ zxid, timeMs }: Moment): string {
  const zxidText = `zxid 0x${zxidToHex(zxid)}`;
  return timeMs === null ? zxidText : `${showTime(timeMs)} (${zxidText})`;
}

function formatDataDirs({ dirs: { snapshots, logs } }: PastFiles): string {
  return snapshots === logs ? snapshots : `${join(snapshots)} and ${join(logs)}`;
}
