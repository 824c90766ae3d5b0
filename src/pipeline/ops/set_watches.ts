import { JuteError, type JuteReader } from "../../jute/reader.ts";
import { ErrorCode } from "../../protocol/error_code.ts";
import { OpCode } from "../../protocol/op_code.ts";
import { EventType } from "../../protocol/watch_event.ts";
import { sequenceEnd } from "../../protocol/sequence_counter.ts";
import { openAclKey } from "../../tree/acl_cache.ts";
import { noZnode } from "../../tree/znode_store.ts";
import type { ReadContext, ReadOp } from "../op.ts";

/**
 * setWatches: sent by a client that has reconnected. Sets its standard watches again, and sends the events
 * that it missed.
 */
export const setWatches: ReadOp = {
  kind: "read",
  code: OpCode.setWatches,
  execute: (context, body) => restoreWatches(context, body, false),
};

/** setWatches2: setWatches with persistent and recursive watches. */
export const setWatches2: ReadOp = {
  kind: "read",
  code: OpCode.setWatches2,
  execute: (context, body) => restoreWatches(context, body, true),
};

const neverChanged = { mzxid: 0, pzxid: 0, aclKey: openAclKey };

/**
 * A standard watch that would have fired meanwhile gets its event and is used up. The event needs READ
 * permission, except NodeDeleted: there is no ACL left to check. Persistent and recursive watches get no
 * events for the past (DataTree.setWatches).
 */
function restoreWatches(context: ReadContext, body: JuteReader, withPersistent: boolean): ErrorCode {
  const seenZxid = body.longNumber();
  // Paths watched by getData, or by exists while the znode existed.
  const data = decodePaths(body);
  // Paths watched by exists while the znode did not exist.
  const exist = decodePaths(body);
  const child = decodePaths(body);
  const persistent = withPersistent ? decodePaths(body) : [];
  const recursive = withPersistent ? decodePaths(body) : [];
  const { tree: { store }, watchManager, watcher } = context;
  const nodeAt = (path: string) => {
    const ref = store.findPath(path);
    if (ref === noZnode) return context.keeperZnodes.has(path) ? neverChanged : null;
    // Once the sequence counter is used up, creates no longer change pzxid. So the client may have missed
    // one.
    const pzxid = store.cversionOf(ref) === sequenceEnd ? Infinity : store.pzxidOf(ref);
    return { mzxid: store.mzxidOf(ref), pzxid, aclKey: store.aclKeyOf(ref) };
  };
  watchManager.startWithholding(watcher);
  for (const path of data) {
    const node = nodeAt(path);
    if (node === null) context.sendMissedEvent(EventType.nodeDeleted, path, openAclKey);
    else if (node.mzxid > seenZxid) context.sendMissedEvent(EventType.nodeDataChanged, path, node.aclKey);
    else watchManager.add(watcher, "data", path);
  }
  for (const path of exist) {
    const node = nodeAt(path);
    if (node !== null) context.sendMissedEvent(EventType.nodeCreated, path, node.aclKey);
    else watchManager.add(watcher, "data", path);
  }
  for (const path of child) {
    const node = nodeAt(path);
    if (node === null) context.sendMissedEvent(EventType.nodeDeleted, path, openAclKey);
    else if (node.pzxid > seenZxid) context.sendMissedEvent(EventType.nodeChildrenChanged, path, node.aclKey);
    else watchManager.add(watcher, "child", path);
  }
  for (const path of persistent) watchManager.addPersistent(watcher, path);
  for (const path of recursive) watchManager.addRecursive(watcher, path);
  return ErrorCode.ok;
}

function decodePaths(body: JuteReader): string[] {
  const paths = body.vector((reader) => reader.string());
  if (paths === null) throw new JuteError("a list of watches is null");
  return paths.map((path) => {
    if (path === null) throw new JuteError("a watched path is null");
    return path;
  });
}
