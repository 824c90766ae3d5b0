import { expect, test } from "bun:test";
import { LimitedLog } from "../../../src/base/limited_log.ts";
import { silentLogger } from "../../../src/base/log.ts";
import { ManualClock } from "../../kit/memory/manual_clock.ts";

test("each message is logged once a second, and then with the number of those left out", () => {
  const clock = new ManualClock();
  const lines: unknown[] = [];
  const log = new LimitedLog({ ...silentLogger, warn: (...line) => void lines.push(line) }, clock);
  for (let count = 1; count <= 3; count++) log.warn("refused", { count });
  log.warn("malformed", {});
  clock.nowMs += 1000;
  log.warn("refused", { count: 4 });
  clock.nowMs += 1000;
  log.warn("refused", { count: 5 });
  expect(lines).toEqual([
    ["refused", { count: 1 }],
    ["malformed", {}],
    ["refused", { count: 4, omitted: 2 }],
    ["refused", { count: 5 }],
  ]);
});
