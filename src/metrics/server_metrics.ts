/**
 * The metrics of a server, with Apache's names (ServerMetrics, ServerStats).
 *
 * Times are in milliseconds, with a fraction. They are shown as whole milliseconds, as in Apache.
 */
import { Counter, KeyedCounter, type Metric, SizeRange } from "./counter.ts";
import { Histogram, Summary, type SummaryShare } from "./histogram.ts";
import { TreeTraffic } from "./namespace_traffic.ts";
import { OpCounts } from "./op_counts.ts";

/** Counts of TTL znodes created and deleted. */
export interface TtlCounts {
  readonly created: Counter;
  readonly deleted: Counter;
}

/** The metrics that a worker process has recorded for its clients. */
export interface MetricsShare {
  /** The values, in the order in which {@link ServerMetrics} declares the metrics. */
  readonly metrics: readonly unknown[];
  /** Read traffic by namespace. */
  readonly reads: readonly (readonly [name: string, SummaryShare])[];
}

/** The metrics of a server. One object per server. */
export class ServerMetrics {
  /** The counters shown by `mntr`, by Apache's names. */
  readonly counters: [name: string, counter: Counter][] = [];
  /** Summaries by Apache's names. `mntr` shows no quantiles for them, and Prometheus only the median. */
  readonly summaries: [name: string, summary: Histogram][] = [];
  /** Summaries by Apache's names. `mntr` and Prometheus show several quantiles for them. */
  readonly histograms: [name: string, histogram: Histogram][] = [];
  /** The metrics that worker processes also record. */
  readonly #sharedMetrics: Metric[] = [];

  /** Requests, pings and four-letter words of clients (`packets_received`). */
  readonly packetsReceived: Counter = this.#registerShared(new Counter());
  /**
   * Replies, watch events and replies to four-letter words (`packets_sent`). (Apache counts the latter once
   * for every 8 KiB.)
   */
  readonly packetsSent: Counter = this.#registerShared(new Counter());
  /** Time from a request's arrival to its reply, for all kinds, in ms (`avg_latency`, …). */
  readonly requestLatency: Summary = this.#registerShared(new Summary());
  /** Bytes of reply bodies (`last_client_response_size`, …). */
  readonly clientResponseSize: SizeRange = this.#registerShared(new SizeRange());
  /** Bytes of proposals, on a leader (`last_proposal_size`, …). */
  readonly proposalSize: SizeRange = new SizeRange();
  /** Failed `auth` requests (`auth_failed_count`); `srst` does not reset it. */
  readonly authFailed: Counter = this.#registerShared(new Counter());

  /** Time from arrival to reply of reads, in ms. */
  readonly readLatency: Histogram = this.#registerShared(this.#histogram("readlatency"));
  /** Time from arrival to reply of writes, in ms. */
  readonly updateLatency: Histogram = this.#registerShared(this.#histogram("updatelatency"));
  /** Time from a txn's append to the end of its fsync, in ms. */
  readonly appendToSyncedTime: Histogram = this.#histogram("sync_processor_queue_and_flush_time_ms");
  /** Time from a proposal until a quorum has acknowledged it, in ms. */
  readonly quorumAckLatency: Histogram = this.#histogram("quorum_ack_latency");

  /** Duration of an fsync of the txn log, in ms. */
  readonly fsyncTime: Histogram = this.#summary("fsynctime");
  /** Txns per fsync. */
  readonly syncBatchSize: Histogram = this.#summary("sync_processor_batch_size");
  /** Duration of a snapshot, in ms. */
  readonly snapshotTime: Histogram = this.#summary("snapshottime");
  /** Duration of loading the tree at the start, in ms. */
  readonly databaseInitTime: Histogram = this.#summary("dbinittime");
  /**
   * Time to load the snapshot and to replay the txns at the start, in ms, and the number of replayed txns.
   */
  readonly startupSnapshotLoadTime: Histogram = this.#summary("startup_snap_load_time");
  readonly startupTxnsLoadTime: Histogram = this.#summary("startup_txns_load_time");
  readonly startupTxnsLoaded: Histogram = this.#summary("startup_txns_loaded");
  /** Duration of an election, in ms. */
  readonly electionTime: Histogram = this.#summary("election_time");
  /**
   * Time spent outside the broadcast phase, in ms. The second metric covers only the periods after which this
   * server became the leader.
   */
  readonly unavailableTime: Histogram = this.#summary("unavailable_time");
  readonly leaderUnavailableTime: Histogram = this.#summary("leader_unavailable_time");
  /** Time from accepting the epoch to the broadcast phase, in ms. */
  readonly followerSyncTime: Histogram = this.#summary("follower_sync_time");
  readonly observerSyncTime: Histogram = this.#summary("observer_sync_time");
  /** Watches fired by one change, by the kind of event. */
  readonly nodeCreatedWatches: Histogram = this.#registerShared(this.#summary("node_created_watch_count"));
  readonly nodeDeletedWatches: Histogram = this.#registerShared(this.#summary("node_deleted_watch_count"));
  readonly nodeChangedWatches: Histogram = this.#registerShared(this.#summary("node_changed_watch_count"));
  readonly nodeChildrenWatches: Histogram = this.#registerShared(this.#summary("node_children_watch_count"));

