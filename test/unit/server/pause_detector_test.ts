import { expect, test } from "bun:test";
import { type Pause, PauseDetector } from "../../../src/server/periodic/pause_detector.ts";

test.each([
  ["timers that are on time show no pause", 105, 100, []],
  ["a frozen process", 1100, 0, [{ ms: 1000, busyMs: 0, idleMs: 1000 }]],
  ["long work", 1100, 1100, [{ ms: 1000, busyMs: 1000, idleMs: 0 }]],
])("%s: reported once, before the first timer runs", (_title, laterMs, usedMs, pauses) => {
  let [nowMs, cpuMs] = [0, 0];
  const timers: (() => void)[] = [];
  const setTimer = (_delayMs: number, fire: () => void) => {
    timers.push(fire);
    return { cancel() {} };
  };
  const detector = new PauseDetector({ monotonicMs: () => nowMs, setTimer }, () => cpuMs);
  const seen: (Pause | number)[] = [];
  detector.onPause((pause) => seen.push(pause));
  for (const delayMs of [100, 105]) detector.setTimer(delayMs, () => seen.push(delayMs));
  [nowMs, cpuMs] = [laterMs, usedMs];
  for (const fire of timers) fire();
  expect(seen).toEqual([...pauses, 100, 105]);
});
