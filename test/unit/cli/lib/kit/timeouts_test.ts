import { expect, test } from "bun:test";
import { explainTimeout } from "../../../../../cli/lib/kit/text/timeouts.ts";

test.each([
  [3, "3 ms; for seconds write 3s"],
  [500, "500 ms"],
  [1_500, "1.5 s"],
  [90_000, "90 s"],
  [3_000_000, "50 min"],
  [7_200_000, "2 h"],
])("a timeout of %d ms is named %j", (ms, text) => {
  expect(explainTimeout(ms)).toBe(text);
});
