import { describe, expect, test } from "bun:test";
import { numberText, spreadText, tableText } from "../../../bench/markdown.ts";

describe("tables of figures", () => {
  test("numbers have two significant digits, and groups of thousands", () => {
    expect([0.1234, 9.999, 12.34, 123.4, 999.6, 1234.5, 1234567, 0].map(numberText)).toEqual(
      ["0.12", "10", "12", "120", "1,000", "1,200", "1,200,000", "0.0"],
    );
  });

  test("a spread shows its minimum and maximum if they differ", () => {
    expect(spreadText({ median: 5, min: 4, max: 6 })).toBe("5.0 (4.0 to 6.0)");
    expect(spreadText({ median: 5, min: 4.999, max: 5.001 })).toBe("5.0");
  });

  test("text is aligned left, numbers right", () => {
    expect(tableText(["a", "b"], [["x", "1"]])).toBe("| a | b |\n| --- | ---: |\n| x | 1 |");
  });
});
