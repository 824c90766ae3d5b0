import { Deque } from "../base/deque.ts";
import { JuteWriter } from "../jute/writer.ts";
import { noSession, type SessionId } from "../protocol/session_id.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { DataTree } from "../tree/data_tree.ts";
import { contentCrc, DigestSum, isDigested, znodeDigest } from "../tree/digest.ts";
import { noZnode, type ZnodeRef } from "../tree/znode_store.ts";
import { ClosingSessions } from "./closing_sessions.ts";
import { PendingZnode } from "./pending_znode.ts";
import { RemovedSubtrees } from "./removed_subtrees.ts";
import { RequestPath } from "./request_path.ts";

const slash = 0x2f;
const rootPath = Uint8Array.of(slash);
const rootView = new DataView(rootPath.buffer);

const bucketsAtFirst = 1024;
/** Maximum number of PendingZnode objects kept for reuse, and the maximum path length of a kept object. */
const sparesMax = 4096;
const sparePathMax = 1024;

/**
 * Changes of txns that are prepared and not applied yet.
 *
 * A leader checks a request before earlier txns are committed and in the tree. So it needs the tree as these
 * txns will leave it: this class has the changed znodes, and reads all others from the tree.
 *
 * Size: two or three znodes for each txn in flight (limits.proposalsOutstandingMax).
 */
export class PendingChanges {
  readonly #tree: DataTree;
  /** A hash table by path; each bucket is a linked list. */
  #buckets: (PendingZnode | null)[] = makeEmptyBuckets(bucketsAtFirst);
  #size = 0;
  /**
   * Every pending znode once, with the zxid of a txn that changed it. When that txn is applied, the znode is
   * removed. If a later txn has changed it, too, it moves to the end instead.
   */
  readonly #queue = new Deque<PendingZnode>(bucketsAtFirst);
  readonly #queuedZxids = new Deque<Zxid>(bucketsAtFirst);
  /** Ephemerals that pending txns create, by session: closeSession has to delete them. */
  readonly #createdBy = new Map<SessionId, Set<PendingZnode>>();
  /** Znodes that were read from the tree for the current txn, whether it changes them or not. */
  readonly #loaded: PendingZnode[] = [];
  readonly #removed = new RemovedSubtrees();
  #undoRemoved = 0;
  readonly #closing = new ClosingSessions();
  readonly #path = new RequestPath();
  /** The path that {@link #findPendingByRef} last looked up, as a jute string. */
  readonly #refPath = new JuteWriter(256);
  /** Unused PendingZnode objects, kept for reuse. */
  readonly #spares: PendingZnode[] = [];
  /** Copies of znodes from before the current multi, to undo it. Null for a znode that was not pending. */
  #undo: Map<PendingZnode, PendingZnode | null> | null = null;
  /** Length of the queue before the current multi. */
  #undoQueued = 0;
  /** The tree's digest after all pending txns; meaningless if digests are off. */
  readonly #digest = new DigestSum();
  #undoDigestHigh = 0;
  #undoDigestLow = 0;

  constructor(tree: DataTree) {
    this.#tree = tree;
    this.#digest.value = tree.digest;
  }

  get digestHigh(): number {
    return this.#digest.high;
  }

  get digestLow(): number {
    return this.#digest.low;
  }

  /** Must be called after each txn. Forgets the znodes that the txn read and did not change. */
  endTxn(): void {
    for (let znode = this.#loaded.pop(); znode !== undefined; znode = this.#loaded.pop()) {
      if (!znode.isPending) this.#recycle(znode);
    }
  }

  /** @returns The znode's state after all pending txns; null if it is missing. Valid until {@link endTxn}. */
  find(path: RequestPath): PendingZnode | null {
    return this.#find(path.bytes, path.view, path.start, path.length);
  }

  /** Like {@link find}, for the parent of `path`. */
  findParent(path: RequestPath): PendingZnode | null {
    return this.#find(path.bytes, path.view, path.start, Math.max(path.parentLength, 0));
  }

  /** Yields the znodes that pending txns create or change, except deleted znodes. */
  *listChangedZnodes(): Iterable<PendingZnode> {
    for (let index = 0; index < this.#queue.length; index++) {
      const znode = this.#queue.at(index)!;
      if (znode.exists) yield znode;
    }
  }

