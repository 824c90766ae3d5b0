import { formatBytes } from "../../lib/kit/text/quantities.ts";
import type { Paint } from "../../lib/kit/text/style.ts";
import { type Column, formatTableLines, truncateToWidth } from "../../lib/kit/text/table.ts";
import { showText } from "../../lib/kit/text/show.ts";
import { wrapText } from "../../lib/kit/text/wrap_text.ts";
import { groupByRemedy } from "../../lib/status/finding.ts";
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

const requestColumns: readonly Column[] = [
  { title: "client" },
  { title: "request" },
  { title: "path" },
  { title: "req/s", right: true },
  { title: "bytes/s", right: true },
  { title: "errors/s", right: true },
];

const sessionTitle = "busiest session";
/** With less room for the client and the path, the session gets a line of its own. */
const namesWidthMin = 36;

interface ScreenOptions {
  readonly width: number;
  readonly rows: number;
  readonly paint: Paint;
  /** Width of the table of requests (default: {@link width}). */
  readonly requestsWidth?: number;
  /** Lines to show below the servers. */
  readonly notes?: readonly string[];
}

/** @returns One screen: the ensemble, its servers, and as many requests and clients as there is room for. */
export function formatLoadScreen(
  load: EnsembleLoad,
  { width, rows, paint, requestsWidth = width, notes = [] }: ScreenOptions,
): string[] {
  const known = load.servers.filter(({ znodes }) => znodes !== undefined);
  const watches = known.reduce((sum, { watches = 0 }) => sum + watches, 0);
  const znodes = Math.max(0, ...known.map(({ znodes = 0 }) => znodes));
  const head = `${formatCountOrDash(load.requestsPerSecond)} requests/s  ` +
    `${formatCountOrDash(load.writesPerSecond)} writes/s  ` +
    `${formatCountOrDash(znodes)} znodes  ${formatCountOrDash(watches)} watches`;
  const problems = load.servers.flatMap(({ server, problem, sickness }) =>
    [problem, sickness && explainSickness(sickness)].filter((text) => text !== undefined)
      .map((seen) => ({ where: server, seen }))
  );
  const lines = [
    truncateToWidth(head, width),
    "",
    ...formatTableLines(serverColumns, load.servers.map(buildServerRow), { width, paint }),
    ...groupByRemedy(problems).flat()
      .flatMap(({ where, seen }) => wrapText(`${where}: ${showText(seen)}`, width))
      .map((line) => truncateToWidth(line, width)),
    ...notes.flatMap((note) => wrapText(note, width)),
  ];
  // Each table needs an empty line and a line of titles. The requests get two thirds of the other rows, and
  // any rows that the clients do not need.
  const shared = rows - lines.length - 4;
  const forRequests = Math.max(Math.ceil(shared * 2 / 3), shared - load.clients.length);
  if (forRequests > 0 && load.requests.length > 0) {
    lines.push("", ...formatRequests(load.requests, forRequests, requestsWidth, paint));
  }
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

/** @returns The titles, and at most `linesMax` further lines. */
function formatRequests(
  loads: EnsembleLoad["requests"],
  linesMax: number,
  width: number,
  paint: Paint,
): string[] {
  const rows = loads.slice(0, linesMax).map((load) => [
    ...[load.client, load.operation, load.path].map(showText),
    formatRate(load.requestsPerSecond),
    formatBytes(load.bytesPerSecond),
    formatRate(load.errorsPerSecond),
    showText(load.session ?? "-"),
  ]);
  const format = (columns: readonly Column[], rows: string[][]) =>
    formatTableLines(columns, cutNames(columns, rows, width), { width, paint });
  const withSession = [...requestColumns, { title: sessionTitle }];
  const { clientWidth, pathWidth, room } = measureNames(withSession, rows, width);
  if (room >= Math.min(namesWidthMin, clientWidth + pathWidth)) return format(withSession, rows);
  const shown = rows.slice(0, Math.max(1, Math.floor(linesMax / 2)));
  const [titles, ...lines] = format(requestColumns, shown.map((row) => row.slice(0, -1)));
  const formatSession = (at: number) =>
    paint("dim", truncateToWidth(`  ${sessionTitle} ${shown[at].at(-1)}`, width));
  return [titles, ...lines.flatMap((line, at) => [line, formatSession(at)]).slice(0, linesMax)];
}

/** @returns The widths that clients and paths need, and the room that the other columns leave for both. */
function measureNames(columns: readonly Column[], rows: readonly string[][], width: number) {
  const widths = columns.map(({ title }, column) =>
    Math.max(title.length, ...rows.map((row) => Bun.stringWidth(row[column])))
  );
  const [clientWidth, , pathWidth] = widths;
  const excess = Math.sumPrecise(widths) + 2 * (widths.length - 1) - width;
  return { clientWidth, pathWidth, room: clientWidth + pathWidth - excess };
}

/** Cuts clients and paths so that the numbers fit. A path keeps its end, in which paths differ most. */
function cutNames(columns: readonly Column[], rows: readonly string[][], width: number): string[][] {
  const { clientWidth, pathWidth, room } = measureNames(columns, rows, width);
  const forClient = Math.min(clientWidth, Math.max(Math.floor(room / 2), room - pathWidth));
  const reverse = (text: string) => [...text].reverse().join("");
  return rows.map(([client, operation, path, ...numbers]) => [
    truncateToWidth(client, forClient),
    operation,
    reverse(truncateToWidth(reverse(path), room - forClient)),
    ...numbers,
  ]);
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

/** A rare error must not be rounded to 0. */
function formatRate(perSecond: number): string {
  return perSecond > 0 && perSecond < 0.5 ? "<1" : formatCountOrDash(perSecond);
}

/** @returns `12,345`; `-` if unknown. */
function formatCountOrDash(count: number | undefined): string {
  return count === undefined ? "-" : Math.round(count).toLocaleString("en-US");
}
