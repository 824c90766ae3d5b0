/**
 * Finds out if a copy and a running ensemble have the same history. ZooKeeper gives ensembles no id, so
 * znodes must tell: each has the zxids of its creation and its last changes. Ensembles that were made from
 * one backup differ in what has changed since.
 */
import type { Stat } from "../../../src/protocol/stat.ts";
import type { Zxid } from "../../../src/protocol/zxid.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { noZnode, type ZnodeRef } from "../../../src/tree/znode_store.ts";

/** The fields of a Stat that are compared. */
export type History = Pick<Stat, "czxid" | "ctime" | "mzxid" | "pzxid">;

/** A znode of the copy. */
export interface Evidence extends History {
  readonly path: string;
}

const evidenceMax = 64;

/** @returns The most recently changed persistent znodes. */
export function collectEvidence({ store }: DataTree): Evidence[] {
  const changeOf = (ref: ZnodeRef) => Math.max(store.mzxidOf(ref), store.pzxidOf(ref));
  let newest: ZnodeRef[] = [];
  let oldestChange = -1;
  const waiting = [store.root];
  for (let ref = waiting.pop(); ref !== undefined; ref = waiting.pop()) {
    for (let child = store.firstChildOf(ref); child !== noZnode; child = store.nextSiblingOf(child)) {
      waiting.push(child);
    }
    if (store.ownerOf(ref) !== 0n || changeOf(ref) <= oldestChange) continue;
    newest.push(ref);
    if (newest.length < 2 * evidenceMax) continue;
    newest = newest.sort((one, other) => changeOf(other) - changeOf(one)).slice(0, evidenceMax);
    oldestChange = changeOf(newest[evidenceMax - 1]);
  }
  return newest.map((ref) => ({
    path: store.pathOf(ref),
    czxid: store.czxidOf(ref),
    ctime: store.ctimeMsOf(ref),
    mzxid: store.mzxidOf(ref),
    pzxid: store.pzxidOf(ref),
  })).filter(({ path }) => !path.startsWith("/zookeeper"));
}

/**
 * @param found The same znodes in the running ensemble; null where there is none.
 * @param newest Newest txn of the copy.
 * @returns Undefined if all of them were deleted or created again since, so that nobody can tell.
 */
export function isSameEnsemble(
  evidence: readonly Evidence[],
  found: readonly (History | null)[],
  newest: Zxid,
): boolean | undefined {
  const pairs = evidence.flatMap((copy, at) => found[at] === null ? [] : [[copy, found[at]] as const]);
  // The copy has all txns up to its newest one, so any older change must match in source and copy.
  const isOther = pairs.some(([copy, source]) =>
    (source.czxid <= newest && (source.czxid !== copy.czxid || source.ctime !== copy.ctime)) ||
    (source.mzxid <= newest && source.mzxid !== copy.mzxid) ||
    (source.pzxid <= newest && source.pzxid !== copy.pzxid)
  );
  if (isOther) return false;
  // Ignore znodes with czxid 0, such as the root: every ensemble has them.
  return pairs.some(([copy, source]) => copy.czxid > 0 && source.czxid === copy.czxid) || undefined;
}
