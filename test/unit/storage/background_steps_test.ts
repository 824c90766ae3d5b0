import { expect, test } from "bun:test";
import { BackgroundSteps } from "../../../src/storage/log/background_steps.ts";
import { ManualClock } from "../../kit/memory/manual_clock.ts";

function bench() {
  const clock = new ManualClock();
  const state = { isLogBusy: true, steps: 0 };
  const steps = new BackgroundSteps(clock, () => state.isLogBusy);
  return { clock, state, steps, ask: () => steps.run(() => state.steps++) };
}

test("a step waits for the end of the turn, and for the fsync in flight", () => {
  const { clock, state, steps, ask } = bench();
  ask();
  clock.endTurn();
  expect(state.steps).toBe(0);
  state.isLogBusy = false;
  steps.onDurable();
  clock.endTurn();
  expect(state.steps).toBe(1);
  ask();
  expect(state.steps).toBe(1);
  clock.endTurn();
  expect(state.steps).toBe(2);
});

test("steps get a third of the time even if the log is always busy", () => {
  const { clock, state, ask } = bench();
  ask();
  clock.endTurn();
  clock.fireDue(clock.nowMs += 2);
  clock.endTurn();
  ask();
  clock.endTurn();
  expect(state.steps).toBe(2);
  clock.nowMs += 1;
  ask();
  clock.endTurn();
  expect(state.steps).toBe(2);
});
