import { copyInt64 } from "../jute/byte_runs.ts";
import { JuteReader } from "../jute/reader.ts";
import { JuteWriter } from "../jute/writer.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import { OpCode } from "../protocol/op_code.ts";
import { containerOwner, type SessionId } from "../protocol/session_id.ts";
import { statAt, statPersistedBytes } from "../protocol/stat.ts";
import { hasNoPaths, txnDigestBytes, UnknownTxnError } from "../protocol/txn.ts";
import { checkPath, isMultiPart, readPathLength, skipAcl, skipBuffer } from "../protocol/txn_fields.ts";
import { createdVersion } from "../protocol/txn_types.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { AclCache } from "./acl_cache.ts";
import type { DerivedState } from "./derived_state.ts";
import type { DigestAudit } from "./digest_audit.ts";
import type { TreeEvents, TxnResults } from "./tree_observer.ts";
import { noZnode, type ZnodeRef, type ZnodeStore } from "./znode_store.ts";

/** Offset of the zxid in a txn. Its time follows. */
const zxidOffset = 12;
/** Bits that mark an ephemeralOwner as a TTL: the highest byte is 0xff. */
const ttlBits = -0x100000000000000n;

/**
 * Applies txns to the tree: those that a quorum committed, and those of the log in replay.
 *
 * A snapshot is written while txns are applied. It has all txns up to its zxid and perhaps parts of later
 * ones, so replay may apply a txn for the second time. With these rules (DataTree.processTxn) the result is
 * right all the same:
 *
 * - If a znode or its parent is missing, nothing happens (NONODE); but a delete first raises the parent's
 *   pzxid.
 * - A create of a znode that exists only sets its ACL (NODEEXISTS).
 * - A parent's cversion and pzxid only rise. Versions are set to the values in the txn.
 * - If a znode to be deleted has children, it was created again later. All of them are deleted, and replay
 *   creates them again. Apache would leave the children without a parent.
 */
export class TxnApplier {
  readonly #store: ZnodeStore;
  readonly #acls: AclCache;
  readonly #sessions: Map<SessionId, number>;
  readonly #derived: DerivedState;
  /** Receives the digest of each txn; null while digests are off. */
  readonly #digestAudit: DigestAudit | null;
  readonly #reader = new JuteReader();
  /** The path of an ephemeral, as a jute string. */
  readonly #path = new JuteWriter(256);
  /** The stat of a new znode. */
  readonly #stat = new Uint8Array(statPersistedBytes);
  readonly #statView = new DataView(this.#stat.buffer);

  // The txn that is being applied.
  #start = 0;
  #zxid: Zxid = 0;
  #timeMs = 0;
  #events: TreeEvents | null = null;
  /** The znode that the txn, or the latest part of a multi, applied to. Used for the reply. */
  #resultRef: ZnodeRef = noZnode;
  /** True if the latest `check` replaces a create whose znode existed already: see {@link createdVersion}. */
  #standsForCreate = false;

  constructor(
    { store, acls, sessions }: { store: ZnodeStore; acls: AclCache; sessions: Map<SessionId, number> },
    derived: DerivedState,
    digestAudit: DigestAudit | null,
  ) {
    this.#store = store;
    this.#acls = acls;
    this.#sessions = sessions;
    this.#derived = derived;
    this.#digestAudit = digestAudit;
  }

