import { expect, test } from "bun:test";
import type { LocalServerState } from "../../../../../src/local_ensemble/server_state.ts";
import { hasSettled } from "../../../../../cli/lib/local_ensemble/has_settled.ts";
import { view } from "../../ensemble/_view.ts";

test.each([
  ["leader follower down", true],
  ["follower follower down", false],
  ["leader looking paused", false],
  ["leader! follower follower", false],
  ["looking! leader follower", true],
  ["leader down down", false],
  ["looking down paused", true],
  ["standalone", true],
  ["down", true],
])("hasSettled of %s, where ! is a cut, is %p", (states, expected) => {
  const servers = states.split(" ").map((state, at) =>
    view(at + 1, state.replace("!", "") as LocalServerState, { isCut: state.endsWith("!") })
  );
  expect(hasSettled(servers)).toBe(expected);
});
