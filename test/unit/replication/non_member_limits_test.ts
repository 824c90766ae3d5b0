import { expect, test } from "bun:test";
import { limits } from "../../../src/base/limits.ts";
import type { LearnerLink } from "../../../src/replication/leader/learner_link.ts";
import { dropSlowNonMembers, NonMemberLimits } from "../../../src/replication/leader/non_member_limits.ts";
import type { QuorumLink } from "../../../src/replication/quorum_link.ts";

test("a non-member is not read while requests are over the limit, until half of it is free", () => {
  const calls: string[] = [];
  const link = {
    pause: () => calls.push("pause"),
    resume: () => calls.push("resume"),
  } as unknown as QuorumLink;
  const pending = new NonMemberLimits();
  // Each request counts 512 bytes more than it has.
  const half = limits.nonMemberRequestBytesMax / 2 - 512;
  const steps: [step: () => void, calls: string][] = [
    [() => pending.onProposed(link, 1, half), ""],
    [() => pending.onProposed(link, 2, half), ""],
    [() => pending.onNonWriteRequest(link), "pause"],
    [() => pending.onCommitted(1), ""],
    [() => pending.onAnswered(), "resume"],
    [() => pending.onProposed(link, 3, half + 1), "pause"],
    [() => pending.onProposed(link, 4, 1), ""],
    [() => pending.onClosed(link), ""],
    [() => pending.onCommitted(4), ""],
  ];
  for (const [step, expected] of steps) {
    step();
    expect(calls.splice(0).join(), String(step)).toBe(expected);
  }
});

test.each([[60, []], [30, [30]], [29, [30, 20]]])(
  "with room for %d unsent bytes, the non-members with %j are dropped, and no member",
  (bytesMax, dropped) => {
    const closed: number[] = [];
    const learners = [10, 30, 100, 20].map((waitingBytes) => ({
      progress: { isMember: waitingBytes === 100 },
      link: { waitingBytes, close: () => closed.push(waitingBytes) },
    }));
    dropSlowNonMembers(learners as unknown as LearnerLink[], bytesMax);
    expect(closed).toEqual(dropped);
  },
);
