import { ifMissing } from "../client/errors.ts";
import type { NodeData, WatchListener } from "../client/types.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { Deadline, type SignalOption, type WaitOptions, withDeadline } from "./_deadline.ts";
import { tell } from "./_events.ts";
import { Readers } from "./_inbox.ts";
import { readWatched } from "./_next_event.ts";
import type { RecipeSession } from "./_session.ts";
import { InvalidDataError } from "./errors.ts";
import { inAnySession, sessionOf, type SessionSource } from "./sessions.ts";
import { checkRecipe, refuse } from "./_arguments.ts";
import { isFunction } from "../client/arguments.ts";

/** A schema of zod, Valibot, ArkType or any other library that supports Standard Schema. */
export interface StandardSchema<T> {
  readonly "~standard": {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => SchemaResult<T> | Promise<SchemaResult<T>>;
    readonly types?: { readonly input: unknown; readonly output: T } | undefined;
  };
}

type SchemaResult<T> =
  | { readonly value: T; readonly issues?: undefined }
  | { readonly issues: readonly SchemaIssue[] };

interface SchemaIssue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

/** Options of a {@linkcode Config}. */
export interface ConfigOptions {
  /** Turns the znode's text into a value for the schema. Default: `JSON.parse`. */
  readonly parse?: ((text: string) => unknown) | undefined;
}

/**
 * Configuration in one znode, checked by a schema and read again whenever it changes. If the schema refuses a
 * change, `problem` says why and `value` stays as it was.
 *
 * @example
 * ```ts
 * const schema = z.object({ port: z.number().default(8080) });
 * const config = await Config.open(zk, "/config/web", schema);
 * config.value.port;
 * for await (const { port } of config.changes()) listen(port);
 * ```
 */
export class Config<T> implements AsyncDisposable {
  readonly path: string;
  readonly #source: SessionSource;
  readonly #schema: StandardSchema<T>;
  readonly #parse: (text: string) => unknown;
  readonly #closing = new AbortController();
  readonly #readers = new Readers<null, T>((_older, newer) => newer);
  #value!: T;
  /** The txn that wrote the newest data; undefined if the znode is missing. */
  #mzxid: Zxid | undefined;
  #isOpen = false;
  #problem: InvalidDataError | null = null;

  /**
   * @param source A client; or `Sessions`, so that the configuration outlives its session.
   * @throws {InvalidDataError} The schema refuses what is there, or refuses `undefined` if the znode is
   *   missing.
   * @throws {WaitTimeoutError}
   */
  static async open<T>(
    source: SessionSource,
    path: string,
    schema: StandardSchema<T>,
    options: ConfigOptions & WaitOptions = {},
  ): Promise<Config<T>> {
    checkRecipe("config", { source, path, isLasting: true });
    const isSchema = typeof schema?.["~standard"]?.validate === "function";
    refuse("config", path, isSchema ? null : "a configuration needs a schema, of zod, Valibot or ArkType");
    if (options.parse !== undefined) refuse("config", path, isFunction(options.parse, "parse"));
    const config = new Config(source, path, schema, options);
    const opening = new Promise<void>((resolve, reject) => void config.#follow(resolve, reject));
    try {
      await withDeadline(sessionOf(source).clock, options, "config", path, () => opening);
      return config;
    } catch (error) {
      void config.close();
      throw error;
    }
  }

  private constructor(
    source: SessionSource,
    path: string,
    schema: StandardSchema<T>,
    options: ConfigOptions,
  ) {
    this.path = path;
    this.#source = source;
    this.#schema = schema;
    this.#parse = options.parse ?? JSON.parse;
  }

  /** The newest configuration that the schema accepts. */
  get value(): T {
    return this.#value;
  }

  /** Why the schema refuses the newest data; null if it accepts it. */
  get problem(): InvalidDataError | null {
    return this.#problem;
  }

  /**
   * Yields each new value from now on. A slow reader gets only the last one.
   * @throws {ZkError} The session has ended.
   */
  changes(options: SignalOption = {}): AsyncGenerator<T, void, void> {
    return this.#readers.read(options);
  }

  /** Stops watching. `value` stays. */
  close(): Promise<void> {
    this.#finish(undefined);
    return Promise.resolve();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #follow(opened: () => void, failed: (error: unknown) => void): Promise<void> {
    const { clock } = sessionOf(this.#source);
    using deadline = new Deadline(clock, { signal: this.#closing.signal }, "config", this.path);
    try {
      await inAnySession(this.#source, (session) => this.#followIn(session, deadline, opened));
    } catch (error) {
      failed(error);
      this.#finish(error);
    }
  }

  async #followIn(session: RecipeSession, deadline: Deadline, opened: () => void): Promise<never> {
    const { path } = this;
    const { zk } = session;
    const read = async (watch: WatchListener): Promise<NodeData | null> =>
      await zk.exists(path, { watch }) === null ? null : await zk.getData(path).catch(ifMissing);
    for (;;) {
      using watched = await readWatched(session, deadline, { path, type: "data", read });
      const { data = null, stat } = watched.value ?? {};
      // The next session reads what the last one may have read already.
      if (stat?.mzxid !== this.#mzxid || !this.#isOpen) await this.#take(data);
      this.#mzxid = stat?.mzxid;
      if (!this.#isOpen && this.#problem !== null) throw this.#problem;
      this.#isOpen = true;
      opened();
      await watched.next();
    }
  }

  /** Checks new data, and makes it the current value if the schema accepts it. */
  async #take(data: Uint8Array | null): Promise<void> {
    const checked = await this.#check(data);
    this.#problem = checked instanceof InvalidDataError ? checked : null;
    tell(this.#source, {
      recipe: "config",
      path: this.path,
      type: this.#problem === null ? "ready" : "refused",
      reason: this.#problem?.reason ?? null,
    });
    if (checked instanceof InvalidDataError) return;
    this.#value = checked.value;
    this.#readers.put(null, checked.value);
  }

  async #check(data: Uint8Array | null): Promise<{ readonly value: T } | InvalidDataError> {
    const text = data === null ? undefined : new TextDecoder().decode(data);
    let input: unknown;
    try {
      input = text === undefined ? undefined : this.#parse(text);
    } catch (error) {
      const reason = `its text cannot be parsed: ${error instanceof Error ? error.message : error}`;
      return new InvalidDataError("config", this.path, reason, error);
    }
    const result = await this.#schema["~standard"].validate(input);
    if (result.issues === undefined) return result;
    const missing = text === undefined ? "the znode is missing or empty: " : "";
    return new InvalidDataError("config", this.path, missing + result.issues.map(textOf).join("; "));
  }

  #finish(error: unknown): void {
    this.#closing.abort(error);
    this.#readers.end(error);
  }
}

function textOf({ message, path = [] }: SchemaIssue): string {
  const where = path.map((part) => String(typeof part === "object" ? part.key : part)).join(".");
  return where === "" ? message : `${where}: ${message}`;
}
