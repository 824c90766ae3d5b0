import { JuteError, type JuteReader } from "../../jute/reader.ts";
import type { JuteWriter } from "../../jute/writer.ts";
import { ErrorCode } from "../../protocol/error_code.ts";
import { OpCode } from "../../protocol/op_code.ts";
import { statBytes } from "../../protocol/stat.ts";
import { noZnode } from "../../tree/znode_store.ts";
import type { ReadContext, ReadOp } from "../op.ts";
import { exists } from "./exists.ts";
import { filteredList, listWithStatAndData } from "./filtered_list.ts";
import { getChildren, getChildren2, readChildren } from "./get_children.ts";
import { getChildrenRecursive } from "./get_children_recursive.ts";
import { getData, readData } from "./get_data.ts";
import {
  readMultiHeader,
  writeMultiEnd,
  writeMultiError,
  writeMultiHeader,
} from "../../protocol/multi_header.ts";
import {
  childKindBytes,
  flagBytes,
  lengthPrefixBytes,
  limitBytes,
  multiHeaderBytes,
} from "../../protocol/field_sizes.ts";

/** The reads that ClickHouse may put in a multiRead, each with the size of its fields after the path. */
const clickHouseParts: ReadonlyMap<number, readonly [op: ReadOp, restBytes: number]> = new Map([
  [OpCode.exists, [exists, flagBytes]],
  [OpCode.getData, [getData, flagBytes]],
  [OpCode.getChildren, [getChildren, flagBytes]],
  [OpCode.getChildren2, [getChildren2, flagBytes]],
  [OpCode.filteredList, [filteredList, flagBytes + childKindBytes]],
  [OpCode.listWithStatAndData, [listWithStatAndData, childKindBytes + 3 * flagBytes]],
  [OpCode.getChildrenRecursive, [getChildrenRecursive, limitBytes]],
]);

/**
 * multiRead: several reads in one request. Each succeeds or fails on its own.
 *
 * ClickHouse expects another form than ZooKeeper's clients:
 *
 * |               | ZooKeeper             | ClickHouse                                      |
 * | ------------- | --------------------- | ----------------------------------------------- |
 * | parts         | getData, getChildren  | all that read znodes                            |
 * | watch flags   | are ignored           | set watches                                     |
 * | a failed part | has type -1 and a body | has the type of the part, and no body          |
 */
export const multiRead: ReadOp = {
  kind: "read",
  code: OpCode.multiRead,
  execute(context, body, reply) {
    const start = body.position;
    // Reserve the whole reply first, so that an oversized reply is refused before it is built.
    reply.reserve(
      Math.min(validateAndEstimateReply(context, body), context.multiReadLimits.responseBytesMax),
    );
    body.position = start;
    const parts = new MultiReadParts();
    while (parts.answerNext(context, body, reply)) { /* The next part follows. */ }
    if (parts.problem === null) return ErrorCode.ok;
    context.onTooLarge(parts.problem);
    return ErrorCode.badArguments;
  },
};

/** Answers the parts of one multiRead, within the limits that the operator has set. */
export class MultiReadParts {
  /** The limit that the request exceeds. The request then fails as a whole, with BADARGUMENTS. */
  problem: string | null = null;
  #count = 0;
  /** Reply size so far, counted as in FinalRequestProcessor: data, and names with their length prefixes. */
  #responseBytes = 0;

  /**
   * Answers the next part, or writes the end of the reply.
   *
   * @returns False at the end, or if there is a {@link problem}.
   * @throws {JuteError} If the part cannot be decoded or is not allowed.
   */
  answerNext(context: ReadContext, body: JuteReader, reply: JuteWriter): boolean {
    const type = readPartType(context, body);
    if (type === null) {
      writeMultiEnd(reply);
      return false;
    }
    const at = reply.length;
    writeMultiHeader(reply, type, ErrorCode.ok);
    const error = readPart(context, type, body, reply);
    if (error === ErrorCode.ok) {
      const emptyBytes = type === OpCode.getChildren ? partBytes - statBytes : partBytes;
      this.#responseBytes += Math.max(reply.sizeFrom(at) - emptyBytes, 0);
    } else {
      reply.rewind(at);
      if (context.isClickHouse) writeMultiHeader(reply, type, error);
      else writeMultiError(reply, error);
    }
    const { opsMax, responseBytesMax } = context.multiReadLimits;
    if (++this.#count > opsMax) this.problem = `it has more reads than multiRead.maxOps=${opsMax}`;
    else if (this.#responseBytes > responseBytesMax) {
      this.problem = `its reply exceeds multiRead.maxResponseBytes=${responseBytesMax}`;
    }
    return this.problem === null;
  }
}

/**
 * Reads the header of a part.
 * @returns Null after the last part.
 * @throws {JuteError} If the operation is not allowed.
 */
function readPartType({ isClickHouse }: ReadContext, body: JuteReader): number | null {
  const type = readMultiHeader(body);
  if (type === null) return null;
  if (isClickHouse ? clickHouseParts.has(type) : type === OpCode.getData || type === OpCode.getChildren) {
    return type;
  }
  throw new JuteError(`a multiRead cannot contain operation ${type}`);
}

function readPart(context: ReadContext, type: number, body: JuteReader, reply: JuteWriter): ErrorCode {
  if (!context.isClickHouse) {
    return type === OpCode.getData
      ? readData(context, body, reply, false)
      : readChildren(context, body, reply, false);
  }
  return clickHouseParts.get(type)![0].execute(context, body, reply);
}

/** Size of a result without its data: header, length of the data, Stat. */
const partBytes = multiHeaderBytes + lengthPrefixBytes + statBytes;

/**
 * @returns Size of the reply in bytes, without the names and data of children.
 * @throws {JuteError} If a part cannot be decoded or is not allowed.
 */
function validateAndEstimateReply(context: ReadContext, body: JuteReader): number {
  const { store } = context.tree;
  let bytes = partBytes;
  for (let type; (type = readPartType(context, body)) !== null; bytes += partBytes) {
    const length = body.fieldLength();
    if (length < 0) throw new JuteError("a read in a multiRead needs a path");
    const ref = type === OpCode.getData ? store.find(body.bytes, body.position, length) : noZnode;
    if (ref !== noZnode) bytes += Math.max(store.dataLengthOf(ref), 0);
    body.skip(length + clickHouseParts.get(type)![1]);
  }
  return bytes;
}
