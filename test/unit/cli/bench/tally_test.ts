import { expect, test } from "bun:test";
import { Tally } from "../../../../cli/bench/load/tally.ts";
import { seededRandom } from "../../../../src/base/random.ts";

function tallyOf(latenciesMs: readonly number[]): Tally {
  const tally = new Tally();
  for (const ms of latenciesMs) tally.addLatency(ms);
  return tally;
}

test("quantiles are at most 3% above what sorting gives, and never below", () => {
  const random = seededRandom(7);
  const all = Array.from({ length: 20_000 }, () => 2 ** (random.uint32() / 2 ** 32 * 24) / 1000);
  const tally = tallyOf(all);
  const sorted = all.map((ms) => Math.floor(ms * 1000) / 1000).sort((a, b) => a - b);
  for (const part of [0.001, 0.5, 0.9, 0.99, 0.999, 1]) {
    const exact = sorted[Math.ceil(sorted.length * part) - 1];
    expect(tally.quantileMs(part)).toBeGreaterThanOrEqual(exact);
    expect(tally.quantileMs(part)).toBeLessThanOrEqual(exact * 1.032);
  }
  expect(tally.maxMs).toBe(sorted.at(-1)!);
});

test("adding two, as JSON, is counting all in one", () => {
  const sum = new Tally();
  for (const part of [tallyOf([0.5, 7, 50]), tallyOf([7, 9000])]) {
    part.addError("NONODE", 2);
    sum.add(JSON.parse(JSON.stringify(part.serialize())));
  }
  expect(sum.serialize()).toEqual({ ...tallyOf([0.5, 7, 50, 7, 9000]).serialize(), errors: { NONODE: 4 } });
  expect(sum.failed).toBe(4);
});

test("without samples there are no figures, and a clock that went back counts as 0", () => {
  const none = new Tally();
  expect([none.quantileMs(0.99), none.maxMs, none.meanMs, none.deviationMs]).toEqual([
    null,
    null,
    null,
    null,
  ]);
  expect(tallyOf([-5]).maxMs).toBe(0);
});

test("a latency that is added several times at once counts as if one by one", () => {
  const atOnce = new Tally();
  atOnce.addLatency(7, 3);
  expect(atOnce.serialize()).toEqual(tallyOf([7, 7, 7]).serialize());
});

test("mean and deviation are those of the latencies", () => {
  expect(tallyOf([1, 3])).toMatchObject({ meanMs: 2, deviationMs: 1 });
  // A goal judges the mean before it is rounded.
  expect(tallyOf([1, 1, 1.0015]).meanMs).toBeGreaterThan(1);
});

test("counts between edges add up to the total", () => {
  expect(tallyOf([0.002, 0.0625, 0.07, 1000]).latenciesUs.countValuesBetween([0, 64, 128])).toEqual([
    2,
    1,
    1,
  ]);
});
