import { runOutsideLocks } from "../client/async_context.ts";
import { ifMissing, type ZkError } from "../client/errors.ts";
import type { WatchListener } from "../client/types.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { Deadline, type SignalOption, type WaitOptions, withDeadline } from "./_deadline.ts";
import { Readers } from "./_inbox.ts";
import { readWatched } from "./_next_event.ts";
import type { RecipeSession } from "./_session.ts";
import { RecipeStatus } from "./_status.ts";
import { InvalidDataError } from "./errors.ts";
import { retryAcrossSessions, sessionOf, type SessionSource } from "./sessions.ts";
import { checkRecipe, throwIfProblem } from "./_arguments.ts";
import { findFunctionProblem } from "../client/arguments.ts";

/** A schema from zod, Valibot, ArkType or any other library that supports Standard Schema. */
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
 * change, or the znode cannot be read, `problem` says why and `value` stays as it was.
 *
 * @example
 * ```ts
 * const schema = z.object({ port: z.number().default(8080) }).prefault({});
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
  readonly #status: RecipeStatus;
  readonly #closing = new AbortController();
  readonly #readers = new Readers<null, T>((_older, newer) => newer);
  #value!: T;
  /** Zxid of the txn that wrote the newest data; undefined if the znode is missing. */
  #mzxid: Zxid | undefined;
  /** The validation error for the newest data; null if the schema accepts it. */
  #invalid: InvalidDataError | null = null;
  #isOpen = false;

  /**
   * @param source A client; or `Sessions`, so that the configuration outlives its session.
   * @throws {InvalidDataError} The schema refuses what is there, or refuses `undefined` if the znode is
   *   missing or empty. For a missing znode, end a zod schema with `.prefault({})`.
   * @throws {ZkError} The session has ended, or the znode may not be read.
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
    throwIfProblem(
      "config",
      path,
      isSchema ? null : "a configuration needs a schema from zod, Valibot or ArkType",
    );
    if (options.parse !== undefined) {
      throwIfProblem("config", path, findFunctionProblem(options.parse, "parse"));
    }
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
    this.#parse = options.parse ?? parseJson;
    this.#status = new RecipeStatus(source, "config", path);
  }

  /** The newest configuration that the schema accepts. */
  get value(): T {
    return this.#value;
  }

  /**
   * Why `value` may be out of date: the schema refuses the newest data (an `InvalidDataError`), the znode
   * cannot be read, or the session has ended. Otherwise null.
   */
  get problem(): ZkError | null {
    return this.#status.problem;
  }

  /**
   * Yields each new value from now on. A slow reader gets only the last one.
   * @throws {ZkError} The session has ended.
   */
  changes(options: SignalOption = {}): AsyncGenerator<T, void, void> {
    return this.#readers.read(options);
  }

  /** Stops watching. `value` keeps its last value. */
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
      await retryAcrossSessions(this.#source, (session) => this.#followInSession(session, deadline, opened));
    } catch (error) {
      if (!this.#isOpen) failed(error);
      else if (!this.#closing.signal.aborted) this.#status.reportStop(error as ZkError, this.#readers.isRead);
      this.#finish(error);
    }
  }

  async #followInSession(session: RecipeSession, deadline: Deadline, opened: () => void): Promise<never> {
    const { path } = this;
    const { zk } = session;
    const read = async (watch: WatchListener) =>
      await zk.exists(path, { watch }) === null
        ? missing
        : await zk.getData(path).catch(ifMissing) ?? missing;
    for (;;) {
      try {
        using watched = await readWatched(session, deadline, {
          path,
          type: "data",
          read,
          endsIfRefused: true,
        });
        const { data, stat } = watched.value;
        // A new session may read data that the previous session has already read.
        if (stat?.mzxid !== this.#mzxid || !this.#isOpen) await this.#acceptData(data);
        else if (this.problem !== this.#invalid) this.#reportValidity();
        this.#mzxid = stat?.mzxid;
        this.#isOpen = true;
        opened();
        await watched.next();
      } catch (error) {
        if (!this.#isOpen) throw error;
        await this.#status.waitToRetry(session, error, "keeps its last value, and will retry");
      }
    }
  }

  /** Checks new data, and makes it the current value if the schema accepts it. */
  async #acceptData(data: Uint8Array | null): Promise<void> {
    // Only the first check is part of the caller's `open()`. Later ones are listeners.
    const checked = await (this.#isOpen ? runOutsideLocks(() => this.#check(data)) : this.#check(data));
    this.#invalid = checked instanceof InvalidDataError ? checked : null;
    if (this.#invalid !== null && !this.#isOpen) {
      this.#status.report("refused", this.#invalid.reason);
      throw this.#invalid;
    }
    this.#reportValidity();
    if (checked instanceof InvalidDataError) return;
    this.#value = checked.value;
    this.#readers.put(null, checked.value);
  }

  #reportValidity(): void {
    if (this.#invalid === null) this.#status.reportReady();
    else this.#status.reportRefusal(this.#invalid, "keeps its last valid value", this.#invalid.reason);
  }

  async #check(data: Uint8Array | null): Promise<{ readonly value: T } | InvalidDataError> {
    let step = "its text cannot be parsed";
    try {
      const input = data === null ? undefined : this.#parse(new TextDecoder().decode(data));
      step = "the schema threw an error";
      const result = await this.#schema["~standard"].validate(input);
      if (result.issues === undefined) return result;
      const issues = result.issues.map(formatIssue).join("; ");
      return new InvalidDataError(
        "config",
        this.path,
        input === undefined ? formatMissingConfigReason(issues) : issues,
      );
    } catch (error) {
      const reason = `${step}: ${error instanceof Error ? error.message : error}`;
      return new InvalidDataError("config", this.path, reason, error);
    }
  }

  #finish(error: unknown): void {
    this.#closing.abort(error);
    this.#readers.end(error);
  }
}

/** The result of reading a missing znode. */
const missing = { data: null, stat: null };

function parseJson(text: string): unknown {
  return text === "" ? undefined : JSON.parse(text);
}

function formatMissingConfigReason(issues: string): string {
  return `the znode is missing or empty: ${issues}. Write the configuration into the znode, or give the ` +
    "whole schema a default: with zod, z.object({ … }).prefault({}) uses the defaults of its fields";
}

function formatIssue({ message, path = [] }: SchemaIssue): string {
  const where = path.map((part) => String(typeof part === "object" ? part.key : part)).join(".");
  return where === "" ? message : `${where}: ${message}`;
}
