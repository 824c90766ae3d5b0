import { drawParameters, type ParameterChanges, parametersText } from "../parameters.ts";
import { Faults } from "../faults.ts";
import { SimEnsemble, type Violation } from "../sim_ensemble.ts";
import type { Chance } from "../../kit/memory/chance.ts";
import { Actor, type Task } from "./actor.ts";

/** A use of recipes, to be run while servers and network fail. */
export interface Play {
  /** Runs in each actor until `world.isOver`. Errors it throws are violations. */
  act(actor: Actor, world: ChaosWorld): Promise<void>;
  /** Checks its properties after each event. */
  watch?(world: ChaosWorld): void;
  /** Checks its properties once all is healed and the actors have ended. */
  judge?(actor: Actor, world: ChaosWorld): Promise<void>;
}

/** Options of a run. */
export interface ChaosOptions {
  readonly actors?: number;
  readonly changes?: ParameterChanges;
  readonly chaosMs?: number;
  /** Called with each line of the trace. */
  readonly trace?: (line: string) => void;
}

/** Result of a run. */
export interface ChaosOutcome {
  readonly violation: Violation | null;
  readonly parameters: string;
  readonly simulatedMs: number;
}

/** The rates of two clocks differ by twice as much at most. Locks allow for a twentieth. */
const clockSpreadMax = 0.02;

/** Time after healing until every actor must have ended, ms. */
const endMs = 120_000;

/** A simulated ensemble that fails as its seed says, and programs that use recipes on it. */
export class ChaosWorld {
  readonly ensemble: SimEnsemble;
  readonly actors: Actor[] = [];
  readonly chance: Chance;
  readonly note: (text: string) => void;
  /** True if the actors must end. */
  isOver = false;

  constructor(ensemble: SimEnsemble, note: (text: string) => void) {
    this.ensemble = ensemble;
    this.chance = ensemble.chance.fork();
    this.note = note;
  }

  report(property: string, message: string): void {
    this.ensemble.report(property, message);
  }
}

/** Runs a play. Faults happen as the seed says, then everything is healed, and all actors must end well. */
export function playWithFaults(seed: number, play: Play, options: ChaosOptions = {}): ChaosOutcome {
  const drawn = drawParameters(seed, {
    clients: 0,
    localSessions: false,
    isCalm: false,
    sectorLoss: false,
    ...options.changes,
  });
  const clockSpread = Math.min(drawn.clockSpread, clockSpreadMax);
  const parameters = {
    ...drawn,
    clockSpread,
    faults: { ...drawn.faults, crowd: 0, badMemory: 0, endHeldSession: 0 },
  };
  const ensemble = new SimEnsemble(parameters);
  const note = (text: string) => options.trace?.(`${ensemble.nowMs.toFixed(1).padStart(9)} ${text}`);
  const world = new ChaosWorld(ensemble, note);
  const faults = new Faults(ensemble, note);
  const run = (forMs: number, isDone?: () => boolean) =>
    ensemble.run(forMs, () => {
      play.watch?.(world);
      return isDone?.() ?? false;
    });
  const outcome = (): ChaosOutcome => ({
    violation: ensemble.violations[0] ?? null,
    parameters: parametersText(parameters),
    simulatedMs: ensemble.nowMs,
  });
  ensemble.startAll();
  const sessionTimeoutMs = parameters.tickMs * parameters.sessionTicks;
  const rate = () => 1 + world.chance.between(-parameters.clockSpread, parameters.clockSpread);
  for (let count = options.actors ?? 4; count > 0; count--) {
    const actor = new Actor(ensemble, { sessionTimeoutMs, rate: rate() });
    world.actors.push(actor);
    ensemble.clientProcesses.push(actor.process);
  }
  run(30_000, () => world.actors.every(({ zk }) => zk.state === "connected"));
  faults.begin();
  const tasks = world.actors.map((actor) => actor.do(() => play.act(actor, world)));
  const areOver = (all: Task<void>[]) => () => {
    for (const { error } of all) if (error !== null) world.report("Play", stackOf(error));
    return all.every(({ isOver }) => isOver);
  };
  run(options.chaosMs ?? 15_000, () => (areOver(tasks)(), false));
  if (ensemble.violations.length > 0) return outcome();
  note("everything is healed");
  faults.heal();
  world.isOver = true;
  const living = ensemble.servers.filter(({ refusal }) => refusal === null);
  if (!ensemble.canGoOn(new Set(living.map(({ id }) => id)))) return outcome();
  if (!run(endMs, areOver(tasks)) && ensemble.violations.length === 0) {
    const names = world.actors.filter((_, index) => !tasks[index].isOver).map(({ name }) => name);
    world.report(
      "Progress",
      `${names.join()} did not come to an end within ${endMs} ms after all was healed`,
    );
  }
  if (ensemble.violations.length > 0 || play.judge === undefined) return outcome();
  const judge = new Actor(ensemble, { sessionTimeoutMs });
  const judged = judge.do(async (zk) => {
    await zk.connected();
    await play.judge!(judge, world);
  });
  if (!run(endMs, areOver([judged])) && ensemble.violations.length === 0) {
    world.report("Progress", "no verdict was reached");
  }
  return outcome();
}

function stackOf(error: unknown): string {
  return error instanceof Error ? error.stack ?? error.message : String(error);
}
