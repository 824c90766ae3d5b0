import { describe, expect, test } from "bun:test";
import type { Style } from "../../../../../cli/lib/kit/text/style.ts";
import { formatTableLines, truncateToWidth } from "../../../../../cli/lib/kit/text/table.ts";
import { slowTest } from "../../../../kit/runner/quick_run.ts";

const columns = [
  { title: "name" },
  { title: "size", right: true, expendable: 2 },
  { title: "pid", right: true, expendable: 1 },
  { title: "why" },
] as const;
const rows = [["a", "10", "7", ""], ["longer", "9", "1234", "it broke"]];

describe("formatTableLines()", () => {
  test("sets words to the left, numbers to the right, and leaves no blanks at the ends", () => {
    expect(formatTableLines(columns, rows)).toEqual([
      "name    size   pid  why",
      "a         10     7",
      "longer     9  1234  it broke",
    ]);
  });

  test("leaves out expendable columns before it cuts cells", () => {
    expect(formatTableLines(columns, rows, { width: 25 })).toEqual([
      "name     pid  why",
      "a          7",
      "longer  1234  it broke",
    ]);
    expect(formatTableLines(columns, rows, { width: 16 })).toEqual(["name    why", "a", "longer  it broke"]);
    expect(formatTableLines(columns, rows, { width: 12 })).toEqual(["name    why", "a", "longer  it …"]);
  });

  test("a cut cell in the middle makes no line wider than allowed", () => {
    const three = [{ title: "a" }, { title: "b" }, { title: "c" }];
    for (let width = 1; width < 30; width++) {
      for (const line of formatTableLines(three, [["12345678", "abcdefghij", "xyz"]], { width })) {
        expect(Bun.stringWidth(line)).toBeLessThanOrEqual(width);
      }
    }
  });

  test("styles apply to the text, not to the padding", () => {
    const paint = (style: Style, text: string) => `<${style}>${text}</>`;
    expect(
      formatTableLines(
        [{ title: "a", right: true }, { title: "b" }],
        [["1", { text: "x", style: "red" }], ["22", "yy"]],
        { paint },
      ),
    ).toEqual([" <dim>a</>  <dim>b</>", " 1  <red>x</>", "22  yy"]);
  });

  test("counts columns of the terminal, not characters", () => {
    expect(formatTableLines([{ title: "" }, { title: "" }], [["漢字", "x"], ["abcd", "y"]]).slice(1)).toEqual(
      [
        "漢字  x",
        "abcd  y",
      ],
    );
  });
});

test("cut() marks what it leaves out and never exceeds the width", () => {
  expect(truncateToWidth("abcdef", 6)).toBe("abcdef");
  expect(truncateToWidth("abcdef", 4)).toBe("abc…");
  expect(truncateToWidth("漢字漢字", 4)).toBe("漢…");
  expect(truncateToWidth("abc", 0)).toBe("");
});

slowTest("a table may have a million rows", () => {
  const rows = Array.from({ length: 1_000_000 }, (_, at) => [String(at)]);
  expect(formatTableLines([{ title: "n", right: true }], rows)[1]).toBe("     0");
});