  /** See `DataTree.apply`. @returns The txn's zxid. */
  apply(
    bytes: Uint8Array,
    start: number,
    end: number,
    results: TxnResults | null,
    events: TreeEvents | null,
  ): Zxid {
    const reader = this.#reader;
    reader.reset(bytes, start, end);
    this.#start = start;
    reader.skip(zxidOffset);
    this.#zxid = reader.longNumber();
    this.#timeMs = reader.longNumber();
    const type = reader.int();
    this.#events = events === null || events.idle ? null : events;

    if (type === OpCode.multi) {
      this.#applyMulti(results);
    } else {
      if (type === OpCode.check) {
        throw new UnknownTxnError("a check txn (type 13) is only valid inside a multi");
      }
      const error = this.#applyOne(type);
      if (results !== null) results.onTxn(type, error, this.#resultRef);
    }

    const audit = this.#digestAudit;
    if (audit !== null) {
      if (reader.remaining < txnDigestBytes) audit.onApplied(this.#zxid, 0, 0, 0);
      else audit.onApplied(this.#zxid, reader.int(), reader.int(), reader.int());
    }
    this.#events = null;
    return this.#zxid;
  }

  /**
   * Applies a txn, or a part of a multi, whose body the reader is at.
   * @returns 0, or the error for the client.
   */
  #applyOne(type: number): ErrorCode {
    this.#resultRef = noZnode;
    switch (type) {
      case OpCode.create:
      case OpCode.create2:
      case OpCode.createContainer:
      case OpCode.createTTL:
        return this.#applyCreate(type);
      case OpCode.delete:
      case OpCode.deleteContainer:
        return this.#applyDelete();
      case OpCode.setData:
      case OpCode.reconfig:
        return this.#applySetData();
      case OpCode.setACL:
        return this.#applySetAcl();
      case OpCode.check:
        return this.#applyCheck();
      case OpCode.createSession:
        this.#sessions.set(this.#clientId, this.#reader.int());
        return ErrorCode.ok;
      case OpCode.closeSession:
        this.#applyCloseSession();
        return ErrorCode.ok;
      case OpCode.error:
        return this.#reader.int() as ErrorCode;
      default:
        throw new UnknownTxnError(`txn type ${type} is unknown`);
    }
  }

  /**
   * Applies a multi. If a part has failed, the txn has an error for each part and changes nothing.
   *
   * The client gets one result for each part of its request. protocol/txn_types.ts tells which parts of the
   * txn have none.
   */
  #applyMulti(results: TxnResults | null): void {
    const reader = this.#reader;
    const wholeEnd = reader.end;
    const count = Math.max(reader.vectorCount(), 0);
    const first = reader.position;
    let failed = false;
    for (let index = 0; index < count; index++) {
      const type = reader.int();
      if (!isMultiPart(type)) throw new UnknownTxnError(`txn type ${type} inside a multi is unknown`);
      if (type === OpCode.error) failed = true;
      skipBuffer(reader);
    }
    reader.position = first;
    let isAfterError = false;
    for (let index = 0; index < count; index++) {
      const type = reader.int();
      const partEnd = Math.max(reader.fieldLength(), 0) + reader.position;
      const hasResult = results !== null && type !== OpCode.deleteContainer;
      if (failed) {
        if (type === OpCode.error) isAfterError = true;
        const code = type === OpCode.error
          ? reader.int() as ErrorCode
          : isAfterError
          ? ErrorCode.runtimeInconsistency
          : ErrorCode.ok;
        if (hasResult) results.onTxn(OpCode.error, code, noZnode);
      } else {
        reader.end = partEnd;
        const error = this.#applyOne(type);
        reader.end = wholeEnd;
        const standsForCreate = type === OpCode.check && this.#standsForCreate;
        if (hasResult) results.onTxn(standsForCreate ? OpCode.create : type, error, this.#resultRef);
      }
      reader.position = partEnd;
    }
  }

  #applyCreate(type: number): ErrorCode {
    const reader = this.#reader;
    const bytes = reader.bytes;
    const pathLength = readPathLength(reader);
    const path = reader.position;
    reader.skip(pathLength);
    const dataLength = reader.fieldLength();
    const data = reader.position;
    if (dataLength > 0) reader.skip(dataLength);
    const acl = reader.position;
    skipAcl(reader);
    const aclEnd = reader.position;
    let owner = 0n;
    let parentCversion = -1;
    if (type === OpCode.create || type === OpCode.create2) {
      if (reader.bool()) owner = this.#clientId;
      // The txn of a server before 3.4 (CreateTxnV0) ends here, without a digest.
      if (reader.remaining >= 4) parentCversion = reader.int();
    } else {
      parentCversion = reader.int();
      // Encode the owner as EphemeralType.TTL.toEphemeralOwner does. The leader has already validated the
      // TTL.
      owner = type === OpCode.createTTL ? reader.long() | ttlBits : containerOwner;
    }

    const store = this.#store;
    const parent = store.findParent(bytes, path, pathLength);
    if (parent === noZnode) return ErrorCode.noNode;
    const hash = store.hash(bytes, path, pathLength);
    const present = store.findHashed(hash, bytes, path, pathLength);
    const aclKey = this.#acls.internBytes(bytes, acl, aclEnd);
    if (present !== noZnode) {
      this.#derived.beforeChange(present);
      this.#acls.release(store.aclKeyOf(present));
      store.setAclKey(present, aclKey);
      // Apache raises the cversion only for a plain create (type 1), although the other creates change the
      // parent, too.
      this.#raiseCversion(parent, parentCversion);
      this.#resultRef = present;
      return ErrorCode.nodeExists;
    }
    this.#raiseCversion(parent, parentCversion);
    this.#fillStat(owner);
    const ref = store.insert(
      parent,
      bytes,
      path,
      pathLength,
      bytes,
      data,
      dataLength,
      aclKey,
      this.#stat,
      0,
      hash,
    );
    this.#derived.onCreated(ref, owner, this.#zxid, bytes, path, pathLength);
    this.#derived.namespaces.trafficOfChild(parent, ref).writes.record(pathLength + Math.max(dataLength, 0));
    this.#resultRef = ref;
    if (this.#events?.mayWatchExistence(bytes, path, pathLength)) {
      const parentPath = store.pathOf(parent);
      this.#events.onCreated(store.pathOf(ref), aclKey, parentPath, store.aclKeyOf(parent), this.#zxid);
    }
    return ErrorCode.ok;
  }

  #applyDelete(): ErrorCode {
    const reader = this.#reader;
    const length = readPathLength(reader);
    const path = reader.position;
    reader.skip(length);
    return this.#delete(reader.bytes, path, length);
  }

