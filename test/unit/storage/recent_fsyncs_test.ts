import { expect, test } from "bun:test";
import { RecentFsyncs } from "../../../src/storage/log/recent_fsyncs.ts";

test("three fsyncs in a row change the figure, one does not, and old ones do not count", () => {
  const recent = new RecentFsyncs();
  const figures = [1, 2, 1, 2500, 1, 1, 1, 1, 300, 300, 300, 1, 1, 1].map((ms, at) => {
    recent.record(ms, at);
    return recent.medianMs(at);
  });
  expect(figures).toEqual([undefined, undefined, 1, 1, 1, 1, 1, 1, 1, 1, 300, 300, 300, 1]);
  expect(recent.medianMs(61_000)).toBeUndefined();
});
