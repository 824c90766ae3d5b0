/** The alerts that we ship, as Prometheus' own tool evaluates them. */
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "bun:test";
import { root } from "../../packaging/repository.ts";
import { runProcessSync } from "../kit/processes/process.ts";
import { makeTempPath } from "../kit/processes/temporary.ts";
import { ensurePrometheus } from "./prometheus_install.ts";

/** Values of a server's metrics, as promtool writes series. A name may have labels. */
type Metrics = Readonly<Record<string, number | string>>;

const member = { up: 1, quorum_size: 3, znode_count: 5 };
const roles = (own: string) =>
  Object.fromEntries(
    ["leader", "follower", "standalone"].map((role) => [`zoon_role role="${role}"`, Number(role === own)]),
  );
const apacheLeader = { ...member, synced_followers: 2, synced_non_voting_followers: 0 };
const leader = { ...apacheLeader, ...roles("leader") };
const follower = { ...member, ...roles("follower") };
const looking = { ...member, ...roles("") };
const files = (open: number, most: number) => ({
  ...leader,
  open_file_descriptor_count: open,
  max_file_descriptor_count: most,
});

/**
 * The servers of each ensemble, the alerts that fire after 15 minutes as `name ensemble`, and the labels of
 * all targets.
 */
type Case = readonly [ensembles: Record<string, Metrics[]>, alerts: string[], target?: string];

const cases: Readonly<Record<string, Case>> = {
  "all is well": [{ a: [leader, follower] }, []],
  "an Apache server leads": [{ a: [apacheLeader, follower] }, []],
  "standalone servers": [{
    a: [{ up: 1, znode_count: 5, looking_count: 0 }],
    b: [{ up: 1, znode_count: 5, ...roles("standalone") }],
  }, []],
  "one of two ensembles has no leader": [
    { a: [leader, follower], b: [looking, { up: 0 }] },
    ["NoLeader b", "ServerDoesNotServe b", "ServerDown b"],
  ],
  "Apache's servers have no leader": [{ a: [member, member] }, ["NoLeader a"]],
  "an Apache server is read-only": [{ a: [{ up: 1, znode_count: 5, looking_count: 1 }] }, ["NoLeader a"]],
  "a follower without a vote does not replace a voter": [{
    a: [{ ...leader, synced_non_voting_followers: 1 }],
  }, ["FollowerMissing a"]],
  "all servers are down": [{ a: [{ up: 0 }] }, ["NoLeader a", "ServerDown a"]],
  "one job scrapes all pods, also those of other programs": [
    { a: [leader, follower], b: [{ up: "1 1 0x13", znode_count: "5 5 stale" }], c: [{ up: 0 }, { up: 1 }] },
    ["NoLeader b", "ServerDown b"],
    'job="kubernetes-pods"',
  ],
  "a pod of our manifest has never answered": [
    { a: [{ up: 0 }] },
    ["NoLeader a", "ServerDown a"],
    'job="kubernetes-pods",app="zookeeper"',
  ],
  "a follower is missing": [{ a: [{ ...leader, synced_followers: 1 }] }, ["FollowerMissing a"]],
  "files run out, or the system does not tell": [{ a: [files(900, 1000)], b: [files(-1, -1)] }, [
    "FilesRunOut a",
  ]],
  "the disk fails or is slow": [
    {
      a: [{ ...leader, zoon_disk_error: 1 }],
      b: [{ ...leader, fsynctime_sum: "0+2000x15", fsynctime_count: "0+10x15" }],
    },
    ["DiskError a", "SlowDisk b"],
  ],
  "a server is sick, was sick at one scrape, or was so long ago": [
    {
      a: [{ ...leader, 'zoon_sick cause="disk"': 1, 'zoon_sick cause="port"': 0 }],
      b: [{ ...leader, 'zoon_sick cause="port"': "0x12 1 0 0" }],
      c: [{ ...leader, 'zoon_sick cause="standstill"': "0x12 1 0 0" }],
      d: [{ ...leader, 'zoon_sick cause="disk"': "1x5 0x9" }],
      e: [{ ...leader, zoon_blocked_quorum_ports: 1 }],
    },
    ["DiskHangs a", "FollowerCouldNotLead e", "QuorumPortBlocked b", "ServerStoodStill c"],
  ],
  "counters grow": [
    {
      a: [{
        ...leader,
        digest_mismatches_count: "0+1x15",
        unavailable_time_count: "0+1x15",
        connection_rejected: "0+1x15",
      }],
    },
    ["DataDiffers a", "ManyElections a", "ConnectionsRefused a"],
  ],
  "a digest differs while nobody writes, or has differed long ago": [
    {
      a: [{ ...leader, zoon_digest_differs: 1, digest_mismatches_count: 1 }],
      b: [{ ...leader, zoon_digest_differs: 0, digest_mismatches_count: 1 }],
    },
    ["DataDiffers a"],
  ],
  "counters of Apache 3.10 grow": [
    {
      a: [{
        ...apacheLeader,
        digest_mismatches_count_total: "0+1x15",
        unavailable_time_count: "0+1x15",
        connection_rejected_total: "0+1x15",
      }],
    },
    ["DataDiffers a", "ManyElections a", "ConnectionsRefused a"],
  ],
  "a server of Apache 3.10 is read-only": [{ a: [{ up: 1, znode_count: 5, looking_count_total: 1 }] }, [
    "NoLeader a",
  ]],
  "the leadership is handed over again and again, or in one rolling restart": [
    {
      a: [{ ...leader, looking_count: 1, unavailable_time_count: "1+1x15" }],
      b: [{ ...leader, looking_count: 1, unavailable_time_count: "1x5 2 3 1 2x6" }],
    },
    ["ManyElections a"],
  ],
  "a follower fails again and again to rejoin its leader": [
    { a: [leader, { ...follower, looking_count: "1+1x15", unavailable_time_count: "1x14 2" }] },
    [],
  ],
  "the tree is nearly full, is full, or has no limit": [
    {
      a: [{ ...leader, zoon_tree_bytes: 80, zoon_max_tree_bytes: 100, zoon_tree_full_refused_writes: 7 }],
      b: [{ ...leader, zoon_tree_full_refused_writes: "0+1x15" }],
      c: [{ ...leader, zoon_tree_bytes: 80, zoon_max_tree_bytes: 0 }],
    },
    ["TreeNearlyFull a", "TreeFull b"],
  ],
  "a limit on clients is near, is reached, or is far": [
    {
      a: [{ ...leader, 'zoon_limit_used limit="watches"': 80, 'zoon_limit_warning limit="watches"': 80 }],
      b: [{ ...leader, 'zoon_limit_refusals limit="connections"': "0+1x15" }],
      c: [{ ...leader, 'zoon_limit_used limit="watches"': 79, 'zoon_limit_warning limit="watches"': 80 }],
    },
    ["LimitNearlyReached a", "LimitReached b"],
  ],
  "sequence numbers run out, or have": [
    {
      a: [{ ...leader, 'zoon_sequence_numbers_left path="/l"': 1e9 }],
      b: [{ ...leader, 'zoon_sequence_numbers_left path="/l"': 0 }],
    },
    ["SequenceNumbersRunOut a", "SequenceNumbersRunOut b"],
  ],
  "requests wait, and a certificate ends": [
    { a: [{ ...leader, outstanding_requests: 2000, zoon_tls_certificate_days_left: 3 }] },
    ["RequestsWait a", "CertificateExpires a"],
  ],
};

