import { expect, test } from "bun:test";
import { distinctPlans } from "./operator/all_plans.ts";
import { playPlan, sceneAfterSteps } from "./operator/play_plan.ts";
import { type Plan, serverActions, type Step } from "./operator/plans.ts";
import type { Scene } from "./operator/scene.ts";

/** Plans that once failed. */
const failed: [what: string, first: Plan["first"], steps: Step[], order: Plan["order"]][] = [
  [
    "two servers that were set back wait for a damaged one that has more",
    "stop",
    [["damage", 3], ["set back", 1], ["set back", 2]],
    null,
  ],
  [
    "an empty server does not prefer a restored one to a damaged one with later writes",
    "run",
    [["restore", 1], ["wipe", 2], ["damage", 3]],
    null,
  ],
  [
    "nor does a server that was set back",
    "run",
    [["restore", 1], ["set back", 2], ["damage", 3]],
    null,
  ],
  ["nor to a whole one", "run", [["restore", 2], ["stop", 1], ["set back", 3]], null],
  [
    "and that one passes on no vote for a server that it has not heard yet",
    "run",
    [["restore", 2], ["kill", 1], ["set back", 3]],
    null,
  ],
  [
    "a backup does not cover the writes of an ensemble that began after the restore",
    "run",
    [["wipe", 1], ["wipe", 2], ["wipe", 3], ["restore", 3]],
    [1, 2, 3],
  ],
  [
    "a restore on both sides does not hide that one has gone on alone",
    "run",
    [["recover quorum", 1], ["restore", 1], ["restore", 3], ["restore", 3]],
    [2, 3, 1],
  ],
  ...(["damage", "drop", "set back"] as const).map((harm): typeof failed[number] => [
    `a restored server does not erase later writes after "${harm}: .zoon.epochs"`,
    "stop",
    [["restore", 1], [`${harm}: .zoon.epochs`, 1], ["start", 2], ["start", 3], ["stop", 3], ["start", 1]],
    null,
  ]),
  [
    "nor if it has lost both files of its history",
    "stop",
    [
      ["restore", 1],
      ["drop: .zoon.epochs", 1],
      ["drop: epochHistory", 1],
      ["start", 2],
      ["start", 3],
      ["stop", 3],
      ["start", 1],
    ],
    null,
  ],
  [
    "its own writes are not erased then either",
    "kill",
    [
      ["restore", 3],
      ["restore", 1],
      ["start", 3],
      ["start", 1],
      ["drop: .zoon.epochs", 3],
      ["drop: epochHistory", 3],
      ["replace", 1],
    ],
    [3, 1, 2],
  ],
  [
    "the others stop for a server that has gone on alone, and has lost its history",
    "stop",
    [["recover quorum", 2], ["drop: .zoon.epochs", 2], ["drop: epochHistory", 2]],
    [3, 1, 2],
  ],
  [
    "the others follow an operator who gives up all txns",
    "stop",
    [["remove log", 1], ["remove log", 1], ["recover quorum", 1]],
    [2, 1, 3],
  ],
  [
    "a leader moves to a later epoch for a damaged server that claims one",
    "run",
    [["damage", 2], ["cut: currentEpoch", 2], ["damage: currentEpoch", 2]],
    null,
  ],
  [
    "the damaged server that can read the most is repaired, not the one that had the most",
    "run",
    [["initialize", 3], ["replace", 2], ["remove log", 1], ["damage", 3]],
    [3, 2, 1],
  ],
  [
    "an empty server remembers that a voter has told of data",
    "run",
    [["stop", 2], ["replace", 3], ["stop", 1], ["wipe", 2]],
    [2, 1, 3],
  ],
  [
    "also after a restart",
    "run",
    [["stop", 2], ["replace", 3], ["stop", 1], ["kill", 3], ["wipe", 2]],
    [3, 2, 1],
  ],
  [
    "a leader reaches the epoch of a repaired server if the third one is empty",
    "run",
    [["wipe", 1], ["damage", 2], ["repair", 2]],
    null,
  ],
];

test.each(failed)("%s", (_what, first, steps, order) => {
  expect(() => playPlan({ voters: 3, hasMirror: false, first, steps, order, seed: 1 })).not.toThrow();
});

/** Servers 3, 1, 2 and 5 stop in turn, so each has other txns. Then some get the backup. */
test.each([
  ["an election of five comes to rest if a restore covers fewer txns than another", [3, 2], [2, 3, 1, 4, 5]],
  ["three restored servers of five elect the one that covers the others' txns", [3, 2, 5], [2, 3, 5, 1, 4]],
])("%s", (_what, restored, order) => {
  const stops = [3, 1, 2, 5].map((id): Step => ["stop", id]);
  const steps = [...stops, ...restored.map((id): Step => ["restore", id])];
  expect(() => playPlan({ voters: 5, hasMirror: false, first: "run", steps, order, seed: 1 })).not
    .toThrow();
});

test("a damaged server that has abstained for long hears of a leader that a later round elects", () => {
  const stops = [4, 1, 2].map((id): Step => ["stop", id]);
  const steps: Step[] = [
    ["kill", 3],
    ...stops,
    ["restore", 5],
    ["remove log", 3],
    ["restore", 4],
    ["set back", 2],
  ];
  const order = [3, 4, 2, 1, 5];
  expect(() => playPlan({ voters: 5, hasMirror: false, first: "run", steps, order, seed: 55 })).not
    .toThrow();
});

test("the search over states computes the scenes that the simulator reaches", () => {
  const comparable = ({ notes, files }: Scene) => ({ notes, files: files.map((one) => one?.key) });
  const sample = [...distinctPlans(2, [...serverActions, "cut: .zoon.epochs"])].filter((_, at) =>
    at % 199 === 0
  );
  expect(sample.length).toBeGreaterThan(20);
  for (const [plan, scene] of sample) {
    expect(comparable(scene), JSON.stringify(plan)).toEqual(comparable(sceneAfterSteps(plan)));
  }
});

test("three empty servers of five wait for the others if one of them has met data", () => {
  const stops = (...ids: number[]) => ids.map((id): Step => ["stop", id]);
  const steps: Step[] = [...stops(2, 3), ["replace", 1], ...stops(4, 5), ["wipe", 2], ["wipe", 3]];
  const order = [2, 3, 4, 5, 1];
  expect(() => playPlan({ voters: 5, hasMirror: false, first: "run", steps, order, seed: 1 })).not
    .toThrow();
});
