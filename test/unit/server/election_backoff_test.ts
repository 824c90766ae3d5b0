/** How long a server waits between the end of a role and the next election. */
import { expect, test } from "bun:test";
import { seededRandom } from "../../../src/base/random.ts";
import { ElectionBackoff } from "../../../src/server/member/election_backoff.ts";

/**
 * @returns The delay after each of several roles in a row, which serve for these times in ms; null for not at
 *   all.
 */
function delaysAfter(servedMs: readonly (number | null)[]): number[] {
  const backoff = new ElectionBackoff(seededRandom(1), 0);
  let nowMs = 0;
  return servedMs.map((ms) => {
    if (ms !== null) backoff.onServing(nowMs);
    nowMs += ms ?? 0;
    const delayMs = backoff.onRoleEnded(nowMs, false);
    nowMs += delayMs;
    return delayMs;
  });
}

test("leaders that are killed within a second of each other are replaced at once", () => {
  expect(delaysAfter([900, 700, 500, 250, 250])).toEqual([0, 0, 0, 0, 0]);
});

test("the delay doubles up to a second while roles fail at once, and ends with one that serves", () => {
  expect(delaysAfter([null, 5, null, 249, null, null, null, null, null, 250, null]))
    .toEqual([0, 0, 40, 80, 160, 320, 640, 1000, 1000, 0, 0]);
});
