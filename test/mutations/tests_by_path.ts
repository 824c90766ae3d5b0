const simulator = ["seeds", "all", "operator"];
const ofClients = [
  ...["serving", "server", "workers", "replication"].map((folder) => `test/unit/${folder}/`),
  "standalone",
  "seeds",
];

const ioTests = (...names: string[]) => names.map((name) => `test/unit/io/${name}_test.ts`);
const e2e = (...names: string[]) => names.map((name) => `test/e2e/${name}_test.ts`);
const unit = (...folders: string[]) => folders.map((folder) => `test/unit/${folder}/`);
const ofRequests = unit("pipeline", "tree", "serving");
const unitFiles = (...names: string[]) => names.map((name) => `test/unit/${name}_test.ts`);
const ofLogins = [
  ...unit("auth", "protocol/sasl"),
  ...unitFiles("serving/client_login", "serving/client_hub"),
];
const ofTls = ioTests(
  "tls/trust_anchors",
  "tls/tls_clients",
  "tls/tls_gate",
  "tls/tls_upgrade",
  "tls/peer_tls",
  "tls/unusual_peers",
);
const flagTables = e2e("cli/client_flags", "cli/transcripts", "server/server_flags");
const ofShell = e2e(
  "cli/shell/shell_subtree",
  "cli/shell/transcripts",
  "cli/shell/lost_reply",
  "cli/shell/zkcli_login",
  "cli/shell/shell",
  "cli/shell/shell_script",
  "cli/shell/import",
  "cli/shell/plan_properties",
);
const ofData = e2e("cli/data/offline_tools", "cli/data/look_back", "cli/data/backup");
const ofCoordinate = e2e("cli/coordinate/watch_command", "cli/coordinate/coordinate", "cli/command_safety");
const ofEnsemble = e2e(
  "cli/ensemble/ensemble",
  "cli/ensemble/ensemble_tls",
  "cli/ensemble/temporary_ensemble",
);
const ofServers = [
  ...unit("cli/server", "cli/monitor"),
  ...e2e("server/server_flags", "server/workers"),
  ...ofEnsemble,
];

/**
 * The paths that get mutants, in the order in which they run, and the tests that may notice a change there,
 * the quickest first. A file belongs to the first entry that its path begins with. Its own unit test runs
 * first, unless the entry names it. Null means no mutants.
 */
