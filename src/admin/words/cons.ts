import { formatHostAndPort } from "../../base/host.ts";
import type { CommandFields } from "../command.ts";
import type { ConnectionStatus, StatusView } from "../status_view.ts";
import { formatConnection, formatLastOp } from "./connection_text.ts";

/** Yields the reply to `cons`: each connection with its statistics, then an empty line (ConsCommand). */
export function* cons(view: StatusView): Iterable<string> {
  for (const connection of view.connections()) yield `${formatConnection(connection, false)}\n`;
  yield "\n";
}

/**
 * @param isFull If false, sessions and latencies are omitted, as in `stat`.
 * @returns The HTTP form of the `cons` reply.
 */
export function makeConnectionFields(view: StatusView, isFull: boolean): CommandFields {
  return {
    connections: Array.from(view.connections(), (one) => describeConnection(one, isFull)),
    secure_connections: [],
  };
}

function describeConnection(connection: ConnectionStatus, isFull: boolean): CommandFields {
  const brief = {
    remote_socket_address: formatHostAndPort(connection.remoteAddress, connection.remotePort),
    interest_ops: connection.reading ? 1 : 0,
    outstanding_requests: connection.queued,
    packets_received: connection.received,
    packets_sent: connection.sent,
  };
  if (!isFull) return brief;
  return {
    ...brief,
    session_id: connection.sessionId,
    last_operation: formatLastOp(connection),
    established: Math.floor(connection.establishedAtMs),
    session_timeout: connection.sessionTimeoutMs,
    last_cxid: connection.lastXid,
    last_zxid: connection.lastZxid,
    last_response_time: Math.floor(connection.lastResponseAtMs),
    last_latency: Math.floor(connection.lastLatencyMs),
    min_latency: Math.floor(connection.minLatencyMs),
    avg_latency: Math.floor(connection.avgLatencyMs),
    max_latency: Math.floor(connection.maxLatencyMs),
  };
}
