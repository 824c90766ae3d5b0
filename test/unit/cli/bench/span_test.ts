import { expect, test } from "bun:test";
import { ClosedLoopSpan } from "../../../../cli/bench/load/span.ts";

test.each([[100, 1020], [60, 1000], [900, 1000]])(
  "if requests take 100 ms and the last ones %d ms, a closed loop of 1 s has the span %p",
  (lastMs, spanMs) => {
    const span = new ClosedLoopSpan(1);
    for (let chain = 0; chain < 1000; chain++) {
      span.add(chain, -50, 50, false);
      span.add(chain, 970, 970 + lastMs, true);
    }
    expect(span.measureMs(1000)).toBe(spanMs);
  },
);
