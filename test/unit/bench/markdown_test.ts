import { describe, expect, test } from "bun:test";
import { numberText, ratioOrTieText, ratioText, tableText } from "../../../bench/markdown.ts";

describe("tables of figures", () => {
  test("numbers have two significant digits, and groups of thousands", () => {
    expect([0.1234, 9.999, 12.34, 123.4, 999.6, 1234.5, 1234567, 0].map(numberText)).toEqual(
      ["0.12", "10", "12", "120", "1,000", "1,200", "1,200,000", "0.0"],
    );
  });

  test("a ratio shows its minimum and maximum if they differ", () => {
    expect(ratioText({ median: 5, min: 4, max: 6 })).toBe("5.0× (4.0 to 6.0)");
    expect(ratioText({ median: 5, min: 4.999, max: 5.001 })).toBe("5.0×");
  });

  test.each([
    [0.75, 1.1, 1.3, "tie (0.75 to 1.3)"],
    [1.04, 1.4, 1.5, "tie (1.0 to 1.5)"],
    [1.06, 1.4, 1.5, "1.4× (1.1 to 1.5)"],
    [0.5, 0.7, 0.996, "tie (0.50 to 1.0)"],
    [0.5, 0.7, 0.994, "0.70× (0.50 to 0.99)"],
    [1, 1, 1, "tie"],
  ])("a ratio is a tie if its printed range includes 1: %d, %d and %d give %s", (min, median, max, text) => {
    expect(ratioOrTieText({ min, median, max })).toBe(text);
  });

  test("text is aligned left, numbers right", () => {
    expect(tableText(["a", "b"], [["x", "1"]])).toBe("| a | b |\n| --- | ---: |\n| x | 1 |");
  });
});
