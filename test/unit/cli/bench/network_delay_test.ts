import { expect, spyOn, test } from "bun:test";
import { checkTimers } from "../../../../cli/bench/network_delay.ts";

/** Checks a delay on a machine whose waits last these times, one after another. */
async function check(delayMs: number, ...waitsMs: number[]): Promise<string> {
  let [nowMs, waits] = [0, 0];
  using _clock = spyOn(performance, "now").mockImplementation(() => nowMs);
  const sleep = () => Promise.resolve(void (nowMs += waitsMs[Math.min(waits++, waitsMs.length - 1)]));
  return await checkTimers(delayMs, sleep).then(() => "kept", ({ message }) => message);
}

test("a delay is refused if the timers are too coarse for it, and the advised one is kept", async () => {
  expect(await check(2, 0.5, 15.5))
    .toBe("This machine cannot keep --network-delay 2ms: its timers are 15.0 ms late. Use at least 300ms");
  expect(await check(299, 15.5)).toContain("cannot keep");
  expect(await check(300, 15.5)).toBe("kept");
  expect(await check(2, 0.76)).toContain("cannot keep");
  expect(await check(2, 0.75)).toBe("kept");
});

test("other work on the machine is not taken for a coarse timer", async () => {
  expect(await check(2, 9, 4, 30, 7, 0.6, 12)).toBe("kept");
});
