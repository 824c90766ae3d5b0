/** A real Prometheus scrapes a server, and finds the series that dashboards and alerts use. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "bun:test";
import { startProcess } from "../kit/processes/process.ts";
import { startServer } from "../kit/processes/server.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { until } from "../kit/wait.ts";
import { WireSession } from "../wire/session.ts";
import { freePort } from "../../src/local_ensemble/free_port.ts";
import { ensurePrometheus } from "./prometheus_install.ts";
import { absentFamilies, alertConditions, dashboardQueries } from "./prometheus_queries.ts";

/** Alert conditions about what Zoon does not export. */
const silentAlerts = [
  "increase(stale_requests_dropped[5m])",
  `jvm_memory_bytes_used{area="heap"} / jvm_memory_bytes_max{area="heap"}`,
  "response_packet_cache_hits / (response_packet_cache_hits + response_packet_cache_misses)",
];

/** A series in a reply of Prometheus. */
interface Series {
  readonly value: readonly [seconds: number, text: string];
}

test("dashboard 10465 and the public alert rules find their series in a real Prometheus", async () => {
  const prometheus = ensurePrometheus();
  const directory = makeTempDir();
  const [client, quorum, election, metrics, web] = await Promise.all(Array.from({ length: 5 }, freePort));
  const zooCfg = join(directory, "zoo.cfg");
  // An ensemble of one: a leader has more figures than a standalone server.
  writeFileSync(
    zooCfg,
    `dataDir=${directory}/data
clientPort=${client}
clientPortAddress=127.0.0.1
initLimit=10
syncLimit=5
standaloneEnabled=false
server.1=127.0.0.1:${quorum}:${election}
metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
metricsProvider.httpHost=127.0.0.1
metricsProvider.httpPort=${metrics}
`,
  );
  mkdirSync(join(directory, "data"));
  writeFileSync(join(directory, "data", "myid"), "1\n");
  await using server = await startServer({ words: [zooCfg] });
  const session = await WireSession.open(server);
  await session.create("/app", { data: "x" });
  await session.getData("/app");
  await session.close();

  const alerts = alertConditions.map(([expression, comparison], at) => ({
    alert: `Alert${at}`,
    expr: `${expression} ${comparison}`,
  }));
  // JSON is YAML, too.
  writeFileSync(
    join(directory, "rules.yml"),
    JSON.stringify({ groups: [{ name: "zookeeper", interval: "1s", rules: alerts }] }),
  );
  writeFileSync(
    join(directory, "prometheus.yml"),
    JSON.stringify({
      global: { scrape_interval: "500ms", scrape_timeout: "500ms" },
      rule_files: ["rules.yml"],
      scrape_configs: [{ job_name: "zookeeper", static_configs: [{ targets: [`127.0.0.1:${metrics}`] }] }],
    }),
  );
  await using monitor = startProcess([
    prometheus,
    `--config.file=${directory}/prometheus.yml`,
    `--storage.tsdb.path=${directory}/prometheus`,
    `--web.listen-address=127.0.0.1:${web}`,
  ]);
  const api = async (path: string) => {
    const response = await fetch(`http://127.0.0.1:${web}/api/v1/${path}`);
    const { data, error } = await response.json() as { data: unknown; error?: string };
    if (error !== undefined) throw new Error(`${decodeURIComponent(path)}: ${error}`);
    return data;
  };
  const queryAt = async (time: string, expression: string) =>
    (await api(`query?time=${time}&query=${encodeURIComponent(expression)}`) as { result: Series[] }).result;

  // Rates need two scrapes. A scrape can time out, so all queries ask about the moment of one that did not.
  const time = await monitor.until("two scrapes", async () => {
    const found = await queryAt("", "timestamp(znode_count) and on() rate(packets_received[1m])").catch(
      () => [],
    );
    return found.at(0)?.value[1];
  });
  const query = (expression: string) => queryAt(time, expression);
  expect((await query("znode_count"))[0].value[1]).toBe("6");
  const missing: string[] = [];
  for (const [family, expression] of dashboardQueries) {
    if ((await query(expression)).length === 0) missing.push(family);
  }
  expect(missing).toEqual([...absentFamilies]);

  const silent: string[] = [];
  for (const [expression] of alertConditions) {
    if ((await query(expression)).length === 0) silent.push(expression);
  }
  expect(silent).toEqual(silentAlerts);

  const rules = await until("the rules' first evaluation", async () => {
    const { groups } = await api("rules") as { groups: { rules: { health: string; name: string }[] }[] };
    return groups[0].rules.every(({ health }) => health !== "unknown") ? groups[0].rules : undefined;
  });
  expect(rules.filter(({ health }) => health !== "ok")).toEqual([]);
});
