import { BadVersionError, MultiError } from "../client/errors.ts";
import type { Transaction, ZooKeeper } from "../client/zookeeper.ts";
import type { WaitOptions } from "./_deadline.ts";
import { commitOnce } from "./_once.ts";
import { type AclOption, Recipe } from "./_recipe.ts";
import type { RecipeSession } from "./_session.ts";
import { InvalidDataError } from "./errors.ts";
import { type OptionChecks, throwIfProblem } from "./_arguments.ts";
import { findAclTypeProblem, findNumberProblem, makeChoiceCheck } from "../client/arguments.ts";

/**
 * How a counter's number is stored: `text` as kazoo's `Counter` does (`42`), `int32` as Curator's
 * `SharedCount` and `DistributedAtomicInteger`, `int64` as its `DistributedAtomicLong`.
 */
export type CounterFormat = "text" | "int32" | "int64";

/** Options of a {@linkcode Counter}. */
export interface CounterOptions extends AclOption {
  /** How the number is encoded in the znode. Default: `text`. */
  readonly format?: CounterFormat | undefined;
}

const counterOptions: OptionChecks = {
  checks: { format: makeChoiceCheck("text", "int32", "int64"), acl: findAclTypeProblem },
};

/** Maximum backoff before an addition is retried after a conflict with another client, in ms. */
const backoffMsMax = 200;

/**
 * A whole number that many clients add to. Each addition counts exactly once, even if the connection breaks
 * during it. A missing znode counts as 0.
 *
 * @example
 * ```ts
 * const { after } = await new Counter(zk, "/hits").add(1);
 * ```
 */
export class Counter extends Recipe {
  readonly #format: CounterFormat;

  constructor(zk: ZooKeeper, path: string, options: CounterOptions = {}) {
    super("count", { source: zk, path, options }, counterOptions);
    this.#format = options.format ?? "text";
  }

  /**
   * @throws {InvalidDataError} If the znode does not hold a number.
   * @throws {WaitTimeoutError}
   */
  get(options: WaitOptions = {}): Promise<number> {
    return this.within("get", options, async (session) => (await this.#read(session)).value);
  }

  /**
   * Adds to the number; `delta` may be negative.
   *
   * @throws {InvalidDataError} The znode holds something else, or the sum does not fit into the format.
   * @throws {WaitTimeoutError} There was no result within `timeoutMs`. With `mayHaveHappened`, the addition
   *   may have been done.
   */
  add(
    delta = 1,
    options: WaitOptions = {},
  ): Promise<{ readonly before: number; readonly after: number }> {
    return this.within("add", options, async (session, deadline) => {
      throwIfProblem("add", this.path, findNumberProblem(delta, "what add() takes first"));
      for (let backoffMs = 1;; backoffMs = Math.min(backoffMs * 2, backoffMsMax)) {
        const { value: before, version } = await deadline.race(this.#read(session));
        const after = before + delta;
        const data = encode(after, this.#format, this.path);
        if (version === null) {
          await deadline.race(
            session.create(this.path, encode(0, this.#format, this.path), { acl: this.acl }),
          );
          continue;
        }
        try {
          const write = (transaction: Transaction) => transaction.setData(this.path, data, version);
          await commitOnce(session, deadline, this.path, write, this.acl);
          return { before, after };
        } catch (error) {
          if (!(error instanceof MultiError && error.cause instanceof BadVersionError)) throw error;
        }
        // Randomize the wait, so that clients that collided do not collide again.
        await deadline.race(session.pause(backoffMs * session.random.uint32() / 2 ** 32));
      }
    });
  }

  async #read(session: RecipeSession): Promise<{ readonly value: number; readonly version: number | null }> {
    const node = await session.read(this.path);
    if (node === null) return { value: 0, version: null };
    return {
      value: decode(node.data ?? new Uint8Array(), this.#format, this.path),
      version: node.stat.version,
    };
  }
}

function encode(value: number, format: CounterFormat, path: string): string | Uint8Array {
  const fits = format === "int32" ? value === (value | 0) : Number.isSafeInteger(value);
  if (!fits) {
    throw new InvalidDataError("add", path, `${value} is not a whole number that fits into ${format}`);
  }
  if (format === "text") return String(value);
  const bytes = new Uint8Array(format === "int32" ? 4 : 8);
  const view = new DataView(bytes.buffer);
  if (format === "int32") view.setInt32(0, value);
  else view.setBigInt64(0, BigInt(value));
  return bytes;
}

function decode(data: Uint8Array, format: CounterFormat, path: string): number {
  const view = new DataView(data.buffer, data.byteOffset, data.length);
  let value = NaN;
  if (data.length === 0) value = 0;
  else if (format === "text") value = Number(new TextDecoder().decode(data));
  else if (format === "int32" && data.length === 4) value = view.getInt32(0);
  else if (format === "int64" && data.length === 8) value = Number(view.getBigInt64(0));
  if (Number.isSafeInteger(value)) return value;
  throw new InvalidDataError(
    "count",
    path,
    `its ${data.length} bytes are not a whole number in format ${format}`,
  );
}
