import { findLeaderId, type NodeView } from "../lib/servers/node_view.ts";

/**
 * Finds the nodes for words on the command line: ids, or `leader`.
 *
 * @returns Their ids, each once; or a message that says what is wrong.
 */
export function chooseNodes(
  words: readonly string[],
  nodes: readonly NodeView[],
): readonly number[] | string {
  const chosen = new Set<number>();
  for (const word of words) {
    if (word === "leader") {
      const leader = findLeaderId(nodes);
      if (leader === undefined) return "there is no leader at the moment";
      chosen.add(leader);
      continue;
    }
    const node = nodes.find(({ id }) => String(id) === word);
    if (node === undefined) {
      const ids = nodes.map(({ id }) => id).join(", ");
      return `there is no node ${word}: ${nodes.length === 1 ? "the only node is" : "the nodes are"} ${ids}`;
    }
    chosen.add(node.id);
  }
  return [...chosen];
}
