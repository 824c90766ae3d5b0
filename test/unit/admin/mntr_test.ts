import { describe, expect, test } from "bun:test";
import { parseMntrFigures } from "../../../cli/lib/status/server_report.ts";
import type { EnsembleStatus, StatusView } from "../../../src/admin/status_view.ts";
import { formatPrometheus } from "../../../src/admin/http/prometheus.ts";
import { formatNotServingLines, mntr, monitor } from "../../../src/admin/words/mntr.ts";
import { statusOf, statusWithAllMetrics } from "../../kit/serving/status.ts";

function valuesOf(text: string): Map<string, string> {
  expect(text).toEndWith("\n");
  return new Map(text.slice(0, -1).split("\n").map((line) => line.split("\t") as [string, string]));
}

/** Names in the answer of an Apache 3.8.0 that ran standalone, for those that have a meaning here. */
const apacheNames = `
zk_version zk_server_state zk_ephemerals_count zk_num_alive_connections zk_avg_latency zk_outstanding_requests
zk_znode_count zk_global_sessions zk_last_client_response_size zk_packets_sent zk_packets_received
zk_max_client_response_size zk_watch_count zk_auth_failed_count zk_min_latency zk_max_file_descriptor_count
zk_approximate_data_size zk_open_file_descriptor_count zk_local_sessions zk_uptime zk_max_latency
zk_min_client_response_size zk_proposal_count zk_watch_bytes zk_large_requests_rejected zk_connection_rejected
zk_cnxn_closed_without_zk_server_running zk_sessionless_connections_expired zk_looking_count zk_connection_drop_count
zk_digest_mismatches_count zk_bytes_received_count zk_connection_request_count zk_response_bytes zk_diff_count
zk_revalidate_count zk_connection_revalidate_count zk_learner_proposal_received_count
zk_learner_commit_received_count zk_avg_election_time zk_cnt_unavailable_time zk_max_leader_unavailable_time
zk_avg_follower_sync_time zk_avg_observer_sync_time
zk_snap_count zk_unrecoverable_error_count zk_commit_count zk_stale_sessions_expired zk_sync_processor_request_queued
zk_avg_fsynctime zk_min_fsynctime zk_max_fsynctime zk_cnt_fsynctime zk_sum_fsynctime
zk_avg_snapshottime zk_avg_dbinittime zk_avg_startup_snap_load_time zk_avg_startup_txns_load_time
zk_avg_startup_txns_loaded zk_avg_node_created_watch_count zk_avg_node_deleted_watch_count
zk_avg_node_changed_watch_count zk_avg_node_children_watch_count zk_avg_sync_processor_batch_size
zk_p50_readlatency zk_p95_readlatency zk_p99_readlatency zk_p999_readlatency zk_cnt_readlatency
zk_p50_updatelatency zk_p99_quorum_ack_latency zk_p999_sync_processor_queue_and_flush_time_ms
`.trim().split(/\s+/);

