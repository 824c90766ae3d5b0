/** Estimates how long a run will still take. */
import { findAddedWaitMs, type LoadPlan } from "./load/plan.ts";
import type { Interval } from "./outcome.ts";
import { planRound, type Question } from "./question.ts";
import type { TimeLeft } from "./report/live_line.ts";
import { meanOf, orderForRound } from "./statistics.ts";

/** If the bench chooses the number of rounds, it stops adding rounds at either of these limits. */
const growthMax = { rounds: 30, ms: 180_000 };

/** @returns The time limit of a search: 24 steps without pauses, which is 84 s with the defaults. */
export function findSearchMaxMs({ warmUpMs, durationMs }: LoadPlan): number {
  return 24 * Math.max(3_500, warmUpMs + durationMs);
}

/**
 * A turn is one round of one variant. It takes its planned time, plus the time for opening and closing its
 * sessions, which is learnt from the turns so far. With `--ops` only the warm-up is planned.
 */
export class RunClock {
  /** Minimum number of rounds in the run. It increases when the bench adds a round. */
  roundsMin: number;
  readonly #question: Question;
  readonly #now: () => number;
  /** For each finished round of a variant, how much longer it took than planned. */
  readonly #extrasMs: number[] = [];
  #beganMs: number | undefined;
  #turnBeganMs = 0;
  /** With `--ops`: requests made so far in the current round, and the round's projected duration. */
  #requests = 0;
  #requestsMs: number | undefined;

  constructor(question: Question, now: () => number) {
    this.#question = question;
    this.#now = now;
    this.roundsMin = question.rounds.count;
  }

  /** True if the bench may add no further round. */
  get isAtLimit(): boolean {
    return this.#turn >= growthMax.rounds * this.#question.variants.length ||
      this.#now() - this.#beganMs! > growthMax.ms;
  }

  /** Call when the first round begins. */
  start(): void {
    this.#beganMs = this.#turnBeganMs = this.#now();
  }

  onInterval({ atMs, tally }: Interval, ops: number | null): void {
    this.#requests += tally.done + tally.failed;
    if (ops !== null && this.#requests > 0) this.#requestsMs = atMs * ops / this.#requests;
  }

  endTurn(): void {
    this.#extrasMs.push(this.#now() - this.#turnBeganMs - this.#computePlannedMs(this.#turn));
    this.#turnBeganMs = this.#now();
    this.#requests = 0;
  }

  /** @returns Undefined before the first round, and with `--ops` before that round's first replies. */
  estimate(): TimeLeft | undefined {
    const { variants, figure, rounds } = this.#question;
    const [{ load }] = variants;
    const isSearch = figure === "highestRate";
    const extraMs = this.#turn > 0 ? meanOf(this.#extrasMs) : load.ops === null ? 0 : this.#requestsMs;
    if (this.#beganMs === undefined || extraMs === undefined) return undefined;
    const sumTurns = (roundCount: number, turnMs: (turn: number) => number) => {
      let ms = Math.max(0, turnMs(this.#turn) - (this.#now() - this.#turnBeganMs));
      for (let turn = this.#turn + 1; turn < roundCount * variants.length; turn++) ms += turnMs(turn);
      return this.#turn < roundCount * variants.length ? ms : 0;
    };
    const turnMs = (turn: number) => this.#computePlannedMs(turn) + (isSearch ? 0 : extraMs);
    const least = sumTurns(this.roundsMin, turnMs);
    if (isSearch) return { least, most: sumTurns(this.roundsMin, () => findSearchMaxMs(load)) };
    if (!rounds.mayGrow) return { least, most: least };
    // The last round may begin just before the limit.
    const limitMs = this.#beganMs + growthMax.ms - this.#now() + variants.length * turnMs(this.#turn);
    return { least, most: Math.max(least, Math.min(limitMs, sumTurns(growthMax.rounds, turnMs))) };
  }

  /** Index of the current turn (one round of one variant), counted from 0. */
  get #turn(): number {
    return this.#extrasMs.length;
  }

  /** @returns The planned duration of a turn; for a rate search, of one step. */
  #computePlannedMs(turn: number): number {
    const { variants, rounds } = this.#question;
    const round = Math.floor(turn / variants.length) + 1;
    const load = planRound(orderForRound(variants, round)[turn % variants.length].load, rounds, round);
    return load.warmUpMs + (load.ops === null ? load.durationMs : 0) + findAddedWaitMs(load);
  }
}
