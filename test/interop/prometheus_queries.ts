/**
 * What dashboards and alerts for ZooKeeper ask of Prometheus: the families of Grafana's dashboard 10465 and
 * its copies, and the public alert rules.
 */

const families = {
  gauge: `
    approximate_data_size avg_latency ephemerals_count global_sessions last_client_response_size
    last_proposal_size leader_uptime learners local_sessions max_client_response_size
    max_file_descriptor_count max_latency max_proposal_size min_client_response_size min_latency
    min_proposal_size num_alive_connections open_file_descriptor_count outstanding_requests packets_received
    packets_sent pending_syncs quorum_size synced_non_voting_followers uptime watch_count znode_count
    connection_drop_probability outstanding_tls_handshake`,
  counter: `
    bytes_received_count commit_count connection_drop_count connection_rejected connection_request_count
    diff_count digest_mismatches_count large_requests_rejected learner_commit_received_count looking_count
    proposal_count revalidate_count sessionless_connections_expired snap_count stale_sessions_expired
    sync_processor_request_queued unrecoverable_error_count add_dead_watcher_stall_time
    dead_watchers_cleared dead_watchers_queued ensemble_auth_fail ensemble_auth_skip ensemble_auth_success
    outstanding_changes_queued outstanding_changes_removed prep_processor_request_queued
    quit_leading_due_to_disloyal_voter request_commit_queued request_throttle_wait_count
    response_packet_cache_hits response_packet_cache_misses response_packet_get_children_cache_hits
    response_packet_get_children_cache_misses stale_requests_dropped tls_handshake_exceeded
    unsuccessful_handshake`,
  summary: `
    dbinittime election_time follower_sync_time fsynctime leader_unavailable_time node_changed_watch_count
    node_children_watch_count node_created_watch_count node_deleted_watch_count snapshottime
    startup_snap_load_time startup_txns_loaded sync_processor_batch_size commit_commit_proc_req_queued
    commit_process_time concurrent_request_processing_in_commit_processor connection_token_deficit
    pending_session_queue_size prep_process_time prep_processor_queue_size read_commit_proc_issued
    read_commit_proc_req_queued reads_after_write_in_session_queue reads_issued_from_session_queue
    requests_in_session_queue session_queues_drained sync_process_time sync_processor_queue_size
    time_waiting_empty_pool_in_commit_processor_read_ms write_batch_time_in_commit_processor
    write_commit_proc_issued write_commit_proc_req_queued`,
  quantiles: `
    quorum_ack_latency readlatency updatelatency close_session_prep_time commit_propagation_latency
    dead_watchers_cleaner_latency jvm_pause_time_ms local_write_committed_time_ms om_commit_process_time_ms
    om_proposal_process_time_ms prep_processor_queue_time_ms propagation_latency
    proposal_ack_creation_latency proposal_latency read_commitproc_time_ms read_final_proc_time_ms
    server_write_committed_time_ms sync_processor_queue_flush_time_ms write_commitproc_time_ms
    write_final_proc_time_ms`,
};

/** The dashboards' expressions, by family. */
export const dashboardQueries: ReadonlyMap<string, string> = new Map([
  ...queries(families.gauge, (name) => name),
  ...queries(families.counter, (name) => `rate(${name}[1m])`),
  ...queries(families.summary, (name) => `rate(${name}_sum[1m])`),
  ...queries(families.quantiles, (name) => `${name}{quantile="0.99"}`),
  ...queries("read_per_namespace write_per_namespace", (name) => `rate(${name}_sum{key!=""}[1m])`),
]);

function queries(names: string, expression: (name: string) => string): [string, string][] {
  return names.trim().split(/\s+/).map((name) => [name, expression(name)]);
}

/**
 * Conditions of the public alert rules: an expression that needs its series, and the comparison that makes
 * the alert.
 */
export const alertConditions: readonly (readonly [expression: string, comparison: string])[] = [
  ["up", "== 0"],
  ["uptime", "< 180000"],
  ["avg_latency", "> 100"],
  ["outstanding_requests", "> 10"],
  ["open_file_descriptor_count / max_file_descriptor_count", "> 0.7"],
  ["pending_syncs", "> 10"],
  ["increase(election_time_count[5m])", "> 0"],
  ["changes(leader_unavailable_time_count[5m])", "> 0"],
  ["rate(fsynctime_sum[1m])", "> 100"],
  [`fsynctime{quantile="0.5"}`, "> 10"],
  ["rate(snapshottime_sum[5m])", "> 100"],
  ["count(leader_uptime)", "> 1"],
  ["max(quorum_size) - sum(up)", "!= 0"],
  ["znode_count", "> 1000000"],
  ["num_alive_connections", "> 50"],
  ["watch_count", "> 10000"],
  ["approximate_data_size", "> 1073741824"],
  ["global_sessions", "> 200"],
  ["ephemerals_count", "> 100"],
  ["increase(connection_rejected[5m])", "> 0"],
  ["increase(unrecoverable_error_count[5m])", "> 0"],
  ["increase(digest_mismatches_count[5m])", "> 0"],
  ["increase(large_requests_rejected[5m])", "> 0"],
  ["increase(sessionless_connections_expired[5m])", "> 0"],
  ["increase(request_throttle_wait_count[5m])", "> 0"],
  ["increase(stale_requests_dropped[5m])", "> 0"],
  ["increase(ensemble_auth_fail[5m])", "> 0"],
  ["increase(unsuccessful_handshake[5m])", "> 0"],
  [`jvm_memory_bytes_used{area="heap"} / jvm_memory_bytes_max{area="heap"}`, "> 0.8"],
  ["response_packet_cache_hits / (response_packet_cache_hits + response_packet_cache_misses)", "< 0.3"],
];

/**
 * Families that Zoon does not export: a response cache and Apache's request processors, which it does not
 * have, and counts of a txn's way through the ensemble, which it does not keep.
 */
export const absentFamilies: readonly string[] = `
  add_dead_watcher_stall_time dead_watchers_cleared dead_watchers_queued
  outstanding_changes_queued outstanding_changes_removed prep_processor_request_queued quit_leading_due_to_disloyal_voter
  request_commit_queued response_packet_cache_hits response_packet_cache_misses
  response_packet_get_children_cache_hits response_packet_get_children_cache_misses stale_requests_dropped
  commit_commit_proc_req_queued commit_process_time
  concurrent_request_processing_in_commit_processor connection_token_deficit pending_session_queue_size
  prep_process_time prep_processor_queue_size read_commit_proc_issued read_commit_proc_req_queued
  reads_after_write_in_session_queue reads_issued_from_session_queue requests_in_session_queue
  session_queues_drained sync_process_time sync_processor_queue_size
  time_waiting_empty_pool_in_commit_processor_read_ms write_batch_time_in_commit_processor
  write_commit_proc_issued write_commit_proc_req_queued close_session_prep_time commit_propagation_latency
  dead_watchers_cleaner_latency jvm_pause_time_ms local_write_committed_time_ms om_commit_process_time_ms
  om_proposal_process_time_ms prep_processor_queue_time_ms propagation_latency
  proposal_ack_creation_latency proposal_latency read_commitproc_time_ms read_final_proc_time_ms
  server_write_committed_time_ms sync_processor_queue_flush_time_ms write_commitproc_time_ms
  write_final_proc_time_ms`.trim().split(/\s+/);
