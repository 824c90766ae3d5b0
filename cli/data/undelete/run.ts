import { withChroot } from "../../../src/client/connection_string.ts";
import { sessionIdToHex } from "../../../src/protocol/session_id.ts";
import type { Zxid } from "../../../src/protocol/zxid.ts";
import { noZnode } from "../../../src/tree/znode_store.ts";
import { openSessionFromFlags } from "../../lib/connect/client_session.ts";
import { ExitCode, failure } from "../../lib/kit/errors.ts";
import { chooseTargetData } from "../../lib/server_data/look_back/target_data.ts";
import { findPastFiles, formatMoment } from "../../lib/server_data/look_back/load_moment.ts";
import { checkLogEnd, loadCheckedMoment } from "../../lib/current_data/log_end.ts";
import { writeErr, writeOut } from "../../lib/kit/output.ts";
import {
  ephemeralError,
  formatZxidBefore,
  indexDeletedZnodes,
  loadLastDeletion,
} from "../../lib/subtrees/before_deletion.ts";
import { findNotRestored } from "../../lib/subtrees/plans/not_restored.ts";
import type { Removal } from "../../lib/subtrees/removals.ts";
import { restorePath } from "../../lib/subtrees/plans/restore_path.ts";
import { type OldZnodes, readOldTree } from "../../lib/subtrees/plans/restore_subtree.ts";
import { readConnectionString } from "../../lib/connect/server_addresses.ts";
import { readZnodeContent } from "../../lib/subtrees/tree_znodes.ts";
import { requireValidPath } from "../../lib/kit/znode_path.ts";
import { formatCount } from "../../lib/kit/text/quantities.ts";
import { showText } from "../../lib/kit/text/show.ts";
import type { UndeleteFlags } from "./command.ts";

interface Source {
  readonly old: OldZnodes;
  readonly superseded?: readonly Removal[];
  /** The state that `--at` has chosen. */
  readonly zxid?: Zxid;
}

/** @returns The exit code. @throws {CliError} If the znode cannot be found or restored. */
export async function runUndelete(path: string, given: UndeleteFlags): Promise<ExitCode> {
  requireValidPath(path);
  const { servers, dataDir } = await chooseTargetData(given);
  const flags = { ...given, dataDir, server: servers };
  const to = flags.to === undefined ? undefined : requireValidPath(flags.to);
  // Paths in the logs are the server's, so they include the chroot.
  const { chroot } = readConnectionString(servers);
  const oldPath = withChroot(chroot, path);
  // Load the tree before opening the session, which could otherwise expire during the load.
  const { old, superseded = [], zxid } = flags.at === undefined
    ? await loadDeleted(oldPath, flags)
    : await loadAt(oldPath, dataDir, flags.at);
  await using client = await openSessionFromFlags(flags);
  const words = [
    ...given.dataDir === undefined ? [] : ["--data-dir", given.dataDir],
    ...given.server === undefined ? [] : ["-s", given.server],
  ];
  await restorePath(
    client,
    old,
    { servers, path, to },
    { existing: "fill" },
    flags,
    (plan) => findNotRestored(client, plan, superseded, { path, to, zxid, words }),
  );
  return ExitCode.done;
}

async function loadAt(path: string, dataDir: string, moment: string): Promise<Source> {
  const tree = await loadCheckedMoment(dataDir, moment, "write");
  const top = tree.store.findPath(path);
  if (top === noZnode) throw failure(`${path} did not exist at ${moment}`);
  if (readZnodeContent(tree, top, "") === null) throw ephemeralError(path);
  return { old: readOldTree(tree), zxid: tree.lastProcessedZxid };
}

async function loadDeleted(
  path: string,
  { dataDir, json, to }: UndeleteFlags & { dataDir: string },
): Promise<Source> {
  const files = findPastFiles(dataDir);
  const found = loadLastDeletion(files, path, to !== undefined);
  const ending = found &&
    `. To use this server's data anyway, add --at ${formatZxidBefore(found.deletion.firstZxid)}`;
  await checkLogEnd(files.storage, ending ?? "");
  if (found === null) {
    throw failure(
      `The logs in ${files.dirs.logs} have no deletion of ${path}. Use --at to restore the state at a given time`,
    );
  }
  const { deletion, znodes, deletedByOthers, superseded } = found;
  if (!json) {
    const session = sessionIdToHex(deletion.session);
    const deleted = deletion.isComplete ? "deleted" : "partly deleted";
    writeOut(`${showText(path)} was ${deleted} at ${formatMoment(deletion)} by session ${session}\n`);
  }
  if (deletedByOthers > 0) {
    writeErr(
      `Not restored: ${formatCount(deletedByOthers, "znode")} that other clients deleted meanwhile. ` +
        `For the state from before the deletion began, add --at ${formatZxidBefore(deletion.firstZxid)}\n`,
    );
  }
  return { old: indexDeletedZnodes(znodes), superseded };
}
