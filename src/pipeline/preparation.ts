import { logTexts } from "../admin/log_texts.ts";
import type { Logger } from "../base/log.ts";
import { decodeText, JuteError, type JuteReader } from "../jute/reader.ts";
import { chunks } from "../jute/chunk_pool.ts";
import { JuteWriter } from "../jute/writer.ts";
import { type Acl, type AuthId, encodeAcl, openAcl } from "../protocol/acl.ts";
import { classifyOwner, type OwnerRules } from "../protocol/create_mode.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import { OpCode } from "../protocol/op_code.ts";
import type { SessionId } from "../protocol/session_id.ts";
import { digestVersion, txnDigestBytes, txnHeaderBytes } from "../protocol/txn.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { Membership } from "../quorum/membership.ts";
import type { ReconfigRefusal, ReconfigState } from "../quorum/reconfigure.ts";
import type { Session } from "../session/session_tracker.ts";
import type { DataTree } from "../tree/data_tree.ts";
import { isQuotaPath, isValidQuotaWrite } from "../tree/quotas.ts";
import { sequenceRemedy } from "../protocol/sequence_counter.ts";
import type { Access } from "../auth/access.ts";
import { ephemeralBytes, znodeBytes } from "../tree/tree_bytes.ts";
import type { ZnodeRef } from "../tree/znode_store.ts";
import { PendingChanges } from "./pending_changes.ts";
import type { PendingZnode } from "./pending_znode.ts";
import { RequestPath } from "./request_path.ts";
import { TreeLimit } from "./tree_limit.ts";
import { TxnCopies } from "./txn_copies.ts";
import { TxnParts } from "./txn_parts.ts";

/** The txn buffer is freed after use if it has grown beyond this many bytes. */
const txnBytesKept = 64 * 1024;

/** What the reply to a write contains. "results" means the results of a multi. */
export type WriteReply = "nothing" | "path" | "path and stat" | "stat" | "data and stat" | "results";

/** A write: the leader turns it into a txn. */
export interface WriteOp {
  readonly kind: "write";
  readonly code: number;
  readonly reply: WriteReply;
  /**
   * Checks the request against the tree as all earlier txns will leave it, and writes the body of the txn.
   * The order of the checks is Apache's: it decides which error a client gets.
   *
   * @returns 0 or an error. After an error, an error txn replaces what was written.
   * @throws {JuteError} If the body cannot be decoded. No txn is made then.
   */
  prepare(preparation: Preparation, body: JuteReader): ErrorCode;
  /**
   * Skips the request as a part of a multi. Absent if a multi may not have it.
   *
   * @throws {JuteError} If it cannot be decoded or is not allowed in a multi.
   */
  validateAndSkip?(body: JuteReader): void;
  /**
   * Skips the request. Absent if it never creates ephemerals (QuorumZooKeeperServer.checkUpgradeSession).
   *
   * @returns True if it creates an ephemeral: then all servers have to know the session.
   * @throws {JuteError} If it cannot be decoded.
   */
  makesEphemeral?(body: JuteReader): boolean;
}

/** Settings for the checks of requests. */
export interface PreparationSettings {
  readonly ownerRules: OwnerRules;
  /** Clients may create TTL znodes. */
  readonly createsTtl: boolean;
  /** If true, hard quotas refuse create and setData requests (`enforceQuota`). */
  readonly enforceQuota: boolean;
  /** closeSession txns list the ephemerals they remove (`closeSessionTxn.enabled`). */
  readonly closeSessionTxn: boolean;
  /**
   * How long a container may wait for its first child, in ms; 0 is no limit
   * (`znode.container.maxNeverUsedIntervalMs`).
   */
  readonly containerNeverUsedMs: number;
  /**
   * Maximum size of an entry that logs and learners accept, in bytes (`jute.maxbuffer` plus its extra size).
   */
  readonly entryBytesMax: number;
  /** Logs the refusals that an operator has to act on. Clients can cause any number of them. */
  readonly log: Pick<Logger, "warn">;
  /** `maxTreeBytes`; Infinity for no limit. */
  readonly treeBytesMax: number;
  /** Called when a write to `path` is refused because of {@link treeBytesMax}. */
  onTreeFull(path: string, session: SessionId): void;
}