  #delete(bytes: Uint8Array, path: number, pathLength: number): ErrorCode {
    const store = this.#store;
    const parent = store.findParent(bytes, path, pathLength);
    if (parent === noZnode) return ErrorCode.noNode;
    this.#derived.beforeChange(parent);
    if (this.#zxid > store.pzxidOf(parent)) {
      store.setPzxid(parent, this.#zxid);
      this.#derived.onChanged(parent);
    }
    const ref = store.find(bytes, path, pathLength);
    if (ref === noZnode) return ErrorCode.noNode;
    if (store.numChildrenOf(ref) > 0) this.#removeBelow(ref);
    const events = this.#events?.mayWatchExistence(bytes, path, pathLength) ? this.#events : null;
    this.#derived.namespaces.trafficOfChild(parent, ref).writes.record(pathLength);
    const aclKey = store.aclKeyOf(ref);
    const text = events !== null ? store.pathOf(ref) : "";
    this.#derived.remove(ref);
    if (events !== null) {
      events.onDeleted(text, aclKey, store.pathOf(parent), store.aclKeyOf(parent), this.#zxid);
    }
    // Release the ACL only now, since the watch events needed it.
    this.#acls.release(aclKey);
    return ErrorCode.ok;
  }

  #applySetData(): ErrorCode {
    const reader = this.#reader;
    const bytes = reader.bytes;
    const pathLength = Math.max(reader.fieldLength(), 0);
    const path = reader.position;
    reader.skip(pathLength);
    const dataLength = reader.fieldLength();
    const data = reader.position;
    if (dataLength > 0) reader.skip(dataLength);
    const version = reader.int();

    const store = this.#store;
    const ref = store.find(bytes, path, pathLength);
    if (ref === noZnode) return ErrorCode.noNode;
    const growth = Math.max(dataLength, 0) - Math.max(store.dataLengthOf(ref), 0);
    this.#derived.beforeDataChange(ref);
    store.setData(ref, bytes, data, dataLength);
    store.setModified(ref, version, this.#zxid, this.#timeMs);
    this.#derived.onDataChanged(ref, growth);
    this.#derived.namespaces.trafficOf(ref).writes.record(pathLength + Math.max(dataLength, 0));
    this.#resultRef = ref;
    if (this.#events?.mayWatchData(bytes, path, pathLength)) {
      this.#events.onDataChanged(store.pathOf(ref), store.aclKeyOf(ref), this.#zxid);
    }
    return ErrorCode.ok;
  }

  #applySetAcl(): ErrorCode {
    const reader = this.#reader;
    const pathLength = Math.max(reader.fieldLength(), 0);
    const path = reader.position;
    reader.skip(pathLength);
    const acl = reader.position;
    skipAcl(reader);
    const aclEnd = reader.position;
    const aversion = reader.int();

    const store = this.#store;
    const ref = store.find(reader.bytes, path, pathLength);
    if (ref === noZnode) return ErrorCode.noNode;
    this.#derived.beforeChange(ref);
    const before = store.aclKeyOf(ref);
    store.setAclKey(ref, this.#acls.internBytes(reader.bytes, acl, aclEnd));
    store.setAversion(ref, aversion);
    this.#derived.onChanged(ref);
    this.#acls.release(before);
    this.#resultRef = ref;
    return ErrorCode.ok;
  }

  #applyCheck(): ErrorCode {
    const reader = this.#reader;
    const pathLength = Math.max(reader.fieldLength(), 0);
    this.#resultRef = this.#store.find(reader.bytes, reader.position, pathLength);
    reader.skip(pathLength);
    this.#standsForCreate = reader.int() === createdVersion;
    return ErrorCode.ok;
  }

