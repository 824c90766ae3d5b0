import { assert } from "../base/assert.ts";
import { limits } from "../base/limits.ts";
import type { Random } from "../base/random.ts";
import { decodeText } from "../jute/reader.ts";
import type { JuteWriter } from "../jute/writer.ts";
import { classifyOwner, type OwnerRules } from "../protocol/create_mode.ts";
import { statAt, statBytes, statPersistedBytes } from "../protocol/stat.ts";
import { findLastSlash } from "../protocol/txn_fields.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { contentCrc, isDigested, pathCrc, znodeDigest } from "./digest.ts";
import { SharedCopies } from "./shared_copies.ts";
import {
  aclKeyIn,
  aversionIn,
  copyRecordStat,
  ctimeIn,
  cversionIn,
  czxidIn,
  dataLengthAt,
  dataOffsetIn,
  firstChildIn,
  groupMaskIn,
  groups,
  mtimeIn,
  mzxidIn,
  nextAt,
  noZnode,
  numChildrenIn,
  ownerIn,
  pathAt,
  pathLengthIn,
  previousAt,
  pzxidIn,
  setAclKeyIn,
  setAversionIn,
  setChildrenIn,
  setCversionIn,
  setModifiedIn,
  setPzxidIn,
  versionIn,
  type ZnodeRef,
} from "./znode_record.ts";
import { ZnodeRecords } from "./znode_records.ts";

export { noZnode, type ZnodeRef };

const slash = 0x2f;
const statGroups = [groups.modified, groups.lineage, groups.guarded, groups.owned] as const;
const textEncoder = new TextEncoder();

/**
 * Stores znodes. A znode is a record in a page of bytes, not an object, so a million znodes give the garbage
 * collector nothing to do. It is found by a hash of its path's bytes in the request, and its stat and data
 * are copied from the page to the reply: a read decodes no string and creates no object.
 *
 * A path is given as its bytes in the request (UTF-8, absolute, without a slash at the end). "" and "/" are
 * the root. Versions and counters are stored as in snapshots: `cversion` counts created children only, and
 * {@link writeStat} derives what clients see.
 *
 * Bounds: 2^26 znodes, and paths below 2^27 bytes.
 */
export class ZnodeStore {
  readonly root: ZnodeRef = 1;
  readonly ownerRules: OwnerRules;
  /** Copies of large data that replies share. */
  readonly sharedData = new SharedCopies();
  /** Copies of large child lists that replies share, without their count. */
  readonly sharedLists = new SharedCopies();
  readonly #records: ZnodeRecords;
  #size = 0;
  #approximateBytes = 0;
  /** Caches the last result of {@link findParent}, since consecutive look-ups are often for siblings. */
  #lastParent = noZnode;
  readonly #scratch = new Uint8Array(256);
  readonly #scratchView = new DataView(this.#scratch.buffer);

  /** @param options.random Source of the hash key. */
  constructor(options: { readonly ownerRules: OwnerRules; readonly random: Random }) {
    this.ownerRules = options.ownerRules;
    this.#records = new ZnodeRecords(options.random);
    this.#addRoot();
  }

  /** Number of znodes, with the root. */
  get size(): number {
    return this.#size;
  }

  /** Bytes of all paths and data (DataTree.cachedApproximateDataSize); the root's path is one byte. */
  get approximateBytes(): number {
    return this.#approximateBytes;
  }

  /** Bytes of memory in use. */
  get totalBytes(): number {
    return this.#records.totalBytes;
  }

  /** Exclusive upper bound of all znode numbers. */
  get refsEnd(): number {
    return this.#records.refsEnd;
  }

  /** @param ref At least 1, and below {@link refsEnd}. @returns True if a znode has this number. */
  has(ref: ZnodeRef): boolean {
    return this.#records.has(ref);
  }

  /**
   * Tells about how many znodes there will soon be, which makes their insertion faster; 0 if that is not
   * known.
   */
  setExpectedCount(size: number): void {
    this.#records.setExpectedCount(size);
  }

