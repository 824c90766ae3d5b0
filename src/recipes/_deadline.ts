import type { Clock, Timer } from "../base/clock.ts";
import { findWaitOptionsProblem } from "../client/arguments.ts";
import { makeBadArgumentsError } from "../client/errors.ts";
import { WaitTimeoutError } from "./errors.ts";

/** Cancels a call or a stream. */
export interface SignalOption {
  /** When this signal aborts, the call or stream ends and throws the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

/** The timeout and abort signal of a call that waits. */
export interface WaitOptions extends SignalOption {
  /** Longest wait in ms, for all steps together. Default: no limit. */
  readonly timeoutMs?: number | undefined;
}

/** @throws {BadArgumentsError} If an option has a wrong name or type. */
function validateWaitOptions(options: WaitOptions): void {
  const problem = findWaitOptionsProblem(options);
  if (problem !== null) throw makeBadArgumentsError("wait", null, problem);
}

/**
 * For a call that waits several times under one timeout and one signal.
 *
 * @returns A function that gives the limits for the next wait: the signal, and the time that is left.
 */
export function trackRemainingWait(clock: Clock, options: WaitOptions): () => WaitOptions {
  validateWaitOptions(options);
  const { signal, timeoutMs = Infinity } = options;
  const endMs = clock.monotonicMs() + timeoutMs;
  return () => ({ signal, timeoutMs: Math.max(0, Math.ceil(endMs - clock.monotonicMs())) });
}

const abortCallbacks = new WeakMap<AbortSignal, Set<() => void>>();

/**
 * Calls `callback` when `signal` aborts. All callbacks of a signal share one listener, since Node warns of a
 * memory leak if there are more than ten.
 *
 * @returns Removes the callback.
 */
export function onAbort(signal: AbortSignal | undefined, callback: () => void): () => void {
  if (signal === undefined) return () => {};
  let callbacks = abortCallbacks.get(signal);
  if (callbacks === undefined) {
    const all = callbacks = new Set<() => void>();
    abortCallbacks.set(signal, all);
    signal.addEventListener("abort", () => all.forEach((each) => each()), { once: true });
  }
  callbacks.add(callback);
  return () => callbacks.delete(callback);
}

/**
 * Ends all steps of a call together: when its time is up, or when the caller's signal aborts. A request
 * cannot be cancelled, so a step continues in the background after the deadline. The code that started it
 * must handle its result.
 */
export class Deadline implements Disposable {
  protected readonly op: string;
  protected readonly path: string;
  readonly #stopListening: () => void;
  readonly #isLimited: boolean;
  readonly #timer: Timer | null;
  readonly #waiters = new Set<(reason: unknown) => void>();
  #over: { readonly reason: unknown } | null = null;
  /**
   * True while the call's write is sent, or waits to be sent, and has no reply. A timeout then has
   * `mayHaveHappened`. Locks never set it: they delete their znode when they give up.
   */
  isWriting = false;

  /**
   * @param op With `path`, names the call in errors.
   * @throws {BadArgumentsError} An option has a wrong name or type.
   */
  constructor(clock: Clock, options: WaitOptions, op: string, path: string) {
    validateWaitOptions(options);
    this.op = op;
    this.path = path;
    const { signal, timeoutMs } = options;
    this.#timer = timeoutMs === undefined || timeoutMs === Infinity
      ? null
      : clock.setTimer(Math.max(timeoutMs, 0), () => this.onTimeout(timeoutMs));
    this.#isLimited = signal !== undefined || this.#timer !== null;
    if (signal?.aborted === true) this.end(signal.reason);
    this.#stopListening = onAbort(signal, () => this.end(signal?.reason));
  }

  /** True once the deadline has passed, or the wait was aborted. */
  get isOver(): boolean {
    return this.#over !== null;
  }

  /** @throws The timeout error or the abort reason, if the deadline has passed or the wait was aborted. */
  check(): void {
    if (this.#over !== null) throw this.#over.reason;
  }

  /** @returns The result of `step`, unless the deadline comes first. */
  race<T>(step: Promise<T>): Promise<T> {
    if (!this.#isLimited) return step;
    return new Promise((resolve, reject) => {
      if (this.#over !== null) reject(this.#over.reason);
      else this.#waiters.add(reject);
      step.then(resolve, reject).finally(() => this.#waiters.delete(reject));
    });
  }

  protected onTimeout(timeoutMs: number): void {
    const error = new WaitTimeoutError(this.op, this.path, `did not finish within ${timeoutMs} ms`);
    this.end(Object.assign(error, { mayHaveHappened: this.isWriting }));
  }

  /** Aborts the wait: pending and later calls of `race()` reject with `reason`. */
  end(reason: unknown): void {
    if (this.#over !== null) return;
    this.#over = { reason };
    for (const reject of this.#waiters) reject(reason);
    this.#waiters.clear();
  }

  /** Cancels the timer and removes the abort listener. */
  [Symbol.dispose](): void {
    this.#timer?.cancel();
    this.#stopListening();
  }
}

/** Calls `work` with a deadline for all of its steps together. */
export async function withDeadline<T>(
  clock: Clock,
  options: WaitOptions,
  op: string,
  path: string,
  work: (deadline: Deadline) => Promise<T>,
): Promise<T> {
  using deadline = new Deadline(clock, options, op, path);
  return await deadline.race(work(deadline));
}
