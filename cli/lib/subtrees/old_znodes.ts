/** Finds the znodes that nobody uses any more. The result feeds deletes, so in doubt a znode is in use. */
import type { ZooKeeper } from "../../../mod.ts";
import { withChroot } from "../../../src/client/connection_string.ts";
import { parentPath } from "../../../src/protocol/path.ts";
import { isReservedPath } from "../kit/reserved_paths.ts";
import { walk, type WalkOptions } from "./walk.ts";

/**
 * A znode is in use if it was created or set since `sinceMs`, is ephemeral, cannot be read, or belongs to the
 * servers. So are its ancestors.
 *
 * @param options.listsEphemerals True to judge an ephemeral znode by its times alone.
 * @returns The other znodes, parents first.
 * @throws {NoNodeError} If the root does not exist. @throws {ZkError} @throws {CliError} If interrupted.
 */
export async function listOldZnodes(
  client: ZooKeeper,
  root: string,
  sinceMs: number,
  options: Required<Pick<WalkOptions, "signal" | "onError">> & { readonly listsEphemerals: boolean },
): Promise<string[]> {
  // A server that lags behind could miss a write of another client.
  if (client.state !== "connectedReadOnly") await client.sync(root);
  const paths: string[] = [];
  const inUse = new Set<string>();
  const markInUse = (path: string) => {
    for (let at = path; !inUse.has(at); at = at === root ? at : parentPath(at)) inUse.add(at);
  };
  const onError = (error: unknown, path: string) => {
    options.onError(error, path);
    markInUse(path);
  };
  for await (const batch of walk(client, root, { signal: options.signal, onError, readsData: true })) {
    for (const { path, stat } of batch) {
      const isOld = stat !== null && Math.max(stat.ctime, stat.mtime) < sinceMs &&
        (stat.ephemeralOwner === 0n || options.listsEphemerals) &&
        !isReservedPath(withChroot(client.chroot, path));
      if (isOld) paths.push(path);
      else markInUse(path);
    }
  }
  return paths.filter((path) => !inUse.has(path));
}
