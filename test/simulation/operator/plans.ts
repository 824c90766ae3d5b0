/** The plans of the operator simulation, and random long ones. All short ones are in all_plans.ts. */
import { Chance } from "../../kit/memory/chance.ts";

/** What happens to whole servers and their logs, and what an operator does about it. */
export const serverActions = [
  "stop",
  "kill",
  "wipe",
  "damage",
  "remove log",
  "put back",
  "set back",
  "restore",
  "repair",
  "recover quorum",
  "initialize",
] as const;

export const smallFiles = ["acceptedEpoch", "currentEpoch", ".zoon.epochs", "epochHistory"] as const;
/** Small files that exist only for a while: on an empty server, and while a leader's data arrives. */
const markers = [".zoon.heard", ".zoon.doubt"] as const;
const harms = ["damage", "cut", "drop", "set back"] as const;

export type Harm = typeof harms[number];

/** Such as `cut: currentEpoch`. */
const fileActions = harms.flatMap((harm) => smallFiles.map((file) => `${harm}: ${file}` as const));

/** A marker has no earlier version to be set back to. */
const markerHarms = ["damage", "cut", "drop"] as const;
const markerActions = markerHarms.flatMap((harm) => markers.map((file) => `${harm}: ${file}` as const));

/**
 * A server starts, and is killed while a leader's data replaces its files: before, amid or after the move.
 */
const interruptions = ["interrupt early", "interrupt midway", "interrupt late"] as const;

export type Interruption = typeof interruptions[number];

/** The steps that need no running server, and start none. Without a start no marker exists. */
export const actions = [...serverActions, ...fileActions];

/**
 * - `start` waits until the servers serve, or have had the time to.
 * - `replace` starts a server with an empty disk, and waits only until it answers.
 * - `stop all` is a part of `recover quorum`.
 */
export type Action =
  | typeof actions[number]
  | typeof markerActions[number]
  | Interruption
  | "start"
  | "replace"
  | "stop all";

export function isInterruption(action: Action): action is Interruption {
  return interruptions.includes(action as Interruption);
}

export type Step = readonly [action: Action, server: number];

export interface Plan {
  readonly voters: number;
  readonly hasMirror: boolean;
  /** What happens to all servers before the first step. While they run, a client writes after each step. */
  readonly first: "run" | "stop" | "kill";
  readonly steps: readonly Step[];
  /** The servers start one after another, and a client writes whenever it can. Null: all start together. */
  readonly order: readonly number[] | null;
  readonly seed: number;
}

export const firsts = ["run", "stop", "kill"] as const;

/** @returns The servers that a step stops before it changes files, and how. */
export function stopsOf([action, id]: Step, voters: readonly number[]): ["stop" | "kill", number][] {
  // `recover-quorum` refuses while other members run.
  if (action === "recover quorum" || action === "stop all") return voters.map((id) => ["stop", id]);
  return [[action === "kill" ? "kill" : "stop", id]];
}

/** @param stepCount If given, the plan has that number of steps, and three servers. */
export function randomPlan(seed: number, stepCount?: number): Plan {
  const chance = new Chance(seed);
  const voters = stepCount === undefined ? chance.pick([3, 5]) : 3;
  const ids = Array.from({ length: voters }, (_, at) => at + 1);
  const steps = Array.from({ length: stepCount ?? chance.whole(4, 12) }, () => {
    const kinds = chance.happens(0.25) ? startActions : chance.happens(0.4) ? harmActions : serverActions;
    return [chance.pick<Action>(kinds), chance.pick(ids)] as const;
  });
  const order = chance.happens(0.3) ? null : chance.shuffled(ids);
  return { voters, hasMirror: voters === 5, first: chance.pick(firsts), steps, order, seed };
}

const startActions = ["start", "start", "start", "start", "replace", "replace", ...interruptions] as const;
const harmActions = [...fileActions, ...markerActions];

/** @returns All plans that stop or replace one of three running servers in each step. */
export function* replacementPlans(stepCount: number, steps: readonly Step[] = []): Generator<Plan> {
  if (steps.length === stepCount) {
    for (const order of [null, [1, 2, 3], [3, 2, 1]]) {
      yield { voters: 3, hasMirror: false, first: "run", steps, order, seed: 1 };
    }
    return;
  }
  for (const id of [1, 2, 3]) {
    for (const action of ["stop", "replace"] as const) {
      yield* replacementPlans(stepCount, [...steps, [action, id]]);
    }
  }
}

/** Steps after which server 3 is stopped, and has a marker. */
const markerOpenings: readonly (readonly [marker: typeof markers[number], steps: Step[]])[] = [
  [".zoon.heard", [["stop", 2], ["replace", 3], ["stop", 1], ["wipe", 2], ["kill", 3]]],
  ...interruptions.flatMap((interruption): typeof markerOpenings => [
    [".zoon.doubt", [["damage", 3], [interruption, 3]]],
    [".zoon.doubt", [
      ["stop", 3],
      ["restore", 1],
      ["restore", 2],
      ["start", 1],
      ["start", 2],
      [interruption, 3],
    ]],
  ]),
];

/** @returns All plans that make a marker, harm it or not, and take one more step. */
export function* markerPlans(): Generator<Plan> {
  const lastSteps = [1, 2, 3].flatMap((id) => actions.map((action): Step => [action, id]));
  for (const [marker, opening] of markerOpenings) {
    for (const action of ["stop", ...markerHarms.map((harm) => `${harm}: ${marker}` as const)] as const) {
      for (const last of lastSteps) {
        const steps = [...opening, [action, 3] as const, last];
        for (const order of [null, [1, 2, 3], [3, 2, 1]]) {
          yield { voters: 3, hasMirror: false, first: "run", steps, order, seed: 1 };
        }
      }
    }
  }
}
