import { JuteError, type JuteReader } from "../../jute/reader.ts";
import { decodeAcl, openAcl, Perms } from "../../protocol/acl.ts";
import {
  classifyOwner,
  CreateFlag,
  encodeTtlOwner,
  isEphemeralFlag,
  isSequentialFlag,
  isTtlFlag,
  ttlMsMax,
} from "../../protocol/create_mode.ts";
import { ErrorCode } from "../../protocol/error_code.ts";
import { OpCode } from "../../protocol/op_code.ts";
import { containerOwner } from "../../protocol/session_id.ts";
import { skipAcl, skipBuffer, skipOpenAcl } from "../../protocol/txn_fields.ts";
import { createdVersion } from "../../protocol/txn_types.ts";
import { sequenceEnd, sequenceNumbersLeft } from "../../protocol/sequence_counter.ts";
import { chooseMissingZnodeError, isReserved } from "../keeper_znodes.ts";
import type { WriteOp } from "../op.ts";
import type { Preparation } from "../preparation.ts";

type CreateCode =
  | typeof OpCode.create
  | typeof OpCode.create2
  | typeof OpCode.createContainer
  | typeof OpCode.createTTL;

/** create: returns the path. */
export const create = makeCreateOp(OpCode.create);
/**
 * create2: returns path and Stat. Its txn is a plain create, and the server that replies adds the Stat.
 * Apache 3.4 does not know the txn type create2. Before 3.7.2, 3.8.2 and 3.9.0, Apache skips the rest of a
 * multi at a part of that type (ZOOKEEPER-4026).
 */
export const create2 = makeCreateOp(OpCode.create2, OpCode.create);
/** A lone create2 that an Apache learner forwards. Without a txn of that type, the learner never replies. */
export const create2FromApache = makeCreateOp(OpCode.create2);
/** createContainer: creates a container and ignores the flags. Returns path and Stat. */
export const createContainer = makeCreateOp(OpCode.createContainer);
/** createTTL: the request has a time to live in ms after the flags. Returns path and Stat. */
export const createTTL = makeCreateOp(OpCode.createTTL);

/**
 * createIfNotExists: a create that also succeeds if the znode exists, and then changes nothing. Returns the
 * path.
 */
export const createIfNotExists: WriteOp = {
  ...create,
  code: OpCode.createIfNotExists,
  prepare(preparation, body) {
    const { position } = body;
    const isSequential = isSequentialFlag(readFlags(body));
    body.position = position;
    if (isSequential) return ErrorCode.badArguments;
    const error = create.prepare(preparation, body);
    return error === ErrorCode.nodeExists ? preparation.writeNoChange(createdVersion) : error;
  },
};

function makeCreateOp(code: CreateCode, txnType = code): WriteOp {
  return {
    kind: "write",
    code,
    reply: code === OpCode.create ? "path" : "path and stat",
    prepare: (preparation, body) => prepareCreate(preparation, body, code, txnType),
    validateAndSkip: (body) => validateAndSkipCreate(body, code),
    // createContainer and createTTL never create ephemerals, whatever the flags are.
    makesEphemeral: code === OpCode.create || code === OpCode.create2 ? isEphemeralCreate : undefined,
  };
}

function isEphemeralCreate(body: JuteReader): boolean {
  return isEphemeralFlag(readFlags(body));
}

/** Reads a create up to its flags. @returns The flags. */
function readFlags(body: JuteReader): number {
  skipBuffer(body);
  skipBuffer(body);
  skipAcl(body);
  return body.int();
}

