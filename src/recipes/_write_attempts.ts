import { ZkError } from "../client/errors.ts";

/** Takes one attempt of a write, and returns its result. */
export type TrackAttempt = <T>(attempt: Promise<T>) => Promise<T>;

/**
 * For a write that is repeated after a lost reply. If a later attempt fails, for example because the session
 * has ended, the earlier one may still have been done.
 *
 * @returns A function that passes `mayHaveHappened` on from the error of one attempt to those of the next.
 */
export function trackAttempts(): TrackAttempt {
  let mayHaveHappened = false;
  return (attempt) =>
    attempt.catch((error: unknown) => {
      if (error instanceof ZkError) {
        mayHaveHappened ||= error.mayHaveHappened;
        Object.assign(error, { mayHaveHappened });
      }
      throw error;
    });
}