describe("mntr", () => {
  test("begins with version and state, one name, tab and value per line", () => {
    expect(mntr(statusOf())).toStartWith(
      "zk_version\t3.9.5-zoon-0.1.0, built on 2026-11-21 01:17 UTC\nzk_server_state\tstandalone\nzk_avg_latency\t0.75\n",
    );
  });

  test("has Apache's names, each once", () => {
    const text = mntr(statusOf());
    const values = valuesOf(text);
    for (const name of apacheNames) expect(values.has(name), name).toBe(true);
    expect(values.size).toBe(text.split("\n").length - 1);
  });

  test("tells that the disk refuses writes, and why", () => {
    const well = valuesOf(mntr(statusOf()));
    expect([well.get("zk_disk_error"), well.get("zk_disk_error_code")]).toEqual(["0", undefined]);
    const full = valuesOf(mntr(statusOf({ diskError: { code: "ENOSPC", path: "/var/d/version-2/log.1" } })));
    expect([full.get("zk_disk_error"), full.get("zk_disk_error_code")]).toEqual(["1", "ENOSPC"]);
    const error = { code: "ENOSPC", path: "/var/d" } as const;
    const snapshots = valuesOf(mntr(statusOf({ snapshotError: error })));
    expect(["", "_code", "_only"].map((end) => snapshots.get(`zk_disk_error${end}`)))
      .toEqual(["1", "ENOSPC", "snapshots"]);
    expect(mntr(statusOf({ snapshotError: error, diskError: error }))).not.toContain("disk_error_only");
  });

  test.each([[true, "1"], [false, "0"]])(
    "after a mismatch, tells if it lasts: %p",
    (digestDiffers, value) => {
      const view = statusOf({ digestDiffers });
      view.metrics.digestMismatches.value = 1;
      expect(valuesOf(mntr(view)).get("zk_digest_differs")).toBe(value);
    },
  );

  test("shows a mismatch also while a member serves no clients, and Prometheus has it as a gauge", () => {
    const ensemble = { peerState: "looking", quorumSize: 3 };
    const view = statusOf({ ensemble, serving: false, digestDiffers: true });
    view.metrics.digestMismatches.value = 1;
    expect(formatNotServingLines(view)).toContain("zk_digest_differs\t1\n");
    expect(formatPrometheus(view)).toContain("\nzoon_digest_differs 1.0\n");
    expect(formatNotServingLines({ ...view, digestDiffers: false })).not.toContain("digest");
    expect(formatPrometheus(statusOf())).toContain("\nzoon_digest_differs 0.0\n");
  });

  test("tells how often a member has recently looked for its leader", () => {
    const view = statusOf({ ensemble: { peerState: "following - broadcast", quorumSize: 3 } });
    for (const ms of [5, 7]) view.metrics.electionTime.record(ms);
    expect(valuesOf(mntr(view)).get("zk_recent_looking_count")).toBe("2");
  });

  test("counts refused connections of other servers, as Prometheus has them, where some can be refused", () => {
    const ensemble = { peerState: "following - broadcast", quorumSize: 3 };
    expect(mntr(statusOf({ ensemble }))).not.toContain("refused_peers");
    const view = statusOf({ ensemble: { ...ensemble, refusedPeers: new Map([["tls", 2], ["login", 1]]) } });
    expect(mntr(view)).toContain("zk_refused_peers_tls\t2\nzk_refused_peers_login\t1\n");
    expect(formatPrometheus(view)).toContain('zoon_refused_peers{cause="tls",} 2.0\n');
  });

  test("shows the gauges", () => {
    const values = valuesOf(mntr(statusOf()));
    const shown = (name: string) => values.get(`zk_${name}`);
    expect(shown("max_latency")).toBe("7");
    expect(shown("min_latency")).toBe("0");
    expect(shown("packets_received")).toBe("157");
    expect(shown("num_alive_connections")).toBe("3");
    expect(shown("uptime")).toBe("20460");
    expect(shown("znode_count")).toBe("9");
    expect(shown("watch_count")).toBe("5");
    expect(shown("ephemerals_count")).toBe("2");
    expect(shown("approximate_data_size")).toBe("64");
    expect(shown("open_file_descriptor_count")).toBe("12");
    expect(shown("max_file_descriptor_count")).toBe("20000");
    expect(shown("last_client_response_size")).toBe("-1");
  });

  test("shows counters, summaries and quantiles", () => {
    const view = statusOf();
    view.metrics.commits.add(5);
    for (const ms of [0.2, 0.4, 10]) view.metrics.fsyncTime.record(ms);
    for (let ms = 1; ms <= 50; ms++) view.metrics.readLatency.record(ms);
    const values = valuesOf(mntr(view));
    expect(values.get("zk_commit_count")).toBe("5");
    expect(["avg", "min", "max", "cnt", "sum"].map((kind) => values.get(`zk_${kind}_fsynctime`))).toEqual([
      "3.5333",
      "0",
      "10",
      "3",
      "11",
    ]);
    expect(["p50", "p95", "p99", "p999"].map((kind) => values.get(`zk_${kind}_readlatency`))).toEqual([
      "25",
      "48",
      "50",
      "50",
    ]);
    expect(values.get("zk_avg_updatelatency")).toBe("0.0");
  });

  test("adds up the quotas of a namespace and counts what they refused", () => {
    const view = statusOf({
      quotas: () => [
        { namespace: "a", countLimit: 10, bytesLimit: -1, countUsage: 2, bytesUsage: 30 },
        { namespace: "a", countLimit: 5, bytesLimit: -1, countUsage: 1, bytesUsage: 4 },
        { namespace: "b", countLimit: -1, bytesLimit: 7, countUsage: 1, bytesUsage: 0 },
      ],
    });
    view.metrics.quotaExceeded.add("a", 3);
    const values = valuesOf(mntr(view));
    expect(values.get("zk_a_quota_count_limit_per_namespace")).toBe("15");
    expect(values.get("zk_a_quota_bytes_limit_per_namespace")).toBe("-2");
    expect(values.get("zk_a_quota_count_usage_per_namespace")).toBe("3");
    expect(values.get("zk_a_quota_bytes_usage_per_namespace")).toBe("34");
    expect(values.get("zk_b_quota_bytes_limit_per_namespace")).toBe("7");
    expect(values.get("zk_a_quota_exceeded_error_per_namespace")).toBe("3");
  });

  test("has no figures of an ensemble on a standalone server", () => {
    const names = [...valuesOf(mntr(statusOf())).keys()];
    expect(names.filter((name) => /peer_state|quorum_size|learners|synced/.test(name))).toEqual([]);
  });

  test("of a leader has its learners", () => {
    const view = statusOf({
      mode: "leader",
      ensemble: {
        peerState: "leading - broadcast",
        quorumSize: 3,
        leader: {
          learners: 2,
          syncedFollowers: 1,
          syncedNonVotingFollowers: 0,
          syncedObservers: 1,
          pendingSyncs: 0,
          uptimeMs: 99.9,
        },
      },
    });
    const text = mntr(view);
    expect(text).toContain("zk_server_state\tleader\nzk_peer_state\tleading - broadcast\n");
    const values = valuesOf(text);
    expect(values.get("zk_quorum_size")).toBe("3");
    expect(values.get("zk_learners")).toBe("2");
    expect(values.get("zk_followers")).toBe("1");
    expect(values.get("zk_synced_followers")).toBe("1");
    expect(values.get("zk_leader_uptime")).toBe("99");
    expect(values.get("zk_last_proposal_size")).toBe("-1");
  });

  test("of a follower has the quorum's size and no leader's numbers", () => {
    const ensemble = { peerState: "following - broadcast", quorumSize: 3 };
    const values = valuesOf(mntr(statusOf({ mode: "follower", ensemble })));
    expect(values.get("zk_quorum_size")).toBe("3");
    expect(values.has("zk_learners")).toBe(false);
  });
});

