import { expect, test } from "bun:test";
import { ratioText } from "../../../bench/markdown.ts";
import { rateRow, ratioTable } from "../../../bench/ratio_table.ts";
import type { Result } from "../../../cli/bench/result.ts";

const rounds = (rates: readonly number[], serverUsPerRequest: number) =>
  rates.map((opsPerSecond) => ({ all: { opsPerSecond }, cpu: { serverUsPerRequest } }) as Result);
const sides = [rounds([80, 300, 90], 2), rounds([10, 100, 9], 8)];

test("the ratio of rates is the median of each round's ratio, not the ratio of medians", () => {
  expect(ratioTable("Apache", [rateRow("gets", sides)])).toContain("| 90 | 10 | 8.0× (3.0 to 10) |");
});

test("a row may lack the other side, and the ratio by CPU time", () => {
  const rows = [
    rateRow("gets", sides),
    { measure: "memory, MB", values: [[60, 70, 90], [140]] },
    { measure: "shell, ms", values: [[60]] },
  ];
  expect(ratioTable("Apache", rows).split("\n").slice(2)).toEqual([
    "| gets, /s | 90 | 10 | 8.0× (3.0 to 10) | 4.0× |",
    "| memory, MB | 70 | 140 | 0.50× | - |",
    "| shell, ms | 60 | - | - | - |",
  ]);
});

test("a table says tie if neither side won every round, unless it asks for plain ratios", () => {
  const rows = [{ measure: "sets", values: [[9, 11, 12], [10, 10, 10]] }];
  expect(ratioTable("Apache", rows)).toEndWith("| tie (0.90 to 1.2) |");
  expect(ratioTable("0.6.0", rows, { formatRatio: ratioText })).toEndWith("| 1.1× (0.90 to 1.2) |");
});

test("columns without a value are left out", () => {
  expect(ratioTable("Apache", [{ measure: "a", values: [[1]] }])).toStartWith("| measure | Zoon |\n");
});
