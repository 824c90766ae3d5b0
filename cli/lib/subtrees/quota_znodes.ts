/** Reads and writes the znodes below /zookeeper/quota. */
import { NoAuthError, NoNodeError, NotEmptyError, type ZooKeeper } from "../../../mod.ts";
import { ifMissing } from "../../../src/client/errors.ts";
import { withoutStat } from "../../../src/client/internals.ts";
import { StatsTrack } from "../../../src/tree/stats_track.ts";
import { failure } from "../kit/errors.ts";
import { limitsName, quotaLimitsPath, quotaRoot } from "../kit/reserved_paths.ts";
import { listAncestorPaths } from "./nested_paths.ts";
import { listSubtree } from "./subtree.ts";

const statsName = "zookeeper_stats";

/** @throws {CliError} If a descendant has a quota. */
export async function checkNoQuotaBelow(client: ZooKeeper, path: string, signal: AbortSignal): Promise<void> {
  const paths = await listSubtree(client, `${quotaRoot}${path}`, { signal }).catch(ifMissing);
  const other = paths?.find((each) => each.endsWith(`/${limitsName}`) && each !== quotaLimitsPath(path));
  if (other === undefined) return;
  const child = other.slice(quotaRoot.length, -limitsName.length - 1);
  throw failure(`${path} has a child ${child} which has a quota`, { code: "QUOTAEXISTS", path });
}

/** @throws {CliError} If an ancestor has a quota. */
export async function checkNoQuotaAbove(client: ZooKeeper, path: string): Promise<void> {
  const parents = listAncestorPaths(path);
  const found = await Promise.all(parents.map((parent) => client.exists(quotaLimitsPath(parent))));
  const at = found.findIndex((stat) => stat !== null);
  if (at >= 0) {
    throw failure(`${path} has a parent ${parents[at]} which has a quota`, {
      code: "QUOTAEXISTS",
      path,
    });
  }
}

export async function createQuota(client: ZooKeeper, path: string, limits: StatsTrack): Promise<void> {
  const nodes = ["", ...listAncestorPaths(path), path].map((each) => `${quotaRoot}${each}`);
  const missing = (await Promise.all(nodes.map((node) => client.exists(node))))
    .map((stat, at) => stat === null ? nodes[at] : null).filter((node) => node !== null);
  // The server starts counting when the limits znode is created, and writes the usage to the stats znode.
  const usage = new StatsTrack("count=0,bytes=0");
  const multi = client.multi();
  for (const node of missing) multi.create(node, null, withoutStat());
  multi.create(quotaLimitsPath(path), limits.toString(), withoutStat());
  multi.create(quotaStatsPath(path), usage.toString(), withoutStat());
  await multi.commit();
}

/** Quotas cannot be nested. @throws {CliError} If an ancestor or a descendant has a quota. */
export async function checkNoQuotaAround(
  client: ZooKeeper,
  path: string,
  signal: AbortSignal,
): Promise<void> {
  await checkNoQuotaAbove(client, path);
  await checkNoQuotaBelow(client, path, signal);
}

/** Deletes a quota's limits and stats znodes, then those parents that have no other quota below them. */
export async function removeQuotaZnodes(client: ZooKeeper, path: string): Promise<void> {
  const own = `${quotaRoot}${path}`;
  const multi = client.multi();
  for (const name of [limitsName, statsName]) {
    if (await client.exists(`${own}/${name}`) !== null) multi.delete(`${own}/${name}`);
  }
  await multi.commit();
  for (let node = own; node !== quotaRoot; node = node.slice(0, node.lastIndexOf("/"))) {
    try {
      await client.delete(node);
    } catch (error) {
      // The quota has ended, so an empty parent that must stay is no failure.
      if (error instanceof NotEmptyError || error instanceof NoAuthError) return;
      if (!(error instanceof NoNodeError)) throw error;
    }
  }
}

export async function readRecord(client: ZooKeeper, path: string): Promise<StatsTrack> {
  const { data } = await client.getData(path);
  return new StatsTrack(new TextDecoder().decode(data ?? new Uint8Array()));
}

export function quotaStatsPath(path: string): string {
  return `${quotaRoot}${path}/${statsName}`;
}
