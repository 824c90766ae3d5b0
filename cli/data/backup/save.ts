import { setPriority } from "node:os";
import { zxidToHex } from "../../../src/protocol/zxid.ts";
import { recordTreeDigest } from "../../../src/storage/snapshots/backup.ts";
import { encodeTrailerParts, SnapshotBytes } from "../../../src/storage/snapshots/snapshot_bytes.ts";
import { TreeSnapshotCursor } from "../../../src/tree/tree_snapshot.ts";
import { formatBytes } from "../../lib/kit/text/quantities.ts";
import { ExitCode, wrongUsage } from "../../lib/kit/errors.ts";
import { writeOut } from "../../lib/kit/output.ts";
import { loadCheckedMoment } from "../../lib/current_data/log_end.ts";
import { isNow } from "../../lib/server_data/look_back/load_moment.ts";
import { chooseMemberDataDir } from "../../lib/server_data/look_back/target_data.ts";
import { checkServing } from "../../lib/current_data/check_serving.ts";
import { warnOfStaleData } from "../../lib/server_data/stale_data.ts";
import { explainStorageError } from "../../lib/server_data/storage_failure.ts";
import { fetchSnapshot, type Saved } from "./fetch_snapshot.ts";
import { type LoadedServer, loadServer } from "./load_server.ts";
import { NewFile } from "./new_file.ts";
import type { SaveFlags } from "./command.ts";

/** Scheduling priority ("nice"): below that of a server on this machine and its clients. */
const lowPriority = 10;

/**
 * Saves the data of a server in a new file.
 *
 * @param words With `--server` the file to write, else the server's directory or zoo.cfg, and the file to
 *   write.
 * @returns The exit code.
 * @throws {CliError} If the data is missing or unreadable, or the file cannot be written.
 */
export async function saveBackup(words: readonly string[], flags: SaveFlags): Promise<ExitCode> {
  const { server, json } = flags;
  if (words.length !== (server === undefined ? 2 : 1)) {
    throw wrongUsage(
      server === undefined
        ? "name a server's data directory or zoo.cfg, and the file to write; for a running server, you can use -s instead"
        : "with -s, name only the file to write",
    );
  }
  setPriority(lowPriority);
  try {
    const file = new NewFile(words.at(-1)!);
    try {
      const { zxid, znodes } = server === undefined
        ? await saveTree(await load(words[0], flags), file)
        : await fetchSnapshot(server, flags, file);
      const fileBytes = await file.finish();
      const saved = { file: file.path, zxid: `0x${zxidToHex(zxid)}`, znodes, fileBytes };
      const text = `Saved ${znodes} znodes at zxid ${saved.zxid} in ${file.path} (${formatBytes(fileBytes)})`;
      writeOut(`${json ? JSON.stringify(saved) : text}\n`);
    } finally {
      file.discard();
    }
  } catch (error) {
    throw explainStorageError(error);
  }
  return ExitCode.done;
}

async function load(source: string, { at, requireServing }: SaveFlags): Promise<LoadedServer> {
  if (at === undefined) {
    const advise = (server: string) =>
      `Nothing was saved: save the data of ${server}, which serves clients. ` +
      "To save this server's data anyway, add --at now";
    return await loadServer(source, (storage) => checkServing(storage, advise, requireServing === true));
  }
  if (isNow(at)) return await loadServer(chooseMemberDataDir(source), warnOfStaleData);
  return { tree: await loadCheckedMoment(source, at, "write"), cursor: null };
}

async function saveTree({ tree, cursor }: LoadedServer, file: NewFile): Promise<Saved> {
  recordTreeDigest(tree);
  const bytes = new SnapshotBytes(
    cursor ?? new TreeSnapshotCursor(tree),
    () => encodeTrailerParts({ tree, withLastZxid: true }),
  );
  while (!bytes.isDone) await file.write(bytes.next());
  return { zxid: tree.lastProcessedZxid, znodes: cursor?.znodes ?? tree.store.size };
}
