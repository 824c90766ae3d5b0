import { join } from "node:path";
import { expect, test } from "bun:test";
import { formatPrometheus } from "../../../src/admin/http/prometheus.ts";
import { statusWithAllMetrics } from "../../kit/serving/status.ts";

const files = join(import.meta.dir, "../../../packaging/monitoring");
/** Words of PromQL, and what stands for a value in Grafana. */
const notMetrics =
  /"[^"]*"|\[[^\]]*\]|\$\w+|\b(?:by|ignoring|without) \([^)]*\)|\b(?:zookeeper:up|and|count|increase|label_values|last_over_time|max|max_over_time|min|or|rate|sum|unless)\b|\b\w+(?==~?|!=)|\d+/g;

const exported = formatPrometheus(statusWithAllMetrics());
/** The counters that Apache has, too. From 3.10 on it adds `_total` to their names. */
const apacheCounters = [...exported.matchAll(/^# TYPE (?!zoon_|process_)(\w+) counter$/gm)].map(([, name]) =>
  name
);

function families(): Set<string> {
  const names = [...exported.matchAll(/^(\w+)[ {]/gm)].map(([, name]) => name);
  return new Set([...names, ...apacheCounters.map((name) => `${name}_total`)]);
}

/** @returns The counters that an expression has in one spelling only. */
function oneSpelling(expression: string): string[] {
  const names = namesIn(expression);
  return apacheCounters.filter((name) => names.includes(name) !== names.includes(`${name}_total`));
}

const namesIn = (expression: string): string[] => expression.replace(notMetrics, "").match(/[a-z]\w+/g) ?? [];

test("the alerts use metrics that servers have", async () => {
  const { groups } = Bun.YAML.parse(await Bun.file(join(files, "alerts.yml")).text()) as {
    groups: { rules: { alert: string; expr: string }[] }[];
  };
  const names = groups.flatMap(({ rules }) => rules.flatMap(({ expr }) => namesIn(expr)));
  expect(groups.flatMap(({ rules }) => rules.flatMap(({ expr }) => oneSpelling(expr)))).toEqual([]);
  expect(names).toContain("zoon_role");
  expect(names.filter((name) => name !== "up" && !families().has(name))).toEqual([]);
});

test("the dashboard uses metrics that servers have", async () => {
  const { panels } = await Bun.file(join(files, "dashboard.json")).json() as {
    panels: { targets: { expr: string }[] }[];
  };
  const names = panels.flatMap(({ targets }) => targets.flatMap(({ expr }) => namesIn(expr)));
  expect(panels.flatMap(({ targets }) => targets.flatMap(({ expr }) => oneSpelling(expr)))).toEqual([]);
  expect(names).toContain("process_cpu_seconds_total");
  expect(names.filter((name) => !families().has(name))).toEqual([]);
});
