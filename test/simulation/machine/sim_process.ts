import { drainMicrotasks } from "bun:jsc";
import type { Clock, Timer } from "../../../src/base/clock.ts";
import type { Chance } from "../../kit/memory/chance.ts";
import type { Scheduler } from "./scheduler.ts";

/** Thrown to end the program of a process that was killed, or lost power, within a call. */
export class ProcessEnded extends Error {
  override name = "ProcessEnded";
}

/** Clocks of a machine. */
export interface MachineTime {
  /** Wall time at the beginning of the simulation, plus the steps it has made since; ms since 1970. */
  wallBaseMs: number;
  /** Rate of its monotonic clock compared with virtual time. */
  readonly rate: number;
}

/** What a {@link SimProcess} is made of. */
export interface SimProcessParts {
  readonly scheduler: Scheduler;
  readonly chance: Chance;
  readonly time: MachineTime;
  /** Longest time between an input and the end of its event-loop turn, in ms. */
  readonly turnMsMax: number;
  /** Called with an uncaught error. The process has ended. */
  onBug(error: unknown): void;
}

/** More than the rounding error of times, in ms. It is added to delays, so that no timer fires early. */
const roundingMs = 1e-6;

type Input = "io" | "timer";

/**
 * A running program: one thread that handles one input after another. While it is paused, its inputs wait. A
 * blocking call delays everything that it does next. It can be ended at any moment, and then does nothing
 * more.
 */
export class SimProcess implements Clock {
  readonly #parts: SimProcessParts;
  readonly #beganMs: number;
  /** Time that {@link work} has taken. Other work takes none. */
  cpuMs = 0;
  /** For how long it has been paused or blocked so far. */
  stalledMs = 0;
  /** Its program, once that has started. Its invariants are checked after each input. */
  program: { checkInvariants(): void } | null = null;
  /** Number of inputs that are being handled. A scenario may hand over an input in the middle of another. */
  #depth = 0;
  #pausedMs = 0;
  #isAlive = true;
  #isPaused = false;
  #busyUntilMs = 0;
  #isReleasePending = false;
  #held: { readonly input: Input; readonly run: () => void }[] = [];

  constructor(parts: SimProcessParts) {
    this.#parts = parts;
    this.#beganMs = parts.scheduler.nowMs;
  }

  get isAlive(): boolean {
    return this.#isAlive;
  }

  /** True if it is paused, or has input that it has not handled. */
  get isHeldUp(): boolean {
    return this.#isPaused || this.#held.length > 0;
  }

  /** Virtual time as far as this process has come: later than the scheduler's after a blocking call. */
  get nowMs(): number {
    return Math.max(this.#parts.scheduler.nowMs, this.#busyUntilMs);
  }

  wallMs(): number {
    return Math.floor(this.#parts.time.wallBaseMs + this.nowMs);
  }

  monotonicMs(): number {
    return (this.nowMs - this.#beganMs) * this.#parts.time.rate;
  }

  setTimer(delayMs: number, fire: () => void): Timer {
    const { scheduler, time } = this.#parts;
    let isPending = true;
    const event = scheduler.at(
      this.nowMs + Math.max(delayMs, 0) / time.rate + roundingMs,
      () =>
        this.take("timer", () => {
          if (!isPending) return;
          isPending = false;
          fire();
        }),
    );
    return {
      cancel: () => {
        isPending = false;
        event.cancel();
      },
    };
  }

  endOfTurn(run: () => void): void {
    const { scheduler, chance, turnMsMax } = this.#parts;
    const gatherMs = turnMsMax > 0 ? chance.between(0, turnMsMax) : 0;
    scheduler.at(this.nowMs + gatherMs, () => this.take("io", run));
  }

  /** Hands the process an input: now if it is free, else as soon as it is; never if it is ended. */
  take(input: Input, run: () => void): void {
    if (!this.#isAlive) return;
    if (this.#held.length === 0 && !this.#isPaused && this.#busyUntilMs <= this.#parts.scheduler.nowMs) {
      this.#run(run);
      return;
    }
    this.#held.push({ input, run });
    this.#releaseLater();
  }

  /** A blocking call took this time. */
  block(ms: number): void {
    if (ms <= 0) return;
    this.#busyUntilMs = this.nowMs + ms;
    this.stalledMs += ms;
  }

  /** A computation takes this time. */
  work(ms: number): void {
    this.block(ms);
    this.cpuMs += ms;
  }

  /** Pauses the process. */
  pause(): void {
    if (!this.#isPaused) this.#pausedMs = this.#parts.scheduler.nowMs;
    this.#isPaused = true;
  }

  /** Resumes the process. Timers that came due meanwhile fire before or after the waiting input. */
  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.stalledMs += this.#parts.scheduler.nowMs - this.#pausedMs;
    if (this.#parts.chance.happens(0.5)) {
      const timers = this.#held.filter((entry) => entry.input === "timer");
      const others = this.#held.filter((entry) => entry.input !== "timer");
      this.#held = [...timers, ...others];
    }
    this.#releaseLater();
  }

  /** Ends the process. It does nothing more. */
  end(): void {
    this.#isAlive = false;
    this.#held = [];
  }

  /** Throws if the process has ended. Called where its program could otherwise continue. */
  checkAlive(): void {
    if (!this.#isAlive) throw new ProcessEnded("the process has ended");
  }

  #run(run: () => void): void {
    this.#depth++;
    try {
      run();
      drainMicrotasks();
      if (this.#isAlive && this.#depth === 1) this.program?.checkInvariants();
    } catch (error) {
      if (!(error instanceof ProcessEnded)) this.onThrown(error);
    } finally {
      this.#depth--;
    }
  }

  /** Ends the process after an uncaught error. */
  onThrown(error: unknown): void {
    if (!this.#isAlive) return;
    this.end();
    this.#parts.onBug(error);
  }

  #releaseLater(): void {
    if (this.#isPaused || this.#isReleasePending) return;
    this.#isReleasePending = true;
    this.#parts.scheduler.at(this.nowMs, () => this.#release());
  }

  #release(): void {
    this.#isReleasePending = false;
    while (this.#held.length > 0) {
      if (!this.#isAlive || this.#isPaused) return;
      if (this.#busyUntilMs > this.#parts.scheduler.nowMs) return this.#releaseLater();
      this.#run(this.#held.shift()!.run);
    }
  }
}
