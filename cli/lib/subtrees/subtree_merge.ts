/** Writes a subtree over what exists, for `import -f`. Other clients may do the same at the same time. */
import { NoAuthError, NodeExistsError, type ZooKeeper } from "../../../mod.ts";
import { LimitedParents } from "./limited_parents.ts";
import { hasData } from "./has_data.ts";
import { forEachPipelined, walkRequestsMax } from "./subtree.ts";
import {
  checkLargest,
  childCounts,
  createOptionsOf,
  finishCopy,
  openParents,
  placeIn,
  type ZnodeContent,
} from "./subtree_copy.ts";
import { writesInFlight } from "../kit/connect/large_requests.ts";

export interface Merged {
  readonly created: number;
  readonly replaced: number;
  /** What the result lacks, in sentences. */
  readonly losses: readonly string[];
}

/**
 * Creates the znodes that are missing, and replaces the data of the others. Those keep their ACL.
 *
 * @param nodes Parents before their children.
 * @throws {ZkError} @throws {CliError}
 */
export async function mergeSubtree(
  client: ZooKeeper,
  root: string,
  nodes: readonly ZnodeContent[],
  { ifDifferent, signal }: { readonly ifDifferent: boolean; readonly signal: AbortSignal },
): Promise<Merged> {
  const atOnce = writesInFlight(await checkLargest(client, root, nodes), walkRequestsMax);
  const parents = new LimitedParents(client);
  const pathOf = ({ relativePath }: ZnodeContent) => placeIn(root, relativePath);
  const children = childCounts(nodes);
  const present = new Set<ZnodeContent>();
  await client.sync(root);
  // A create cannot tell whether a znode exists: the server checks the permission first.
  await forEachPipelined(nodes, walkRequestsMax, signal, async (node) => {
    if (!await exists(client, pathOf(node))) return;
    present.add(node);
    if (children.has(node.relativePath) || node.sequence !== undefined) {
      await parents.resume(pathOf(node), node.acl);
    }
  });
  let [created, replaced] = [0, 0];
  const replace = async (node: ZnodeContent) => {
    const isSame = async () => await hasData(client, pathOf(node), node.data) !== null;
    if (ifDifferent && await isSame()) return;
    try {
      await client.setData(pathOf(node), node.data);
      replaced++;
    } catch (error) {
      // An earlier import may have made it read-only.
      if (!(error instanceof NoAuthError) || !await isSame()) throw error;
    }
  };
  const missing = await openParents(root, nodes.filter((node) => !present.has(node)), parents);
  await forEachPipelined([...present], atOnce, signal, replace);
  // In their order, so that parents exist before their children.
  await forEachPipelined(missing, atOnce, signal, async (node) => {
    try {
      await client.create(pathOf(node), node.data, createOptionsOf(node));
      created++;
    } catch (error) {
      if (!(error instanceof NodeExistsError)) throw error;
      parents.forget(pathOf(node));
      await replace(node);
    }
  });
  return { created, replaced, losses: await finishCopy(client, root, nodes, parents, signal) };
}

async function exists(client: ZooKeeper, path: string): Promise<boolean> {
  try {
    return await client.exists(path) !== null;
  } catch (error) {
    if (error instanceof NoAuthError) return true;
    throw error;
  }
}
