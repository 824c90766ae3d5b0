import { expect, test } from "bun:test";
import { diffData } from "../../../../../cli/lib/subtrees/text_diff.ts";

const diff = (before: string | null, after: string) =>
  diffData(before === null ? null : Buffer.from(before), Buffer.from(after));

test.each([
  ["80", "81", ["@@ -1,1 +1,1 @@", "-80", "+81"]],
  ["80", "80\n", ["@@ -1,1 +1,1 @@", "-80", "\\ No newline at end of file", "+80"]],
  [null, "a", ["@@ -0,0 +1,1 @@", "+a"]],
  [null, "", ["(no data -> 0 bytes)"]],
  ["a", "\0\0", ["(1 byte -> 2 bytes)"]],
  ["a", "\x1b[2J", ["@@ -1,1 +1,1 @@", "-a", "+\\x1b[2J"]],
])("the diff of %j and %j", (before, after, lines) => {
  expect(diff(before, after)).toEqual(lines);
});

test("a text with very many changes is shown as replaced", () => {
  const [before, after] = ["a", "b"].map((letter) => `${letter}\n`.repeat(3000));
  const lines = diff(before, after);
  expect([lines[0], lines.length]).toEqual(["@@ -1,3000 +1,3000 @@", 6001]);
});
