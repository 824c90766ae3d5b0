/** Estimates the size of a read's reply before it is made. It sets no watch and counts no read. */
import { JuteError, type JuteReader } from "../jute/reader.ts";
import { childKindBytes, flagBytes, lengthPrefixBytes } from "../protocol/field_sizes.ts";
import { decodeLimit } from "../protocol/keeper_requests.ts";
import { readMultiHeader } from "../protocol/multi_header.ts";
import { OpCode } from "../protocol/op_code.ts";
import { statBytes } from "../protocol/stat.ts";
import { noZnode, type ZnodeRef, type ZnodeStore } from "../tree/znode_store.ts";

/** Typical length of a path in a reply, in bytes. */
const pathBytes = 100;

/**
 * @param body At the body of the request.
 * @param skipsShared True to leave out the data and lists that other replies hold already.
 * @returns Bytes; 0 for a reply that is always small, or an error.
 */
export function estimateReplyBytes(
  store: ZnodeStore,
  code: number,
  body: JuteReader,
  skipsShared: boolean,
): number {
  try {
    if (code !== OpCode.multiRead) return estimateRead(store, code, body, skipsShared);
    let bytes = 0;
    for (let type; (type = readMultiHeader(body)) !== null;) {
      bytes += statBytes + estimateRead(store, type, body, skipsShared);
    }
    return bytes;
  } catch (thrown) {
    if (!(thrown instanceof JuteError)) throw thrown;
    return 0;
  }
}

/** Estimates the reply size of one read. Consumes the whole request if the read is allowed in a multiRead. */
function estimateRead(store: ZnodeStore, code: number, body: JuteReader, skipsShared: boolean): number {
  switch (code) {
    case OpCode.getData: {
      const ref = findZnode(store, body, flagBytes);
      if (ref === noZnode || (skipsShared && store.sharedData.get(ref) !== undefined)) return 0;
      return Math.max(store.dataLengthOf(ref), 0);
    }
    case OpCode.getChildren:
    case OpCode.getChildren2: {
      const ref = findZnode(store, body, flagBytes);
      return skipsShared && store.sharedLists.get(ref) !== undefined ? 0 : estimateList(store, ref, false);
    }
    case OpCode.getChildrenPart:
      return estimateList(store, findZnode(store, body, flagBytes), false);
    case OpCode.filteredList:
      return estimateList(store, findZnode(store, body, flagBytes + childKindBytes), false);
    case OpCode.getChildrenRecursive:
      // The size of a subtree is unknown, so assume the most that the request allows.
      return findZnode(store, body, 0) === noZnode ? 0 : Math.min(decodeLimit(body), store.size) * pathBytes;
    case OpCode.listWithStatAndData:
      return estimateList(store, findZnode(store, body, childKindBytes + 3 * flagBytes), true);
    case OpCode.exists:
      findZnode(store, body, flagBytes);
      return 0;
    default:
      return 0;
  }
}

/** @param restBytes Bytes of the request after its path. */
function findZnode(store: ZnodeStore, body: JuteReader, restBytes: number): ZnodeRef {
  const length = Math.max(body.fieldLength(), 0);
  const ref = store.find(body.bytes, body.position, length);
  body.skip(length + restBytes);
  return ref;
}

/**
 * Estimates the size of a child list from its first child.
 *
 * @param hasDetails True if the reply has Stats or data as well as names.
 */
function estimateList(store: ZnodeStore, parent: ZnodeRef, hasDetails: boolean): number {
  const child = parent === noZnode ? noZnode : store.firstChildOf(parent);
  if (child === noZnode) return 0;
  const nameBytes = lengthPrefixBytes + store.pathLengthOf(child) - store.pathLengthOf(parent);
  const detailBytes = hasDetails ? statBytes + store.dataLengthOf(child) : 0;
  return store.numChildrenOf(parent) * (nameBytes + detailBytes);
}