  /**
   * @param ref A znode in the tree.
   * @returns Its state after all pending txns: the changed znode; "deleted"; or "same".
   */
  findChange(ref: ZnodeRef): PendingZnode | "deleted" | "same" {
    const znode = this.#findPendingByRef(ref);
    if (znode !== null) return znode.exists ? znode : "deleted";
    const { bytes, dataView, length } = this.#refPath;
    if (this.#isRemoved(ref, dataView, 4, length - 4)) return "deleted";
    return this.#closing.findChildDeletions(ref) === undefined
      ? "same"
      : this.#find(bytes, dataView, 4, length - 4)!;
  }

  /** Must be called before txn `zxid` changes fields of `znode`. */
  markChanged(znode: PendingZnode, zxid: Zxid): void {
    if (this.#undo !== null && !this.#undo.has(znode)) {
      this.#undo.set(znode, znode.isPending ? znode.copy() : null);
    }
    znode.zxid = zxid;
    if (!znode.isPending) this.#insert(znode);
  }

  /**
   * Records that txn `zxid` creates a znode. The caller then sets its ACL, its data and, last, its digest.
   */
  create(path: RequestPath, zxid: Zxid, timeMs: number, owner: SessionId): PendingZnode {
    const { bytes, view, start, length } = path;
    const hash = this.#tree.store.hash(bytes, start, length);
    // A pending txn may have deleted a znode at this path.
    const znode = this.#lookup(hash, view, start, length) ??
      this.#allocateZnode(hash, bytes, view, start, length);
    this.markChanged(znode, zxid);
    znode.exists = true;
    znode.contentCrc = null;
    this.#removeFromOwner(znode);
    znode.setCreated(zxid, timeMs, owner);
    if (owner !== noSession) this.#addToOwner(znode);
    return znode;
  }

  /** Records that txn `zxid` deletes `znode`, a child of `parent`. */
  delete(parent: PendingZnode, znode: PendingZnode, zxid: Zxid): void {
    this.#recordChildDeletion(parent, zxid);
    this.#markDeleted(znode, zxid);
  }

  /**
   * Txn `zxid` deletes the znode at `path`, a child of `parent`, and all below it.
   *
   * @param znodes All of them. Those that no pending txn changes are given by their number in the tree.
   */
  deleteSubtree(
    parent: PendingZnode,
    path: RequestPath,
    znodes: readonly (PendingZnode | ZnodeRef)[],
    zxid: Zxid,
  ): void {
    const { digestEnabled } = this.#tree;
    this.#recordChildDeletion(parent, zxid);
    for (const znode of znodes) {
      if (typeof znode !== "number") this.#markDeleted(znode, zxid);
      else if (digestEnabled) this.#digest.subtract(this.#tree.digestOf(znode));
    }
    this.#removed.add(path, zxid);
  }

  #markDeleted(znode: PendingZnode, zxid: Zxid): void {
    this.markChanged(znode, zxid);
    znode.exists = false;
    this.updateDigest(znode);
  }

