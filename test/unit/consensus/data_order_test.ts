import { expect, test } from "bun:test";
import { chooseBestData } from "../../../src/consensus/data_order.ts";
import { dataOf } from "../../kit/replication/histories.ts";

const uncommitted = { committed: 0 };

test("the best data is chosen by these criteria in order: not empty, whole, latest epoch, highest zxid", () => {
  const best = [
    dataOf("1a1", { currentEpoch: 2 }),
    dataOf("1a3", uncommitted),
    dataOf("1a3 1001r0:repair:1.3", uncommitted),
    dataOf("1a2", uncommitted),
    dataOf("3a9", { state: "damaged" }),
    dataOf("3a8", { state: "damaged", currentEpoch: 4 }),
    dataOf("", { state: "whole" }),
    dataOf(""),
  ];
  for (const [at, one] of best.entries()) {
    for (const worse of best.slice(at + 1)) {
      expect([chooseBestData([one, worse]), chooseBestData([worse, one])]).toEqual([one, one]);
    }
  }
});

test("data of a later epoch loses to data that holds all its txns and more committed ones, as in an election", () => {
  const [setBack, whole] = [dataOf("1a3", { currentEpoch: 2 }), dataOf("1a5")];
  expect([chooseBestData([setBack, whole]), chooseBestData([whole, setBack])]).toEqual([whole, whole]);
});
