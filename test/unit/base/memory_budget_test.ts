import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { computeMemoryShares, memoryBudget } from "../../../src/base/memory_budget.ts";

const mebibyte = 2 ** 20;

test("from 256 MiB to 64 GiB the shares add up to the memory, and more memory gives a larger tree", () => {
  let treeBefore = 0;
  for (let memory = 256 * mebibyte; memory <= 65_536 * mebibyte; memory += 32 * mebibyte) {
    const shares = computeMemoryShares(memory);
    expect(memory - Object.values(shares).reduce((sum, bytes) => sum + bytes)).toBeWithin(0, 16);
    expect(shares.tree).toBeGreaterThan(treeBefore);
    treeBefore = shares.tree;
  }
});

test("the docs have the table", () => {
  const page = readFileSync(new URL("../../../docs/internals/limits.md", import.meta.url), "utf8");
  const rows = [...page.matchAll(/(?:\| +(?:\d+|of \d+ MiB) +){5}/g)]
    .map(([cells]) => cells.match(/\d+/g)!.map(Number));
  const columns = rows[0].map((memory) => Object.values(computeMemoryShares(memory * mebibyte)));
  expect(rows.slice(1)).toEqual(
    columns[0].map((_, row) => columns.map((column) => Math.round(column[row] / mebibyte))),
  );
});

test("maxTreeBytes and a large jute.maxbuffer override the budget", () => {
  const budgetOf = (bytesMax: number, frameBytesMax: number) =>
    memoryBudget(256 * mebibyte, { tree: { bytesMax }, limits: { frameBytesMax } });
  expect([budgetOf(1e9, 1e6).treeBytesMax, budgetOf(0, 1e6).treeBytesMax]).toEqual([1e9, Infinity]);
  expect(budgetOf(0, 5e7).linkQueueBytesMax).toBe(2e8);
});
