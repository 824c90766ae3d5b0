/**
 * How layouts with sites are compared. A rate, or the median of all requests, only shows in which site most
 * clients are. So layouts are compared by the figure of the goal, and without a goal by their slowest site.
 *
 * Variants of one layout, such as two values of `forceSync`, are compared as usual. Their clients are in the
 * same places, and the round trips of the slowest site would hide what the other sites lose.
 */
import type { Method } from "./comparison.ts";
import type { Condition } from "./flags.ts";
import { appliesToOperation } from "./goal.ts";
import { isWrite, mustRunAlone, type OperationName } from "./load/operations.ts";
import { readSettings } from "./load/plan.ts";
import type { SavedResult, SavedRun } from "./saved_run.ts";
import { listRequestKinds, readLatencyMs, type RequestKind } from "./server_figures.ts";
import { maxOf, medianOf } from "./statistics.ts";

type Parameters = SavedRun["parameters"];

/** @returns Undefined unless the variants have sites, and differ in their layout. */
export function chooseSiteMethod(
  variants: readonly Parameters[],
  conditions: readonly Condition[] = [],
): Pick<Method, "figure" | "condition"> | undefined {
  const operations = Object.keys(variants[0].mix) as OperationName[];
  const differ = new Set(variants.map(formatLayout)).size > 1;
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

/** @returns A text with all that decides the round trips of a request. */
function formatLayout({ ensemble }: Parameters): string {
  const { servers, sites, observers = 0, networkDelayMs = 0, set = [] } = ensemble ?? {};
  const leaders = readSettings(set).get("preferredLeaders");
  return JSON.stringify([servers, sites, observers, networkDelayMs, leaders]);
}

/** @returns The requests by which the slowest site is found: the writes, or else the reads. */
export function chooseSiteRequests({ mix }: Parameters): RequestKind {
  return listRequestKinds(mix).at(-1)!;
}

/** @returns The highest median latency of any site. Without sites, each server counts as one. */
export function measureSlowestSiteMs({ sites, servers = [] }: SavedResult, parameters: Parameters): number {
  return maxOf((sites ?? servers).map((site) => readLatencyMs(site, chooseSiteRequests(parameters)) ?? 0));
}

/**
 * A result has medians over time for each operation, but not for each site. A request in the slowest site
 * takes as long as any other, plus fixed round trips, so its latency varies by as many milliseconds.
 *
 * @returns The medians of the most frequent operation that counts, moved to the level of the slowest site.
 */
export function estimateSlowestSiteSeries({ operations, slowestSiteMs = 0 }: SavedResult): number[] {
  const byCount = operations.toSorted((one, other) => other.count - one.count);
  const { mediansMs = [] } = byCount.find(({ operation }) => isWrite(operation)) ?? byCount.at(0) ?? {};
  const addedMs = Math.max(0, slowestSiteMs - medianOf(mediansMs));
  return mediansMs.map((ms) => ms + addedMs);
}
