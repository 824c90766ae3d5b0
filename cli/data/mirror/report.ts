import type { MirrorStatus, StatusView } from "../../../src/admin/status_view.ts";
import { describeMirror } from "../../../src/admin/words/mirror.ts";
import { describeDiskError } from "../../../src/base/disk.ts";
import { zxidToHex } from "../../../src/protocol/zxid.ts";
import { formatCount, formatDuration } from "../../lib/kit/text/quantities.ts";

/** The state of a mirror at one moment. */
export interface MirrorReport extends MirrorStatus {
  readonly zxid: string;
  readonly znodes: number;
  /** Present while the copy differs from the digest in the source's txns. */
  readonly digestDiffers?: true;
}

/** @returns The state that a mirror's status shows. */
export function buildMirrorReport(view: StatusView): MirrorReport {
  const { ensemble, lastZxid, znodeCount, snapshotError, diskError = snapshotError, digestDiffers } = view;
  const status = ensemble!.mirror!;
  const problem = diskError === undefined
    ? status.problem
    : `${diskError.path}: ${describeDiskError(diskError.code)}`;
  const zxid = `0x${zxidToHex(Math.max(0, lastZxid))}`;
  return { ...status, problem, zxid, znodes: znodeCount, ...digestDiffers && { digestDiffers } };
}

/** @returns A line such as `Following server 2 (zk2:2888): zxid 0x500000012, 0 txns behind`. */
export function formatReportLine(report: MirrorReport): string {
  const state = describeMirror(report);
  const { phase, zxid, znodes, behindTxns = 0, behindMs, problem } = report;
  const facts = phase === "following"
    ? `: zxid ${zxid}, ${formatCount(behindTxns, "txn")} behind`
    : phase === "copying"
    ? `: ${formatCount(znodes, "znode")}`
    : behindMs === undefined || behindMs < 1000
    ? ""
    : `, ${formatDuration(behindMs)} behind`;
  // A terminal cuts the line, so the mismatch comes first.
  const mismatch = report.digestDiffers ? "Digest mismatch. " : "";
  return `${mismatch}${state}${facts}${problem === undefined ? "" : `. ${problem}`}`;
}