/** The state that a leader uses to validate a reconfiguration. */
export interface ReconfigContext extends ReconfigState {
  /** Called with the reason of a refusal, for the log. The client gets only an error code. */
  onRefused(refusal: ReconfigRefusal): void;
}

/** The sender of a write. */
export interface WriteOrigin {
  readonly sessionId: SessionId;
  /**
   * The session, if this server knows it. It has the halves of its id, which are faster to write than a
   * bigint.
   */
  readonly session?: Session | null;
  readonly authIds: readonly AuthId[];
}

/**
 * Turns requests into txns (PrepRequestProcessor). For each request it
 *
 * 1. takes the next zxid,
 * 2. checks the request against the tree as all txns before it will leave it,
 * 3. writes the txn to {@link entry}, in the format of logs and proposals.
 *
 * Only a leader has one. A standalone server is a leader, too.
 */
export class Preparation {
  readonly tree: DataTree;
  readonly access: Access;
  readonly settings: PreparationSettings;
  readonly pending: PendingChanges;
  readonly treeLimit: TreeLimit;
  /** The path in the request of the current op. */
  readonly path: RequestPath = new RequestPath();
  /** The current op writes the txn's body here. */
  readonly txn: JuteWriter = new JuteWriter(1024, chunks);
  /** For a multi txn: the parts of {@link txn}. */
  readonly parts: TxnParts = new TxnParts(this.txn);
  /** The txn's type. An op sets it if it differs from the request's. */
  txnType = 0;
  /** Path of the last request, if a quota refused it; else null. */
  quotaExceededAt: string | null = null;
  /** Set by a leader that accepts reconfigurations. If null, they fail with {@link reconfigRefusal}. */
  reconfigContext: ReconfigContext | null = null;
  /**
   * The error code for a refused reconfig: RECONFIGDISABLED, or UNIMPLEMENTED on a standalone server with
   * `reconfigEnabled=true`.
   */
  reconfigRefusal: ErrorCode = ErrorCode.reconfigDisabled;
  /** The new membership, if the last txn is a reconfiguration; else null. */
  newMembership: Membership | null = null;
  /** True if the current op is part of a multi. */
  inMulti = false;
  /** The origin of the current request, its zxid, and its time in ms. */
  sessionId: SessionId = 0n;
  authIds: readonly AuthId[] = [];
  zxid: Zxid;
  timeMs = 0;

  /**
   * Largest txn in bytes. It is lower than in {@link settings} while a learner with a lower limit is
   * connected.
   */
  entryBytesMax: number;
  /**
   * True while a learner runs Apache 3.4. An op must then refuse a write whose txn has one of the newer
   * types: create2, createContainer, createTTL, deleteContainer or reconfig.
   */
  hasApache34Learner = false;
  /** The last txn: header, body and digest. */
  readonly entry: TxnCopies = new TxnCopies();

  constructor(tree: DataTree, access: Access, settings: PreparationSettings, lastZxid: Zxid) {
    this.tree = tree;
    this.access = access;
    this.settings = settings;
    this.entryBytesMax = settings.entryBytesMax;
    this.pending = new PendingChanges(tree);
    this.treeLimit = new TreeLimit(tree, settings.treeBytesMax);
    this.zxid = lastZxid;
  }

