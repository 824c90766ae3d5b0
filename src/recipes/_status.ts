import { environmentOf } from "../client/internals.ts";
import { ClientClosedError, SessionExpiredError, type ZkError } from "../client/errors.ts";
import { emitEvent, type RecipeEvent } from "./_events.ts";
import { checkMs, type RecipeSession } from "./_session.ts";
import { sessionOf, Sessions, type SessionSource } from "./sessions.ts";

/** Delay before the first retry of a refused request, in ms. It doubles up to {@linkcode checkMs}. */
const firstRetryMs = 250;

/**
 * Reports how a recipe that runs in the background is doing. No caller could catch its errors, so each one
 * becomes an event and a warning. After an error the recipe either tries again, or says that it has stopped.
 */
export class RecipeStatus {
  readonly #source: SessionSource;
  readonly #recipe: RecipeEvent["recipe"];
  readonly #path: string;
  readonly #warn: ((message: string) => void) | undefined;
  #problem: ZkError | null = null;
  #retryMs = firstRetryMs;

  constructor(source: SessionSource, recipe: RecipeEvent["recipe"], path: string) {
    this.#source = source;
    this.#recipe = recipe;
    this.#path = path;
    this.#warn = environmentOf(sessionOf(source).zk).warn;
  }

  /** The newest error; null if the recipe has recovered. */
  get problem(): ZkError | null {
    return this.#problem;
  }

  report(type: RecipeEvent["type"], reason: string | null): void {
    emitEvent(this.#source, { recipe: this.#recipe, path: this.#path, type, reason });
  }

  /** Reports that the recipe is working, and clears its last error. */
  reportReady(): void {
    this.#problem = null;
    this.#retryMs = firstRetryMs;
    this.report("ready", null);
  }

  /**
   * The recipe continues in spite of `error`. Only the first problem warns, until the recipe has recovered.
   *
   * @param effect What the recipe does meanwhile, such as "keeps its last value".
   */
  reportRefusal(error: ZkError, effect: string, reason = error.message): void {
    if (this.#problem === null) this.#warn?.(`The ${this.#recipe} ${this.#path} ${effect}: ${reason}`);
    this.#problem = error;
    this.report("refused", reason);
  }

  /**
   * The recipe has stopped for good. Closing the client is no failure.
   *
   * @param isObserved True if a stream or a signal tells the program, so that it needs no warning.
   */
  reportStop(error: ZkError, isObserved: boolean): void {
    if (error instanceof ClientClosedError) return;
    this.#problem = error;
    this.report("stopped", error.reason);
    if (isObserved) return;
    const isExpired = error instanceof SessionExpiredError && !(this.#source instanceof Sessions);
    const remedy = isExpired
      ? ". To continue in a new session, give the recipe a Sessions object instead of a client"
      : "";
    this.#warn?.(`The ${this.#recipe} ${this.#path} has stopped: ${error.reason}${remedy}`);
  }

  /** @returns The delay before the next retry, in ms. */
  backOff(): number {
    const delayMs = this.#retryMs;
    this.#retryMs = Math.min(2 * delayMs, checkMs);
    return delayMs;
  }

  /**
   * Reports that a server refused a request, and waits until it is time to try again.
   *
   * @throws `error`, if it is no refusal: the session has ended, for example.
   */
  async waitToRetry(session: RecipeSession, error: unknown, effect: string): Promise<void> {
    if (!session.isRefusal(error)) throw error;
    if (error.message !== this.#problem?.message) this.reportRefusal(error, effect);
    await session.pause(this.backOff());
  }
}
