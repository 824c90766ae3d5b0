import { expect, test } from "bun:test";
import { LearnerProgress } from "../../../src/consensus/learner_progress.ts";

test("large writes keep pace with a snapshot, and do not wait for a follower that has stopped", () => {
  const progress = new LearnerProgress(1, 0, Infinity);
  Object.assign(progress, { isMember: true, phase: "syncing", snapshotFraction: 0 });
  const mustWait = (nowMs: number) => progress.isBacklogFull(nowMs, 0, 16e6);
  progress.onProgress(0);
  progress.onProposal(1, 4e6, 0);
  expect(mustWait(0)).toBe(true);
  progress.snapshotFraction = 1;
  expect(mustWait(0)).toBe(false);
  progress.onProposal(2, 5e6, 0);
  expect([1000, 2000].map(mustWait)).toEqual([true, false]);
});
