import { join } from "node:path";
import { expect, test } from "bun:test";
import { prometheusText } from "../../../src/admin/http/prometheus.ts";
import { statusWithAllMetrics } from "../../kit/status.ts";

const files = join(import.meta.dir, "../../../packaging/monitoring");
/** Words of PromQL, and what stands for a value in Grafana. */
const notMetrics =
  /"[^"]*"|\[[^\]]*\]|\$\w+|\b(?:by|ignoring|without) \([^)]*\)|\b(?:zookeeper:up|and|count|increase|label_values|last_over_time|max|max_over_time|min|or|rate|sum|unless)\b|\b\w+(?==~?|!=)|\d+/g;

function families(): Set<string> {
  const text = prometheusText(statusWithAllMetrics());
  return new Set([...text.matchAll(/^(\w+)[ {]/gm)].map(([, name]) => name));
}

const namesIn = (expression: string) => expression.replace(notMetrics, "").match(/[a-z]\w+/g) ?? [];

test("the alerts use metrics that servers have", async () => {
  const { groups } = Bun.YAML.parse(await Bun.file(join(files, "alerts.yml")).text()) as {
    groups: { rules: { alert: string; expr: string }[] }[];
  };
  const names = groups.flatMap(({ rules }) => rules.flatMap(({ expr }) => namesIn(expr)));
  expect(names).toContain("zoon_role");
  expect(names.filter((name) => name !== "up" && !families().has(name))).toEqual([]);
});

test("the dashboard uses metrics that servers have", async () => {
  const { panels } = await Bun.file(join(files, "dashboard.json")).json() as {
    panels: { targets: { expr: string }[] }[];
  };
  const names = panels.flatMap(({ targets }) => targets.flatMap(({ expr }) => namesIn(expr)));
  expect(names).toContain("process_cpu_seconds_total");
  expect(names.filter((name) => !families().has(name))).toEqual([]);
});
