import { expect, test } from "bun:test";
import { Schedule } from "../../../../cli/bench/load/schedule.ts";

function scheduleOf(rate: number, lanes: number, length = Infinity): Schedule {
  const schedule = new Schedule(rate, lanes);
  schedule.restart(0, length);
  return schedule;
}

test("the lag of the timer is no latency, but a stall of the bench is", () => {
  const schedule = scheduleOf(100, 1);
  const [lane] = schedule.lanes;
  expect([0.9, 0.9, 10.4, 50].map((nowMs) => schedule.takeDueRequest(lane, nowMs, true))).toEqual([
    0.9,
    NaN,
    10.4,
    22,
  ]);
});

test("a request that waits for its connection counts from the time at which it was due", () => {
  const schedule = scheduleOf(1000, 2);
  const [hanging, other] = schedule.lanes;
  expect(schedule.takeDueRequest(hanging, 0, false)).toBeNaN();
  expect([1, 3, 5].map((nowMs) => schedule.takeDueRequest(other, nowMs, true))).toEqual([1, 3, 5]);
  expect([hanging, other].map((lane) => schedule.countOverdue(lane, 5))).toEqual([3, 0]);
  expect([1, 2, 3, 4].map(() => schedule.takeDueRequest(hanging, 5, true))).toEqual([0, 2, 4, NaN]);
});

test("a late timer does not make the requests of one connection wait for each other", () => {
  const schedule = scheduleOf(4000, 1);
  const [lane] = schedule.lanes;
  for (const nowMs of [1, 1.125, 1.25]) {
    expect([true, false].map((hasRoom) => schedule.takeDueRequest(lane, nowMs, hasRoom))).toEqual([
      nowMs,
      NaN,
    ]);
  }
});

test("lanes take turns in order, however many requests have become due, and none after the last request", () => {
  const schedule = scheduleOf(1e6, 3, 1000);
  expect([1, 2, 3, 4, 5].map(() => schedule.takeNextDueLane(10))).toEqual([0, 1, 2, 0, -1]);
  expect(schedule.lanes.map((lane) => schedule.countOverdue(lane, 10))).toEqual([334, 333, 333]);
});
