import { chooseData } from "../../lib/server_data/look_back/target_data.ts";
import { DiskError } from "../../../src/base/disk.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { sessionIdToHex } from "../../../src/protocol/session_id.ts";
import { zxidToHex } from "../../../src/protocol/zxid.ts";
import { CorruptLogError } from "../../../src/storage/errors.ts";
import { readChanges, type ZnodeChange } from "../../lib/server_data/look_back/history.ts";
import { findStorage, noDataError } from "../../lib/server_data/server_storage.ts";
import { formatDataExcerpt } from "../../lib/kit/text/data_excerpt.ts";
import { ExitCode, failure } from "../../lib/kit/errors.ts";
import { LineOutput, writeErr } from "../../lib/kit/output.ts";
import { readDisk } from "../../lib/server_data/reading_progress.ts";
import { readTime, showTime } from "../../lib/kit/text/times.ts";
import { showText } from "../../lib/kit/text/show.ts";
import { requireValidPath } from "../../lib/kit/znode_path.ts";
import { checkLogEnd } from "../../lib/current_data/log_end.ts";
import type { HistoryFlags } from "./command.ts";

/** @returns The exit code. @throws {CliError} If the path or time is wrong, or the logs cannot be read. */
export async function runHistory(path: string, flags: HistoryFlags): Promise<ExitCode> {
  requireValidPath(path);
  const sinceMs = flags.since === undefined ? undefined : await readTime(flags.since, "show");
  const storage = findStorage(await chooseData(flags.dataDir));
  const directory = storage.dirs.logs;
  if (!nodeDisk.exists(directory)) throw noDataError(directory, storage.config);
  const output = new LineOutput();
  const note = (text: string) => {
    output.end();
    writeErr(`zoon: ${text}\n`);
  };
  let begin = "";
  let count = 0;
  try {
    const changes = readChanges({
      disk: readDisk,
      directory,
      path,
      below: flags.below === true,
      sinceMs,
      onBegin(before, { zxid, timeMs }) {
        const next = `${showTime(timeMs)} (zxid 0x${zxidToHex(zxid)})`;
        if (before < 0) {
          begin = next;
        } else {
          const gap = `between 0x${zxidToHex(before)} and ${next}`;
          note(`the logs lack the txns ${gap}. Another member may have them`);
        }
      },
    });
    for (const change of changes) {
      output.print(flags.json ? `${JSON.stringify(changeToJson(change))}\n` : `${formatChange(change)}\n`);
      count++;
    }
  } catch (error) {
    if (!(error instanceof CorruptLogError) && !(error instanceof DiskError)) throw error;
    throw failure(error.message);
  } finally {
    output.end();
  }
  // The changes are printed even so: they are true, and their zxids work with `at` and `undelete`.
  await checkLogEnd(storage);
  if (count > 0) return ExitCode.done;
  const since = sinceMs === undefined ? "" : ` since ${showTime(sinceMs)}`;
  note(begin === "" ? `there are no txns in ${directory}${since}` : `no changes to ${path} since ${begin}`);
  return ExitCode.failed;
}

function formatChange(change: ZnodeChange): string {
  const { zxid, session } = describeOrigin(change);
  const { kind, path, header: { timeMs } } = change;
  const detail = formatDetail(change);
  return `${showTime(timeMs)}  ${zxid.padEnd(11)}  ${session}  ${kind.padEnd(7)} ${showText(path)}${detail}`;
}

function describeOrigin({ header }: ZnodeChange) {
  return {
    time: new Date(header.timeMs).toISOString(),
    zxid: `0x${zxidToHex(header.zxid)}`,
    session: sessionIdToHex(header.clientId),
  };
}

function formatDetail({ txn, kind }: ZnodeChange): string {
  if (kind === "delete") return "paths" in txn ? "  (its session ended)" : "";
  if ("aversion" in txn) {
    return `  ${txn.acl.map(({ perms, scheme, id }) => `${scheme}:${id}:${perms}`).join(",")}`;
  }
  if (!("data" in txn) || txn.data === null || txn.data.length === 0) return "";
  return `  ${formatDataExcerpt(txn.data)}`;
}

function changeToJson(change: ZnodeChange) {
  const { kind, path, txn } = change;
  return {
    ...describeOrigin(change),
    kind,
    path,
    ...("version" in txn ? { version: txn.version } : {}),
    ...("data" in txn && txn.data !== null ? { data: txn.data.toBase64(), encoding: "base64" } : {}),
    ...("acl" in txn ? { acl: txn.acl } : {}),
    ...("ephemeral" in txn && txn.ephemeral ? { ephemeral: true } : {}),
    ...("paths" in txn ? { sessionEnded: true } : {}),
  };
}
