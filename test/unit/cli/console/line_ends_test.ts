import { expect, test } from "bun:test";
import { keepLineEnds } from "../../../../cli/console/web/changes/line_ends.ts";

test.each([
  ["a\r\nb\r\n", "a\nB\n", "a\r\nB\r\n"],
  ["a\r\nb", "a\nb\nc\n", "a\r\nb\r\nc\r\n"],
  ["a\r\nb\nc\rd", "A\nb\nc\nd", "A\r\nb\nc\rd"],
  ["a\r\nb\nc\rd", "a\nnew\nb\nc\nd", "a\r\nnew\r\nb\nc\rd"],
  ["a\r\nb\nc\rd", "a\nc\nd", "a\r\nc\rd"],
  ["a\nb\r\nc", "a\nb", "a\nb"],
  ["", "a\nb", "a\nb"],
])("%j, edited to %j, becomes %j", (before, typed, after) => {
  expect(keepLineEnds(before, typed, before)).toBe(after);
});

test("a text that was emptied keeps its kind of line end", () => {
  expect(keepLineEnds("", "x\ny", "a\r\nb")).toBe("x\r\ny");
});
