/** Checks each server for a run's acknowledged writes. `load/ledger.ts` explains how they are counted. */
import type { Stat, ZooKeeper } from "../../mod.ts";
import { formatServer } from "../../src/client/connection_string.ts";
import { connectTimeoutMs, openSession } from "../lib/connect/session.ts";
import { forEachPipelined, walkRequestsMax } from "../lib/subtrees/subtree.ts";
import type { Bench } from "./bench.ts";
import { createdDirectoryPath, keyPath } from "./load/layout.ts";
import { CounterKind } from "./load/ledger.ts";
import { findAddedWaitMs } from "./load/plan.ts";
import type { Outcome } from "./outcome.ts";
import { maxOf, sumOf } from "./statistics.ts";

/** Extra time for the ensemble to serve again after the run. */
const recoveryMs = 15_000;

/** Write counts of a run, including its warm-up. */
export interface Writes {
  /** Number of acknowledged writes. A multi counts as two, one for each set. */
  readonly acknowledged: number;
  /** Writes that were sent but got no reply. */
  readonly unknown: number;
  /** Highest number of acknowledged writes missing on any one server. Null if no server could be queried. */
  readonly missing: number | null;
  /** Missing writes of each server. */
  readonly servers: { readonly server: string; readonly missing: number | null }[];
}

export async function findMissingWrites(bench: Bench, outcome: Outcome): Promise<Writes> {
  const counts = new Map<number, number>();
  for (const [counter, count] of outcome.ends.flatMap(({ ledger }) => ledger?.acknowledged ?? [])) {
    counts.set(counter, (counts.get(counter) ?? 0) + count);
  }
  const sums = {
    acknowledged: sumOf([...counts.values()]),
    unknown: outcome.sum(({ ledger }) => ledger?.unknown ?? 0),
  };
  if (counts.size === 0) return { ...sums, missing: 0, servers: [] };
  const { hosts, chroot, servers: addresses } = bench.target;
  const { path } = await bench.prepare(outcome.load);
  const { sessionTimeoutMs } = outcome.load;
  const timeoutMs = connectTimeoutMs + findAddedWaitMs(outcome.load);
  const wait = { timeoutMs: bench.stopped ? timeoutMs : timeoutMs + recoveryMs, evenIfRefused: true };
  const isBack = await openSession(hosts, { sessionTimeoutMs }, wait).then((client) => client.close()).then(
    () => true,
    () => false,
  );
  const servers = await Promise.all(
    addresses.map(formatServer).map(async (server) => {
      try {
        if (!isBack) return { server, missing: null };
        await using client = await openSession(server + chroot, { sessionTimeoutMs }, { timeoutMs });
        return { server, missing: await countMissingWrites(client, path, outcome.load.depth, counts) };
      } catch {
        // The report names the servers that could not be asked.
        return { server, missing: null };
      }
    }),
  );
  const known = servers.flatMap(({ missing }) => missing ?? []);
  return { ...sums, missing: known.length === 0 ? null : maxOf(known), servers };
}

async function countMissingWrites(
  client: ZooKeeper,
  root: string,
  depth: number,
  counts: Map<number, number>,
): Promise<number> {
  await client.sync("/");
  let missing = 0;
  await forEachPipelined(
    [...counts],
    walkRequestsMax,
    new AbortController().signal,
    async ([counter, count]) => {
      const [kind, index] = [counter % 4, Math.floor(counter / 4)];
      const path = kind === CounterKind.sets
        ? keyPath(root, depth, index)
        : createdDirectoryPath(root, kind === CounterKind.ephemerals ? "e" : "c", index);
      const stat = await client.exists(path);
      missing += Math.max(0, count - (stat === null ? 0 : countStoredWrites(kind, stat)));
    },
  );
  return missing;
}

/** `cversion` is creates + deletes, and `numChildren` is creates − deletes. */
function countStoredWrites(kind: number, { version, cversion, numChildren }: Stat): number {
  if (kind === CounterKind.sets) return version;
  return (cversion + (kind === CounterKind.deletes ? -numChildren : numChildren)) / 2;
}
