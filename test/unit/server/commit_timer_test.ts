import { expect, test } from "bun:test";
import { CommitTimer } from "../../../src/server/periodic/commit_timer.ts";

test("commits count as slow from a slow one until the next quick one", () => {
  const timer = new CommitTimer();
  const isSlowAfter = (ms: number, proposed: number, applied: number) => {
    for (let passed = 0; passed < ms; passed += 100) timer.onTimeElapsed(100, proposed, applied);
    return timer.isSlow;
  };
  expect(isSlowAfter(5_000, 1, 1)).toBe(false);
  expect(isSlowAfter(500, 2, 1)).toBe(false);
  expect(isSlowAfter(1_000, 3, 1)).toBe(true);
  // Txn 3 has waited for long, although it is applied right after txn 2.
  expect(isSlowAfter(100, 3, 2)).toBe(true);
  expect(isSlowAfter(5_000, 3, 3)).toBe(true);
  expect(isSlowAfter(200, 4, 4)).toBe(false);
});