/** Checks in the order of PrepRequestProcessor.pRequest2TxnCreate. */
function prepareCreate(
  preparation: Preparation,
  body: JuteReader,
  code: CreateCode,
  txnType: CreateCode,
): ErrorCode {
  const { path, pending, zxid, timeMs, txn } = preparation;
  const isNamed = path.read(body);
  const dataLength = body.fieldLength();
  const dataStart = body.position;
  body.skip(Math.max(dataLength, 0));
  const acl = skipOpenAcl(body) ? openAcl : body.vector(decodeAcl);
  const flags = body.int();
  const sentTtlMs = code === OpCode.createTTL ? body.longNumber() : -1;

  if (flags < CreateFlag.persistent || flags > CreateFlag.persistentSequentialWithTtl) {
    return ErrorCode.badArguments;
  }
  const isTtl = isTtlFlag(flags);
  // In a multi, a createTTL without TTL flags is a plain create, whatever its TTL is (Op.create).
  const ttlMs = preparation.inMulti && !isTtl ? -1 : sentTtlMs;
  const type = code === OpCode.createTTL && !isTtl ? OpCode.create : txnType;
  if (type !== OpCode.create && preparation.hasApache34Learner) return ErrorCode.unimplemented;
  if (isTtl && !preparation.settings.createsTtl) return ErrorCode.unimplemented;
  if (isTtl ? ttlMs < 1 || ttlMs > ttlMsMax : ttlMs >= 0) return ErrorCode.badArguments;
  if (code === OpCode.createTTL && !isTtl && !preparation.inMulti) return ErrorCode.badArguments;
  if (!isNamed) return ErrorCode.marshallingError;
  if (path.parentLength < 0 || path.has(0)) return ErrorCode.badArguments;
  const stored = preparation.access.resolveAcl(acl, preparation.authIds);
  if (typeof stored === "number") return stored;

  const parent = pending.findParent(path);
  if (parent === null) return chooseMissingZnodeError(path);
  if (!preparation.access.allows(parent.acl, Perms.create, preparation.authIds)) return ErrorCode.noAuth;
  const hasNumbers = sequenceNumbersLeft(parent.cversion) > 0;
  if (isSequentialFlag(flags)) {
    if (!hasNumbers) return preparation.refuseSequential(parent.path);
    path.append(parent.cversion);
  }
  if (!path.isValid) return ErrorCode.badArguments;
  if (pending.find(path) !== null) return ErrorCode.nodeExists;
  if (isReserved(path)) return ErrorCode.badArguments;
  if (classifyOwner(parent.owner, preparation.settings.ownerRules) === "ephemeral") {
    return ErrorCode.noChildrenForEphemerals;
  }
  if (preparation.isInvalidQuota(body.bytes, dataStart, dataLength)) return ErrorCode.badArguments;
  if (preparation.exceedsQuota(1, Math.max(dataLength, 0))) return ErrorCode.quotaExceeded;

  const cversion = hasNumbers ? parent.cversion + 1 : sequenceEnd;
  preparation.txnType = type;
  path.write(txn);
  txn.int(dataLength);
  txn.rawRangeWithView(body.bytes, body.dataView, dataStart, Math.max(dataLength, 0));
  const owner = chooseOwner(type, flags, ttlMs, preparation);
  const bytes = preparation.countTreeBytes(path.length, dataLength, owner) + preparation.writeAcl(stored);
  if (type === OpCode.create || type === OpCode.create2) txn.bool(isEphemeralFlag(flags));
  txn.int(cversion);
  if (type === OpCode.createTTL) txn.longNumber(ttlMs);
  preparation.checkSize();
  if (preparation.exceedsTreeLimit(bytes)) return preparation.refuseGrowth();

  pending.markChanged(parent, zxid);
  parent.numChildren++;
  // As in Apache, pzxid changes only if cversion rises.
  if (cversion > parent.cversion) parent.pzxid = zxid;
  parent.cversion = cversion;
  pending.updateDigest(parent);
  const znode = pending.create(path, zxid, timeMs, owner);
  znode.acl = stored;
  pending.setData(znode, body.dataView, dataStart, dataLength);
  pending.updateDigest(znode);
  return ErrorCode.ok;
}

function chooseOwner(type: CreateCode, flags: number, ttlMs: number, preparation: Preparation): bigint {
  if (type === OpCode.createContainer) return containerOwner;
  if (type === OpCode.createTTL) return encodeTtlOwner(ttlMs);
  return isEphemeralFlag(flags) ? preparation.sessionId : 0n;
}

/**
 * @throws {JuteError} For a null path or ACL, or unknown flags: they refuse the whole multi
 *   (MultiOperationRecord.deserialize).
 */
function validateAndSkipCreate(body: JuteReader, code: CreateCode): void {
  const path = body.fieldLength();
  body.skip(Math.max(path, 0));
  skipBuffer(body);
  const acl = skipOpenAcl(body) ? openAcl : body.vector(decodeAcl);
  const flags = body.int();
  if (code === OpCode.createTTL) body.skip(8);
  if (path < 0 || acl === null) throw new JuteError("a create in a multi needs a path and an acl");
  const known = flags >= CreateFlag.persistent && flags <= CreateFlag.persistentSequentialWithTtl;
  if (code !== OpCode.createTTL && (!known || isTtlFlag(flags))) {
    throw new JuteError(`flags ${flags} are not valid for a create in a multi`);
  }
}
