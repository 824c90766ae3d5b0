/** Waits that have a deadline, and say what they waited for when it passes. */

/** The default deadline, in ms. It is long, because a wait ends as soon as its condition holds. */
export const untilMaxMs = 150_000;

/** Completes "Waited N ms for". A function is called at the deadline, so it can describe the last state. */
type Subject = string | (() => string);

/** Calls `look` until it returns something other than undefined or false. @returns That value. */
export async function until<T>(
  what: Subject,
  look: () => Promise<T | undefined | false> | T | undefined | false,
  maxMs = untilMaxMs,
): Promise<T> {
  let isOver = false;
  const poll = async () => {
    for (let pauseMs = 0; !isOver; pauseMs = Math.min(2 * pauseMs + 1, 20)) {
      const found = await look();
      if (found !== undefined && found !== false) return found;
      await Bun.sleep(pauseMs);
    }
  };
  try {
    return await within(what, poll(), maxMs) as T;
  } finally {
    isOver = true;
  }
}

/** Waits for a promise. */
export async function within<T>(what: Subject, promise: Promise<T>, maxMs = untilMaxMs): Promise<T> {
  // The error is made here so that its stack shows the caller.
  const error = new Error();
  const deadline = Promise.withResolvers<never>();
  const timer = setTimeout(() => {
    error.message = `Waited ${maxMs} ms for ${typeof what === "string" ? what : what()}`;
    deadline.reject(error);
  }, maxMs);
  try {
    return await Promise.race([promise, deadline.promise]);
  } finally {
    clearTimeout(timer);
  }
}
