import type { SizeRange } from "../../metrics/counter.ts";
import type { CommandFields, FourLetterSettings } from "../command.ts";
import { NumberText } from "../http/jackson.ts";
import { zxidToHex } from "../../protocol/zxid.ts";
import { formatHandshakeLines } from "../handshake_text.ts";
import { formatJavaDouble } from "../java_text.ts";
import { formatLookupFailures } from "../lookup_text.ts";
import { formatSicknessLine, makeSicknessFields } from "../sickness_text.ts";
import type { StatusView } from "../status_view.ts";
import { formatConnection } from "./connection_text.ts";

/** @returns The znode count as Apache reports it, with the root counted twice: as "" and as "/". */
export function countNodesLikeApache(view: StatusView): number {
  return view.znodeCount + 1;
}

/** @returns The reply to `srvr` (StatCommand, ServerStats). */
export function srvr(view: StatusView, settings?: FourLetterSettings): string {
  return formatHeading(view) + formatSummary(view) + (settings?.tlsLines ?? "") + formatFaultLines(view);
}

/**
 * @returns The fault lines that Zoon adds to `srvr`. They are printed even while the server is not serving.
 */
export function formatFaultLines({ sickness, ensemble }: StatusView): string {
  return formatLookupFailures(ensemble?.failedLookups) + formatHandshakeLines(ensemble?.failedHandshakes) +
    formatSicknessLine(sickness);
}

/** Yields the reply to `stat`: the reply to `srvr`, plus the list of clients. */
export function* stat(view: StatusView): Iterable<string> {
  yield `${formatHeading(view)}Clients:\n`;
  for (const connection of view.connections()) yield `${formatConnection(connection, true)}\n`;
  yield `\n${formatSummary(view)}`;
}

function formatHeading(view: StatusView): string {
  const readOnly = view.mode === "read-only" ? "READ-ONLY mode; serving only read-only clients\n" : "";
  // Not one of Apache's lines. Without it nobody could tell why this server opens no sessions: other words
  // may be disabled.
  const diskError = view.diskError ?? view.snapshotError;
  const effect = view.diskError ? "serving only reads of open sessions" : "no snapshot can be written";
  const disk = diskError === undefined ? "" : `Disk error: ${diskError.code}; ${effect}\n`;
  return `Zookeeper version: ${view.process.version}\n${readOnly}${disk}`;
}

function formatSummary(view: StatusView): string {
  const { requestLatency, packetsReceived, packetsSent, proposalSize } = view.metrics;
  const average = formatJavaDouble(requestLatency.average);
  const latency = `${requestLatency.minimum}/${average}/${requestLatency.maximum}`;
  const lines = [
    `Latency min/avg/max: ${latency}`,
    `Received: ${packetsReceived.value}`,
    `Sent: ${packetsSent.value}`,
    `Connections: ${view.connectionCount}`,
    `Outstanding: ${view.outstandingRequests}`,
    `Zxid: 0x${zxidToHex(view.lastZxid)}`,
    `Mode: ${view.mode}`,
    `Node count: ${countNodesLikeApache(view)}`,
  ];
  if (view.mode === "leader") {
    lines.push(
      `Proposal sizes last/min/max: ${proposalSize.last}/${proposalSize.minimum}/${proposalSize.maximum}`,
    );
  }
  return `${lines.join("\n")}\n`;
}

/** @returns The HTTP form of the `srvr` reply. */
export function serverStats(view: StatusView): CommandFields {
  const { metrics } = view;
  const response = makeBufferSizeFields(metrics.clientResponseSize);
  const proposal: CommandFields = view.mode === "leader"
    ? { proposal_stats: makeBufferSizeFields(metrics.proposalSize) }
    : {};
  return {
    version: view.process.version,
    read_only: view.mode === "read-only",
    server_stats: {
      packets_sent: metrics.packetsSent.value,
      packets_received: metrics.packetsReceived.value,
      client_response_stats: response,
      data_dir_size: view.snapshotDirBytes(),
      log_dir_size: view.logDirBytes(),
      provider_null: false,
      last_processed_zxid: view.lastZxid,
      outstanding_requests: view.outstandingRequests,
      server_state: view.mode,
      avg_latency: new NumberText(formatJavaDouble(metrics.requestLatency.average)),
      max_latency: metrics.requestLatency.maximum,
      min_latency: metrics.requestLatency.minimum,
      num_alive_client_connections: view.connectionCount,
      uptime: Math.floor(view.uptimeMs),
      auth_failed_count: metrics.authFailed.value,
    },
    client_response: response,
    ...proposal,
    node_count: countNodesLikeApache(view),
    ...makeSicknessFields(view.sickness),
  };
}

function makeBufferSizeFields(range: SizeRange): CommandFields {
  return { last_buffer_size: range.last, min_buffer_size: range.minimum, max_buffer_size: range.maximum };
}
