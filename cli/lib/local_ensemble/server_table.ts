import { showText } from "../kit/text/show.ts";
import type { Style } from "../kit/text/style.ts";
import { type Cell, type Column, formatTableLines, type TableOptions } from "../kit/text/table.ts";
import type { Layout } from "./layout.ts";
import { ensembleHost } from "../connect/which_server/running_ensemble.ts";
import type { LocalServerState } from "../../../src/local_ensemble/server_state.ts";
import type { LocalServerView } from "./control_protocol.ts";

export const stateStyles: Readonly<Record<LocalServerState, Style>> = {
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
  { title: "server", right: true },
  { title: "state" },
  { title: "zxid" },
  { title: "connections", right: true, expendable: 1 },
  { title: "RSS", right: true, expendable: 2 },
  { title: "pid", right: true, expendable: 3 },
  { title: "clients" },
  { title: "" },
];

/**
 * @returns A table of the servers' states. The last column says why a server is down, or which faults it was
 *   given.
 */
export function formatServerTable(servers: readonly LocalServerView[], options: TableOptions): string[] {
  return formatTableLines(
    liveColumns,
    servers.map((server): Cell[] => [
      String(server.id),
      { text: server.state, style: stateStyles[server.state] },
      server.zxid ?? "",
      server.connections === null ? "" : String(server.connections),
      server.rssBytes === null ? "" : `${Math.round(server.rssBytes / 1024 / 1024)} MB`,
      server.pid === null ? "" : String(server.pid),
      server.client,
      formatNote(server),
    ]),
    options,
  );
}

function formatNote({ reason, isCut, fsyncDelayMs }: LocalServerView): Cell {
  const faults = [
    isCut && "cut off from the others",
    fsyncDelayMs > 0 && `slow disk: ${fsyncDelayMs} ms per fsync`,
  ];
  if (faults.some(Boolean)) return { text: faults.filter(Boolean).join("; "), style: "yellow" };
  return reason === null ? "" : { text: showText(reason), style: "red" };
}

const planColumns: readonly Column[] = [
  { title: "server", right: true },
  { title: "role" },
  { title: "clients" },
  { title: "quorum", right: true },
  { title: "elections", right: true },
  { title: "directory" },
];

/** @returns A table of the servers' roles, ports and directories. */
export function formatLayoutTable(layout: Layout, directory: string): string[] {
  return formatTableLines(
    planColumns,
    layout.servers.map((server): Cell[] => [
      String(server.id),
      server.role === "observer" ? "observer" : "voter",
      `${ensembleHost}:${server.clientPort}`,
      String(server.quorumPort),
      String(server.electionPort),
      `${directory.replace(/[/\\]+$/, "")}/${server.id}`,
    ]),
  );
}
