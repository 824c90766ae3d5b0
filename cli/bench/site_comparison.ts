/**
 * How layouts with sites are compared. A rate, or the median of all requests, only shows in which site most
 * clients are. So layouts are compared by the figure of the goal, and without a goal by their slowest site.
 */
import type { Method } from "./comparison.ts";
import type { Condition } from "./flags.ts";
import { appliesToOperation } from "./goal.ts";
import { isWrite, mustRunAlone, type OperationName } from "./load/operations.ts";
import type { SavedResult, SavedRun } from "./saved_run.ts";
import { listRequestKinds, readLatencyMs, type RequestKind } from "./server_figures.ts";
import { maxOf } from "./statistics.ts";

type Parameters = SavedRun["parameters"];

/** @returns Undefined unless the variants have sites, and differ in their servers. */
export function chooseSiteMethod(
  variants: readonly Parameters[],
  conditions: readonly Condition[] = [],
): Pick<Method, "figure" | "condition"> | undefined {
  const operations = Object.keys(variants[0].mix) as OperationName[];
  const differ = new Set(variants.map(({ ensemble }) => JSON.stringify(ensemble))).size > 1;
  // The rate of a lock, a watch or new sessions is one figure for the clients of all sites.
  if (!differ || !variants.some(({ ensemble }) => ensemble?.sites) || mustRunAlone(operations[0])) {
    return undefined;
  }
  // Reads stay in their site, so a limit on writes tells more.
  const condition =
    conditions.find((each) => operations.filter(isWrite).some((name) => appliesToOperation(each, name))) ??
      conditions.at(0);
  return condition === undefined ? { figure: "slowestSiteMs" } : { figure: "goalMs", condition };
}

/** @returns The requests by which the slowest site is found: the writes, or else the reads. */
export function chooseSiteRequests({ mix }: Parameters): RequestKind {
  return listRequestKinds(mix).at(-1)!;
}

/** @returns The highest median latency of any site. Without sites, each server counts as one. */
export function measureSlowestSiteMs({ sites, servers = [] }: SavedResult, parameters: Parameters): number {
  return maxOf((sites ?? servers).map((site) => readLatencyMs(site, chooseSiteRequests(parameters)) ?? 0));
}
