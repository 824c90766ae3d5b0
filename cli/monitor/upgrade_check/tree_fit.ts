/** Checks that a tree is within this version's default of `maxTreeBytes`. */
import { computeMemoryShares } from "../../../src/base/memory_budget.ts";
import { znodeOverheadBytes } from "../../../src/tree/tree_bytes.ts";
import { formatBytes } from "../../lib/kit/text/quantities.ts";
import type { Finding } from "../../lib/servers/finding.ts";
import type { ServerEvidence } from "../../lib/servers/server_evidence.ts";
import { parseTreeSize } from "../../lib/servers/server_report.ts";

const mebibyte = 2 ** 20;
const stepMib = 256;

/** @returns The memory, in MiB, that a server needs for its default limit to allow this tree. */
function computeRequiredMemoryMib(treeBytes: number): number {
  let mib = stepMib;
  while (computeMemoryShares(mib * mebibyte).tree < treeBytes) mib += stepMib;
  return mib;
}

/** @returns An error if the tree exceeds the default `maxTreeBytes` for this amount of memory. */
export function checkTreeFitsLimit(where: string, treeBytes: number, memoryBytes: number): Finding[] {
  const bytesMax = computeMemoryShares(memoryBytes).tree;
  if (treeBytes <= bytesMax) return [];
  const requiredMib = computeRequiredMemoryMib(treeBytes);
  return [{
    severity: "error",
    where,
    seen:
      `the tree takes ${formatBytes(treeBytes)}. With ${Math.round(memoryBytes / mebibyte)} MiB of memory, ` +
      `maxTreeBytes now defaults to ${formatBytes(bytesMax)}, so writes would be refused`,
    advice: `delete znodes, or restart each server with ${requiredMib} MiB or more, ` +
      "or with maxTreeBytes in zoo.cfg",
  }];
}

/** Zoon 0.3 does not report its memory, so derive it from the default limit: 95 % of (memory - 150 MiB). */
export function checkRunningTreeFitsLimit({ server, report, figures }: ServerEvidence): Finding[] {
  const size = figures && parseTreeSize(figures);
  if (size === undefined || size.bytesMax === 0 || !report?.version.includes("-zoon-0.3.")) return [];
  const memoryBytes = Math.min(size.bytesMax / 0.95 + 150 * mebibyte, 4 * size.bytesMax);
  // A configured limit is usually a round number. The default derives from memory, which is in whole KiB.
  const isRound = size.bytesMax % 1024 === 0 || size.bytesMax % 1000 === 0;
  const isConfigured = isRound && (size.bytesMax / 0.95 + 2) % 1024 > 4;
  return isConfigured ? [] : checkTreeFitsLimit(server, size.bytes, memoryBytes);
}

/** @returns A note about a large tree on servers that report neither a limit nor their memory. */
export function describeNewTreeLimit(servers: readonly ServerEvidence[]): string[] {
  const figures = servers.find(({ figures }) => figures?.has("znode_count") && !figures.has("tree_bytes"))
    ?.figures;
  if (figures === undefined) return [];
  const bytes = Number(figures.get("approximate_data_size")) +
    Number(figures.get("znode_count")) * znodeOverheadBytes;
  const mib = computeRequiredMemoryMib(bytes);
  return mib === stepMib ? [] : [
    `maxTreeBytes limits the size of the tree: for the current ${formatBytes(bytes)}, ` +
    `each server needs ${mib} MiB of memory or more`,
  ];
}
