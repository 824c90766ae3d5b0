import { expect, test } from "bun:test";
import { Poller } from "../../../../../cli/lib/kit/poller.ts";

test("polls never overlap, and a stop during a poll leaves no timer", async () => {
  const polls: (() => void)[] = [];
  const timers = new Set<() => void>();
  const poller = new Poller(() => new Promise((done) => polls.push(done)), () => 10, (_, fire) => {
    timers.add(fire);
    return () => timers.delete(fire);
  });
  const joined = [poller.pollNow(), poller.pollNow()];
  polls[0]();
  await Promise.all(joined);
  expect([polls.length, timers.size]).toEqual([1, 1]);
  const second = poller.pollNow();
  poller.stop();
  polls[1]();
  await second;
  expect([polls.length, timers.size]).toEqual([2, 0]);
});
