/**
 * Use these instead of `expect(promise).rejects`, which waits in an event loop of its own. That loop holds up
 * timers, and can lose the wake-up of a pipe: the test then never sees more output of that child process.
 */
import { expect } from "bun:test";

/** @returns The error that a promise is rejected with. */
export async function failure(promise: Promise<unknown>): Promise<Error> {
  try {
    await promise;
  } catch (error) {
    if (error instanceof Error) return error;
    throw error;
  }
  throw new Error("it was expected to fail");
}

/** Expects that a promise is rejected with a message that contains this text, or matches this pattern. */
export async function expectFailure(promise: Promise<unknown>, message: string | RegExp): Promise<void> {
  expect((await failure(promise)).message).toMatch(message);
}
