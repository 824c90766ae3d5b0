import { expect, test } from "bun:test";
import { fromFieldText, toFieldText } from "../../../../cli/console/web/changes/field_text.ts";

test.each([
  ["a\r\nb\r\n", "a\nB\n", "a\r\nB\r\n"],
  ["a\r\nb", "a\nb\nc\n", "a\r\nb\r\nc\r\n"],
  ["a\r\nb\nc\rd", "A\nb\nc\nd", "A\r\nb\nc\rd"],
  ["a\r\nb\nc\rd", "a\nnew\nb\nc\nd", "a\r\nnew\r\nb\nc\rd"],
  ["a\r\nb\nc\rd", "a\nc\nd", "a\r\nc\rd"],
  ["a\nb\r\nc", "a\nb", "a\nb"],
  ["", "a\nb", "a\nb"],
  ["a\rb\rc", "a\n\nb\nc", "a\r\rb\rc"],
  ["a\nb\rc", "a\nb\n\nc", "a\nb\r\rc"],
  ["a\rb\nc", "a\n\nc", "a\r\rc"],
  ["\uFEFFa", "Xa", "\uFEFFXa"],
  ["\uFEFFa", "\uFEFFpasted", "\uFEFFpasted"],
  ["\uFEFFa", "", ""],
  ["\uFEFF", "", "\uFEFF"],
])("%j, edited to %j, becomes %j", (before, typed, after) => {
  expect(fromFieldText(before, typed, before)).toBe(after);
  expect(toFieldText(after)).toBe(toFieldText(typed));
  expect(fromFieldText(after, toFieldText(before), before)).toBe(before);
});

test("a text that was emptied keeps its BOM and its kind of line end", () => {
  expect(fromFieldText("", "x\ny", "\uFEFFa\r\nb")).toBe("\uFEFFx\r\ny");
});

test.each([
  ["a\nc\nd", "a\r\nb\nc\rd"],
  ["", "a\r\nb\nc\rd"],
])("lines that return after the text was %j get their own line ends", (shortened, original) => {
  const before = fromFieldText(`${original}!`, `${shortened}!`, original);
  expect(fromFieldText(before, "a\nb\nc\nd!", original)).toBe(`${original}!`);
});
