import { classifyOwner, decodeTtlMs, type OwnerRules } from "../../../src/protocol/create_mode.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { noZnode, type ZnodeRef } from "../../../src/tree/znode_store.ts";
import type { ZnodeContent } from "./subtree.ts";

const ownerRules: OwnerRules = { extendedTypes: true, emulate353Ttl: false };

/**
 * @param path A znode of the tree.
 * @returns It and all below it, parents before their children, siblings oldest first. Ephemerals are
 *   left out.
 */
export function* listZnodes(tree: DataTree, path: string): Generator<ZnodeContent> {
  const { store } = tree;
  const top = store.findPath(path);
  const waiting = top === noZnode ? [] : [top];
  const prefix = path === "/" ? 0 : path.length;
  for (let ref = waiting.pop(); ref !== undefined; ref = waiting.pop()) {
    const znode = readZnodeContent(tree, ref, ref === top ? "" : store.pathOf(ref).slice(prefix));
    let lasting = 0;
    for (let child = store.firstChildOf(ref); child !== noZnode; child = store.nextSiblingOf(child)) {
      waiting.push(child);
      if (classifyOwner(store.ownerOf(child), ownerRules) !== "ephemeral") lasting++;
    }
    if (znode !== null) yield znode.sequence === lasting ? { ...znode, sequence: undefined } : znode;
  }
}

/** @param path A znode of the tree that is not ephemeral. */
export function readZnodeAt(tree: DataTree, path: string): ZnodeContent {
  return readZnodeContent(tree, tree.store.findPath(path), "")!;
}

/** @returns The znode's content; null if the znode is ephemeral. */
export function readZnodeContent(
  { store, acls }: DataTree,
  ref: ZnodeRef,
  relativePath: string,
): ZnodeContent | null {
  const owner = store.ownerOf(ref);
  const kind = classifyOwner(owner, ownerRules);
  if (kind === "ephemeral") return null;
  return {
    relativePath,
    data: store.copyDataOf(ref),
    acl: acls.get(store.aclKeyOf(ref)),
    kind: kind === "ttl" ? { ttlMs: decodeTtlMs(owner) } : kind,
    sequence: store.cversionOf(ref) || undefined,
  };
}