  #recordChildDeletion(parent: PendingZnode, zxid: Zxid): void {
    this.markChanged(parent, zxid);
    parent.numChildren--;
    parent.pzxid = zxid;
    this.updateDigest(parent);
  }

  /** Sets the znode's data to `view[start, start + length)`; null data has length -1. */
  setData(znode: PendingZnode, view: DataView, start: number, length: number): void {
    znode.dataLength = length;
    if (!this.#tree.digestEnabled || !znode.isDigested) return;
    znode.contentCrc = contentCrc(znode.computePathCrc(), view, start, length);
  }

  /** Updates the tree's digest after the fields of a znode were set. */
  updateDigest(znode: PendingZnode): void {
    if (!this.#tree.digestEnabled || !znode.isDigested) return;
    const digest = znode.exists ? znodeDigest(this.#contentCrcOf(znode), znode.stat, 0) : 0;
    this.#digest.subtract(znode.digest);
    this.#digest.add(digest);
    znode.digest = digest;
  }

  /**
   * Txn `zxid` deletes all ephemerals that a session will own by then.
   *
   * @param onDelete Gets each of them: by its number in the tree, if no pending txn changes it.
   */
  closeSession(session: SessionId, zxid: Zxid, onDelete: (znode: PendingZnode | ZnodeRef) => void): void {
    const tree = this.#tree;
    const deletePending = (znode: PendingZnode) => {
      if (!znode.exists || znode.owner !== session) return;
      onDelete(znode);
      this.#path.set(znode.path);
      this.delete(this.findParent(this.#path)!, znode, zxid);
    };
    const parents: ZnodeRef[] = [];
    for (const ref of tree.ephemerals.refsOf(session)) {
      const change = this.findChange(ref);
      if (typeof change !== "string") deletePending(change);
      if (change !== "same") continue;
      onDelete(ref);
      if (tree.digestEnabled) this.#digest.subtract(tree.digestOf(ref));
      this.#recordEphemeralDeletion(tree.store.parentOf(ref), zxid, parents);
    }
    for (const znode of this.#createdBy.get(session) ?? []) deletePending(znode);
    if (tree.ephemerals.refsOf(session).size === 0) return;
    this.#closing.add(session, zxid, parents);
  }

  /** Like {@link #recordChildDeletion}, but a parent with no pending changes is only added to `parents`. */
  #recordEphemeralDeletion(ref: ZnodeRef, zxid: Zxid, parents: ZnodeRef[]): void {
    const pending = this.#findPendingByRef(ref);
    if (pending !== null) return this.#recordChildDeletion(pending, zxid);
    if (this.#closing.findChildDeletions(ref)?.pzxid !== zxid) {
      const { bytes, dataView, length } = this.#refPath;
      const parent = this.#find(bytes, dataView, 4, length - 4)!;
      parent.pzxid = zxid;
      this.updateDigest(parent);
      this.#recycle(this.#loaded.pop()!);
    }
    this.#closing.recordChildDeletion(ref, zxid);
    parents.push(ref);
  }

  /** Begins a multi: {@link rollBack} undoes it, {@link commitMulti} ends it. */
  beginUndo(): void {
    this.#undo = new Map();
    this.#undoQueued = this.#queue.length;
    this.#undoRemoved = this.#removed.count;
    this.#undoDigestHigh = this.#digest.high;
    this.#undoDigestLow = this.#digest.low;
  }

  commitMulti(): void {
    this.#undo = null;
  }

  /** Undoes every change since {@link beginUndo}. */
  rollBack(): void {
    if (this.#undo === null) return;
    for (const [znode, before] of this.#undo) {
      if (before === null) {
        this.#remove(znode);
        continue;
      }
      const wasCreated = before.hasPendingOwner;
      this.#removeFromOwner(znode);
      znode.copyFrom(before);
      if (wasCreated) this.#addToOwner(znode);
    }
    // Drop the queue entries that the multi added.
    while (this.#queue.length > this.#undoQueued) {
      this.#queue.pop();
      this.#queuedZxids.pop();
    }
    this.#removed.truncate(this.#undoRemoved);
    this.#undo = null;
    this.#digest.set(this.#undoDigestHigh, this.#undoDigestLow);
  }

  /** Drops the pending changes up to txn `zxid`, which has been applied to the tree. */
  onApplied(zxid: Zxid): void {
    if (this.#removed.count > 0) this.#removed.onApplied(zxid);
    this.#closing.onApplied(zxid);
    let oldest = this.#queuedZxids.peek();
    while (oldest !== undefined && oldest <= zxid) {
      this.#queuedZxids.shift();
      const znode = this.#queue.shift()!;
      if (znode.zxid <= zxid) {
        this.#remove(znode);
        this.#recycle(znode);
      } else {
        this.#queue.push(znode);
        this.#queuedZxids.push(znode.zxid);
      }
      oldest = this.#queuedZxids.peek();
    }
  }

  /** Forgets all pending txns: they will not be applied. */
  clear(): void {
    this.#buckets = makeEmptyBuckets(bucketsAtFirst);
    this.#size = 0;
    this.#queue.clear();
    this.#queuedZxids.clear();
    this.#createdBy.clear();
    this.#removed.truncate(0);
    this.#closing.onApplied(Infinity);
    this.#loaded.length = 0;
    this.#undo = null;
    this.#digest.value = this.#tree.digest;
  }

  #find(bytes: Uint8Array, view: DataView, start: number, length: number): PendingZnode | null {
    if (length === 0) return this.#find(rootPath, rootView, 0, 1);
    const { store } = this.#tree;
    const hash = store.hash(bytes, start, length);
    const pending = this.#lookup(hash, view, start, length);
    if (pending !== null) return pending.exists ? pending : null;
    const ref = store.findHashed(hash, bytes, start, length);
    if (ref === noZnode || this.#isRemoved(ref, view, start, length)) return null;
    const znode = this.#allocateZnode(hash, bytes, view, start, length);
    this.#load(znode, ref);
    this.#loaded.push(znode);
    return znode;
  }

  #lookup(hash: number, view: DataView, start: number, length: number): PendingZnode | null {
    let znode = this.#buckets[hash & (this.#buckets.length - 1)];
    while (znode !== null && !(znode.hash === hash && znode.hasPath(view, start, length))) {
      znode = znode.next;
    }
    return znode;
  }

  /** @returns The pending state of a znode in the tree; null if no pending object exists for it. */
  #findPendingByRef(ref: ZnodeRef): PendingZnode | null {
    const { store } = this.#tree;
    const path = this.#refPath;
    path.reset();
    store.writePath(ref, path);
    const length = path.length - 4;
    return this.#lookup(store.hash(path.bytes, 4, length), path.dataView, 4, length);
  }

  /** @returns True if a pending removeRecursive or closeSession deletes a znode of the tree. */
  #isRemoved(ref: ZnodeRef, path: DataView, start: number, length: number): boolean {
    return (this.#removed.count > 0 && this.#removed.has(path, start, length)) ||
      (!this.#closing.isEmpty && this.#closing.has(this.#tree.store.ownerOf(ref)));
  }

  #addToOwner(znode: PendingZnode): void {
    const { owner } = znode;
    const created = this.#createdBy.get(owner);
    if (created === undefined) this.#createdBy.set(owner, new Set([znode]));
    else created.add(znode);
    znode.hasPendingOwner = true;
  }

  #removeFromOwner(znode: PendingZnode): void {
    if (!znode.hasPendingOwner) return;
    znode.hasPendingOwner = false;
    const { owner } = znode;
    const created = this.#createdBy.get(owner)!;
    created.delete(znode);
    if (created.size === 0) this.#createdBy.delete(owner);
  }

  #allocateZnode(
    hash: number,
    bytes: Uint8Array,
    view: DataView,
    start: number,
    length: number,
  ): PendingZnode {
    const znode = this.#spares.pop() ?? new PendingZnode();
    znode.begin(hash, view, start, length);
    znode.isDigested = isDigested(bytes, start, length);
    return znode;
  }

  #load(znode: PendingZnode, ref: ZnodeRef): void {
    const { store, acls } = this.#tree;
    znode.ref = ref;
    znode.acl = acls.get(store.aclKeyOf(ref));
    znode.dataLength = store.dataLengthOf(ref);
    znode.numChildren = store.numChildrenOf(ref);
    store.copyStat(ref, znode.stat, 0);
    znode.digest = this.#tree.digestOf(ref);
    const lost = this.#closing.findChildDeletions(ref);
    if (lost === undefined) return;
    znode.numChildren -= lost.count;
    znode.pzxid = lost.pzxid;
    if (znode.isDigested) znode.digest = znodeDigest(this.#contentCrcOf(znode), znode.stat, 0);
  }

  /**
   * @returns The CRC of the znode's path and data. It comes from the tree unless a pending txn sets the data.
   */
  #contentCrcOf(znode: PendingZnode): number {
    if (znode.contentCrc !== null) return znode.contentCrc;
    this.#tree.verify(znode.ref);
    return znode.contentCrc = this.#tree.store.contentCrcOf(znode.ref);
  }

  #insert(znode: PendingZnode): void {
    znode.isPending = true;
    if (this.#size === this.#buckets.length) this.#grow();
    const bucket = znode.hash & (this.#buckets.length - 1);
    znode.next = this.#buckets[bucket];
    this.#buckets[bucket] = znode;
    this.#size++;
    this.#queue.push(znode);
    this.#queuedZxids.push(znode.zxid);
  }

  #remove(znode: PendingZnode): void {
    this.#removeFromOwner(znode);
    znode.isPending = false;
    const bucket = znode.hash & (this.#buckets.length - 1);
    let before = this.#buckets[bucket]!;
    if (before === znode) this.#buckets[bucket] = znode.next;
    else {
      while (before.next !== znode) before = before.next!;
      before.next = znode.next;
    }
    znode.next = null;
    this.#size--;
  }

  #grow(): void {
    const buckets = makeEmptyBuckets(this.#buckets.length * 2);
    for (const first of this.#buckets) {
      for (let znode = first; znode !== null;) {
        const { next } = znode;
        const bucket = znode.hash & (buckets.length - 1);
        znode.next = buckets[bucket];
        buckets[bucket] = znode;
        znode = next;
      }
    }
    this.#buckets = buckets;
  }

  #recycle(znode: PendingZnode): void {
    if (this.#spares.length < sparesMax && znode.pathLength < sparePathMax) this.#spares.push(znode);
  }
}

function makeEmptyBuckets(count: number): (PendingZnode | null)[] {
  return new Array<PendingZnode | null>(count).fill(null);
}