  /** Bytes of requests, of replies and of watch events. */
  readonly bytesReceived: Counter = this.#registerShared(this.#counter("bytes_received_count"));
  readonly responseBytes: Counter = this.#registerShared(this.#counter("response_bytes"));
  readonly watchBytes: Counter = this.#registerShared(this.#counter("watch_bytes"));
  readonly ops: OpCounts = new OpCounts((name) => this.#registerShared(this.#counter(name)));
  readonly ttlZnodes: TtlCounts = {
    created: this.#counter("ttl_node_created_count"),
    deleted: this.#counter("ttl_node_deleted_count"),
  };
  /** Connect requests read. */
  readonly connectionRequests: Counter = this.#registerShared(this.#counter("connection_request_count"));
  /** Connections that clients closed or lost (NIOServerCnxn.handleFailedRead). */
  readonly connectionsDropped: Counter = this.#registerShared(this.#counter("connection_drop_count"));
  /** Refused connections: too many, or throttled. */
  readonly connectionsRejected: Counter = this.#registerShared(this.#counter("connection_rejected"));
  /** Connect requests that arrived while the server was not serving. */
  readonly connectionsClosedNotServing: Counter = this.#registerShared(
    this.#counter("cnxn_closed_without_zk_server_running"),
  );
  /** Connections closed because they sent no connect request. */
  readonly sessionlessConnectionsExpired: Counter = this.#registerShared(
    this.#counter("sessionless_connections_expired"),
  );
  /** Sessions expired. */
  readonly sessionsExpired: Counter = this.#counter("stale_sessions_expired");
  /** Requests refused because of their size. */
  readonly largeRequestsRejected: Counter = this.#registerShared(this.#counter("large_requests_rejected"));
  /** Connect requests that resume a session. */
  readonly connectionRevalidations: Counter = this.#registerShared(
    this.#counter("connection_revalidate_count"),
  );
  /** Session revalidation requests that the leader received from learners. */
  readonly revalidations: Counter = this.#counter("revalidate_count");
  /** Proposals made and txns committed, by a leader. */
  readonly proposals: Counter = this.#counter("proposal_count");
  readonly commits: Counter = this.#counter("commit_count");
  /** Proposals and commits that a learner received. */
  readonly learnerProposals: Counter = this.#counter("learner_proposal_received_count");
  readonly learnerCommits: Counter = this.#counter("learner_commit_received_count");
  /** Txns appended to the log. */
  readonly txnsQueuedForLog: Counter = this.#counter("sync_processor_request_queued");
  /** Learners synchronized by a snapshot (SNAP), and learners synchronized by a DIFF. */
  readonly snapshotsSent: Counter = this.#counter("snap_count");
  readonly diffsSent: Counter = this.#counter("diff_count");
  /** Elections that this server took part in. */
  readonly lookings: Counter = this.#counter("looking_count");
  /** Txns whose recorded tree digest differs from ours. */
  readonly digestMismatches: Counter = this.#counter("digest_mismatches_count");
  /** Failures that stop the server. */
  readonly unrecoverableErrors: Counter = this.#counter("unrecoverable_error_count");
  /** Writes answered with THROTTLEDOP, as too many are pending. */
  readonly throttledOps: Counter = this.#registerShared(this.#counter("throttled_ops"));
  /** Times that a connection had to wait before more of its requests were read. */
  readonly throttleWaits: Counter = this.#registerShared(this.#counter("request_throttle_wait_count"));
  /** Client TLS handshakes that failed, and those refused because too many were in progress. */
  readonly unsuccessfulHandshakes: Counter = this.#registerShared(this.#counter("unsuccessful_handshake"));
  readonly handshakesExceeded: Counter = this.#registerShared(this.#counter("tls_handshake_exceeded"));
  /** Checks of scheme `ensemble`: the client named this ensemble, another one, or none. */
  readonly ensembleAuth = {
    successes: this.#registerShared(this.#counter("ensemble_auth_success")),
    failures: this.#registerShared(this.#counter("ensemble_auth_fail")),
    skips: this.#registerShared(this.#counter("ensemble_auth_skip")),
  };
  /** Client TLS handshakes in progress (`outstanding_tls_handshake`). */
  readonly pendingHandshakes: Counter = this.#registerShared(new Counter());
  /** Client connections without a TLS certificate: remote ones and local ones. */
  readonly remoteWithoutCertificate: Counter = this.#registerShared(
    this.#counter("non_mtls_remote_conn_count"),
  );
  readonly localWithoutCertificate: Counter = this.#registerShared(
    this.#counter("non_mtls_local_conn_count"),
  );
  /** HTTP snapshot requests that failed, and those that were rate-limited. */
  readonly snapshotErrors: Counter = this.#counter("snapshot_error_count");
  readonly snapshotsRateLimited: Counter = this.#counter("snapshot_rate_limited_count");
  /** HTTP restore requests that failed, and those that were rate-limited. */
  readonly restoreErrors: Counter = this.#counter("restore_error_count");
  readonly restoresRateLimited: Counter = this.#counter("restore_rate_limited_count");
  /**
   * Requests refused by a quota, by the first part of the path (`<ns>_quota_exceeded_error_per_namespace`).
   */
  readonly quotaExceeded: KeyedCounter = new KeyedCounter();

  /** Bytes read and written by namespace (`<ns>_read_per_namespace`, `<ns>_write_per_namespace`). */
  readonly traffic: TreeTraffic = new TreeTraffic();

  /**
   * One value for each election. A hand-over counts, too: it needs no vote, but interrupts the service. A
   * return to the same leader does not count, as it does in `looking_count` and `election_time`.
   */
  readonly elections: Histogram = new Histogram();

  /** {@link elections} in the last five minutes. */
  get recentElections(): number {
    return this.elections.recentCount;
  }

  /** @returns The metrics of a worker process, to be added to those of its server. */
  exportValues(): MetricsShare {
    return {
      metrics: this.#sharedMetrics.map((metric) => metric.exportValues()),
      reads: this.traffic.exportValues("reads"),
    };
  }

  /** Adds the metrics of another process of this server. */
  add({ metrics, reads }: MetricsShare): void {
    for (const [index, metric] of this.#sharedMetrics.entries()) metric.add(metrics[index]);
    this.traffic.add("reads", reads);
  }

  /** Copies the current metrics of `other`. */
  copy(other: ServerMetrics): void {
    const theirs = other.#statistics;
    for (const [index, metric] of this.#statistics.entries()) metric.add(theirs[index].exportValues());
    this.authFailed.add(other.authFailed.value);
    this.pendingHandshakes.add(other.pendingHandshakes.value);
    for (const direction of ["reads", "writes"] as const) {
      this.traffic.add(direction, other.traffic.exportValues(direction));
    }
    for (const [key, count] of other.quotaExceeded.values) this.quotaExceeded.add(key, count);
  }

  /** Resets the statistics, for `srst` (ServerStats.reset). */
  reset(): void {
    for (const metric of [...this.#statistics, this.quotaExceeded, this.traffic]) metric.reset();
  }

  /** The metrics that `srst` resets, apart from those that are counted per key. */
  get #statistics(): Metric[] {
    const { packetsReceived, packetsSent, requestLatency, clientResponseSize, proposalSize } = this;
    const named = [...this.counters, ...this.summaries, ...this.histograms].map(([, metric]) => metric);
    const others = [packetsReceived, packetsSent, requestLatency, clientResponseSize, proposalSize];
    return [...others, this.elections, ...named];
  }

  #counter(name: string): Counter {
    return register(this.counters, name, new Counter());
  }

  #summary(name: string): Histogram {
    return register(this.summaries, name, new Histogram());
  }

  #histogram(name: string): Histogram {
    return register(this.histograms, name, new Histogram());
  }

  #registerShared<T extends Metric>(metric: T): T {
    this.#sharedMetrics.push(metric);
    return metric;
  }
}

function register<T>(list: [string, T][], name: string, metric: T): T {
  list.push([name, metric]);
  return metric;
}
