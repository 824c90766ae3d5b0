import { expect, test } from "bun:test";
import { diffAllLines, findChangedLines, pairLines } from "../../../../cli/console/web/line_diff.ts";
import { slowTest } from "../../../kit/runner/quick_run.ts";

const diff = (before: string, after: string) =>
  findChangedLines(before, after).map(({ sign, text }) => sign + text).join("|");

test("changed lines are shown with some that were kept", () => {
  expect(diff("a\nb\nc", "a\nx\nc")).toBe(" a|-b|+x| c");
  expect(diff("1\n2\n3\n4\n5\n6\n7\n8\n9", "1\n2\n3\n4\n5\n7\n8\n9")).toBe(" 3| 4| 5|-6| 7| 8| 9");
  expect(diff("a\nb\nc\nd", "b\nx\nd\ne")).toBe("-a| b|-c|+x| d|+e");
  expect(diff("", "a")).toBe("+a");
  expect(diff("a", "a")).toBe(" a");
});

test("texts with thousands of changed lines are compared, too", () => {
  const lines = (mark: string) => Array.from({ length: 3000 }, (_, i) => `${mark}${i}`).join("\n");
  expect(findChangedLines(lines("a"), lines("b"))).toHaveLength(6000);
});

test("lines that were replaced stand beside each other", () => {
  const sides = pairLines(findChangedLines("a\nold\nb", "a\nnew\nmore\nb"))
    .map(({ before, after }) => [before?.text ?? null, after?.text ?? null]);
  expect(sides).toEqual([["a", "a"], ["old", "new"], [null, "more"], ["b", "b"]]);
});

slowTest("no line is lost if the comparison takes too long", () => {
  const texts = [3, 7].map((step) => Array.from({ length: 100_000 }, (_, i) => `${i * step % 11}`));
  const lines = diffAllLines(texts[0], texts[1]);
  const without = (left: string) => lines.filter(({ sign }) => sign !== left).map(({ text }) => text);
  expect([without("+"), without("-")]).toEqual(texts);
});
