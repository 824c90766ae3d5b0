/** The znodes that belong to the server. */
import { keeperPaths } from "../../../src/protocol/keeper_features.ts";

/** True if the path is reserved for the server's own use. */
export function isReservedPath(path: string): boolean {
  return path === "/zookeeper" || path.startsWith("/zookeeper/") || keeperPaths.has(path);
}

/** The root of the quota znodes. A quota's limits are at `quotaLimitsPath(path)`, as in Apache's Quotas. */
export const quotaRoot = "/zookeeper/quota";
export const limitsName = "zookeeper_limits";
export const noRootQuota = "/ cannot have a quota; set one on each znode below it";

export function quotaLimitsPath(path: string): string {
  return `${quotaRoot}${path}/${limitsName}`;
}
