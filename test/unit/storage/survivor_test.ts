import { expect, test } from "bun:test";
import { isBetter } from "../../../src/storage/recovery/survivor.ts";
import { dataOf } from "../../kit/histories.ts";

test("the best data has txns, then is whole, then of the latest epoch, then has the newest txn", () => {
  const best = [
    dataOf("1a1", { currentEpoch: 2 }),
    dataOf("1a3"),
    dataOf("1a3 1001r0:repair:1.3"),
    dataOf("1a2"),
    dataOf("3a9", { state: "damaged" }),
    dataOf("", { state: "whole" }),
    dataOf(""),
  ];
  for (const [at, one] of best.entries()) {
    expect(isBetter(one, one)).toBe(false);
    for (const worse of best.slice(at + 1)) {
      expect([isBetter(one, worse), isBetter(worse, one)]).toEqual([true, false]);
    }
  }
});
