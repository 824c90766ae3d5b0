import { statSync } from "node:fs";
import { zxidToHex } from "../../../src/protocol/zxid.ts";
import type { SnapshotSummary } from "../../../src/storage/snapshots/snapshot_check.ts";
import { formatBytes } from "../../lib/kit/text/quantities.ts";
import { ExitCode } from "../../lib/kit/errors.ts";
import { writeOut } from "../../lib/kit/output.ts";
import { showTime } from "../../lib/kit/text/times.ts";
import { examineBackup, fuzzyRemedy } from "../../lib/server_data/read_backup.ts";

/**
 * @returns The exit code: 0 if the backup can be restored.
 * @throws {CliError} If the file is not a complete snapshot.
 */
export function showBackup(file: string, { json }: { readonly json?: true }): ExitCode {
  const { isExact, zxid, newestChangeMs, ...counts } = examineBackup(file);
  const status = {
    file,
    fileBytes: statSync(file).size,
    zxid: `0x${zxidToHex(zxid)}`,
    newestChange: newestChangeMs === 0 ? null : new Date(newestChangeMs).toISOString(),
    ...counts,
    digest: isExact === null ? "absent" : isExact ? "matches" : "differs",
    exact: isExact,
  } as const;
  writeOut(json ? `${JSON.stringify(status)}\n` : formatStatus(status));
  return isExact === false ? ExitCode.failed : ExitCode.done;
}

interface BackupStatus extends Omit<SnapshotSummary, "zxid" | "isExact" | "newestChangeMs"> {
  readonly file: string;
  readonly fileBytes: number;
  readonly zxid: string;
  readonly newestChange: string | null;
  readonly digest: keyof typeof digestTexts;
}

const digestTexts = {
  matches: "matches: exact at this zxid",
  differs: `differs: ${fuzzyRemedy}`,
  absent: "none in the file. The backup is consistent only if there were no writes while it was taken",
} as const;

function formatStatus(status: BackupStatus): string {
  const { file, fileBytes, zxid, newestChange, znodes, dataBytes, sessions, ephemerals, digest } = status;
  const lines = [
    ["file", `${file}, ${formatBytes(fileBytes)}`],
    ["zxid", zxid],
    ["newest change", newestChange === null ? "none" : showTime(Date.parse(newestChange))],
    ["znodes", `${znodes} with ${formatBytes(dataBytes)} of data`],
    ["sessions", `${sessions} with ${ephemerals} ephemeral znodes`],
    ["digest", digestTexts[digest]],
  ];
  return lines.map(([name, value]) => `${name.padEnd(13)}  ${value}\n`).join("");
}
