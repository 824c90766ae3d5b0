import { JuteReader } from "../../jute/reader.ts";
import { JuteWriter } from "../../jute/writer.ts";
import { Perms } from "../../protocol/acl.ts";
import { ErrorCode } from "../../protocol/error_code.ts";
import { OpCode } from "../../protocol/op_code.ts";
import { decodeStat, emptyStat, type Stat, statBytes } from "../../protocol/stat.ts";
import { noZnode } from "../../tree/znode_store.ts";
import { isReserved } from "../keeper_znodes.ts";
import type { ReadOp, WriteOp } from "../op.ts";
import { countRead, mayRead } from "./_read.ts";
import { skipPathAndFields } from "./_skim.ts";

/**
 * A request that asks if a znode is in some state. Alone it is a read. In a multi it fails the whole multi if
 * the answer is no.
 */
interface Condition {
  readonly code: number;
  /** Size of the request's fields after the path, in bytes. */
  readonly bytes: number;
  /**
   * Reads the request after the path.
   *
   * @param stat Null if the znode does not exist.
   * @returns 0 if the condition holds.
   */
  evaluate(body: JuteReader, stat: Stat | null): ErrorCode;
}

const notExists: Condition = {
  code: OpCode.checkNotExists,
  bytes: 4,
  evaluate(body, stat) {
    const version = body.int();
    const isThere = stat !== null && (version === -1 || version === stat.version);
    return isThere ? ErrorCode.nodeExists : ErrorCode.ok;
  },
};

const hasStat: Condition = {
  code: OpCode.checkStat,
  bytes: 4 + statBytes,
  evaluate(body, stat) {
    const version = body.int();
    const expected = decodeStat(body);
    if (stat === null) return ErrorCode.noNode;
    const isSame = (version === -1 || version === stat.version) &&
      (Object.keys(expected) as (keyof Stat)[]).every((field) =>
        Number(expected[field]) === -1 || expected[field] === stat[field]
      );
    return isSame ? ErrorCode.ok : ErrorCode.badVersion;
  },
};

/** checkNotExists: fails with NODEEXISTS if the znode exists with the given version (-1 matches any). */
export const checkNotExists: ReadOp = makeStandaloneOp(notExists);
export const checkNotExistsInMulti: WriteOp = makeMultiPartOp(notExists);
/**
 * checkStat: BADVERSION if the version or a field of the Stat differs. Those given as -1 are not compared.
 */
export const checkStat: ReadOp = makeStandaloneOp(hasStat);
export const checkStatInMulti: WriteOp = makeMultiPartOp(hasStat);

function makeStandaloneOp({ code, evaluate: judge }: Condition): ReadOp {
  return {
    kind: "read",
    code,
    execute(context, body) {
      const length = body.fieldLength();
      if (length < 0) return ErrorCode.marshallingError;
      const start = body.position;
      body.skip(length);
      const { store } = context.tree;
      const ref = store.find(body.bytes, start, length);
      if (ref === noZnode) {
        const isVirtual = context.keeperZnodes.dataAt(body.bytes, start, length, false) !== null;
        return judge(body, isVirtual ? emptyStat : null);
      }
      if (!mayRead(context, ref, Perms.read)) return ErrorCode.noAuth;
      countRead(context, ref, 0);
      const stat = new JuteWriter(statBytes);
      store.writeStat(ref, stat);
      return judge(body, decodeStat(new JuteReader(stat.bytes)));
    },
  };
}

function makeMultiPartOp({ code, bytes, evaluate: judge }: Condition): WriteOp {
  return {
    kind: "write",
    code,
    reply: "nothing",
    prepare(preparation, body) {
      const { path, pending, access, authIds, settings } = preparation;
      if (!path.read(body) || !path.isValid) return ErrorCode.badArguments;
      const znode = pending.find(path);
      if (znode === null && isReserved(path)) return ErrorCode.badArguments;
      if (znode !== null && !access.allows(znode.acl, Perms.read, authIds)) return ErrorCode.noAuth;
      const error = judge(body, znode === null ? null : znode.toClientStat(settings.ownerRules));
      return error === ErrorCode.ok ? preparation.writeNoChange() : error;
    },
    validateAndSkip: (body) => skipPathAndFields(body, "a condition", bytes),
  };
}