  /**
   * Turns a client's request into the next txn.
   *
   * @returns 0, or the request's error. Then the txn is an error txn.
   * @throws {JuteError} If the body cannot be decoded, or the txn would be too large. Then there is no txn,
   *   and the zxid is free again.
   */
  prepare(op: WriteOp, origin: WriteOrigin, cxid: number, body: JuteReader, timeMs: number): ErrorCode {
    this.#begin(origin.sessionId, origin.session ?? null, cxid, op.code, timeMs);
    this.authIds = origin.authIds;
    let error: ErrorCode;
    try {
      error = op.prepare(this, body);
    } catch (thrown) {
      this.zxid--;
      this.pending.rollBack();
      this.pending.endTxn();
      throw thrown;
    }
    this.pending.endTxn();
    if (error === ErrorCode.ok) this.treeLimit.endTxn(this.zxid, this.sessionId);
    else {
      this.txn.rewind(txnHeaderBytes);
      this.txnType = OpCode.error;
      this.txn.int(error);
    }
    this.#end();
    return error;
  }

  /** Bytes by which the current txn may still grow. */
  get roomBytes(): number {
    return this.entryBytesMax - txnDigestBytes - this.txn.length;
  }

  /**
   * Checks that the txn is not too large. An op must call it after it has written its txn, and before it
   * changes {@link pending}.
   *
   * A txn can be larger than its request, for example by its ACL or a sequence number. If it exceeds the
   * limit of the learners, or of this server's own next start, no server could apply it or any later txn.
   *
   * @throws {JuteError}
   */
  checkSize(): void {
    if (this.roomBytes < 0) throw new JuteError(`the txn takes more than ${this.entryBytesMax} bytes`);
  }

  /**
   * Writes a part of a multi txn, or several, for a request that may also stand alone. Then its txn is a
   * multi with only these parts.
   *
   * @param type Of the last part.
   * @param write Writes the bodies, with `parts.nextPart` between two of them. Returns 0 or an error.
   */
  writeParts(type: number, write: () => ErrorCode): ErrorCode {
    const { parts } = this;
    if (!this.inMulti) {
      parts.begin();
      parts.beginPart();
    }
    const error = write();
    this.txnType = type;
    if (this.inMulti || error !== ErrorCode.ok) return error;
    parts.endPart(type);
    parts.end();
    this.txnType = OpCode.multi;
    return error;
  }

  /**
   * Writes a txn that changes nothing, for a request that has nothing to do: a `check`, which servers do not
   * look at when they apply it.
   *
   * @param version 0, or `createdVersion`.
   */
  writeNoChange(version = 0): ErrorCode {
    return this.writeParts(OpCode.check, () => {
      this.path.write(this.txn);
      this.txn.int(version);
      return ErrorCode.ok;
    });
  }

  /** Writes an ACL to the txn. @returns Bytes that the ACL adds to the tree; 0 if it is already in use. */
  writeAcl(acl: readonly Acl[]): number {
    const { txn } = this;
    const start = txn.length;
    txn.vector(acl, encodeAcl);
    return acl === openAcl ? 0 : this.tree.acls.computeGrowth(txn.bytes, start, txn.length);
  }

  /**
   * True if {@link path} holds the limits or usage of a quota, and this data does not fit there.
   * @param length Of the data, which begins at `bytes[start]`; -1 for null.
   */
  isInvalidQuota(bytes: Uint8Array, start: number, length: number): boolean {
    const { path } = this;
    return isQuotaPath(path.bytes, path.start, path.length) &&
      !isValidQuotaWrite(path.text, length < 0 ? null : decodeText(bytes, start, length));
  }

  /**
   * True if a hard quota forbids this growth at {@link path}.
   * @param znodes Number of new znodes.
   * @param bytes Additional data.
   */
  exceedsQuota(znodes: number, bytes: number): boolean {
    if (!this.settings.enforceQuota) return false;
    const { text } = this.path;
    if (!this.tree.quotas.wouldExceedQuota(text, znodes, bytes)) return false;
    this.quotaExceededAt = text;
    return true;
  }

