import type { Clock } from "./clock.ts";
import type { LogFields, Logger } from "./log.ts";

/** Shortest time between two lines with the same message, ms. */
const intervalMs = 1000;

/** When a message may be logged again without using up its burst, and how often it was left out since. */
interface Message {
  nextMs: number;
  omitted: number;
}

/**
 * For lines that clients or other servers can cause as often as they like. After a burst, each message is
 * logged at most once a second. The next line has a field `omitted` with the number of those left out.
 *
 * Put varying values into the fields, not into the message: all messages stay in memory.
 */
export class LimitedLog {
  readonly #log: Logger;
  readonly #clock: Clock;
  readonly #burst: number;
  readonly #messages = new Map<string, Message>();

  /** @param burst How many lines with the same message may be logged at once. */
  constructor(log: Logger, clock: Clock, burst = 1) {
    this.#log = log;
    this.#clock = clock;
    this.#burst = burst;
  }

  info(text: string, fields: LogFields): void {
    this.#write("info", text, fields);
  }

  warn(text: string, fields: LogFields): void {
    this.#write("warn", text, fields);
  }

  #write(level: "info" | "warn", text: string, fields: LogFields): void {
    const nowMs = this.#clock.monotonicMs();
    const message = this.#messages.getOrInsert(text, { nextMs: nowMs, omitted: 0 });
    if (nowMs < message.nextMs - (this.#burst - 1) * intervalMs) {
      message.omitted++;
      return;
    }
    this.#log[level](text, message.omitted === 0 ? fields : { ...fields, omitted: message.omitted });
    message.nextMs = Math.max(nowMs, message.nextMs) + intervalMs;
    message.omitted = 0;
  }
}
