/**
 * All plans of a few steps on three servers. There are 21 × 81^n of n steps, but most of them reach a state
 * that another one has reached before. So this is a search over states, and it keeps the first plan for each.
 *
 * A step has two parts that do not affect each other: it stops servers, and it changes the files of a stopped
 * one. Only the first part needs the simulator, and few sequences of stops exist. Both parts are computed
 * once for each input.
 */
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { sceneAfterSteps } from "./play_plan.ts";
import type { Image } from "./machines.ts";
import { type Action, actions as allActions, firsts, type Plan, type Step, stopsOf } from "./plans.ts";
import { act, type Effect, Files, isAllowed, keyOf, noteStep, noteWrites, type Scene } from "./scene.ts";

const ids = [1, 2, 3];
const orders = [null, [1, 2, 3], [1, 3, 2], [2, 1, 3], [2, 3, 1], [3, 1, 2], [3, 2, 1]];

/** @returns The number of plans with exactly that number of steps. */
export function countPlans(steps: number, actions: readonly Action[] = allActions): number {
  return firsts.length * (actions.length * ids.length) ** steps * orders.length;
}

/** When the files of a server count as the same at its start: see {@link Files}. */
type SameBy = "key" | "verdictKey";

interface State {
  readonly plan: Plan;
  readonly scene: Scene;
  /** A plan that stops the same servers at the same times, and changes no file. */
  readonly stops: Plan;
  /** See {@link Effect.removed}; by id - 1. */
  readonly removed: readonly (Image | null)[];
}

/**
 * @returns The plans of exactly that number of steps that reach a new state, and their scenes before the
 *   starts.
 */
export function* distinctPlans(
  stepCount: number,
  actions: readonly Action[] = allActions,
  sameBy: SameBy = "key",
): Generator<[Plan, Scene]> {
  const search = new Search();
  const [expanded, played] = [new Set<string>(), new Set<string>()];
  let states: Iterable<State> = firsts.map((first) => search.begin(first));
  for (let steps = 0; steps <= stepCount; steps++) {
    const kept: State[] = [];
    for (const state of states) {
      // A log that can be put back matters for further steps, but not for the starts.
      const removed = state.removed.map((image) => image && keyOf(image));
      if (steps < stepCount && isNew(expanded, `${keyOfState(state, "key")} ${removed}`)) kept.push(state);
      if (!isNew(played, keyOfState(state, sameBy)) || steps < stepCount) continue;
      for (const order of distinctOrders(state.scene)) yield [{ ...state.plan, order }, state.scene];
    }
    states = kept.values().flatMap((state) =>
      ids.flatMap((id) => actions.map((action) => search.step(state, action, id)))
    );
  }
}

/** All that the rest of the run depends on. The state of a running server follows from the stops. */
function keyOfState({ scene: { files, notes }, stops }: State, by: SameBy): string {
  const { written, undecided, alone, hasChosen, chosenEmpty } = notes;
  const running = files.includes(null) ? stops.steps : "";
  return [files.map((one) => one?.[by]), running, written, undecided.length, alone, hasChosen, chosenEmpty]
    .join(" ");
}

/** Only servers that are stopped start. */
function distinctOrders({ files }: Scene): Plan["order"][] {
  const stopped = ids.filter((id) => files[id - 1] !== null);
  if (stopped.length <= 1) return [null];
  const seen = new Set<string>();
  return orders.filter((order) => isNew(seen, `${order?.filter((id) => stopped.includes(id))}`));
}

function isNew(seen: Set<string>, key: string): boolean {
  return seen.size < seen.add(key).size;
}

class Search {
  readonly #simulated = new Map<string, Scene>();
  readonly #acted = new Map<string, [Files, Effect]>();

  begin(first: Plan["first"]): State {
    const plan = { voters: ids.length, hasMirror: false, first, steps: [], order: null, seed: 1 };
    return { plan, scene: this.#simulate(plan), stops: plan, removed: ids.map(() => null) };
  }

  step(state: State, action: Action, id: number): State {
    const running = ids.filter((id) => state.scene.files[id - 1] === null);
    const plan = withSteps(state.plan, [[action, id]]);
    const isIdle = running.length < 2 && !stopsOf([action, id], ids).some(([, id]) => running.includes(id));
    const stops = isIdle ? state.stops : withSteps(state.stops, [stopAlone(action, id)]);
    const simulated = this.#simulate(stops);
    let { props, notes } = state.scene;
    let files = state.scene.files.map((one, at) => one ?? simulated.files[at]);
    let { removed } = state;
    const writes = simulated.notes.written.slice(notes.written.length);
    if (isAllowed(action, id, notes)) {
      const [before, log] = [files[id - 1]!, removed[id - 1]];
      const key = `${action} ${id} ${before.key} ${log && keyOf(log)}`;
      const [after, effect] = this.#acted.getOrInsertComputed(key, () => {
        const disk = before.putOn(new MemoryDisk());
        const effect = act(action, { id, disk }, log, props, notes);
        return [new Files(disk), effect];
      });
      files = files.with(id - 1, after);
      removed = removed.with(id - 1, effect.removed);
      notes = noteStep(notes, action, id, effect);
    }
    return { plan, scene: { props, notes: noteWrites(notes, writes), files }, stops, removed };
  }

  #simulate(stops: Plan): Scene {
    return this.#simulated.getOrInsertComputed(`${stops.first} ${stops.steps}`, () => sceneAfterSteps(stops));
  }
}

/** @returns A step that stops the same servers as this one, and changes no file. */
function stopAlone(action: Action, id: number): Step {
  return action === "recover quorum" ? ["stop all", 1] : [action === "kill" ? "kill" : "stop", id];
}

function withSteps(plan: Plan, steps: readonly Step[]): Plan {
  return { ...plan, steps: [...plan.steps, ...steps] };
}
