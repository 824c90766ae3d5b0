import type { JuteReader } from "../../jute/reader.ts";
import type { JuteWriter } from "../../jute/writer.ts";
import { Perms } from "../../protocol/acl.ts";
import { ErrorCode } from "../../protocol/error_code.ts";
import { ChildKind, decodeChildKind } from "../../protocol/keeper_requests.ts";
import { OpCode } from "../../protocol/op_code.ts";
import { statBytes } from "../../protocol/stat.ts";
import { noZnode, type ZnodeRef } from "../../tree/znode_store.ts";
import type { ReadContext, ReadOp } from "../op.ts";
import { countRead, mayRead, openForRead, setRequestedWatch, visitWork } from "./_read.ts";
import { writeNames } from "./get_children.ts";

/** filteredList: names of the children of one kind, and the Stat. */
export const filteredList: ReadOp = {
  kind: "read",
  code: OpCode.filteredList,
  execute: (context, body, reply) => answerFilteredList(context, body, reply, false),
};

/** listWithStatAndData: a filteredList that can also return the Stat and data of each child. */
export const listWithStatAndData: ReadOp = {
  kind: "read",
  code: OpCode.listWithStatAndData,
  execute: (context, body, reply) => answerFilteredList(context, body, reply, true),
};

/** Which children a request asks for, and which fields besides their names. */
interface ChildFields {
  readonly kind: ChildKind;
  readonly stats: boolean;
  readonly data: boolean;
}

function answerFilteredList(
  context: ReadContext,
  body: JuteReader,
  reply: JuteWriter,
  hasFields: boolean,
): ErrorCode {
  const { store } = context.tree;
  const at = body.position;
  const ref = openForRead(context, body, null);
  const fields = {
    kind: decodeChildKind(body),
    stats: hasFields && body.bool(),
    data: hasFields && body.bool(),
  };
  if (ref < 0) return ref as ErrorCode;
  if (fields.kind === ChildKind.all && !fields.stats && !fields.data) {
    writeNames(context, ref, reply);
    store.writeStat(ref, reply);
    if (hasFields) writeFields(context, [], fields, reply);
  } else {
    const children = filterChildren(context, ref, fields);
    if (children === null) return ErrorCode.noAuth;
    reply.reserve(measureReply(context, children, fields));
    const before = reply.length;
    reply.vector(children, (writer, child) => store.writeName(child, writer));
    store.writeStat(ref, reply);
    if (hasFields) writeFields(context, children, fields, reply);
    countRead(context, ref, reply.sizeFrom(before));
  }
  return setRequestedWatch(context, body, at, "child");
}

/** @returns The children of the requested kind; null if any child, of whatever kind, is unreadable. */
function filterChildren(context: ReadContext, parent: ZnodeRef, { kind }: ChildFields): ZnodeRef[] | null {
  const { tree } = context;
  const { store } = tree;
  context.chargeTimeSlice(store.numChildrenOf(parent) * visitWork);
  const children: ZnodeRef[] = [];
  for (let child = store.firstChildOf(parent); child !== noZnode; child = store.nextSiblingOf(child)) {
    if (!mayRead(context, child, Perms.read)) return null;
    if (kind === ChildKind.all || tree.isEphemeral(child) === (kind === ChildKind.ephemeral)) {
      children.push(child);
    }
  }
  return children;
}

/**
 * @returns Size of the reply, without the names. Reserving it first refuses an oversized reply before it is
 *   built.
 */
function measureReply(
  { tree: { store } }: ReadContext,
  children: readonly ZnodeRef[],
  fields: ChildFields,
): number {
  let bytes = children.length * (4 + (fields.stats ? statBytes : 0) + (fields.data ? 4 : 0));
  if (fields.data) { for (const child of children) bytes += Math.max(store.dataLengthOf(child), 0); }
  return bytes;
}

/** Writes the children's Stats and their data as two vectors. A vector is empty unless it was requested. */
function writeFields(
  { tree: { store } }: ReadContext,
  children: readonly ZnodeRef[],
  { stats, data }: ChildFields,
  reply: JuteWriter,
): void {
  reply.vector(stats ? children : [], (writer, child) => store.writeStat(child, writer));
  reply.vector(data ? children : [], (writer, child) => store.writeData(child, writer));
}