  #applyCloseSession(): void {
    const reader = this.#reader;
    const session = this.#clientId;
    this.#sessions.delete(session);
    this.#derived.ephemerals.announceRemoval(session);
    if (!hasNoPaths(reader)) {
      const count = reader.vectorCount();
      for (let index = 0; index < count; index++) {
        const length = reader.fieldLength();
        if (length > 0) {
          checkPath(reader.bytes, reader.position, length);
          this.#delete(reader.bytes, reader.position, length);
          reader.skip(length);
        }
      }
    }
    // The txn's list of ephemerals may be absent, or cut short by the txn size limit.
    const path = this.#path;
    this.#derived.ephemerals.removeAll(session, (ref) => {
      path.reset();
      this.#store.writePath(ref, path);
      this.#delete(path.bytes, 4, path.length - 4);
    });
  }

  /** Raises the parent's cversion and pzxid after a create. @param parentCversion From the txn; -1 adds 1. */
  #raiseCversion(parent: ZnodeRef, parentCversion: number): void {
    const store = this.#store;
    const now = store.cversionOf(parent);
    const cversion = parentCversion === -1 ? (now + 1) | 0 : parentCversion;
    // Apache and Zoon before 0.3 let the counter wrap in the txn and in its digest, but not in the tree.
    if (cversion < 0) this.#digestAudit?.ignoreMismatchesUntilMatch();
    this.#derived.beforeChange(parent);
    if (cversion <= now) return;
    this.#derived.highCounters.trackIfHigh(parent, cversion);
    store.setCversion(parent, cversion);
    store.setPzxid(parent, this.#zxid);
    this.#derived.onChanged(parent);
  }

  /** Fills {@link #stat} for a new znode: the zxid and time of the txn, and zeros. */
  #fillStat(owner: bigint): void {
    const stat = this.#statView;
    const entry = this.#reader.dataView;
    const zxid = this.#start + zxidOffset;
    copyInt64(entry, zxid, stat, statAt.czxid);
    copyInt64(entry, zxid, stat, statAt.mzxid);
    copyInt64(entry, zxid, stat, statAt.pzxid);
    copyInt64(entry, zxid + 8, stat, statAt.ctime);
    copyInt64(entry, zxid + 8, stat, statAt.mtime);
    stat.setBigInt64(statAt.owner, owner);
  }

  /** Removes all descendants of a znode. */
  #removeBelow(ref: ZnodeRef): void {
    let child = this.#store.firstChildOf(ref);
    while (child !== noZnode) {
      this.#removeBelow(child);
      const aclKey = this.#store.aclKeyOf(child);
      this.#derived.remove(child);
      this.#acls.release(aclKey);
      child = this.#store.firstChildOf(ref);
    }
  }

  /** The txn's session id. Read only on demand, since bigints are slow. */
  get #clientId(): SessionId {
    return this.#reader.dataView.getBigInt64(this.#start);
  }
}