function seriesOf(ensembles: Record<string, Metrics[]>, target = 'job="zookeeper"') {
  return Object.entries(ensembles).flatMap(([ensemble, servers]) =>
    servers.flatMap((metrics, at) =>
      Object.entries(metrics).map(([metric, value]) => {
        const [name, ...labels] = metric.split(" ");
        const all = [target, `ensemble="${ensemble}"`, `instance="${ensemble}${at}"`, ...labels];
        return {
          series: `${name}{${all.join(",")}}`,
          values: typeof value === "number" ? `${value}+0x15` : value,
        };
      })
    )
  );
}

const rulesFile = join(root, "packaging/monitoring/alerts.yml");

test("each alert has a case in which it fires", () => {
  const shipped = readFileSync(rulesFile, "utf8").match(/(?<=\balert: +)\S+/g);
  const fired = Object.values(cases).flatMap(([, alerts]) => alerts);
  expect(new Set(fired.map((alert) => `ZooKeeper${alert.split(" ")[0]}`))).toEqual(new Set(shipped));
});

test("each alert fires when it should, and at no other time", () => {
  const tests = Object.entries(cases).map(([name, [ensembles, alerts, target]]) => ({
    name,
    interval: "1m",
    input_series: seriesOf(ensembles, target),
    promql_expr_test: [{
      expr: 'group by (alertname, ensemble) (ALERTS{alertstate="firing"})',
      eval_time: "15m",
      exp_samples: alerts.map((alert) => alert.split(" "))
        .map(([alert, ensemble]) => ({
          labels: `{alertname="ZooKeeper${alert}",ensemble="${ensemble}"}`,
          value: 1,
        })),
    }],
  }));
  const file = makeTempPath("test.yml");
  writeFileSync(file, JSON.stringify({ rule_files: [rulesFile], tests }));
  const promtool = join(dirname(ensurePrometheus()), "promtool");
  const { code, out, err } = runProcessSync([promtool, "test", "rules", file]);
  expect({ code, output: out + err }).toEqual({ code: 0, output: expect.stringContaining("SUCCESS") });
});