  /** Removes all znodes but the root, and resets the root: empty data, ACL key -1, a stat of zeros. */
  clear(): void {
    this.#records.clear();
    this.sharedData.onClear();
    this.sharedLists.onClear();
    this.#lastParent = noZnode;
    this.#addRoot();
  }

  /** @returns An int32 that is equal for equal paths, and that clients cannot predict. */
  hash(bytes: Uint8Array, start: number, length: number): number {
    return this.#records.hash(bytes, start, length);
  }

  /** @returns The znode at the path in `bytes[start, start + length)`, or {@link noZnode}. */
  find(bytes: Uint8Array, start: number, length: number): ZnodeRef {
    return this.findHashed(this.hash(bytes, start, length), bytes, start, length);
  }

  /** {@link find} for a path whose {@link hash} is known. */
  findHashed(hash: number, bytes: Uint8Array, start: number, length: number): ZnodeRef {
    if (length <= 1) return length === 0 || bytes[start] === slash ? this.root : noZnode;
    return this.#records.find(hash, bytes, start, length);
  }

  /** @returns The parent of a path that has a slash, or {@link noZnode}. */
  findParent(bytes: Uint8Array, start: number, length: number): ZnodeRef {
    const parentLength = findLastSlash(bytes, start, length);
    const last = this.#lastParent;
    if (last !== noZnode && this.#records.hasPathBytes(last, bytes, start, parentLength)) return last;
    return this.#lastParent = this.find(bytes, start, parentLength);
  }

  /**
   * Makes the next {@link findHashed} with this hash faster. For many znodes that will be looked up one after
   * the other.
   */
  prefetch(hash: number): void {
    this.#records.prefetch(hash);
  }

  /** @returns The znode at `path`, or {@link noZnode}. */
  findPath(path: string): ZnodeRef {
    const bytes = this.#scratch;
    // Nearly all paths are short and ASCII; the encoder's call costs more than the loop.
    if (path.length <= bytes.length) {
      let index = 0;
      for (; index < path.length; index++) {
        const unit = path.charCodeAt(index);
        if (unit > 0x7f) break;
        bytes[index] = unit;
      }
      if (index === path.length) return this.find(bytes, 0, index);
    }
    const encoded = textEncoder.encode(path);
    return this.find(encoded, 0, encoded.length);
  }

  /**
   * Adds a znode that does not exist to the children of its parent. The parent's stat stays as it is.
   *
   * @param path The whole path's bytes are `path[pathStart, pathStart + pathLength)`.
   * @param data Its bytes are `data[dataStart, dataStart + dataLength)`; a length of -1 stands for null data.
   * @param stat 60 bytes of StatPersisted at `stat[statStart]`, big-endian as in a snapshot: czxid mzxid
   *   ctime mtime version cversion aversion ephemeralOwner pzxid.
   * @param hash The path's {@link hash}, if it is known.
   * @param isLast False puts the znode before its siblings. True puts it behind them, and is for loading: all
   *   siblings must have been added like that.
   */
  insert(
    parent: ZnodeRef,
    path: Uint8Array,
    pathStart: number,
    pathLength: number,
    data: Uint8Array,
    dataStart: number,
    dataLength: number,
    aclKey: number,
    stat: Uint8Array,
    statStart: number,
    hash = this.hash(path, pathStart, pathLength),
    isLast = false,
  ): ZnodeRef {
    this.sharedLists.onChange(parent);
    this.#records.ensureGroup(parent, groups.children);
    const ref = this.#records.add(
      path,
      pathStart,
      pathLength,
      data,
      dataStart,
      dataLength,
      aclKey,
      stat,
      statStart,
      hash,
    );
    this.#size++;
    this.#approximateBytes += pathLength + Math.max(dataLength, 0);
    const parentView = this.#records.viewOf(parent);
    const parentAt = this.#records.recordOffsetOf(parent);
    const first = firstChildIn(parentView, parentAt);
    if (isLast && first !== noZnode) {
      setChildrenIn(parentView, parentAt, first, 1);
      this.#linkAsLast(first, ref);
      return ref;
    }
    setChildrenIn(parentView, parentAt, ref, 1);
    this.#records.viewOf(ref).setInt32(this.#records.recordOffsetOf(ref) + nextAt, first, true);
    if (first !== noZnode) {
      this.#records.viewOf(first).setInt32(this.#records.recordOffsetOf(first) + previousAt, ref, true);
    }
    return ref;
  }

