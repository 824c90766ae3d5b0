/** Splits the measurements of a run into the times before, during and after its faults. */
import { measureRequests } from "./figures.ts";
import { Tally } from "./load/tally.ts";
import type { Interval } from "./outcome.ts";

/** Requests that begin up to this long after the end of a fault still count as affected by it. */
const aftermathMs = 500;

/** When a fault was in effect, from the start of the measurement. `toMs` is Infinity while it lasts. */
export interface FaultSpan {
  readonly fromMs: number;
  readonly toMs: number;
}

export type PhaseFigures = ReturnType<FaultPhases["summarize"]>[number];

export class FaultPhases {
  readonly #phases: { isAffected: boolean; fromMs: number; toMs: number; tally: Tally }[] = [];
  readonly #durationMs: number;

  constructor(durationMs: number) {
    this.#durationMs = durationMs;
  }

  /** Adds the measurements of the next interval. @param faults The faults that have begun so far. */
  add({ atMs, tally }: Interval, faults: readonly FaultSpan[]): void {
    let phase = this.#phases.at(-1);
    const fromMs = phase?.toMs ?? 0;
    // A fault's phase goes on until the requests that it delayed have their replies.
    const oldestMs = phase?.isAffected ? fromMs - (tally.maxMs ?? Infinity) : fromMs;
    const isAffected = faults.some((fault) => fault.fromMs < atMs && oldestMs < fault.toMs + aftermathMs);
    // Start no new phase after the measurement has ended: those intervals only collect the last replies.
    if (phase === undefined || (phase.isAffected !== isAffected && fromMs < this.#durationMs)) {
      this.#phases.push(phase = { isAffected, fromMs, toMs: fromMs, tally: new Tally() });
    }
    phase.toMs = Math.min(atMs, this.#durationMs);
    // A request that still waits belongs to the phase of its reply.
    phase.tally.add({ ...tally.serialize(), waitingMs: 0 });
  }

  summarize() {
    const last = this.#phases.length - 1;
    return this.#phases.map(({ isAffected, fromMs, toMs, tally }, at) => ({
      phase: isAffected ? "during" : at === 0 ? "before" : at === last ? "after" : "between",
      fromMs: Math.round(fromMs),
      toMs: Math.round(toMs),
      ...measureRequests(tally, Math.max(1, toMs - fromMs)),
      errors: tally.errors,
    }));
  }
}
