/** An invariant does not hold: Zoon has a bug. The error is never caught, so that the process stops. */
export class AssertionError extends Error {
  override name = "AssertionError";
}

/**
 * Checks an invariant. Do not use it for input from outside, which may be wrong without a bug.
 *
 * @param rule The invariant in words.
 * @throws {AssertionError} If `ok` is false.
 */
export function assert(ok: boolean, rule: string): asserts ok {
  if (!ok) throw new AssertionError(`broken rule: ${rule}`);
}

/**
 * @returns The text for an exception that nobody expected, and that costs only one connection.
 * @throws {AssertionError} If `error` is one: a broken invariant always stops the process.
 */
export function describeBug(error: unknown): string {
  if (error instanceof AssertionError) throw error;
  return `this is a bug in zoon: ${error instanceof Error ? error.stack ?? error.message : String(error)}`;
}
