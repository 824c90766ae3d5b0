#!/usr/bin/env bun
/** Writes docs/reference/metrics.md from what a server exports. A test compares the two. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { formatPrometheus } from "../src/admin/http/prometheus.ts";
import { statusWithAllMetrics } from "../test/kit/serving/status.ts";
import { metricTexts } from "./metric_texts.ts";
import { root } from "../packaging/repository.ts";

export const metricPageFile: string = join(root, "docs", "reference", "metrics.md");

const head = `<!-- deno-fmt-ignore-file -->
<!-- Made by scripts/metric_page.ts -->
# Metrics

These are the metrics at [\`/metrics\`](../guide/operations.md#http). Names and types are Apache's, except for those
that begin with \`zoon_\`. \`mntr\` has most of them, with the prefix \`zk_\`. From 3.10 on, Apache adds \`_total\` to
the name of each counter at \`/metrics\`. Zoon does not, and its alerts and dashboard work with both.

- [Lines of \`mntr\`](mntr.md) lists what only that word prints.
- Times are in milliseconds, and sizes in bytes.
- The label \`key\` is the _namespace_: the first part of a znode's path.
- A summary also has \`NAME_count\` and \`NAME_sum\`. Its quantiles cover the last five minutes. Without a
  sample in that time they are \`NaN\`, or 0 in \`mntr\`.
`;

/** @throws {Error} If a metric has no text, or a text has no metric. */
export function metricPage(): string {
  const families = formatPrometheus(statusWithAllMetrics())
    .matchAll(/^# TYPE (\w+) (\w+)\n\w+(?:\{(?!quantile)(\w+)=)?/gm);
  const types = new Map(
    families.map(([, name, type, label]) => [name, label ? `${type}, by \`${label}\`` : type]),
  );
  const described = new Set(Object.values(metricTexts).flat().flatMap(([names]) => names.split(" ")));
  const unmatched = [...described.symmetricDifference(types)];
  if (unmatched.length > 0) {
    throw new Error(`Add or remove ${unmatched.join(", ")} in scripts/metric_texts.ts`);
  }

  const sections = Object.entries(metricTexts).map(([title, rows]) => {
    const lines = rows.map(([words, meaning]) => {
      const names = words.split(" ");
      const type = [...new Set(names.map((name) => types.get(name)))].join("; ");
      return `| \`${names.join("`, `")}\` | ${type} | ${meaning} |\n`;
    });
    return `## ${title}\n\n| metric | type | meaning |\n| --- | --- | --- |\n${lines.join("")}`;
  });
  return [head, ...sections].join("\n");
}

if (import.meta.main) writeFileSync(metricPageFile, metricPage());