  /**
   * Counts bytes that the current op adds to the tree. An op must call it before it changes {@link pending}.
   *
   * @returns True if they do not fit. Never in a multi, which is checked as a whole.
   */
  exceedsTreeLimit(bytes: number): boolean {
    this.treeLimit.growth += bytes;
    return !this.inMulti && this.treeLimit.shouldRefuse(this.sessionId);
  }

  /** Counts the bytes that the current op frees by deleting a znode. */
  countDeletion(znode: PendingZnode | ZnodeRef): void {
    const { store } = this.tree;
    this.treeLimit.growth -= typeof znode === "number"
      ? this.countTreeBytes(store.pathLengthOf(znode), store.dataLengthOf(znode), store.ownerOf(znode))
      : this.countTreeBytes(znode.pathLength, znode.dataLength, znode.owner);
  }

  /** @returns The bytes that a znode counts towards `maxTreeBytes`, excluding its ACL. */
  countTreeBytes(pathLength: number, dataLength: number, owner: bigint): number {
    const isEphemeral = classifyOwner(owner, this.settings.ownerRules) === "ephemeral";
    return znodeBytes(pathLength, dataLength) + (isEphemeral ? ephemeralBytes(pathLength) : 0);
  }

  /**
   * Refuses a write that does not fit into the tree.
   *
   * @returns The error for the client. It is the same as for a full disk, because older clients fail on
   *   unknown codes.
   */
  refuseGrowth(): ErrorCode {
    this.settings.onTreeFull(this.path.text, this.sessionId);
    return ErrorCode.systemError;
  }

  /** Refuses a sequential child of a znode that has no numbers left. @returns The error for the client. */
  refuseSequential(parent: string): ErrorCode {
    this.settings.log.warn(`${logTexts.noSequenceNumbers}: the parent has no sequence numbers left`, {
      parent,
      remedy: sequenceRemedy,
    });
    return ErrorCode.systemError;
  }

  /** Prepares the txn that creates a session. */
  prepareCreateSession(sessionId: SessionId, timeoutMs: number, nowMs: number): void {
    this.#begin(sessionId, null, 0, OpCode.createSession, nowMs);
    this.txn.int(timeoutMs);
    this.#end();
  }

  /** Prepares an error txn for a request that is refused without being decoded. */
  prepareError(sessionId: SessionId, cxid: number, error: ErrorCode, nowMs: number): void {
    this.#begin(sessionId, null, cxid, OpCode.error, nowMs);
    this.txn.int(error);
    this.#end();
  }

  /**
   * Forgets all txns after `zxid`, as the disk refused them. No other server knows them, so their zxids are
   * used again.
   */
  forgetAfter(zxid: Zxid): void {
    this.pending.clear();
    this.treeLimit.onApplied(Infinity);
    this.zxid = zxid;
  }

  /** Called after txn `zxid` has been applied to the tree. */
  onApplied(zxid: Zxid): void {
    this.pending.onApplied(zxid);
    this.treeLimit.onApplied(zxid);
  }

  #begin(
    sessionId: SessionId,
    session: Session | null,
    cxid: number,
    type: number,
    timeMs: number,
  ): void {
    this.txn.reset(txnBytesKept);
    this.treeLimit.growth = 0;
    this.zxid++;
    this.sessionId = sessionId;
    this.timeMs = timeMs;
    this.txnType = type;
    this.inMulti = false;
    this.quotaExceededAt = null;
    this.newMembership = null;
    if (session === null) this.txn.long(sessionId);
    else this.txn.longHalves(session.idHigh, session.idLow);
    this.txn.int(cxid);
    this.txn.longNumber(this.zxid);
    this.txn.longNumber(timeMs);
    this.txn.int(type);
  }

  #end(): void {
    this.txn.intAt(txnHeaderBytes - 4, this.txnType);
    if (this.tree.digestEnabled) {
      this.txn.int(digestVersion);
      this.txn.longHalves(this.pending.digestHigh, this.pending.digestLow);
    }
    this.entry.copy(this.zxid, this.txn.bytes, this.txn.dataView, 0, this.txn.length);
  }
}
