import type { Clock } from "../base/clock.ts";
import type { ZooKeeper } from "../client/zookeeper.ts";
import { type WaitOptions, withDeadline } from "./_deadline.ts";
import { RecipeSession } from "./_session.ts";
import { Counter, type CounterOptions } from "./counter.ts";
import { throwIfProblem } from "./_arguments.ts";
import { findOptionsProblem } from "../client/arguments.ts";

/** Options of {@linkcode UniqueIds}. */
export interface UniqueIdsOptions extends CounterOptions {
  /** Number of ids that are reserved at once. Unused ones are lost when the program ends. Default: 100. */
  readonly blockSize?: number | undefined;
}

/**
 * Unique whole numbers, from 1 on. No two calls of any client get the same one. They grow within one program,
 * but not across programs.
 *
 * @example
 * ```ts
 * const ids = new UniqueIds(zk, "/ids/orders");
 * const id = await ids.next();
 * ```
 */
export class UniqueIds {
  readonly #clock: Clock;
  readonly #counter: Counter;
  readonly #blockSize: number;
  #last = 0;
  #end = 0;
  #reserving: Promise<void> | null = null;

  constructor(zk: ZooKeeper, path: string, options: UniqueIdsOptions = {}) {
    this.#clock = RecipeSession.of(zk).clock;
    const known = ["blockSize", "format", "acl"];
    throwIfProblem("reserve", path, findOptionsProblem(options, { known, foreign: { size: "blockSize" } }));
    this.#counter = new Counter(zk, path, { format: options.format, acl: options.acl });
    this.#blockSize = options.blockSize ?? 100;
    const isSize = Number.isInteger(this.#blockSize) && this.#blockSize > 0;
    throwIfProblem("reserve", path, isSize ? null : `blockSize must be 1 or more, not ${this.#blockSize}`);
  }

  /** @throws {WaitTimeoutError} If no id was reserved in time. */
  next(options: WaitOptions = {}): Promise<number> {
    return withDeadline(this.#clock, options, "reserve", this.#counter.path, async (deadline) => {
      while (this.#last === this.#end) await deadline.race(this.#reserving ??= this.#reserve());
      return ++this.#last;
    });
  }

  async #reserve(): Promise<void> {
    try {
      const { before, after } = await this.#counter.add(this.#blockSize);
      this.#last = before;
      this.#end = after;
    } finally {
      this.#reserving = null;
    }
  }
}
