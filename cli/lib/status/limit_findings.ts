/** What `status` and `doctor` say about data and clients that are near a limit. */
import { computeWarningLevel, limitTable, type LimitUse } from "../../../src/admin/limit_table.ts";
import { type TreeSizeStatus, treeWarningPart } from "../../../src/admin/status_view.ts";
import { type HighCounter, sequenceRemedy } from "../../../src/protocol/sequence_counter.ts";
import { formatBytes } from "../kit/text/quantities.ts";
import type { Finding } from "./finding.ts";

function describeSequenceLimit({ path, numbersLeft }: HighCounter): Omit<Finding, "where"> {
  return {
    severity: numbersLeft === 0 ? "error" : "warning",
    seen: numbersLeft === 0
      ? `${path} has no sequence numbers left: sequential creates below it fail, and so do locks`
      : `${path} has ${numbersLeft} of 2147483647 sequence numbers left; once they run out, sequential creates below it will fail`,
    advice: sequenceRemedy,
  };
}

/**
 * From this part of `maxTreeBytes` on, a tree counts as full: a write is refused before it crosses the limit.
 */
const fullPart = 0.99;

/** @returns Undefined if the tree is far from its limit. */
function checkTreeSize(size: TreeSizeStatus): Omit<Finding, "where"> | undefined {
  const { bytes, bytesMax, refusedWrites, largestSubtree } = size;
  const part = bytes / bytesMax;
  if (bytesMax === 0 || part < treeWarningPart) return undefined;
  const percent = Math.round(100 * part);
  const sentences = [
    `the tree takes ${formatBytes(bytes)}, which is ${percent} % of maxTreeBytes (${formatBytes(bytesMax)})`,
    "A leader refuses writes beyond its limit" + (refusedWrites > 0 ? ` (${refusedWrites} so far)` : ""),
  ];
  if (largestSubtree !== undefined) {
    sentences.push(
      `The largest subtree is ${largestSubtree.path}, with about ${formatBytes(largestSubtree.bytes)}`,
    );
  }
  return {
    severity: part < fullPart ? "warning" : "error",
    seen: sentences.join(". "),
    advice:
      "delete what is not needed (zoon shell deleteall PATH), or give all servers more memory and raise maxTreeBytes",
  };
}

function describeClientLimit({ name, used, max, refusals }: LimitUse): Omit<Finding, "where"> {
  const { unit, effect, advice } = limitTable[name];
  const show = unit === "bytes" ? formatBytes : String;
  const percent = Math.round(100 * used / max);
  return {
    severity: used / max < fullPart ? "warning" : "error",
    seen: `${name.replace("_", " ")} are at ${percent} % of their limit (${show(used)} of ${show(max)}). ` +
      `At the limit, ${effect}${refusals > 0 ? ` (${refusals} so far)` : ""}`,
    advice,
  };
}

/**
 * All servers have the same data, so they mostly have the same findings.
 *
 * @returns One finding about sequence numbers, one for each value of `maxTreeBytes` that the tree is near,
 *   and one for each limit on clients that a server is near.
 */
export function collectLimitFindings(
  servers: readonly {
    readonly server: string;
    readonly highestCounter?: HighCounter;
    readonly treeSize?: TreeSizeStatus;
    readonly limits?: readonly LimitUse[];
  }[],
): Finding[] {
  const findings: Finding[] = [];
  const counted = servers.find(({ highestCounter }) => highestCounter !== undefined);
  if (counted !== undefined) {
    findings.push({ ...describeSequenceLimit(counted.highestCounter!), where: counted.server });
  }
  const sized = servers.filter(({ treeSize }) => treeSize !== undefined);
  for (const group of Map.groupBy(sized, ({ treeSize }) => formatBytes(treeSize!.bytesMax)).values()) {
    const refusedWrites = group.reduce((sum, { treeSize }) => sum + treeSize!.refusedWrites, 0);
    const finding = checkTreeSize({ ...group[0].treeSize!, refusedWrites });
    const where = group.map(({ server }) => server).join(", ");
    if (finding !== undefined) findings.push({ ...finding, where });
  }
  for (const { server, limits = [] } of servers) {
    const near = limits.filter((limit) => limit.used >= computeWarningLevel(limit));
    findings.push(...near.map((limit) => ({ ...describeClientLimit(limit), where: server })));
  }
  return findings;
}
