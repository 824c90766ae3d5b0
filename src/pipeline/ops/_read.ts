import { decodeText, type JuteReader } from "../../jute/reader.ts";
import { Perms } from "../../protocol/acl.ts";
import { ErrorCode } from "../../protocol/error_code.ts";
import { statBytes } from "../../protocol/stat.ts";
import { openAclKey } from "../../tree/acl_cache.ts";
import { noZnode, type ZnodeRef } from "../../tree/znode_store.ts";
import type { WatchKind } from "../../watch/watch_manager.ts";
import type { ReadContext } from "../op.ts";

/** Cost of visiting one znode, as the number of reply bytes that would take the same time. */
export const visitWork = 8;

/** @returns True if the client has at least one of the permissions `perms` for a znode. */
export function mayRead(context: ReadContext, ref: ZnodeRef, perms: number): boolean {
  const key = context.tree.store.aclKeyOf(ref);
  return key === openAclKey || context.access.allows(context.tree.acls.get(key), perms, context.authIds);
}

/**
 * Decodes a path, finds the znode and checks for one of the permissions `perms`.
 * @returns The znode, or an error, which is negative.
 */
export function findForRead(
  context: ReadContext,
  body: JuteReader,
  perms: number = Perms.read,
): ZnodeRef | ErrorCode {
  const length = body.fieldLength();
  if (length < 0) return ErrorCode.marshallingError;
  const ref = context.tree.store.find(body.bytes, body.position, length);
  body.skip(length);
  if (ref === noZnode) return ErrorCode.noNode;
  return mayRead(context, ref, perms) ? ref : ErrorCode.noAuth;
}

/**
 * Decodes a path and a watch flag, finds the znode and checks the READ permission. If there is no error, it
 * sets the watch.
 *
 * @param watch Kind of watch that the flag sets; null to ignore the flag.
 * @returns The znode, or an error, which is negative.
 */
export function openForRead(
  context: ReadContext,
  body: JuteReader,
  watch: WatchKind | null,
): ZnodeRef | ErrorCode {
  const length = body.fieldLength();
  const start = body.position;
  body.skip(Math.max(length, 0));
  const watching = body.bool();
  if (length < 0) return ErrorCode.marshallingError;
  const ref = context.tree.store.find(body.bytes, start, length);
  if (ref === noZnode) return ErrorCode.noNode;
  if (!mayRead(context, ref, Perms.read)) return ErrorCode.noAuth;
  if (!watching || watch === null) return ref;
  return context.watch(watch, decodeTextAt(body, start, length)) || ref;
}

/**
 * Sets a watch if the request asks for one. For requests that may still fail after {@link openForRead}.
 *
 * @param at Where the path begins in the request. The watch flag comes after it.
 * @returns 0 or an error.
 */
export function setRequestedWatch(
  context: ReadContext,
  body: JuteReader,
  at: number,
  watch: WatchKind,
): ErrorCode {
  const length = body.dataView.getInt32(at);
  if (body.bytes[at + 4 + length] === 0) return ErrorCode.ok;
  return context.watch(watch, decodeTextAt(body, at + 4, length));
}

/**
 * Counts a read, for the metrics (DataTree.updateReadStat).
 *
 * @param bytes Size of the data or names in the reply, without the Stat.
 */
export function countRead({ tree }: ReadContext, ref: ZnodeRef, bytes: number): void {
  tree.namespaces.trafficOf(ref).reads.record(tree.store.pathLengthOf(ref) + bytes + statBytes);
}

/**
 * @returns The path in the request as a string, for watches. "" also means the root, but a watch at "" never
 *   fires, as in Apache (DataTree).
 */
export function decodeTextAt(body: JuteReader, start: number, length: number): string {
  return decodeText(body.bytes, start, length);
}
