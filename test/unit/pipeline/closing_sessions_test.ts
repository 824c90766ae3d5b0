import { expect, test } from "bun:test";
import { ClosingSessions } from "../../../src/pipeline/closing_sessions.ts";

test.each([1, 2 ** 31 - 1, 5 * 2 ** 32 - 1, Number.MAX_SAFE_INTEGER - 1])(
  "a parent has the zxid of the last pending txn that takes a child from it, from zxid %d",
  (first) => {
    const closing = new ClosingSessions();
    const [own, shared] = [7, 100_000];
    const close = (session: bigint, zxid: number, parents: number[]) => {
      for (const parent of parents) closing.recordChildDeletion(parent, zxid);
      closing.add(session, zxid, parents);
    };
    const lost = () => [own, shared].map((parent) => closing.findChildDeletions(parent));
    close(1n, first, [own, shared, shared]);
    close(2n, first + 1, [shared]);
    expect(lost()).toEqual([{ count: 1, pzxid: first }, { count: 3, pzxid: first + 1 }]);
    closing.onApplied(first);
    expect(lost()).toEqual([undefined, { count: 1, pzxid: first + 1 }]);
    closing.onApplied(first + 1);
    expect(lost()).toEqual([undefined, undefined]);
  },
);
