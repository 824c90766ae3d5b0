import { decodeText, normalizeText } from "../../../src/base/text_files.ts";
import { isSecret } from "../../../src/config/config_error.ts";

/** An invalid environment variable. */
export class VariableError extends Error {
  override name = "VariableError";

  constructor(variable: string, reason: string) {
    super(`${variable}: ${reason}`);
  }
}

/** Prefixes of the variables of the official, Bitnami and Confluent images. */
const ofImages = /^(?:ZOO|ZOOKEEPER|ALLOW)_/;
/**
 * Kubernetes sets such variables for each service. A service `zookeeper-client` gives
 * `ZOOKEEPER_CLIENT_PORT=tcp://…`.
 */
const serviceName = /_SERVICE_(?:HOST|PORT)(?:_|$)|_PORT_\d+_(?:TCP|UDP|SCTP)/;
const serviceValue = /^(?:tcp|udp|sctp):\/\//;

/**
 * The environment of a container. It remembers which variables were read, so that a warning can name the
 * others.
 */
export class Variables {
  readonly #values: ReadonlyMap<string, string>;
  readonly #readFile: (path: string) => Uint8Array;
  readonly #unread: Set<string>;

  /** @param readFile Throws if the file cannot be read. */
  constructor(
    environment: Readonly<Record<string, string | undefined>>,
    readFile: (path: string) => Uint8Array,
  ) {
    this.#values = new Map(
      Object.entries(environment).flatMap(([name, value = ""]) =>
        serviceName.test(name) || serviceValue.test(value) ? [] : [[name, value] as const]
      ),
    );
    this.#readFile = readFile;
    this.#unread = new Set(this.names.filter((name) => ofImages.test(name) && this.#values.get(name) !== ""));
  }

  get names(): string[] {
    return [...this.#values.keys()];
  }

  /** Variables with an image's prefix that have a value but were never read. */
  get unread(): string[] {
    return [...this.#unread].sort();
  }

  /** True if the variable is set, even to an empty value. */
  has(name: string): boolean {
    return this.#values.has(name) || this.#values.has(`${name}_FILE`);
  }

  /**
   * Reads a variable. As in Bitnami's images, its value may also be in a file that `NAME_FILE` names.
   *
   * @returns Undefined if it is not set, or empty.
   * @throws {VariableError} If that file cannot be read, or the value is in quotes.
   */
  get(name: string): string | undefined {
    const text = normalizeText(this.#values.get(name) || this.#readValueFromFile(`${name}_FILE`)).trim();
    this.#unread.delete(name);
    if (/^(["']).*\1$/s.test(text) && !isSecret(name)) {
      throw new VariableError(
        name,
        `the quotes are part of its value: remove them. In a Compose file, - ${name}="…" keeps the quotes`,
      );
    }
    return text || undefined;
  }

  /** @returns The value of the first of these variables that has one. The rest are not marked as read. */
  getFirstValue(...names: readonly string[]): string | undefined {
    for (const name of names) {
      const value = this.get(name);
      if (value !== undefined) return value;
    }
    return undefined;
  }

  /** @returns Undefined if the variable is not set. @throws {VariableError} If its value is not yes or no. */
  isYes(name: string): boolean | undefined {
    const value = this.get(name);
    if (value === undefined) return undefined;
    if (!/^(?:yes|true|1|no|false|0)$/i.test(value)) {
      throw new VariableError(name, `"${value}" must be yes or no`);
    }
    return /^[yt1]/i.test(value);
  }

  #readValueFromFile(name: string): string {
    const path = this.#values.get(name) ?? "";
    this.#unread.delete(name);
    try {
      return path === "" ? "" : decodeText(this.#readFile(path));
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      throw new VariableError(name, `cannot read ${path} (${code ?? message})`);
    }
  }
}
