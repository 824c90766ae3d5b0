/** Reads whole subtrees. The reads are no snapshot: changes that others make meanwhile may be missing. */
import { NoNodeError, type Stat, type ZooKeeper } from "../../../mod.ts";
import { isReservedPath } from "../kit/reserved_paths.ts";
import { fetchAcl } from "./acls.ts";
import { createReadBatches } from "./read_batches.ts";
import { nextSequenceNumber } from "./sequence_counters.ts";
import { countChildren, forEachPipelined, groupPaths, listSubtree, type ZnodeContent } from "./subtree.ts";
import { kindOf, readKinds } from "./znode_kind.ts";

/** Maximum znodes whose kinds are read in one request. Each znode needs another request for its ACL. */
const groupPathsMax = 32;
const groupsInFlight = 8;

export interface ZnodeCopy extends ZnodeContent {
  readonly stat: Stat;
}

/**
 * Reads a znode and all below it. Below `/`, the server's own `/zookeeper` is left out.
 *
 * @returns Parents before their children.
 * @throws {NoNodeError} If the root does not exist. @throws {ZkError} @throws {CliError} If interrupted.
 */
export async function readSubtree(
  client: ZooKeeper,
  root: string,
  signal: AbortSignal,
  onRead: (count: number) => void = () => {},
): Promise<ZnodeCopy[]> {
  const all = await listSubtree(client, root, { signal, readsData: true });
  const paths = root === "/" && client.chroot === "" ? all.filter((path) => !isReservedPath(path)) : all;
  const tellsKinds = await kindOf(client, root) !== null;
  const batches = createReadBatches(client, paths.length);
  const readZnode = async (path: string): Promise<ZnodeCopy | null> => {
    try {
      const read = await batches?.read(path);
      const [{ data, stat }, { acl }] = await Promise.all([
        read?.op === "getData" ? read : client.getData(path),
        fetchAcl(client, path),
      ]);
      return { relativePath: relativeTo(root, path), data, acl, stat };
    } catch (error) {
      // Another client has deleted the znode meanwhile.
      if (path !== root && error instanceof NoNodeError) return null;
      throw error;
    }
  };
  const groups = groupPaths(paths, groupPathsMax);
  const found: ZnodeCopy[][] = [];
  let count = 0;
  await forEachPipelined([...groups.entries()], groupsInFlight, signal, async ([place, group]) => {
    const [kinds, znodes] = await Promise.all([
      tellsKinds ? readKinds(client, group) : [],
      Promise.all(group.map(readZnode)),
    ]);
    found[place] = znodes.flatMap((znode, at) => znode ? { ...znode, kind: kinds[at] ?? undefined } : []);
    onRead(count += group.length);
  });
  return found.flat();
}

/** @returns The znodes that are not ephemeral, with the sequence counters that a copy of them needs. */
export function dropEphemerals(nodes: readonly ZnodeCopy[]): ZnodeCopy[] {
  const lasting = nodes.filter(({ stat }) => stat.ephemeralOwner === 0n);
  const children = countChildren(lasting);
  return lasting.map((node) => {
    const sequence = nextSequenceNumber(node.stat);
    return sequence > (children.get(node.relativePath) ?? 0) ? { ...node, sequence } : node;
  });
}

function relativeTo(root: string, path: string): string {
  return root === "/" ? (path === "/" ? "" : path) : path.slice(root.length);
}
