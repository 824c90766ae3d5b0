import { expect, test } from "bun:test";
import { classifyChange, Happenings, Stage } from "../../../../cli/console/happenings.ts";

/** When it was found, when the poll before began, who, and what: a change of state, or a stage. */
type Found = [atMs: number, sinceMs: number, who: string, what: `${string} → ${string}` | keyof typeof Stage];

// deno-fmt-ignore
const table: [what: string, found: Found[], listed: string][] = [
  ["a dead leader is found after the election", [
    [100, 50, "2", "follower → looking"], [150, 100, "Epoch 2", "election"], [150, 100, "2", "looking → leader"],
    [900, 0, "3", "leader → down"],
  ], "3 2 Epoch 2 2"],
  ["a follower is found before its leader", [
    [100, 50, "1", "looking → follower"], [120, 60, "Epoch 2", "election"], [120, 60, "2", "looking → leader"],
  ], "Epoch 2 2 1"],
  ["a leader loses its followers", [
    [100, 0, "1", "follower → down"], [110, 0, "3", "leader → looking"], [120, 0, "2", "follower → down"],
  ], "1 2 3"],
  ["a leader that is cut off still answers after the election", [
    [100, 50, "2", "follower → leader"], [300, 250, "3", "leader → looking"],
  ], "2 3"],
  ["a server fails just after it was elected", [
    [100, 50, "2", "follower → leader"], [110, 90, "2", "leader → down"],
  ], "2 2"],
  ["the user kills a follower just after an election", [
    [100, 50, "2", "follower → leader"], [110, Infinity, "You", "order"], [120, 90, "1", "follower → down"],
  ], "2 You 1"],
  ["the console loses its server", [
    [100, Infinity, "This console", "consoleLost"], [120, 0, "3", "leader → down"],
  ], "3 This console"],
];

test.each(table)("events are listed in their order if %s", (_what, found, listed) => {
  const happenings = new Happenings();
  for (const [atMs, sinceMs, who, text] of found) {
    const [before, state] = text.split(" → ");
    const stage = state === undefined ? Stage[text as keyof typeof Stage] : classifyChange(before, state);
    happenings.add({ atMs, who, text }, stage, sinceMs);
  }
  expect(happenings.all.map(({ who }) => who).join(" ")).toBe(listed);
  const times = happenings.all.map(({ atMs }) => atMs);
  expect(times).toEqual(times.toSorted((one, other) => one - other));
});
