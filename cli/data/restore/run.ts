import { withChroot } from "../../../src/client/connection_string.ts";
import { noZnode } from "../../../src/tree/znode_store.ts";
import { readExactBackup } from "../../lib/server_data/read_backup.ts";
import { openSessionFromFlags, resolveServers } from "../../lib/connect/client_session.ts";
import { ExitCode, failure, wrongUsage } from "../../lib/kit/errors.ts";
import { restorePath } from "../../lib/subtrees/plans/restore_path.ts";
import { readOldTree } from "../../lib/subtrees/plans/restore_subtree.ts";
import { isJsonFile } from "../../lib/subtrees/subtree_json.ts";
import { quoteForShell } from "../../lib/kit/text/shell_word.ts";
import { readConnectionString } from "../../lib/connect/server_addresses.ts";
import { requireValidPath } from "../../lib/kit/znode_path.ts";
import { isReservedPath } from "../../lib/kit/reserved_paths.ts";
import type { RestoreFlags } from "./command.ts";

/**
 * Writes the difference between a subtree of a backup and the ensemble, and prints it.
 *
 * @returns The exit code. @throws {CliError}
 */
export async function runRestore(file: string, flags: RestoreFlags): Promise<ExitCode> {
  const path = requireValidPath(flags.path);
  const to = flags.to === undefined ? undefined : requireValidPath(flags.to);
  const foreign = [path, to ?? path].find(isReservedPath);
  if (foreign !== undefined) {
    throw wrongUsage(`${foreign} is reserved for the servers and cannot be restored by a client`);
  }
  if (isJsonFile(file)) {
    throw failure(
      `${file} is not a backup. ` +
        `To import an export: zoon shell import -f ${quoteForShell(to ?? path)} ${quoteForShell(file)}`,
    );
  }
  const servers = await resolveServers(flags);
  // Paths in the backup are the server's, so they include the chroot.
  const { chroot } = readConnectionString(servers);
  // Read the backup before opening the session, which could otherwise expire during the read.
  const { tree } = readExactBackup(file);
  const oldPath = withChroot(chroot, path);
  if (tree.store.findPath(oldPath) === noZnode) {
    throw failure(`${file} has no znode ${oldPath}`);
  }
  await using client = await openSessionFromFlags(flags);
  await restorePath(
    client,
    readOldTree(tree),
    { servers, path, to },
    { existing: flags.missing ? "keep" : "replace", deleteOthers: flags.delete === true },
    flags,
  );
  return ExitCode.done;
}