  #linkAsLast(first: ZnodeRef, ref: ZnodeRef): void {
    const firstView = this.#records.viewOf(first);
    const lastAt = this.#records.recordOffsetOf(first) + previousAt;
    const last = firstView.getInt32(lastAt, true) || first;
    firstView.setInt32(lastAt, ref, true);
    this.#records.viewOf(last).setInt32(this.#records.recordOffsetOf(last) + nextAt, ref, true);
    this.#records.viewOf(ref).setInt32(this.#records.recordOffsetOf(ref) + previousAt, last, true);
  }

  /** Removes a znode without children. The parent's stat stays as it is. */
  remove(ref: ZnodeRef): void {
    assert(ref !== this.root, "the root is never removed");
    assert(this.numChildrenOf(ref) === 0, "only a childless znode is removed");
    const view = this.#records.viewOf(ref);
    const at = this.#records.recordOffsetOf(ref);
    const parent = this.parentOf(ref);
    this.sharedData.onChange(ref);
    this.sharedLists.onChange(parent);
    const parentView = this.#records.viewOf(parent);
    const parentAt = this.#records.recordOffsetOf(parent);
    const next = view.getInt32(at + nextAt, true);
    const previous = view.getInt32(at + previousAt, true);
    const first = firstChildIn(parentView, parentAt);
    if (ref !== first) {
      this.#records.viewOf(previous).setInt32(this.#records.recordOffsetOf(previous) + nextAt, next, true);
    }
    if (next !== noZnode) {
      this.#records.viewOf(next).setInt32(this.#records.recordOffsetOf(next) + previousAt, previous, true);
    }
    setChildrenIn(parentView, parentAt, ref === first ? next : first, -1);

    this.#size--;
    this.#approximateBytes -= pathLengthIn(view, at) + Math.max(view.getInt32(at + dataLengthAt, true), 0);
    if (ref === this.#lastParent) this.#lastParent = noZnode;
    this.#records.remove(ref);
  }

  /** Replaces the data; a length of -1 means null. The stat stays as it is. */
  setData(ref: ZnodeRef, data: Uint8Array, start: number, length: number): void {
    this.#approximateBytes += Math.max(length, 0) - Math.max(this.dataLengthOf(ref), 0);
    this.sharedData.onChange(ref);
    this.#records.setData(ref, data, start, length);
  }

  parentOf(ref: ZnodeRef): ZnodeRef {
    if (ref === this.root) return noZnode;
    const view = this.#records.viewOf(ref);
    const at = this.#records.recordOffsetOf(ref);
    const path = at + pathAt;
    let end = path + pathLengthIn(view, at) - 1;
    while (view.getUint8(end) !== slash) end--;
    // Look up by DataView: a look-up by Uint8Array would have to create a view each time.
    return end === path ? this.root : this.#records.findByView(view, path, end - path);
  }

  numChildrenOf(ref: ZnodeRef): number {
    return numChildrenIn(this.#records.viewOf(ref), this.#records.recordOffsetOf(ref));
  }

  /** @returns Length of the path in bytes; 1 for the root. */
  pathLengthOf(ref: ZnodeRef): number {
    return pathLengthIn(this.#records.viewOf(ref), this.#records.recordOffsetOf(ref));
  }

  /** @returns Length of the data in bytes; -1 for null data. */
  dataLengthOf(ref: ZnodeRef): number {
    return this.#records.viewOf(ref).getInt32(this.#records.recordOffsetOf(ref) + dataLengthAt, true);
  }

  aclKeyOf(ref: ZnodeRef): number {
    return aclKeyIn(this.#records.viewOf(ref), this.#records.recordOffsetOf(ref));
  }

  versionOf(ref: ZnodeRef): number {
    return versionIn(this.#records.viewOf(ref), this.#records.recordOffsetOf(ref));
  }

  /** @returns How many children were created. */
  cversionOf(ref: ZnodeRef): number {
    return cversionIn(this.#records.viewOf(ref), this.#records.recordOffsetOf(ref));
  }

  aversionOf(ref: ZnodeRef): number {
    return aversionIn(this.#records.viewOf(ref), this.#records.recordOffsetOf(ref));
  }

  czxidOf(ref: ZnodeRef): Zxid {
    return czxidIn(this.#records.viewOf(ref), this.#records.recordOffsetOf(ref));
  }

  mzxidOf(ref: ZnodeRef): Zxid {
    return mzxidIn(this.#records.viewOf(ref), this.#records.recordOffsetOf(ref));
  }

  pzxidOf(ref: ZnodeRef): Zxid {
    return pzxidIn(this.#records.viewOf(ref), this.#records.recordOffsetOf(ref));
  }

  /** @returns Milliseconds since 1970. */
  ctimeMsOf(ref: ZnodeRef): number {
    return ctimeIn(this.#records.viewOf(ref), this.#records.recordOffsetOf(ref));
  }

  /** @returns Milliseconds since 1970. */
  mtimeMsOf(ref: ZnodeRef): number {
    return mtimeIn(this.#records.viewOf(ref), this.#records.recordOffsetOf(ref));
  }

  /** @returns The stored owner: 0n, a session id, or the value that marks a container or TTL znode. */
  ownerOf(ref: ZnodeRef): bigint {
    return ownerIn(this.#records.viewOf(ref), this.#records.recordOffsetOf(ref));
  }

  pathOf(ref: ZnodeRef): string {
    const view = this.#records.viewOf(ref);
    const at = this.#records.recordOffsetOf(ref);
    return decodeText(this.#records.bytesOf(ref), at + pathAt, pathLengthIn(view, at));
  }

  /** @returns A copy of the data, or null. */
  copyDataOf(ref: ZnodeRef): Uint8Array | null {
    const view = this.#records.viewOf(ref);
    const at = this.#records.recordOffsetOf(ref);
    const length = view.getInt32(at + dataLengthAt, true);
    if (length < 0) return null;
    const start = dataOffsetIn(view, at);
    return this.#records.bytesOf(ref).slice(start, start + length);
  }

  setAclKey(ref: ZnodeRef, aclKey: number): void {
    this.#records.ensureGroup(ref, groups.guarded);
    setAclKeyIn(this.#records.viewOf(ref), this.#records.recordOffsetOf(ref), aclKey);
  }

  /** Replaces all persisted fields with the 60 bytes of StatPersisted at `stat[statStart]`. */
  setStat(ref: ZnodeRef, stat: Uint8Array, statStart: number): void {
    for (const group of statGroups) this.#records.ensureGroup(ref, group);
    this.#records.setStat(ref, stat, statStart);
  }

  setAversion(ref: ZnodeRef, aversion: number): void {
    this.#records.ensureGroup(ref, groups.guarded);
    setAversionIn(this.#records.viewOf(ref), this.#records.recordOffsetOf(ref), aversion);
  }

  /** Sets the fields that change with the data: version, mzxid and mtime in ms. */
  setModified(ref: ZnodeRef, version: number, zxid: Zxid, timeMs: number): void {
    this.#records.ensureGroup(ref, groups.modified);
    setModifiedIn(this.#records.viewOf(ref), this.#records.recordOffsetOf(ref), version, zxid, timeMs);
  }

  setCversion(ref: ZnodeRef, cversion: number): void {
    this.#records.ensureGroup(ref, groups.lineage);
    setCversionIn(this.#records.viewOf(ref), this.#records.recordOffsetOf(ref), cversion);
  }

  setPzxid(ref: ZnodeRef, zxid: Zxid): void {
    this.#records.ensureGroup(ref, groups.lineage);
    setPzxidIn(this.#records.viewOf(ref), this.#records.recordOffsetOf(ref), zxid);
  }

  /**
   * @returns The first child, or {@link noZnode}. With {@link nextSiblingOf} it lists all children: those
   *   created since the load, newest first, and then the others in the order of the snapshot.
   */
  firstChildOf(ref: ZnodeRef): ZnodeRef {
    return firstChildIn(this.#records.viewOf(ref), this.#records.recordOffsetOf(ref));
  }

  nextSiblingOf(ref: ZnodeRef): ZnodeRef {
    return this.#records.viewOf(ref).getInt32(this.#records.recordOffsetOf(ref) + nextAt, true);
  }

  /** Writes the path as a jute string; the root's is "/". */
  writePath(ref: ZnodeRef, writer: JuteWriter): void {
    const view = this.#records.viewOf(ref);
    const at = this.#records.recordOffsetOf(ref);
    const length = pathLengthIn(view, at);
    writer.int(length);
    writer.rawRangeWithView(this.#records.bytesOf(ref), view, at + pathAt, length);
  }

  /** Writes the last part of the path as a jute string. */
  writeName(ref: ZnodeRef, writer: JuteWriter): void {
    const bytes = this.#records.bytesOf(ref);
    const at = this.#records.recordOffsetOf(ref) + pathAt;
    const end = at + pathLengthIn(this.#records.viewOf(ref), at - pathAt);
    let start = end;
    while (start > at && bytes[start - 1] !== slash) start--;
    writer.int(end - start);
    writer.rawRangeWithView(bytes, this.#records.viewOf(ref), start, end - start);
  }

  /** Writes the data as a jute buffer. */
  writeData(ref: ZnodeRef, writer: JuteWriter): void {
    this.#writeData(ref, this.#records.viewOf(ref), this.#records.recordOffsetOf(ref), writer);
  }

  /** Writes the 68 bytes of a Stat as clients see it. Containers and TTL znodes have no owner there. */
  writeStat(ref: ZnodeRef, writer: JuteWriter): void {
    this.#writeStat(this.#records.viewOf(ref), this.#records.recordOffsetOf(ref), writer);
  }

  /** Equivalent to {@link writeData} followed by {@link writeStat}, but looks up the record only once. */
  writeDataAndStat(ref: ZnodeRef, writer: JuteWriter): void {
    const view = this.#records.viewOf(ref);
    const at = this.#records.recordOffsetOf(ref);
    this.#writeData(ref, view, at, writer);
    this.#writeStat(view, at, writer);
  }

  /** Copies the 60 bytes of a StatPersisted to `target[at]`. */
  copyStat(ref: ZnodeRef, target: DataView, at: number): void {
    copyRecordStat(this.#records.viewOf(ref), this.#records.recordOffsetOf(ref), target, at, "persisted");
  }

  /** Writes the 60 bytes of a StatPersisted. */
  writeStatPersisted(ref: ZnodeRef, writer: JuteWriter): void {
    writer.reserve(statPersistedBytes);
    this.copyStat(ref, writer.dataView, writer.length);
    writer.length += statPersistedBytes;
  }

  /** Writes the names of the children as a jute vector of strings. */
  writeChildren(ref: ZnodeRef, writer: JuteWriter): void {
    writer.int(this.numChildrenOf(ref));
    if (writer.inserts === null) return this.#writeNames(ref, writer);
    const shared = this.sharedLists.get(ref);
    if (shared !== undefined) return writer.insert(shared);
    // The size of a child list is known only after it has been written.
    const at = writer.length;
    this.#writeNames(ref, writer);
    if (writer.length - at <= limits.smallReplyBytesMax) return;
    const copy = this.sharedLists.add(ref, writer.view().subarray(at));
    writer.rewind(at);
    writer.insert(copy);
  }

  #writeNames(ref: ZnodeRef, writer: JuteWriter): void {
    const above = ref === this.root ? 1 : this.pathLengthOf(ref) + 1;
    let child = this.firstChildOf(ref);
    while (child !== noZnode) {
      const view = this.#records.viewOf(child);
      const at = this.#records.recordOffsetOf(child);
      const length = pathLengthIn(view, at) - above;
      writer.int(length);
      writer.rawRangeWithView(this.#records.bytesOf(child), view, at + pathAt + above, length);
      child = view.getInt32(at + nextAt, true);
    }
  }

  /** @returns CRC32 of the path, unsigned. */
  pathCrcOf(ref: ZnodeRef): number {
    const view = this.#records.viewOf(ref);
    const at = this.#records.recordOffsetOf(ref);
    return pathCrc(view, at + pathAt, pathLengthIn(view, at)) >>> 0;
  }

  /** @returns CRC32 of path and data: the part of {@link digestOf} that does not depend on the stat. */
  contentCrcOf(ref: ZnodeRef): number {
    const view = this.#records.viewOf(ref);
    const at = this.#records.recordOffsetOf(ref);
    const path = pathCrc(view, at + pathAt, pathLengthIn(view, at));
    return contentCrc(path, view, dataOffsetIn(view, at), view.getInt32(at + dataLengthAt, true));
  }

  /**
   * @returns What the znode adds to the tree digest (digest.ts): a CRC32, as an int32; 0 below /zookeeper.
   */
  digestOf(ref: ZnodeRef): number {
    const view = this.#records.viewOf(ref);
    const at = this.#records.recordOffsetOf(ref);
    if (!isDigested(this.#records.bytesOf(ref), at + pathAt, pathLengthIn(view, at))) return 0;
    copyRecordStat(view, at, this.#scratchView, 0, "persisted");
    return znodeDigest(this.contentCrcOf(ref), this.#scratchView, 0);
  }

  #writeData(ref: ZnodeRef, view: DataView, at: number, writer: JuteWriter): void {
    const length = view.getInt32(at + dataLengthAt, true);
    writer.int(length);
    if (length <= 0) return;
    const bytes = this.#records.bytesOf(ref);
    const start = dataOffsetIn(view, at);
    if (length <= limits.smallReplyBytesMax || writer.inserts === null) {
      return writer.rawRangeWithView(bytes, view, start, length);
    }
    const { sharedData } = this;
    writer.insert(sharedData.get(ref) ?? sharedData.add(ref, bytes.subarray(start, start + length)));
  }

  #writeStat(view: DataView, at: number, writer: JuteWriter): void {
    writer.reserve(statBytes);
    const stat = writer.dataView;
    const to = writer.length;
    copyRecordStat(view, at, stat, to, "client");
    const isOwned = (groupMaskIn(view, at) & groups.owned) !== 0;
    if (isOwned && classifyOwner(ownerIn(view, at), this.ownerRules) !== "ephemeral") {
      stat.setInt32(to + statAt.owner, 0);
      stat.setInt32(to + statAt.owner + 4, 0);
    }
    writer.length = to + statBytes;
  }

  #addRoot(): void {
    const path = new Uint8Array([slash]);
    const stat = new Uint8Array(statPersistedBytes);
    const ref = this.#records.add(path, 0, 1, stat, 0, 0, -1, stat, 0, this.hash(path, 0, 1));
    assert(ref === this.root, "the root is the first znode");
    this.#size = 1;
    this.#approximateBytes = path.length;
  }
}
