import { expect, test } from "bun:test";
import { runVirtualRound } from "./_virtual_round.ts";

test("an open loop keeps its rate", async () => {
  const { all, remarks } = await runVirtualRound("get=10,set=1", { rate: 200, durationMs: 1000 });
  expect([all.count, all.failed, remarks]).toEqual([200, 0, []]);
  expect(all.maxMs).toBeLessThan(3);
});

test.each([
  ["get", null],
  ["set", 200],
  ["watch", null],
  ["connect", null],
])("requests to a server that hangs count with their wait: %s at a rate of %p", async (mix, rate) => {
  const { all, operations, ratesPerSecond, remarks, problem } = await runVirtualRound(
    mix,
    { rate, durationMs: 1000 },
    [{ hangsMs: [300, 4000] }],
  );
  expect(operations[0].errors.NOTANSWERED).toBeGreaterThan(0);
  expect(all.maxMs).toBeGreaterThan(2500);
  expect([ratesPerSecond.length, ratesPerSecond.at(-1)]).toEqual([5, 0]);
  expect(remarks).toContain("No request succeeded for 0.7 s, from 0.3 s on.");
  expect(problem).toBe("no request succeeded in its last 0.7 s");
});

test("in an open loop, requests that a pause delays count as late and are not left out", async () => {
  const { all } = await runVirtualRound("get", { rate: 400, durationMs: 1500 }, [{ hangsMs: [200, 700] }]);
  expect([all.count, all.failed]).toEqual([600, 0]);
  // A third of all requests were due in the pause. A closed loop would have sent one for each connection.
  expect(all.p90Ms).toBeGreaterThan(300);
});

test("a rate that is too high shows the rate that was reached, and each request that was due", async () => {
  const { all, remarks } = await runVirtualRound("set", { rate: 50_000, durationMs: 1000 }, [{
    serviceMs: 2,
  }]);
  expect(all.opsPerSecond).toBeWithin(495, 505);
  expect(all.count + all.failed).toBe(50_000);
  expect(all.p50Ms).toBeGreaterThan(400);
  expect(remarks.join()).toMatch(/asked for 50,000\/s, and \d+\/s succeeded/);
});

test("the requests of a server that hangs wait for it, and do not go to the other one", async () => {
  const { all, servers } = await runVirtualRound("get", { rate: 400, durationMs: 1000 }, [
    {},
    { hangsMs: [100, 700] },
  ]);
  expect(servers.map(({ count }) => count)).toEqual([200, 200]);
  expect(all.p90Ms).toBeGreaterThan(400);
});

test.each([
  ["get=10,set=1", 20],
  ["get=300,set=1", null],
])("writes count as stopped only while one waits: %s at a rate of %p", async (mix, rate) => {
  const healthy = await runVirtualRound(mix, { rate, durationMs: 2000 });
  expect(healthy.operations.map(({ operation }) => operation)).toEqual(["get", "set"]);
  expect(healthy.longestWriteSilenceMs).toBeLessThan(10);
  expect(healthy.longestSilenceMs).toBeLessThan(3);
});

test.each([200, null])("a pause stops the writes for its length, at a rate of %p", async (rate) => {
  const paused = await runVirtualRound("get=3,set=1", { rate, durationMs: 1000 }, [{ hangsMs: [200, 700] }]);
  expect(paused.longestWriteSilenceMs).toBeWithin(450, 520);
});

test("a hand-over of the fair lock wakes one connection, and one of the naive lock wakes the herd", async () => {
  const countEvents = async (mix: string) =>
    (await runVirtualRound(mix, { connections: 10, durationMs: 1000 })).watchEventsPerHandOver;
  expect(await countEvents("lock")).toBeWithin(0.9, 1.01);
  expect(await countEvents("herd-lock")).toBeGreaterThan(5);
});
