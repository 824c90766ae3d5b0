/** Finds the znodes that nobody uses any more. The result feeds deletes, so in doubt a znode is in use. */
import type { ZooKeeper } from "../../../mod.ts";
import { withChroot } from "../../../src/client/connection_string.ts";
import { parentPath } from "../../../src/protocol/path.ts";
import { isReservedPath } from "../kit/reserved_paths.ts";
import { walk, type WalkOptions } from "./walk.ts";

export interface IdleZnodes {
  /** The znodes that are not known to be in use, parents first. */
  readonly paths: string[];
  /** A znode in this set is not known to be old either. */
  readonly doubtful: ReadonlySet<string>;
}

/**
 * A znode is in use if it was created or set since `sinceMs`, has got or lost a child since then, is
 * ephemeral, cannot be read, or belongs to the servers. So are its ancestors.
 *
 * The last change of the children has a zxid, `pzxid`, but no time. The creates and sets that the walk meets
 * have both, so they tell which zxids are old and which are new. A `pzxid` between those is doubtful.
 *
 * @param options.listsEphemerals True to judge an ephemeral znode by its times alone.
 * @throws {NoNodeError} If the root does not exist. @throws {ZkError} @throws {CliError} If interrupted.
 */
export async function listOldZnodes(
  client: ZooKeeper,
  root: string,
  sinceMs: number,
  options: Required<Pick<WalkOptions, "signal" | "onError">> & { readonly listsEphemerals: boolean },
): Promise<IdleZnodes> {
  // A server that lags behind could miss a write of another client.
  if (client.state !== "connectedReadOnly") await client.sync(root);
  const pzxids = new Map<string, number>();
  const [inUse, doubtful] = [new Set<string>(), new Set<string>()];
  const addWithAncestors = (paths: Set<string>, path: string) => {
    for (let at = path; !paths.has(at); at = at === root ? at : parentPath(at)) paths.add(at);
  };
  let [lastOldZxid, firstNewZxid] = [0, Infinity];
  const noteTxn = (zxid: number, timeMs: number) => {
    if (timeMs < sinceMs) lastOldZxid = Math.max(lastOldZxid, zxid);
    else firstNewZxid = Math.min(firstNewZxid, zxid);
  };
  const onError = (error: unknown, path: string) => {
    options.onError(error, path);
    addWithAncestors(inUse, path);
  };
  for await (const batch of walk(client, root, { signal: options.signal, onError, readsData: true })) {
    for (const { path, stat } of batch) {
      const isOwn = stat !== null && !isReservedPath(withChroot(client.chroot, path));
      if (isOwn) {
        noteTxn(stat.czxid, stat.ctime);
        noteTxn(stat.mzxid, stat.mtime);
      }
      const mayBeOld = isOwn && Math.max(stat.ctime, stat.mtime) < sinceMs &&
        (stat.ephemeralOwner === 0n || options.listsEphemerals);
      if (mayBeOld) pzxids.set(path, stat.pzxid);
      else addWithAncestors(inUse, path);
    }
  }
  for (const [path, pzxid] of pzxids) {
    if (pzxid >= firstNewZxid) addWithAncestors(inUse, path);
    else if (pzxid > lastOldZxid) addWithAncestors(doubtful, path);
  }
  return { paths: [...pzxids.keys()].filter((path) => !inUse.has(path)), doubtful };
}
