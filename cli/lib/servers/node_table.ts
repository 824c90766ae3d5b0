import { showText } from "../kit/text/show.ts";
import type { Style } from "../kit/text/style.ts";
import { type Cell, type Column, formatTableLines, type TableOptions } from "../kit/text/table.ts";
import type { Layout } from "./layout.ts";
import { nodeHost } from "../kit/running_ensemble.ts";
import type { NodeState, NodeView } from "./node_view.ts";

export const stateStyles: Readonly<Record<NodeState, Style>> = {
  starting: "yellow",
  looking: "yellow",
  leader: "green",
  follower: "cyan",
  observer: "cyan",
  standalone: "green",
  "read-only": "yellow",
  silent: "red",
  paused: "yellow",
  down: "red",
};

const liveColumns: readonly Column[] = [
  { title: "node", right: true },
  { title: "state" },
  { title: "zxid" },
  { title: "connections", right: true, expendable: 1 },
  { title: "RSS", right: true, expendable: 2 },
  { title: "pid", right: true, expendable: 3 },
  { title: "clients" },
  { title: "" },
];

/**
 * @returns A table of the nodes' states. The last column says why a node is down, or which faults it was
 *   given.
 */
export function formatNodeTable(nodes: readonly NodeView[], options: TableOptions): string[] {
  return formatTableLines(
    liveColumns,
    nodes.map((node): Cell[] => [
      String(node.id),
      { text: node.state, style: stateStyles[node.state] },
      node.zxid ?? "",
      node.connections === null ? "" : String(node.connections),
      node.rssBytes === null ? "" : `${Math.round(node.rssBytes / 1024 / 1024)} MB`,
      node.pid === null ? "" : String(node.pid),
      node.client,
      formatNote(node),
    ]),
    options,
  );
}

function formatNote({ reason, isCut, fsyncDelayMs }: NodeView): Cell {
  const faults = [
    isCut && "cut off from the others",
    fsyncDelayMs > 0 && `slow disk: ${fsyncDelayMs} ms per fsync`,
  ];
  if (faults.some(Boolean)) return { text: faults.filter(Boolean).join("; "), style: "yellow" };
  return reason === null ? "" : { text: showText(reason), style: "red" };
}

const planColumns: readonly Column[] = [
  { title: "node", right: true },
  { title: "role" },
  { title: "clients" },
  { title: "quorum", right: true },
  { title: "elections", right: true },
  { title: "directory" },
];

/** @returns A table of the nodes' roles, ports and directories. */
export function formatLayoutTable(layout: Layout, directory: string): string[] {
  return formatTableLines(
    planColumns,
    layout.nodes.map((node): Cell[] => [
      String(node.id),
      node.role,
      `${nodeHost}:${node.clientPort}`,
      String(node.quorumPort),
      String(node.electionPort),
      `${directory.replace(/[/\\]+$/, "")}/${node.id}`,
    ]),
  );
}
