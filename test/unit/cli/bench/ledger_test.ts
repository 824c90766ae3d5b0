import { expect, test } from "bun:test";
import type { BenchConnection } from "../../../../cli/bench/load/bench_connection.ts";
import { Ledger, noCounter, toCounterId } from "../../../../cli/bench/load/ledger.ts";

test("the ledger counts acknowledged writes by their counters, and those without a reply apart", () => {
  const ledger = new Ledger();
  const [one, other] = [{}, {}] as BenchConnection[];
  const [key, otherKey, directory] = [
    toCounterId("sets", 7),
    toCounterId("sets", 8),
    toCounterId("creates", 7),
  ];
  for (const counter of [key, noCounter, directory, directory]) ledger.onSent(one, counter);
  for (let turn = 0; turn < 2; turn++) ledger.onSent(other, key, otherKey);
  ledger.onSent(other, noCounter);
  for (const isSuccess of [true, true, false, true]) ledger.onReply(one, isSuccess);
  ledger.onReply(other, true);
  ledger.onLost(other);
  expect(ledger.serialize()).toEqual({ acknowledged: [[key, 2], [directory, 1], [otherKey, 1]], unknown: 1 });
});
