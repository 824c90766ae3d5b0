/** A mistake in a configuration. */
export interface ConfigProblem {
  /** File and line (`zoo.cfg:12`), file alone, or flag (`--tick-time`). */
  readonly where: string;
  /** The key at fault; undefined if the mistake is not about a single key. */
  readonly key?: string;
  /** The value as written; undefined if the key is missing. */
  readonly value?: string;
  /** The rule that was broken, and the remedy. The message prints it after the key and value. */
  readonly rule: string;
  /** True if `where` is a file that does not exist. */
  readonly isMissing?: true;
}

/** A server cannot start with this configuration. The message has a line for each mistake. */
export class ConfigError extends Error {
  override name = "ConfigError";
  readonly problems: readonly ConfigProblem[];

  constructor(problems: readonly ConfigProblem[]) {
    super(problems.map((problem) => `${problem.where}: ${describeConfigProblem(problem)}`).join("\n"));
    this.problems = problems;
  }
}

/** True if the value of a key is a secret, which must never be printed. */
export function isSecret(key: string): boolean {
  return /passw(?!ordPath)|secret|superdigest/i.test(key);
}

/**
 * @returns A value as it may be printed: `***` for a secret, or if the value contains another key with one.
 */
export function maskIfSecret(key: string, value: string): string {
  return value !== "" && (isSecret(key) || /(?:passw\w*|superdigest) *[=:]/i.test(value)) ? "***" : value;
}

/** @returns The key, the value unless it is a secret, and the broken rule. */
export function describeConfigProblem({ key, value, rule }: ConfigProblem): string {
  if (key === undefined) return rule;
  return value === undefined ? `${key} ${rule}` : `${key}=${maskIfSecret(key, value)} ${rule}`;
}
