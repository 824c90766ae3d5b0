import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { recordTreeDigest } from "../../../src/storage/snapshots/backup.ts";
import { type MergedCursor, mergeSnapshot } from "./merged_snapshot.ts";
import { listByZxid } from "../../../src/storage/file_names.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { loadData } from "../../lib/server_data/load_data.ts";
import { newTree } from "../../lib/server_data/new_tree.ts";
import { readDisk } from "../../lib/server_data/reading_progress.ts";
import {
  adviseOnDataLogDir,
  adviseOnEmptySnapshot,
  findStorage,
  looksLikeYoungApache34,
  requireLog,
  type ServerStorage,
} from "../../lib/server_data/server_storage.ts";
import { suggestOtherMember } from "./other_member.ts";
import { failure, wrongUsage } from "../../lib/kit/errors.ts";
import { formatNearbyDataHint } from "../../lib/server_data/data_near_config.ts";

/** Maximum number of load attempts. A running server may complete a snapshot after its log has been read. */
const triesMax = 3;

/** The data of a server, exactly as of its newest txn. */
export interface LoadedServer {
  /** All znodes; if `cursor` is set, only those that the txn log changed after the newest snapshot. */
  readonly tree: DataTree;
  /** Makes a snapshot of all data. Null if `tree` has all znodes. */
  readonly cursor: MergedCursor | null;
}

/**
 * Loads the data of a server, running or not.
 *
 * @param source See {@link findStorage}.
 * @param checkAge Warns or refuses if the data may be out of date.
 * @throws {CliError} If the data is missing, incomplete or damaged. @throws {DiskError}
 */
export async function loadServer(
  source: string,
  checkAge: (storage: ServerStorage) => void | Promise<void>,
): Promise<LoadedServer> {
  const storage = findStorage(source);
  requireData(source, storage);
  await checkAge(storage);
  const { dirs, config } = storage;
  const changed = newTree();
  const cursor = mergeSnapshot({
    disk: readDisk,
    dirs,
    tree: changed,
    fieldBytesMax: config.limits.fieldBytesMax,
  });
  if (cursor !== null) return { tree: changed, cursor };
  for (let tries = 1; tries <= triesMax; tries++) {
    const tree = loadData(config, { dirs });
    if ("problem" in tree) {
      throw failure(
        `${tree.problem}. Nothing was saved. ${suggestOtherMember(config)}`,
      );
    }
    if (recordTreeDigest(tree)) return { tree, cursor };
  }
  throw failure(
    `The txn log in ${storage.dirs.logs} ends before the newest snapshot was complete. ` +
      adviseOnDataLogDir(source),
  );
}

/** @throws {CliError} If there is no snapshot, or the txn log seems to be in another directory. */
function requireData(source: string, storage: ServerStorage): void {
  const { config, dirs } = storage;
  const snapshots = nodeDisk.exists(dirs.snapshots) ? listByZxid(nodeDisk, dirs.snapshots, "snapshot") : [];
  if (snapshots.length > 0) return requireLog(source, storage);
  const isYoung = looksLikeYoungApache34(dirs);
  if (isYoung && config.storage.trustEmptySnapshot) return;
  const problem = isYoung
    ? `There is no snapshot in ${dirs.snapshots}: ${adviseOnEmptySnapshot(config, dirs)}`
    : `There is no data in ${dirs.snapshots}: `;
  throw wrongUsage(`${problem}name a server's data directory or its zoo.cfg${formatNearbyDataHint(config)}`);
}
