import { decodeText } from "../jute/reader.ts";
import { areByteRangesEqual, copyWords } from "../jute/byte_runs.ts";
import { type JuteWriter, setLongNumber } from "../jute/writer.ts";
import { type Acl, openAcl } from "../protocol/acl.ts";
import { classifyOwner, type OwnerRules } from "../protocol/create_mode.ts";
import type { SessionId } from "../protocol/session_id.ts";
import { type Stat, statAt, statPersistedBytes } from "../protocol/stat.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { pathCrc } from "../tree/digest.ts";
import { longAt } from "../tree/znode_record.ts";
import { noZnode, type ZnodeRef } from "../tree/znode_store.ts";

const slash = 0x2f;
/** Bytes reserved for the path after the stat. A longer path gets a larger buffer. */
const pathRoomBytes = 100;

/**
 * A znode as it will be when all txns prepared so far are applied (ChangeRecord in PrepRequestProcessor).
 *
 * Stat and path are stored as bytes, which requests and the tree's digest use, too. Objects are reused for
 * other znodes.
 */
export class PendingZnode {
  exists = true;
  acl: readonly Acl[] = openAcl;
  /** Length of the data in bytes; -1 for null data. */
  dataLength = 0;
  numChildren = 0;
  /** CRC32 of path and data; null if not computed yet. */
  contentCrc: number | null = null;
  /** True if the znode counts in the tree's digest. {@link digest} is its current contribution. */
  isDigested = true;
  digest = 0;
  /**
   * True if it is in the hash table of {@link PendingChanges}. `next` is the next znode in the same bucket.
   */
  isPending = false;
  hash = 0;
  next: PendingZnode | null = null;
  /**
   * True if a pending txn creates it for a session, and {@link PendingChanges} lists it under that session.
   */
  hasPendingOwner = false;
  /** The tree znode that this object was loaded from. Valid only while the current txn is being prepared. */
  ref: ZnodeRef = noZnode;
  /** The newest txn that changes this znode. */
  zxid: Zxid = 0;
  pathLength = 0;
  /** Holds a StatPersisted, as in snapshots, and then the path. */
  #bytes = new Uint8Array(statPersistedBytes + pathRoomBytes);
  #view = new DataView(this.#bytes.buffer);

  /** A view of StatPersisted, which is followed by the path. */
  get stat(): DataView {
    return this.#view;
  }

  get czxid(): Zxid {
    return longAt(this.#view, statAt.czxid);
  }

  get mtimeMs(): number {
    return longAt(this.#view, statAt.mtime);
  }

  get version(): number {
    return this.#view.getInt32(statAt.version);
  }

  set version(version: number) {
    this.#view.setInt32(statAt.version, version);
  }

  /** Number of children created so far. */
  get cversion(): number {
    return this.#view.getInt32(statAt.cversion);
  }

  set cversion(cversion: number) {
    this.#view.setInt32(statAt.cversion, cversion);
  }

  get aversion(): number {
    return this.#view.getInt32(statAt.aversion);
  }

  set aversion(aversion: number) {
    this.#view.setInt32(statAt.aversion, aversion);
  }

  set pzxid(zxid: Zxid) {
    setLongNumber(this.#view, statAt.pzxid, zxid);
  }

  get owner(): SessionId {
    const view = this.#view;
    if ((view.getInt32(statAt.owner) | view.getInt32(statAt.owner + 4)) === 0) return 0n;
    return view.getBigInt64(statAt.owner);
  }

  /** @returns The Stat as clients see it: see `ZnodeStore.writeStat`. */
  toClientStat(rules: OwnerRules): Stat {
    const view = this.#view;
    const { owner, numChildren } = this;
    return {
      czxid: this.czxid,
      mzxid: longAt(view, statAt.mzxid),
      ctime: longAt(view, statAt.ctime),
      mtime: this.mtimeMs,
      version: this.version,
      cversion: (2 * this.cversion - numChildren) | 0,
      aversion: this.aversion,
      ephemeralOwner: classifyOwner(owner, rules) === "ephemeral" ? owner : 0n,
      dataLength: Math.max(this.dataLength, 0),
      numChildren,
      pzxid: longAt(view, statAt.pzxid),
    };
  }

  get path(): string {
    return decodeText(this.#bytes, statPersistedBytes, this.pathLength);
  }

  /** Reuses the object for the znode at another path. */
  begin(hash: number, path: DataView, start: number, length: number): void {
    if (statPersistedBytes + length > this.#bytes.length) {
      this.#bytes = new Uint8Array(statPersistedBytes + length);
      this.#view = new DataView(this.#bytes.buffer);
    }
    copyWords(path, start, length, this.#view, statPersistedBytes);
    this.pathLength = length;
    this.hash = hash;
    this.contentCrc = null;
    this.next = null;
    this.zxid = 0;
    this.exists = true;
  }

  /** Sets the stat of a znode that txn `zxid` creates. */
  setCreated(zxid: Zxid, timeMs: number, owner: SessionId): void {
    const view = this.#view;
    setLongNumber(view, statAt.czxid, zxid);
    setLongNumber(view, statAt.mzxid, zxid);
    setLongNumber(view, statAt.ctime, timeMs);
    setLongNumber(view, statAt.mtime, timeMs);
    for (let at: number = statAt.version; at < statAt.pzxid; at += 4) view.setInt32(at, 0);
    if (owner !== 0n) view.setBigInt64(statAt.owner, owner);
    setLongNumber(view, statAt.pzxid, zxid);
    this.numChildren = 0;
    this.digest = 0;
  }

  /** Updates the stat when txn `zxid` sets the data. */
  setModified(zxid: Zxid, timeMs: number): void {
    setLongNumber(this.#view, statAt.mzxid, zxid);
    setLongNumber(this.#view, statAt.mtime, timeMs);
  }

  hasPath(view: DataView, start: number, length: number): boolean {
    return length === this.pathLength &&
      areByteRangesEqual(this.#view, statPersistedBytes, view, start, length);
  }

  /** @returns True if this znode is a descendant of `top`. */
  isBelow(top: PendingZnode): boolean {
    const length = top.pathLength;
    if (length === 1) return this.pathLength > 1;
    return this.pathLength > length && this.#bytes[statPersistedBytes + length] === slash &&
      areByteRangesEqual(this.#view, statPersistedBytes, top.#view, statPersistedBytes, length);
  }

  computePathCrc(): number {
    return pathCrc(this.#view, statPersistedBytes, this.pathLength);
  }

  /** Writes the path as a jute string. */
  writePath(writer: JuteWriter): void {
    writer.int(this.pathLength);
    writer.rawRangeWithView(this.#bytes, this.#view, statPersistedBytes, this.pathLength);
  }

  /** Copies the fields of another pending znode with the same path. */
  copyFrom(other: PendingZnode): void {
    this.exists = other.exists;
    this.acl = other.acl;
    this.dataLength = other.dataLength;
    this.numChildren = other.numChildren;
    this.contentCrc = other.contentCrc;
    this.isDigested = other.isDigested;
    this.digest = other.digest;
    this.zxid = other.zxid;
    copyWords(other.#view, 0, statPersistedBytes, this.#view, 0);
  }

  /** @returns A detached copy, which is not in {@link PendingChanges}. */
  copy(): PendingZnode {
    const copy = new PendingZnode();
    copy.begin(this.hash, this.#view, statPersistedBytes, this.pathLength);
    copy.copyFrom(this);
    copy.hasPendingOwner = this.hasPendingOwner;
    return copy;
  }
}
