import { ErrorCode } from "../../protocol/error_code.ts";
import { OpCode } from "../../protocol/op_code.ts";
import { AddWatchMode, WatcherType } from "../../protocol/watch_event.ts";
import type { ReadOp } from "../op.ts";

/** addWatch: sets a persistent or recursive watch. The znode need not exist, and its ACL is not checked. */
export const addWatch: ReadOp = {
  kind: "read",
  code: OpCode.addWatch,
  execute(context, body, reply) {
    const path = body.string();
    const mode = body.int();
    if (path === null) return ErrorCode.marshallingError;
    reply.int(0);
    if (mode === AddWatchMode.persistent) return context.watch("persistent", path);
    if (mode === AddWatchMode.persistentRecursive) return context.watch("recursive", path);
    return ErrorCode.marshallingError;
  },
};

/** checkWatches: NOWATCHER if the connection has no watch of this type at exactly this path. */
export const checkWatches = makeWatchesOp(OpCode.checkWatches, "has");

/** removeWatches: removes the connection's watches of one type at a path, without an event. */
export const removeWatches = makeWatchesOp(OpCode.removeWatches, "remove");

function makeWatchesOp(code: number, method: "has" | "remove"): ReadOp {
  return {
    kind: "read",
    code,
    execute({ watchManager, watcher }, body) {
      const path = body.string();
      const sent = body.int();
      const type = Object.values(WatcherType).find((each) => each === sent);
      if (path === null || type === undefined) return ErrorCode.marshallingError;
      return watchManager[method](watcher, path, type) ? ErrorCode.ok : ErrorCode.noWatcher;
    },
  };
}