export const testsByPath: Readonly<Record<string, readonly string[] | null>> = {
  "src/auth/": [...ofLogins, ...ofRequests],
  "src/protocol/sasl/": [...ofLogins, ...unitFiles("replication/peer_logins", "client/sasl_login")],
  "src/serving/client_login": [...ofLogins, ...unit("serving")],
  "src/server/auth_providers": ofLogins,
  "src/server/member/waiting": [...e2e("replication/refused_member"), ...simulator],
  "src/server/admin_options": unit("admin", "workers"),
  "src/replication/login_steps": unitFiles("replication/peer_logins"),
  "src/quorum/": [...unit("quorum"), ...unitFiles("pipeline/reconfig", "config/ensemble")],
  "src/admin/": [...unit("admin"), ...e2e("admin/http", "admin/close_session")],
  "src/tls/": [...unit("tls"), ...ofTls],
  "src/config/": unit("config", "auth"),
  "src/protocol/": unit("protocol", "auth", "pipeline", "serving", "replication"),
  "src/base/": unit("base", "auth", "tls", "io"),
  "src/workers/": [...unit("workers"), ...e2e("server/workers")],
  "src/recipes/": unit("recipes"),
  "src/jute/": unit("jute", "protocol"),
  "src/metrics/": unit("metrics", "admin"),
  "src/storage/": ["test/unit/storage/", ...simulator, ...e2e("cli/data/backup", "cli/transcripts")],
  "src/consensus/": ["test/unit/consensus/", "test/unit/replication/", ...simulator],
  "src/replication/": ["test/unit/replication/", ...simulator, "test/unit/serving/"],
  "src/server/": ["test/unit/server/", "test/unit/workers/", ...simulator, "test/unit/serving/"],
  "src/serving/client_sessions": [...e2e("admin/close_session"), ...ofClients],
  "src/serving/": ofClients,
  "src/session/": ["test/unit/session/", ...ofClients],
  "src/watch/": ["test/unit/watch/", ...ofClients],
  // The simulator replaces src/io, so it notices nothing there.
  "src/io/disk/txn_log_thread": ioTests("disk/node_disk"),
  "src/io/disk/node_disk": ioTests("disk/disk_calls", "disk/node_disk", "process/garbage"),
  "src/io/disk/drive_flush": [],
  "src/io/network/send_queue": ioTests("network/bun_network"),
  "src/io/network/bun_socket": ioTests("network/bun_network"),
  "src/io/network/bun_network": ioTests(
    "network/bun_network_failures",
    "network/bun_network",
    "tls/peer_tls",
  ),
  "src/io/network/peer_network": ioTests("tls/peer_tls"),
  "src/io/network/node_network": ioTests(
    "network/node_dial",
    "network/node_network",
    "tls/node_network_tls",
    "tls/trust_anchors",
  ),
  "src/io/stderr_log": ioTests("process/thread_pool"),
  "src/io/process/system_lock": [],
  "src/io/faults/cuttable_network": [],
  "src/io/network/private_socket": ioTests("network/private_socket"),
  "src/io/tls/": ofTls,
  "src/io/network/http": [
    ...ioTests("network/http_listener", "network/http_ports"),
    "test/e2e/admin/http_test.ts",
    "test/e2e/admin/https_test.ts",
  ],
  "src/io/workers/": ["test/e2e/server/workers_test.ts"],
  // Only test/interop/kerberos_*_test.ts reach it, and they download their KDC: try its mutants by hand.
  "src/io/kerberos/gssapi": [],
  "src/io/kerberos/": ioTests("kerberos/kerberos", "kerberos/kerberos_schedule"),
  "src/io/": ["test/unit/io/", "test/e2e/server/start_and_stop_test.ts"],
  "src/pipeline/plain_multi": unitFiles("replication/translated_writes"),
  "src/pipeline/": [...ofRequests, "test/conformance/", "standalone"],
  "src/tree/": [...ofRequests, ...unit("storage"), "test/conformance/", "standalone"],
  "src/client/": unit("client", "recipes", "cli/shell", "cli/lib/subtrees"),
  // With a mutant, these might send signals to processes that no test has started.
  "cli/ensemble/leftovers": null,
  "cli/ensemble/process_table": null,
  "cli/lib/kit/process/": null,
  "cli/lib/user_command/": null,
  // With a mutant, this might delete the temporary files of others.
  "cli/ensemble/run_for_tests": null,
  // No variable reaches the browser or the bundler.
  "cli/console/web/": null,
  "cli/console/bundle_page": null,
  "cli/console/": [...unit("cli/console"), ...e2e("cli/console/console", "cli/console/console_tls")],
  "cli/shell/prompt/": [...unit("cli/shell"), ...e2e("cli/shell/shell_tty")],
  "cli/shell/": [
    ...unit("cli/shell"),
    ...e2e("cli/client_flags", "server/server_flags"),
    ...ofShell,
    ...e2e("cli/first_minute", "cli/setup/zk_scripts"),
  ],
  "cli/bench/": [
    ...unit("cli/bench"),
    ...e2e(
      "server/server_flags",
      "cli/bench/bench_questions",
      "cli/bench/bench",
      "cli/ensemble/temporary_ensemble",
    ),
  ],
  "cli/ensemble/": [...unit("cli/ensemble"), ...e2e("server/server_flags"), ...ofEnsemble],
  "cli/coordinate/": [
    ...unit("cli/coordinate"),
    ...e2e("cli/client_flags", "cli/transcripts"),
    ...ofCoordinate,
  ],
  "cli/lib/subtrees/": [
    ...unit("cli/lib/subtrees", "cli/shell"),
    ...e2e("cli/transcripts", "cli/shell/copy_kinds"),
    ...ofShell,
    ...ofData,
  ],
  "cli/lib/local_ensemble/": [...unit("cli/lib/local_ensemble"), ...ofServers],
  "cli/lib/server_start/": [...unit("cli/lib/server_start"), ...ofServers],
  "cli/lib/status/": [...unit("cli/lib/status"), ...ofServers],
  "cli/lib/": [
    ...unit("cli/lib", "cli/shell", "cli/server"),
    ...flagTables,
    ...ofData,
    ...e2e("cli/monitor/doctor", "cli/target"),
  ],
  "cli/data/mirror/": [...unit("cli/data"), ...e2e("server/server_flags", "cli/data/lost_data")],
  "cli/data/recover_quorum/": [
    ...unit("cli/data"),
    ...e2e("cli/transcripts", "cli/data/recover_quorum", "cli/data/lost_data"),
  ],
  "cli/data/": [
    ...unit("cli/data"),
    ...e2e("cli/transcripts"),
    ...ofData,
    ...e2e("cli/shell/import", "cli/data/lost_data"),
  ],
};
