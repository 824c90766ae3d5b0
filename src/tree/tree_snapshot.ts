import { JuteError } from "../jute/reader.ts";
import type { JuteWriter } from "../jute/writer.ts";
import type { SessionId } from "../protocol/session_id.ts";
import { statPersistedBytes } from "../protocol/stat.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { openAclKey, unknownAclKey } from "./acl_cache.ts";
import type { DataTree } from "./data_tree.ts";
import { contentCrc, isDigested, pathCrc, znodeDigest } from "./digest.ts";
import type { TreeWalker } from "./derived_state.ts";
import { longAt } from "./znode_record.ts";
import { noZnode, type ZnodeRef } from "./znode_store.ts";

/*
 * The state in snapshot files and in the stream to a learner (SerializeUtils, DataTree):
 *
 *   sessions  int count; each: id long, timeout int (ms)
 *   ACLs      int count; each: key long, vector of ACL
 *   znodes    each: path string (the root's is empty), data buffer, ACL key long, 60 bytes of StatPersisted;
 *             depth first, parents before children
 *   end       the string "/"
 *
 * The root comes first, and every other znode once, after its parent. Loading keeps the order of siblings, so
 * that a server lists them as the writer of its snapshot does.
 */

const znodeTailBytes = 8 + statPersistedBytes;
const endBytes = 5;

/** A skipped znode counts as this many bytes, so that skipping many of them causes no long pause. */
const skipCostBytes = 64;

/**
 * Writes a tree in steps while txns are applied. The result is fuzzy: replaying every txn after {@link zxid}
 * makes it exact.
 *
 * Sessions and ACLs are written as they were at the start, and each znode as it is when the cursor reaches
 * it. Znodes that were deleted before that are missing. Those created after the start are left out, since
 * replay creates them.
 */
export class TreeSnapshotCursor implements TreeWalker {
  /** The newest txn that the snapshot is certain to contain. */
  readonly zxid: Zxid;
  protected readonly tree: DataTree;
  readonly #sessions: [SessionId, number][];
  readonly #acls: { readonly key: number; readonly bytes: Uint8Array }[];
  readonly #lastAclKey: number;
  readonly #newestCzxid: Zxid;
  #sessionsWritten = -1;
  #aclsWritten = -1;
  /** The znode to write next; {@link noZnode} after the last. */
  #next: ZnodeRef;
  #isOpen = true;

  constructor(tree: DataTree) {
    this.zxid = tree.lastProcessedZxid;
    this.tree = tree;
    this.#sessions = [...tree.sessions];
    this.#acls = tree.acls.entries();
    this.#lastAclKey = tree.acls.lastKey;
    this.#newestCzxid = tree.newestCzxid;
    this.#next = tree.store.root;
    tree.addWalker(this);
  }

