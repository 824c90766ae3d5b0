import { formatBytes } from "../../lib/kit/text/quantities.ts";
import type { Paint } from "../../lib/kit/text/style.ts";
import { type Column, formatTableLines, truncateToWidth } from "../../lib/kit/text/table.ts";
import { showText } from "../../lib/kit/text/show.ts";
import { wrapText } from "../../lib/kit/text/wrap_text.ts";
import { explainSickness } from "../../lib/status/server_status.ts";
import type { EnsembleLoad, ServerLoad } from "./load.ts";

const serverColumns: readonly Column[] = [
  { title: "server" },
  { title: "state" },
  { title: "req/s", right: true },
  { title: "read/write/fsync ms", right: true, expendable: 2 },
  { title: "queued", right: true, expendable: 4 },
  { title: "clients", right: true, expendable: 3 },
  { title: "lag", right: true },
  { title: "disk", right: true, expendable: 1 },
];

const clientColumns: readonly Column[] = [
  { title: "busiest clients" },
  { title: "server", expendable: 2 },
  { title: "session", expendable: 1 },
  { title: "req/s", right: true },
  { title: "queued", right: true, expendable: 4 },
  { title: "max ms", right: true, expendable: 3 },
  { title: "last" },
];

/** @returns One screen of lines: the ensemble, its servers, and as many clients as there is room for. */
export function formatLoadScreen(
  load: EnsembleLoad,
  { width, rows, paint }: { width: number; rows: number; paint: Paint },
): string[] {
  const known = load.servers.filter(({ znodes }) => znodes !== undefined);
  const watches = known.reduce((sum, { watches = 0 }) => sum + watches, 0);
  const znodes = Math.max(0, ...known.map(({ znodes = 0 }) => znodes));
  const head = `${formatCountOrDash(load.requestsPerSecond)} requests/s  ` +
    `${formatCountOrDash(load.writesPerSecond)} writes/s  ` +
    `${formatCountOrDash(znodes)} znodes  ${formatCountOrDash(watches)} watches`;
  const lines = [
    truncateToWidth(head, width),
    "",
    ...formatTableLines(serverColumns, load.servers.map(buildServerRow), { width, paint }),
    ...load.servers.flatMap(({ server, problem, sickness }) =>
      [problem, sickness && explainSickness(sickness)].filter((text) => text !== undefined)
        .flatMap((text) => wrapText(`${server}: ${showText(text)}`, width))
    ).map((line) => truncateToWidth(line, width)),
  ];
  const room = rows - lines.length - 2;
  if (room < 1 || load.clients.length === 0) return lines.slice(0, rows);
  const clients = load.clients.slice(0, room).map((client) => [
    client.client,
    client.server,
    client.session,
    formatCountOrDash(client.requestsPerSecond),
    String(client.queued),
    String(client.maxLatencyMs),
    client.lastRequest,
  ]);
  return [...lines, "", ...formatTableLines(clientColumns, clients, { width, paint })];
}

function buildServerRow(load: ServerLoad) {
  const isServing = load.znodes !== undefined;
  const times = [load.readMs, load.writeMs, load.fsyncMs];
  return [
    load.server,
    isServing ? load.state : { text: load.state, style: "red" as const },
    formatCountOrDash(load.requestsPerSecond),
    times.map((ms) => ms === undefined ? "-" : String(ms)).join("/"),
    formatCountOrDash(load.outstanding),
    formatCountOrDash(load.connections),
    formatCountOrDash(load.lagTxns),
    load.diskBytes === undefined ? "-" : formatBytes(load.diskBytes),
  ];
}

/** @returns `12,345`; `-` if unknown. */
function formatCountOrDash(count: number | undefined): string {
  return count === undefined ? "-" : Math.round(count).toLocaleString("en-US");
}
