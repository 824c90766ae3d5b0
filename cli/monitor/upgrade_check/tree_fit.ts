/** Checks that a tree is within this version's default of `maxTreeBytes`. */
import { computeMemoryShares } from "../../../src/base/memory_budget.ts";
import { znodeOverheadBytes } from "../../../src/tree/tree_bytes.ts";
import { formatBytes } from "../../lib/kit/text/quantities.ts";
import type { Finding } from "../../lib/status/finding.ts";
import type { ServerEvidence } from "../../lib/status/server_evidence.ts";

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
