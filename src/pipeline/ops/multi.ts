import { JuteError, JuteReader } from "../../jute/reader.ts";
import { JuteWriter } from "../../jute/writer.ts";
import { ErrorCode } from "../../protocol/error_code.ts";
import { OpCode } from "../../protocol/op_code.ts";
import type { WriteOp } from "../op.ts";
import type { Preparation } from "../preparation.ts";
import { readMultiHeader, writeMultiEnd, writeMultiError } from "../../protocol/multi_header.ts";
import { check } from "./check.ts";
import { checkNotExistsInMulti, checkStatInMulti } from "./conditions.ts";
import { create, create2, createContainer, createIfNotExists, createTTL } from "./create.ts";
import { deleteOp, tryRemove } from "./delete.ts";
import { removeRecursive } from "./remove_recursive.ts";
import { setData } from "./set_data.ts";

const opsInMulti = new Map<number, WriteOp>(
  [
    check,
    checkNotExistsInMulti,
    checkStatInMulti,
    create,
    create2,
    createContainer,
    createIfNotExists,
    createTTL,
    deleteOp,
    removeRecursive,
    setData,
    tryRemove,
  ].map((op) => [op.code, op]),
);

/**
 * multi: several writes in one txn. Either all parts are applied, or none.
 *
 * 1. Check that all parts can be decoded.
 * 2. Prepare them in order. Each sees the changes of those before it.
 * 3. If one fails, undo the pending changes and turn it and the later parts into errors. The txn is still
 *    made, with these errors, and changes nothing (PrepRequestProcessor.pRequestHelper).
 * 4. If all parts together do not fit into the tree, the first one that grows fails in the same way.
 */
export const multi: WriteOp = {
  kind: "write",
  code: OpCode.multi,
  reply: "results",
  prepare(preparation, body) {
    const start = body.position;
    const count = validateAndCountParts(body);
    body.position = start;
    const { pending, parts, treeLimit } = preparation;
    parts.begin();
    pending.beginUndo();
    preparation.inMulti = true;
    let firstGrowing = -1;
    let firstGrowingAt = 0;
    for (let index = 0; index < count; index++) {
      const { position } = body;
      const { growth } = treeLimit;
      const error = preparePart(preparation, body);
      if (error !== ErrorCode.ok) {
        parts.mark();
        abortMulti(preparation, error, count - index - 1);
        break;
      }
      if (firstGrowing >= 0 || treeLimit.growth <= growth) continue;
      firstGrowing = index;
      firstGrowingAt = position;
      parts.mark();
    }
    if (treeLimit.shouldRefuse(preparation.sessionId)) {
      body.position = firstGrowingAt;
      readMultiHeader(body);
      preparation.path.read(body);
      abortMulti(preparation, preparation.refuseGrowth(), count - firstGrowing - 1);
    }
    parts.end();
    pending.commitMulti();
    preparation.txnType = OpCode.multi;
    return ErrorCode.ok;
  },
  makesEphemeral(body) {
    let found = false;
    validateAndCountParts(body, (op) => {
      const { position } = body;
      found ||= op.makesEphemeral?.(body) === true;
      body.position = position;
    });
    return found;
  },
};

/** Prepares one part of the request. @returns 0 or the part's error. */
function preparePart(preparation: Preparation, body: JuteReader): ErrorCode {
  const op = opsInMulti.get(readMultiHeader(body)!)!;
  preparation.txnType = op.code;
  preparation.parts.beginPart();
  const error = op.prepare(preparation, body);
  if (error === ErrorCode.ok) preparation.parts.endPart(preparation.txnType);
  return error;
}

/**
 * Undoes a multi, and writes the rest of its txn: the marked part becomes its error, and each later part
 * the error -2. The parts before it stay in the txn, but are not applied.
 *
 * @param later Number of parts after the one that failed.
 */
function abortMulti({ txn, parts, pending, treeLimit }: Preparation, error: ErrorCode, later: number): void {
  parts.dropFromMark();
  pending.rollBack();
  treeLimit.growth = 0;
  for (let index = 0; index <= later; index++) {
    parts.beginPart();
    txn.int(index === 0 ? error : ErrorCode.runtimeInconsistency);
    parts.endPart(OpCode.error);
  }
}

/**
 * @returns The body of the reply to a multi that is refused as a whole; null if the request cannot be
 *   decoded.
 */
export function encodeRefusedMulti(request: Uint8Array, error: ErrorCode): Uint8Array | null {
  const body = new JuteReader(request), reply = new JuteWriter();
  try {
    validateAndCountParts(
      body,
      () => writeMultiError(reply, reply.length === 0 ? error : ErrorCode.runtimeInconsistency),
    );
  } catch (thrown) {
    if (!(thrown instanceof JuteError)) throw thrown;
    return null;
  }
  writeMultiEnd(reply);
  return reply.view();
}

/** @returns The operation with this opcode; undefined if the opcode is not allowed in a multi. */
export function findMultiOp(type: number): WriteOp | undefined {
  return opsInMulti.get(type);
}

/**
 * @param look Called before each part, after its header.
 * @returns The opcode of each part of a multi; of another write, its own. The reader does not move.
 * @throws {JuteError} If a multi cannot be decoded.
 */
export function listOpCodes(op: WriteOp, body: JuteReader, look?: (part: WriteOp) => void): number[] {
  if (op !== multi) return [op.code];
  const { position } = body;
  const codes: number[] = [];
  validateAndCountParts(body, (part) => {
    codes.push(part.code);
    look?.(part);
  });
  body.position = position;
  return codes;
}

/**
 * Checks that every part can be decoded and is allowed in a multi.
 *
 * @param look Called before each part. It must not change the reader's position.
 * @returns The number of parts.
 * @throws {JuteError}
 */
function validateAndCountParts(body: JuteReader, look?: (op: WriteOp) => void): number {
  for (let count = 0;; count++) {
    const type = readMultiHeader(body);
    if (type === null) return count;
    const op = opsInMulti.get(type);
    if (op?.validateAndSkip === undefined) throw new JuteError(`a multi cannot contain operation ${type}`);
    look?.(op);
    op.validateAndSkip(body);
  }
}
