/** Replies to `hash` may cover different txns: a server has just started, or lags. */
import { expect, test } from "bun:test";
import { checkServers } from "../../../../../cli/lib/checks/server_checks.ts";

/** @param lists For each server, its digests by zxid. @returns What `doctor` finds. */
function check(lists: readonly Record<string, string>[]): string[] {
  return checkServers(lists.map((list, index) => ({
    server: `zk${index + 1}:2181`,
    isServing: true,
    refused: [],
    figures: new Map([["server_state", index === 0 ? "leader" : "follower"]]),
    digests: new Map(Object.entries(list)),
  }))).map(({ seen }) => seen);
}

const whole = { "80": "1", "100": "2", "180": "3" };
const inEachPlace = (list: Record<string, string>) =>
  [0, 1, 2].map((at) => [whole, whole].toSpliced(at, 0, list as typeof whole));

test.each<[string, Record<string, string>]>([
  ["lacks the newest hash", { "80": "1", "100": "2" }],
  ["lacks the oldest hash", { "100": "2", "180": "3" }],
  ["has no hash in common with the others", { "200": "4" }],
  ["has no hash", {}],
])("equal trees are not reported if one server %s", (_, list) => {
  expect(inEachPlace(list).flatMap(check)).toEqual([]);
});

test("a shorter list that differs is reported, at the newest zxid that all servers have", () => {
  for (const lists of inEachPlace({ "80": "1", "100": "7" })) {
    expect(check(lists)).toEqual([expect.stringContaining("their digests differ at zxid 0x100")]);
  }
});
