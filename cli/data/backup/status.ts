import { statSync } from "node:fs";
import { zxidToHex } from "../../../src/protocol/zxid.ts";
import { formatBytes, formatCount } from "../../lib/kit/text/quantities.ts";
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
  const rows = [
    ["file", `${file}, ${formatBytes(status.fileBytes)}`],
    ["zxid", status.zxid],
    ["newest change", newestChangeMs === 0 ? "none" : showTime(newestChangeMs)],
    ["znodes", `${counts.znodes} with ${formatBytes(counts.dataBytes)} of data`],
    ["sessions", `${counts.sessions} with ${formatCount(counts.ephemerals, "ephemeral znode")}`],
    ["digest", digestTexts[status.digest]],
  ];
  const lines = rows.map(([name, value]) => `${name.padEnd(13)}  ${value}`);
  writeOut(`${json ? JSON.stringify(status) : lines.join("\n")}\n`);
  return isExact === false ? ExitCode.failed : ExitCode.done;
}

const digestTexts = {
  matches: "matches: exact at this zxid",
  differs: `differs: ${fuzzyRemedy}`,
  absent: "none in the file. The backup is consistent only if there were no writes while it was taken",
} as const;
