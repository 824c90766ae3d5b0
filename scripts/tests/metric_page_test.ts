import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../packaging/repository.ts";
import { metricPage, metricPageFile } from "../metric_page.ts";

test('the page of metrics is up to date: "npm run docs:metrics" writes it', async () => {
  expect(await Bun.file(metricPageFile).text()).toBe(metricPage());
});

// The page is made from one server, which could lack the state that a metric needs.
test.each(["gauges.ts", "own_metrics.ts", "http/prometheus.ts"])(
  "each metric in %s is on the page",
  (file) => {
    const source = readFileSync(join(root, "src", "admin", file), "utf8");
    const names = source.match(
      /(?<=(?:\b(?:gauge|counter|add\w+)\(|(?<!label: |\[\] = )\[|name:)\s*")\w+(?=",)/g,
    )!;
    const page = metricPage();
    expect(names.length).toBeGreaterThan(5);
    expect(names.filter((name) => !new RegExp(`\`(?:zoon_)?${name}\``).test(page))).toEqual([]);
  },
);
