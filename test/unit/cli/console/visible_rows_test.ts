import { describe, expect, test } from "bun:test";
import {
  countLinesBelow,
  findLineNumber,
  findSortedIndex,
  type Line,
  listVisibleLines,
  type OpenZnode,
} from "../../../../cli/console/visible_rows.ts";

const leaf = (...names: string[]): OpenZnode => ({ names, open: [] });
/** /a, /b (open: x, y (open: 1, 2), z), /c (open, empty), /d */
const root: OpenZnode = {
  names: ["a", "b", "c", "d"],
  open: [[1, { names: ["x", "y", "z"], open: [[1, leaf("1", "2")]] }], [2, leaf()]],
};
const all = ["/", "/a", "/b", "/b/x", "/b/y", "/b/y/1", "/b/y/2", "/b/z", "/c", "/d"];
const paths = (lines: readonly Line[]) => lines.map(({ path }) => path);

describe("the lines of a tree", () => {
  test("stand below their parents", () => {
    const lines = listVisibleLines(root, 0, 100);
    expect(paths(lines)).toEqual(all);
    expect(lines.map(({ depth }) => depth)).toEqual([0, 1, 1, 2, 2, 3, 3, 2, 1, 1]);
    expect(lines.filter(({ isOpen }) => isOpen).map(({ path }) => path)).toEqual(["/", "/b", "/b/y", "/c"]);
    expect(countLinesBelow(root)).toBe(all.length - 1);
  });

  test("are the same in every window", () => {
    for (let from = 0; from <= all.length; from++) {
      for (let count = 0; count <= all.length; count++) {
        expect(paths(listVisibleLines(root, from, count))).toEqual(all.slice(from, from + count));
      }
    }
  });

  test("are found by path", () => {
    expect(all.map((path) => findLineNumber(root, path))).toEqual(all.map((_, line) => line));
    expect(["/e", "/a/x", "/b/y/3", "/c/x"].map((path) => findLineNumber(root, path))).toEqual([
      null,
      null,
      null,
      null,
    ]);
  });
});

test("a name's place is where it is or belongs", () => {
  const names = ["a", "c", "e"];
  expect(["a", "b", "c", "f"].map((name) => findSortedIndex(names, name))).toEqual([0, 1, 1, 3]);
});