  /**
   * Writes the next znodes, about `budgetBytes` (more for a large znode). @returns True when all are written.
   */
  writeSome(writer: JuteWriter, budgetBytes: number): boolean {
    const enough = writer.length + budgetBytes;
    if (this.#sessionsWritten < 0) {
      writer.int(this.#sessions.length);
      this.#sessionsWritten = 0;
    }
    while (this.#sessionsWritten < this.#sessions.length) {
      if (writer.length >= enough) return false;
      const [id, timeoutMs] = this.#sessions[this.#sessionsWritten++];
      writer.long(id);
      writer.int(timeoutMs);
    }
    if (this.#aclsWritten < 0) {
      writer.int(this.#acls.length);
      this.#aclsWritten = 0;
    }
    while (this.#aclsWritten < this.#acls.length) {
      if (writer.length >= enough) return false;
      const { key, bytes } = this.#acls[this.#aclsWritten++];
      writer.longNumber(key);
      writer.raw(bytes);
    }
    if (!this.writeSaved(writer, enough)) return false;
    const store = this.tree.store;
    let skippedBytes = 0;
    while (this.#next !== noZnode) {
      if (writer.length + skippedBytes >= enough) return false;
      const ref = this.#next;
      if (this.isNew(ref)) {
        // A wrong czxid would make an old znode look new.
        this.tree.verify(ref);
        // Skip the whole subtree: the descendants of a new znode are new, too.
        this.#next = this.#findNextAfterSubtree(ref);
        skippedBytes += skipCostBytes;
      } else {
        const before = writer.length;
        this.writeZnode(writer, ref);
        if (writer.length === before) skippedBytes += skipCostBytes;
        const child = store.firstChildOf(ref);
        this.#next = child === noZnode ? this.#findNextAfterSubtree(ref) : child;
      }
    }
    if (this.#isOpen) {
      writer.string("/");
      this.close();
    }
    return true;
  }

  /** Must be called if the snapshot is not written to its end. */
  close(): void {
    this.#isOpen = false;
    this.#next = noZnode;
    this.tree.forgetWalker(this);
  }

  beforeChange(_ref: ZnodeRef): void {}

  beforeRemove(ref: ZnodeRef): void {
    if (ref === this.#next) this.#next = this.#findNextAfterSubtree(ref);
  }

  /** @returns True if the znode was created after the snapshot began. */
  protected isNew(ref: ZnodeRef): boolean {
    return this.tree.store.czxidOf(ref) > this.#newestCzxid;
  }

  /**
   * Writes what a subclass saved of znodes that changed, up to a length of `enough`.
   * @returns True when all is written.
   */
  protected writeSaved(_writer: JuteWriter, _enough: number): boolean {
    return true;
  }

  protected writeZnode(writer: JuteWriter, ref: ZnodeRef): void {
    const store = this.tree.store;
    this.tree.verify(ref);
    if (ref === store.root) writer.string("");
    else store.writePath(ref, writer);
    store.writeData(ref, writer);
    const aclKey = store.aclKeyOf(ref);
    // An ACL that was set since the start is not in the snapshot's map, and in replay Apache may give its key
    // to another ACL. Replaying the setACL txn restores it.
    writer.longNumber(aclKey > this.#lastAclKey ? unknownAclKey : aclKey);
    store.writeStatPersisted(ref, writer);
  }

  /** @returns The next znode after the subtree of `ref`. */
  #findNextAfterSubtree(ref: ZnodeRef): ZnodeRef {
    const store = this.tree.store;
    for (let at = ref; at !== store.root; at = store.parentOf(at)) {
      const sibling = store.nextSiblingOf(at);
      if (sibling !== noZnode) return sibling;
    }
    return noZnode;
  }
}

/**
 * Chooses which znodes of a snapshot are loaded into the tree. The others count in its digest, and keep their
 * ACLs.
 */
export interface ZnodeChoice {
  /**
   * @returns True for the znode at the path in `bytes[start, start + length)`. It must also be true for all
   *   znodes above that.
   */
  has(bytes: Uint8Array, start: number, length: number): boolean;
  /** Called for each ACL, with its key in the snapshot file and its new key in the tree. */
  onAcl(keyInFile: number, key: number): void;
}

/** A path or data above this size, in bytes, counts as damage. */
const plausibleFieldBytes = 256 * 1024 * 1024;

const prefetchedZnodes = 32;

/**
 * Loads a tree that {@link TreeSnapshotCursor} or Apache's server wrote, piece by piece. The tree can be used
 * when {@link done} is true. The caller sets its zxid.
 */
export class TreeSnapshotLoader {
  readonly #tree: DataTree;
  readonly #fieldBytesMax: number;
  /** Maps the ACL keys in the file to the keys in the tree. */
  readonly #aclKeys = new Map<number, number>();
  readonly #steps = this.#load();
  #done = false;
  #sawRoot = false;
  #wanted = 4;
  #bytes: Uint8Array = new Uint8Array(0);
  #view: DataView = new DataView(this.#bytes.buffer);
  #position = 0;
  #end = 0;
  /** Hashes of the paths of the next znodes: see {@link #prefetch}. */
  readonly #hashes = new Int32Array(prefetchedZnodes);
  readonly #choice: ZnodeChoice | null;

  /**
   * @param tree Is emptied. There must be no cursor on it.
   * @param fieldBytesMax Raises the largest size of a path or data above 256 MiB, in bytes. The limit for
   *   clients does not apply, since znodes may have been written while it was higher.
   * @param choice Leaves out znodes; null for none.
   */
  constructor(tree: DataTree, fieldBytesMax = 0, choice: ZnodeChoice | null = null) {
    this.#tree = tree;
    this.#choice = choice;
    this.#fieldBytesMax = Math.max(fieldBytesMax, plausibleFieldBytes);
    tree.beginLoad();
  }

  /** True after the end was read. */
  get done(): boolean {
    return this.#done;
  }

  /** Minimum number of bytes that the next call of {@link push} needs. */
  get wanted(): number {
    return this.#wanted;
  }

  /**
   * Loads the whole records of `bytes[start, end)`.
   *
   * @returns Number of bytes used. The rest must be pushed again, with more.
   * @throws {JuteError} If the bytes are no snapshot.
   */
  push(bytes: Uint8Array, start: number, end: number): number {
    if (bytes !== this.#bytes) {
      this.#bytes = bytes;
      this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    }
    this.#position = start;
    this.#end = end;
    this.#steps.next();
    return this.#position - start;
  }

  /** Loads the sections of the snapshot in order. Yields whenever the next record is incomplete. */
  *#load(): Generator<void> {
    for (const take of [() => this.#readSession(), () => this.#readAcl()]) {
      while (!this.#hasBytes(4)) yield;
      const count = this.#view.getInt32(this.#position);
      this.#position += 4;
      for (let index = 0; index < count; index++) {
        while (!take()) yield;
      }
    }
    while (!this.#readZnodes()) yield;
  }

  /**
   * @returns True at the end of the tree. Like the methods for single records, it returns false if more bytes
   *   are needed.
   */
  #readZnodes(): boolean {
    for (;;) {
      const count = this.#prefetch();
      if (count === 0) return this.#readEndMarker();
      for (let index = 0; index < count; index++) this.#readZnode(this.#hashes[index]);
    }
  }

  /**
   * Prefetches the hash table entries of the next znodes. Each is a cache miss, and the processor can wait
   * for many misses at once.
   *
   * @returns The number of znodes, all of them complete. 0 if the end comes next, or more bytes are needed.
   */
  #prefetch(): number {
    const { store } = this.#tree;
    let count = 0;
    for (let offset = 0; count < prefetchedZnodes; count++) {
      const size = this.#znodeSizeAt(offset);
      if (size === 0) break;
      const at = this.#position + offset;
      this.#hashes[count] = store.hash(this.#bytes, at + 4, this.#view.getInt32(at));
      offset += size;
    }
    for (let index = 0; index < count; index++) store.prefetch(this.#hashes[index]);
    return count;
  }

  /** @returns Bytes of the znode at `offset`; 0 if it is incomplete, or if the end marker is there. */
  #znodeSizeAt(offset: number): number {
    if (!this.#hasBytes(offset + 4)) return 0;
    const pathLength = this.#lengthAt(offset);
    if (pathLength < 0) throw new JuteError("a path in a snapshot is null");
    if (
      !this.#hasBytes(offset + endBytes) || this.#isEndAt(offset) || !this.#hasBytes(offset + 8 + pathLength)
    ) {
      return 0;
    }
    const dataLength = this.#lengthAt(offset + 4 + pathLength, pathLength);
    const size = 8 + pathLength + Math.max(dataLength, 0) + znodeTailBytes;
    return this.#hasBytes(offset + size) ? size : 0;
  }

  #isEndAt(offset: number): boolean {
    const at = this.#position + offset;
    return at + endBytes <= this.#end && this.#view.getInt32(at) === 1 && this.#bytes[at + 4] === slash;
  }

  #readEndMarker(): boolean {
    if (!this.#isEndAt(0)) return false;
    if (!this.#sawRoot) throw new JuteError("a snapshot has no root");
    this.#position += endBytes;
    this.#done = true;
    this.#tree.finishLoad();
    return true;
  }

  #readSession(): boolean {
    if (!this.#hasBytes(12)) return false;
    const id = this.#view.getBigInt64(this.#position);
    this.#tree.sessions.set(id, this.#view.getInt32(this.#position + 8));
    this.#position += 12;
    return true;
  }

  #readAcl(): boolean {
    if (!this.#hasBytes(12)) return false;
    const key = longAt(this.#view, this.#position);
    const count = this.#view.getInt32(this.#position + 8);
    if (count < 0) throw new JuteError("an ACL in a snapshot is null");
    let size = 12;
    for (let index = 0; index < count; index++) {
      for (let field = 0; field < 2; field++) {
        if (field === 0) size += 4; // The permissions.
        if (!this.#hasBytes(size + 4)) return false;
        size += 4 + Math.max(this.#lengthAt(size), 0);
        if (!this.#hasBytes(size)) return false;
      }
    }
    const at = this.#position;
    const keyInTree = this.#tree.acls.load(this.#bytes, at + 8, at + size);
    this.#aclKeys.set(key, keyInTree);
    this.#choice?.onAcl(key, keyInTree);
    this.#position += size;
    return true;
  }

  #readZnode(hash: number): void {
    const tree = this.#tree;
    const bytes = this.#bytes;
    const view = this.#view;
    const pathLength = view.getInt32(this.#position);
    const path = this.#position + 4;
    const dataLength = view.getInt32(path + pathLength);
    const data = path + pathLength + 4;
    const stat = data + Math.max(dataLength, 0) + 8;
    this.#position = stat + statPersistedBytes;

    const keyInFile = longAt(view, stat - 8);
    // If the snapshot lacks the ACL, replaying the log will set it (DataTree.createNode).
    const aclKey = keyInFile === openAclKey ? openAclKey : this.#aclKeys.get(keyInFile) ?? unknownAclKey;
    const crc = tree.digestEnabled && isDigested(bytes, path, pathLength)
      ? znodeDigest(contentCrc(pathCrc(view, path, pathLength), view, data, dataLength), view, stat)
      : 0;
    if (pathLength === 0) {
      tree.onLoaded(this.#putRoot(data, dataLength, aclKey, stat), aclKey, crc);
    } else if (this.#choice === null || this.#choice.has(bytes, path, pathLength)) {
      const parent = this.#findParentOfNewZnode(hash, path, pathLength);
      const ref = tree.store.insert(
        parent,
        bytes,
        path,
        pathLength,
        bytes,
        data,
        dataLength,
        aclKey,
        bytes,
        stat,
        hash,
        true,
      );
      tree.onLoaded(ref, aclKey, crc);
    } else tree.onOmitted(aclKey, crc);
  }

  #putRoot(data: number, dataLength: number, aclKey: number, stat: number): ZnodeRef {
    if (this.#sawRoot) throw new JuteError("a snapshot has two roots");
    this.#sawRoot = true;
    const { store } = this.#tree;
    store.setStat(store.root, this.#bytes, stat);
    store.setData(store.root, this.#bytes, data, dataLength);
    store.setAclKey(store.root, aclKey);
    return store.root;
  }

  /** @throws {JuteError} If the tree has the znode already, or lacks its parent. */
  #findParentOfNewZnode(hash: number, path: number, length: number): ZnodeRef {
    const { store } = this.#tree;
    const bytes = this.#bytes;
    const parent = this.#sawRoot && bytes[path] === slash ? store.findParent(bytes, path, length) : noZnode;
    if (parent === noZnode) {
      throw new JuteError(`a snapshot lacks the parent of ${this.#decodePath(path, length)}`);
    }
    if (store.findHashed(hash, bytes, path, length) !== noZnode) {
      throw new JuteError(`a snapshot contains ${this.#decodePath(path, length)} twice`);
    }
    return parent;
  }

  /**
   * @param pathLength For the length of data: that of the path before it.
   * @returns The length of the field at `offset`.
   */
  #lengthAt(offset: number, pathLength = -1): number {
    const at = this.#position + offset;
    const length = this.#view.getInt32(at);
    if (length >= -1 && length <= this.#fieldBytesMax) return length;
    const field = pathLength < 0
      ? "a path or ACL"
      : `data of ${this.#decodePath(at - pathLength, pathLength)}`;
    throw new JuteError(`unreasonable length ${length} of ${field} (at most ${this.#fieldBytesMax} bytes)`);
  }

  #hasBytes(size: number): boolean {
    if (this.#position + size <= this.#end) return true;
    this.#wanted = size;
    return false;
  }

  #decodePath(path: number, length: number): string {
    return new TextDecoder().decode(this.#bytes.subarray(path, path + length));
  }
}

const slash = 0x2f;