describe("mntr for collectors", () => {
  /** @returns A server with every optional field. Each measured value is `n`, and each text `text`. */
  function makeFullView(n: number, text: string): StatusView {
    const base = statusWithAllMetrics();
    const { counters, summaries, histograms, requestLatency } = base.metrics;
    for (const [, counter] of counters) counter.add(n);
    for (const [, summary] of [...summaries, ...histograms]) summary.record(n);
    requestLatency.record(n);
    const ensemble: Required<Omit<EnsembleStatus, "member" | "failedLookups" | "failedHandshakes">> = {
      peerState: "leading - broadcast",
      quorumSize: 3,
      leader: { ...base.ensemble!.leader!, uptimeMs: n },
      election: { winner: 1, voters: [1, 2], decidedBy: "id" },
      blockedPorts: new Map([[2, "[::1]:2888"]]),
      lateAcks: new Map([[2, n]]),
      refusedPeers: new Map([["tls", 1]]),
      healed: { reason: text, leader: 2, atMs: n },
      waiting: { cause: "lost data", reason: text, has: text, damage: text, awaited: [1, 2], next: text },
      mirror: { phase: "following", leader: text, behindTxns: 1, behindMs: n },
    };
    return {
      ...base,
      ensemble,
      uptimeMs: n,
      recentFsyncMs: n,
      certificateDaysLeft: -1,
      diskError: { code: "ENOSPC", path: text },
      sickness: { cause: "disk", reason: text, isBehind: true },
      treeSize: { bytes: n, bytesMax: n, refusedWrites: 1, largestSubtree: { path: text, bytes: n } },
      limits: [{ name: "watches", used: n, max: n, refusals: 0 }],
      highestCounter: { path: text, numbersLeft: 5 },
    };
  }

  test("in every state, Telegraf accepts each line, and a field has a point always or never", () => {
    const hasPoint = new Map<string, boolean>();
    const views = [0, 0.0004, 1.98, 2, 2.3, 3e7].flatMap((n) =>
      ["/app", "/", "", "é", "two\nlines"].map((text) => makeFullView(n, text))
    );
    const lines = [statusOf(), ...views].flatMap((view) =>
      (mntr(view) + formatNotServingLines(view)).split("\n")
    );
    const faults = [...new Set(lines)].filter((line) => {
      // The pattern of Telegraf's input for ZooKeeper.
      const [, name, value] = /^zk_(\w[\w.-]*)\s+([\w.-]+)/.exec(line) ?? [];
      if (name === undefined) return line !== "";
      if (!hasPoint.has(name)) hasPoint.set(name, value.includes("."));
      return hasPoint.get(name) !== value.includes(".");
    });
    expect(faults).toEqual([]);
    expect(hasPoint.get("recent_fsync_ms")).toBe(true);
  });

  test.each(["/a  b", "_/a", "__", "_a", "./a", "a", ""])("commands and HTTP read %p as it was", (text) => {
    const view = makeFullView(1, text);
    const figures = parseMntrFigures(mntr(view));
    for (const name of ["largest_subtree", "sequence_path", "healing_reason", "healed_reason"]) {
      expect([figures.get(name) ?? "", monitor(view)[name] ?? ""]).toEqual([text, text]);
    }
    expect(figures.get("blocked_quorum_port_2")).toBe("[::1]:2888");
  });
});
