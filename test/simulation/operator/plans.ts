/** Plans for a bad day: what they consist of, and random long ones. All short ones are in all_plans.ts. */
import { Chance } from "../../kit/chance.ts";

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
const harms = ["damage", "cut", "drop", "set back"] as const;

export type Harm = typeof harms[number];

/** Such as `cut: currentEpoch`. */
const fileActions = harms.flatMap((harm) => smallFiles.map((file) => `${harm}: ${file}` as const));

/** All steps that leave their server stopped. */
export const actions = [...serverActions, ...fileActions];

/**
 * - `start` waits until the servers serve, or have had the time to.
 * - `replace` starts a server with an empty disk, and waits only until it answers.
 * - `stop all` is a part of `recover quorum`.
 */
export type Action = typeof actions[number] | "start" | "replace" | "stop all";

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
    const kinds = chance.happens(0.25) ? startActions : chance.happens(0.4) ? fileActions : serverActions;
    return [chance.pick<Action>(kinds), chance.pick(ids)] as const;
  });
  const order = chance.happens(0.3) ? null : chance.shuffled(ids);
  return { voters, hasMirror: voters === 5, first: chance.pick(firsts), steps, order, seed };
}

const startActions = ["start", "start", "replace"] as const;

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
