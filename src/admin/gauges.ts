import { KeyedCounter } from "../metrics/counter.ts";
import { formatJavaDouble } from "./java_text.ts";
import type { QuotaStatus, StatusView } from "./status_view.ts";
import { countNodesLikeApache } from "./words/stat.ts";

/** A metric's Apache name and its current value. `mntr` prefixes the name with `zk_`; Prometheus does not. */
export type Gauge = readonly [name: string, value: number | string];

/** A metric with one value per key. An example of a key is a namespace, the first component of a path. */
export interface KeyedFigures {
  /** The metric's name without the key, such as `quota_count_limit_per_namespace`. */
  readonly name: string;
  readonly kind: "gauge" | "counter";
  readonly values: ReadonlyMap<string, number>;
}

/**
 * @returns The gauges of a server, in a fixed order. Some exist only on a leader, and dashboards find the
 *   leader by them (ZooKeeperServer.registerMetrics).
 */
export function readGauges(view: StatusView): Gauge[] {
  const { metrics } = view;
  return [
    ["avg_latency", formatJavaDouble(metrics.requestLatency.average)],
    ["max_latency", metrics.requestLatency.maximum],
    ["min_latency", metrics.requestLatency.minimum],
    ["packets_received", metrics.packetsReceived.value],
    ["packets_sent", metrics.packetsSent.value],
    ["num_alive_connections", view.connectionCount],
    ["outstanding_requests", view.outstandingRequests],
    ["uptime", Math.floor(view.uptimeMs)],
    ["znode_count", countNodesLikeApache(view)],
    ["watch_count", view.watchCount],
    ["ephemerals_count", view.ephemeralCount],
    ["approximate_data_size", view.approximateDataBytes],
    ["global_sessions", view.globalSessionCount],
    ["local_sessions", view.localSessionCount],
    ["open_file_descriptor_count", view.process.openFiles()],
    ["max_file_descriptor_count", view.process.openFilesMax()],
    ["last_client_response_size", metrics.clientResponseSize.last],
    ["max_client_response_size", metrics.clientResponseSize.maximum],
    ["min_client_response_size", metrics.clientResponseSize.minimum],
    ["auth_failed_count", metrics.authFailed.value],
    ["outstanding_tls_handshake", metrics.pendingHandshakes.value],
    // Apache can refuse a share of new connections (connectionMaxTokens). Zoon does not.
    ["connection_drop_probability", formatJavaDouble(0)],
    ...readEnsembleGauges(view),
  ];
}

function readEnsembleGauges({ ensemble, metrics }: StatusView): Gauge[] {
  if (ensemble === undefined) return [];
  const { leader, quorumSize } = ensemble;
  const gauges: Gauge[] = [["quorum_size", quorumSize]];
  if (leader === undefined) return gauges;
  return [
    ...gauges,
    ["learners", leader.learners],
    ["synced_followers", leader.syncedFollowers],
    ["synced_non_voting_followers", leader.syncedNonVotingFollowers],
    ["synced_observers", leader.syncedObservers],
    ["pending_syncs", leader.pendingSyncs],
    ["leader_uptime", Math.floor(leader.uptimeMs)],
    ["last_proposal_size", metrics.proposalSize.last],
    ["max_proposal_size", metrics.proposalSize.maximum],
    ["min_proposal_size", metrics.proposalSize.minimum],
  ];
}

/**
 * @returns The values by namespace, which is the first part of a path. Quotas of the same namespace are added
 *   (QuotaMetricsUtils).
 */
export function readNamespaceMetrics(view: StatusView): KeyedFigures[] {
  const quotas = [...view.quotas()];
  const sums = (field: Exclude<keyof QuotaStatus, "namespace">) => {
    const counter = new KeyedCounter();
    for (const quota of quotas) counter.add(quota.namespace, quota[field]);
    return counter.values;
  };
  const exceeded = view.metrics.quotaExceeded.values;
  return [
    { name: "quota_count_limit_per_namespace", kind: "gauge", values: sums("countLimit") },
    { name: "quota_bytes_limit_per_namespace", kind: "gauge", values: sums("bytesLimit") },
    { name: "quota_count_usage_per_namespace", kind: "gauge", values: sums("countUsage") },
    { name: "quota_bytes_usage_per_namespace", kind: "gauge", values: sums("bytesUsage") },
    { name: "quota_exceeded_error_per_namespace", kind: "counter", values: exceeded },
  ];
}
