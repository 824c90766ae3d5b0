import { JuteWriter } from "../../../src/jute/writer.ts";
import type { Acl } from "../../../src/protocol/acl.ts";
import { classifyOwner } from "../../../src/protocol/create_mode.ts";
import { statPersistedBytes } from "../../../src/protocol/stat.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { computeAclKey } from "../../lib/kit/text/acl_text.ts";
import { noZnode, type ZnodeRef } from "../../../src/tree/znode_store.ts";
import { decodeStoredStat, type StoredStat } from "./stored_stat.ts";

/** The parts of a znode that are compared. */
export interface ZnodeState {
  readonly data: Uint8Array | null;
  readonly acl: readonly Acl[];
  readonly isEphemeral: boolean;
  /** Present only if stats are compared. */
  readonly stat?: StoredStat;
}

/** A znode that is only in one of two trees, or whose states differ. */
export interface Difference {
  readonly path: string;
  /** Null if the znode was created. */
  readonly before: ZnodeState | null;
  /** Null if the znode was deleted. */
  readonly after: ZnodeState | null;
}

/** The znodes at the same path in the two trees; either may be missing. */
interface Pair {
  readonly path: string;
  readonly before: ZnodeRef;
  readonly after: ZnodeRef;
  readonly differs: boolean;
}

/**
 * Compares a znode and all below it in two trees.
 *
 * @param withStats Also compare versions, zxids, times and owners. In different ensembles they always differ.
 * @returns The differences, parents before their children, children by name.
 */
export function* compareTrees(
  before: DataTree,
  after: DataTree,
  path: string,
  withStats = false,
): Generator<Difference> {
  const [old, now] = [new Side(before, withStats), new Side(after, withStats)];
  const top = { path, before: before.store.findPath(path), after: after.store.findPath(path) };
  const waiting: Pair[] = [{ ...top, differs: isDifferent(old, top.before, now, top.after) }];
  for (let pair = waiting.pop(); pair !== undefined; pair = waiting.pop()) {
    if (pair.differs) {
      yield { path: pair.path, before: old.readState(pair.before), after: now.readState(pair.after) };
    }
    for (const each of listChildPairs(old, now, pair)) waiting.push(each);
  }
}

/**
 * @returns Children that differ or have children, the last name first. The others, usually most, are not
 *   worth a path string.
 */
function listChildPairs(old: Side, now: Side, parent: Pair): Pair[] {
  const [oldStore, newStore] = [old.tree.store, now.tree.store];
  const pairs: Pair[] = [];
  let shared = 0;
  for (let after = now.firstChildOf(parent.after); after !== noZnode; after = newStore.nextSiblingOf(after)) {
    const before = parent.before === noZnode ? noZnode : now.findCounterpart(old, after);
    if (before !== noZnode) shared++;
    const differs = isDifferent(old, before, now, after);
    const isLeaf = now.firstChildOf(after) === noZnode && old.firstChildOf(before) === noZnode;
    if (differs || !isLeaf) pairs.push({ path: newStore.pathOf(after), before, after, differs });
  }
  if (parent.before !== noZnode && oldStore.numChildrenOf(parent.before) > shared) {
    for (let ref = old.firstChildOf(parent.before); ref !== noZnode; ref = oldStore.nextSiblingOf(ref)) {
      if (old.findCounterpart(now, ref) !== noZnode) continue;
      pairs.push({ path: oldStore.pathOf(ref), before: ref, after: noZnode, differs: true });
    }
  }
  return pairs.sort((one, other) => one.path < other.path ? 1 : -1);
}

function isDifferent(old: Side, before: ZnodeRef, now: Side, after: ZnodeRef): boolean {
  if (before === noZnode || after === noZnode) return before !== after;
  return old.formatAcl(before) !== now.formatAcl(after) ||
    old.isEphemeral(before) !== now.isEphemeral(after) ||
    Buffer.compare(old.viewContent(before), now.viewContent(after)) !== 0;
}

const extendedTypes = { extendedTypes: true, emulate353Ttl: false };

/** Bytes before the content of a jute string or buffer. */
const lengthBytes = 4;

class Side {
  readonly tree: DataTree;
  readonly #withStats: boolean;
  readonly #writer = new JuteWriter();
  /** ACLs by their key in this tree. Keys differ between trees, so the text is compared. */
  readonly #aclTexts = new Map<number, string>();

  constructor(tree: DataTree, withStats: boolean) {
    this.tree = tree;
    this.#withStats = withStats;
  }

  readState(ref: ZnodeRef): ZnodeState | null {
    if (ref === noZnode) return null;
    const { store, acls } = this.tree;
    return {
      data: store.copyDataOf(ref),
      acl: acls.get(store.aclKeyOf(ref)),
      isEphemeral: this.isEphemeral(ref),
      ...this.#withStats && { stat: this.#readStat(ref) },
    };
  }

  #readStat(ref: ZnodeRef): StoredStat {
    const stat = new DataView(new ArrayBuffer(statPersistedBytes));
    this.tree.store.copyStat(ref, stat, 0);
    return decodeStoredStat(stat);
  }

  firstChildOf(ref: ZnodeRef): ZnodeRef {
    return ref === noZnode ? noZnode : this.tree.store.firstChildOf(ref);
  }

  /** @returns The znode with the same path in another tree. The given znode must not be the root. */
  findCounterpart(other: Side, ref: ZnodeRef): ZnodeRef {
    const writer = this.#writer;
    writer.reset();
    this.tree.store.writePath(ref, writer);
    return other.tree.store.find(writer.bytes, lengthBytes, writer.length - lengthBytes);
  }

  /**
   * @returns The data, prefixed with its length (-1 for null), and the stat if that is compared. Valid only
   *   until the next call.
   */
  viewContent(ref: ZnodeRef): Uint8Array {
    const writer = this.#writer;
    writer.reset();
    this.tree.store.writeData(ref, writer);
    if (this.#withStats) this.tree.store.writeStatPersisted(ref, writer);
    return writer.view();
  }

  isEphemeral(ref: ZnodeRef): boolean {
    const owner = this.tree.store.ownerOf(ref);
    return owner !== 0n && classifyOwner(owner, extendedTypes) === "ephemeral";
  }

  formatAcl(ref: ZnodeRef): string {
    const key = this.tree.store.aclKeyOf(ref);
    let text = this.#aclTexts.get(key);
    if (text === undefined) {
      text = computeAclKey(this.tree.acls.get(key));
      this.#aclTexts.set(key, text);
    }
    return text;
  }
}
