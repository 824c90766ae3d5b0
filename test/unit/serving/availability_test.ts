import { expect, test } from "bun:test";
import { ServerMetrics } from "../../../src/metrics/server_metrics.ts";
import { makeMetricsAgingTask } from "../../../src/server/periodic/periodic_tasks.ts";
import { Availability } from "../../../src/serving/availability.ts";

function setUp() {
  const metrics = new ServerMetrics();
  const { electionTime, unavailableTime, leaderUnavailableTime } = metrics;
  const sums = () => [electionTime, unavailableTime, leaderUnavailableTime].map(({ sum }) => sum);
  return { metrics, sums, availability: new Availability(metrics, 100) };
}

test("a server is unavailable from its start until it serves, and an election is a part of that", () => {
  const { metrics, sums, availability } = setUp();
  availability.onLooking(105);
  availability.onElected({ leader: 1, electionEpoch: 1 }, 125);
  availability.onServing(false, 140);
  expect(sums()).toEqual([20, 40, 0]);
  expect(metrics.lookings.value).toBe(1);
});

test("a leader that a reconfiguration designates was not elected; an outage after service is a new one", () => {
  const { metrics, sums, availability } = setUp();
  availability.onLooking(100);
  availability.onElected({ leader: 1, electionEpoch: 1 }, 100);
  availability.onServing(false, 100);
  availability.onRoleEnded(300);
  availability.onElected({ leader: 2, electionEpoch: -1 }, 310);
  availability.onServing(true, 320);
  expect(sums()).toEqual([0, 20, 20]);
  expect(metrics.electionTime.count).toBe(1);
});

test("a return to the same leader is no recent election, but counts in Apache's metrics", () => {
  const { metrics, availability } = setUp();
  const elect = (leader: number, electionEpoch: number, isDesignated = false) => {
    availability.onRoleEnded(100);
    if (!isDesignated) availability.onLooking(100);
    availability.onElected({ leader, electionEpoch }, 100);
    availability.onServing(false, 100);
    return metrics.recentElections;
  };
  expect([elect(3, 1), elect(3, 1), elect(3, 1)]).toEqual([1, 1, 1]);
  expect([metrics.lookings.value, metrics.electionTime.count]).toEqual([3, 3]);
  expect([elect(3, 2), elect(2, 2)]).toEqual([2, 3]);
  expect([elect(1, -1, true), elect(1, -1), elect(1, -1, true)]).toEqual([4, 4, 5]);
});

test("an election is recent for five minutes, or until srst", () => {
  const { metrics, availability } = setUp();
  const aging = makeMetricsAgingTask(metrics);
  availability.onElected({ leader: 1, electionEpoch: 1 }, 100);
  expect([1, 2, 3, 4, 5].map((minute) => (aging.run(minute * 60_000), metrics.recentElections)))
    .toEqual([1, 1, 1, 1, 0]);
  availability.onElected({ leader: 2, electionEpoch: 2 }, 100);
  metrics.reset();
  expect(metrics.recentElections).toBe(0);
});
