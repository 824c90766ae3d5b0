import { expect, test } from "bun:test";
import { type Evidence, type History, isSameEnsemble } from "../../../../../cli/data/mirror/same_ensemble.ts";

/** The copy ends here. */
const newest = 0x200000009;
const app: Evidence = {
  path: "/app",
  czxid: 0x100000002,
  ctime: 1000,
  mzxid: 0x200000003,
  pzxid: 0x200000007,
};
const other: Evidence = {
  path: "/b",
  czxid: 0x200000005,
  ctime: 2000,
  mzxid: 0x200000005,
  pzxid: 0x200000005,
};
const root: Evidence = { path: "/", czxid: 0, ctime: 0, mzxid: 0, pzxid: 0x200000005 };
const judge = (...found: (History | null)[]) => isSameEnsemble([app, other, root], found, newest);

test("a znode with the same creation proves that the history is the same, whatever came later", () => {
  expect(judge(app, null, { ...root, pzxid: 0x20000000a })).toBe(true);
  expect(judge({ ...app, mzxid: 0x300000001, pzxid: 0x300000002 }, null, root)).toBe(true);
});

test("a change that the copy should have, and has not, proves the contrary", () => {
  for (
    const change of [{ czxid: 0x100000003 }, { ctime: 1001 }, { mzxid: 0x200000002 }, { pzxid: 0x200000008 }]
  ) {
    expect([change, judge({ ...app, ...change }, other, root)]).toEqual([change, false]);
  }
  // Another ensemble without any of these znodes.
  expect(judge(null, null, { ...root, pzxid: 0x100000004 })).toBe(false);
});

test("nothing is proved if all znodes were deleted, or created anew since", () => {
  const anew = { czxid: 0x30000000a, ctime: 9000, mzxid: 0x30000000a, pzxid: 0x30000000a };
  expect(judge(null, anew, { ...root, pzxid: 0x30000000a })).toBeUndefined();
});
