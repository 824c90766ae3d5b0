import type { Clock } from "./clock.ts";
import type { LogFields, Logger } from "./log.ts";

/** Shortest time between two lines with the same message, ms. */
const intervalMs = 1000;

/** When a message may be logged again, and how many times it was suppressed since it was last logged. */
interface Message {
  nextMs: number;
  omitted: number;
}

/**
 * For warnings that clients or other servers can cause as often as they like. Each message is logged at most
 * once a second. The next line has a field `omitted` with the number of those that were left out.
 *
 * Put varying values into the fields, not into the message: all messages stay in memory.
 */
export class LimitedLog {
  readonly #log: Logger;
  readonly #clock: Clock;
  readonly #messages = new Map<string, Message>();

  constructor(log: Logger, clock: Clock) {
    this.#log = log;
    this.#clock = clock;
  }

  warn(text: string, fields: LogFields): void {
    const nowMs = this.#clock.monotonicMs();
    const message = this.#messages.getOrInsert(text, { nextMs: nowMs, omitted: 0 });
    if (nowMs < message.nextMs) {
      message.omitted++;
      return;
    }
    this.#log.warn(text, message.omitted === 0 ? fields : { ...fields, omitted: message.omitted });
    message.nextMs = nowMs + intervalMs;
    message.omitted = 0;
  }
}
