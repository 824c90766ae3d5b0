/** Plans for a bad day: what they consist of, and random long ones. All short ones are in all_plans.ts. */
import { Chance } from "../../kit/chance.ts";

export const actions = [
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

/** `start` is only in random plans: the others start all servers at the end. `stop all` is a part of `recover quorum`. */
export type Action = typeof actions[number] | "start" | "stop all";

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

export function randomPlan(seed: number): Plan {
  const chance = new Chance(seed);
  const voters = chance.pick([3, 5]);
  const ids = Array.from({ length: voters }, (_, at) => at + 1);
  const steps = Array.from({ length: chance.whole(4, 12) }, () => {
    const action: Action = chance.happens(0.25) ? "start" : chance.pick(actions);
    return [action, chance.pick(ids)] as const;
  });
  const order = chance.happens(0.3) ? null : chance.shuffled(ids);
  return { voters, hasMirror: voters === 5, first: chance.pick(firsts), steps, order, seed };
}
